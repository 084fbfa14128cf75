/* Integers are little-endian. A text has a u8 size, and a part has a u32 size.
 *
 *   cause       u64 wall_ms, the author (sm_author_encode())
 *   layers      u8 count; each: u8 flags (1: optional, 2: guarded, 4: mixed, plus 8 times the format), u16 size, name
 *   definition  if it has options: a zero byte, u8 options (1: is_service_granted, 2: is_spring, 4: keeps_order,
 *               8: is_service_denied, 16: text after follows);
 *               text service, text profile, layers, part schema, policy (policy.c)
 *   version     ID, cause, layers, part sources
 *   content     layers, part sources, part document
 *   hold        u8 flags (1: has_held, 2: is_deferred, 4: is_waiting, 8: inherits, 16: is_promoted), part record;
 *               with flag 32: part gate_report
 *   outcome     ID applied, ID rejected, u8 reason
 *   merged      text name, u64 definition_index, u64 merged_index, u64 stable_number, u64 unpromoted_number, u8 fault,
 *               u8 keep, u8 change, part fault_detail;
 *               for SM_APP_NEW_PROVENANCE and SM_APP_BACK_TO_STABLE: layers, part sources;
 *               for SM_APP_NEW_VERSION: version, u64 cause_index, part document;
 *               if CHANGE_HAS_HOLD is added to the change: hold
 */
#include "statemachine/apps/record.h"

#include "base/assert.h"
#include "base/equal.h"

enum { LAYER_IS_OPTIONAL = 1, LAYER_IS_GUARDED = 2, LAYER_IS_MIXED = 4, LAYER_FORMAT_UNIT = 8 };
enum {
    OPTION_SERVICE_GRANTED = 1,
    OPTION_SPRING = 2,
    OPTION_KEEPS_ORDER = 4,
    OPTION_SERVICE_DENIED = 8,
    OPTION_AFTER = 16,
    OPTIONS_ALL = 31
};
enum {
    HOLD_HAS_HELD = 1,
    HOLD_IS_DEFERRED = 2,
    HOLD_IS_WAITING = 4,
    HOLD_INHERITS = 8,
    HOLD_IS_PROMOTED = 16,
    HOLD_HAS_REPORT = 32,
    HOLD_FLAGS_ALL = 63
};
enum { CHANGE_HAS_HOLD = 4 };
enum { LAYER_FIXED_SIZE = 3, PART_FIXED_SIZE = 4 };

const char *sm_app_fault_text(enum sm_app_fault fault)
{
    static const char *const texts[] = {"",       "missing-layer", "syntax",
                                        "schema", "limit",         "no-space"};

    return texts[fault];
}

const char *sm_app_reason_text(enum sm_app_reason reason)
{
    static const char *const texts[] = {"", "invalid", "exited", "unhealthy", "error"};

    return texts[reason];
}

/* -- names -- */

static bool is_name_byte(uint8_t byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9') || byte == '-' || byte == '_' || byte == '.';
}

bool sm_app_name_is_valid(struct rk_bytes name)
{
    uint32_t start = 0;

    if (name.size == 0 || name.size > SM_APP_NAME_SIZE_MAX) {
        return false;
    }
    for (uint32_t at = 0; at <= name.size; at++) {
        if (at == name.size || name.data[at] == '/') {
            if (at - start <= 2 && memcmp(name.data + start, "..", at - start) == 0) {
                return false; /* "", "." or ".." */
            }
            start = at + 1;
        } else if (!is_name_byte(name.data[at])) {
            return false;
        }
    }
    return true;
}

bool sm_app_layer_name_is_valid(struct rk_bytes name)
{
    return name.size > 0 && name.size <= SM_APP_LAYER_SIZE_MAX &&
           memchr(name.data, 0, name.size) == NULL;
}

/* -- fields -- */

void sm_app_text_write(struct rk_buf *out, struct rk_bytes text)
{
    RK_ASSERT(text.size <= UINT8_MAX);
    rk_buf_append_byte(out, (uint8_t)text.size);
    rk_buf_append(out, text.data, text.size);
}

struct rk_bytes sm_app_text_read(struct rk_reader *in)
{
    return rk_read_bytes(in, rk_read_u8(in, 0, UINT8_MAX));
}

static struct rk_bytes part_read(struct rk_reader *in, uint32_t size_min, uint32_t size_max)
{
    return rk_read_bytes(in, rk_read_u32(in, size_min, size_max));
}

struct rk_uuid sm_app_id_read(struct rk_reader *in)
{
    struct rk_uuid id = {.bytes = {0}};

    rk_bytes_copy(id.bytes, rk_read_bytes(in, RK_UUID_SIZE));
    return id;
}

void sm_app_cause_write(struct rk_buf *out, uint64_t wall_ms, const struct sm_author *author)
{
    rk_write_u64(out, wall_ms);
    sm_author_encode(author, out);
}

struct sm_app_cause sm_app_cause_read(struct rk_reader *in)
{
    struct sm_app_cause cause = {.wall_ms = rk_read_u64(in, 0, SM_WALL_MS_MAX)};

    in->has_failed = in->has_failed || sm_author_decode(in->rest, &cause.author) != RK_OK;
    (void)rk_read_bytes(in, sm_author_size(&cause.author));
    return cause;
}

/* -- layers -- */

static void layers_write(struct rk_buf *out, const struct sm_app_layers *layers)
{
    RK_ASSERT(layers->count <= SM_APP_LAYERS_MAX);
    rk_buf_append_byte(out, (uint8_t)layers->count);
    for (uint32_t i = 0; i < layers->count; i++) {
        const struct sm_app_layer *layer = &layers->items[i];
        rk_buf_append_byte(out, (uint8_t)((layer->is_optional ? LAYER_IS_OPTIONAL : 0) |
                                          (layer->is_guarded ? LAYER_IS_GUARDED : 0) |
                                          (layer->is_mixed ? LAYER_IS_MIXED : 0) |
                                          layer->format * LAYER_FORMAT_UNIT));
        rk_write_u16(out, (uint16_t)layer->name.size);
        rk_buf_append(out, layer->name.data, layer->name.size);
    }
}

static uint32_t layers_size(const struct sm_app_layers *layers)
{
    uint32_t size = 1;

    for (uint32_t i = 0; i < layers->count; i++) {
        size += LAYER_FIXED_SIZE + layers->items[i].name.size;
    }
    return size;
}

static void layers_read(struct rk_reader *in, struct sm_app_layers *ret)
{
    ret->count = rk_read_u8(in, 1, SM_APP_LAYERS_MAX);
    for (uint32_t i = 0; i < ret->count; i++) {
        const uint8_t flags = rk_read_u8(in, 0,
                                         LAYER_IS_OPTIONAL | LAYER_IS_GUARDED | LAYER_IS_MIXED |
                                             SM_APP_LAYER_FORMAT_MAX * LAYER_FORMAT_UNIT);
        ret->items[i] = (struct sm_app_layer){
            .name = rk_read_bytes(in, rk_read_u16(in, 1, SM_APP_LAYER_SIZE_MAX)),
            .is_optional = (flags & LAYER_IS_OPTIONAL) != 0,
            .is_guarded = (flags & LAYER_IS_GUARDED) != 0,
            .is_mixed = (flags & LAYER_IS_MIXED) != 0,
            .format = flags / LAYER_FORMAT_UNIT};
        in->has_failed |= !sm_app_layer_name_is_valid(ret->items[i].name);
    }
}

static uint32_t layer_place(const struct sm_app_layers *layers, struct rk_bytes name)
{
    uint32_t place = 0;

    while (place < layers->count && !rk_bytes_equal(layers->items[place].name, name)) {
        place++;
    }
    return place;
}

bool sm_app_layers_have(const struct sm_app_layers *layers, struct rk_bytes name)
{
    return layer_place(layers, name) < layers->count;
}

/* -- definitions -- */

bool sm_app_definition_is_valid(const struct sm_app_definition *definition)
{
    const struct sm_app_layers *layers = &definition->layers;
    bool is_valid = sm_app_name_is_valid(definition->name) &&
                    registry_name_is_legal(definition->service) &&
                    (definition->after.size == 0 || sm_app_name_is_valid(definition->after)) &&
                    definition->profile.size <= SM_APP_PROFILE_SIZE_MAX &&
                    definition->schema.size <= SM_APP_SCHEMA_SIZE_MAX && layers->count > 0 &&
                    layers->count <= SM_APP_LAYERS_MAX;

    for (uint32_t i = 0; is_valid && i < layers->count; i++) {
        is_valid = sm_app_layer_name_is_valid(layers->items[i].name) &&
                   !layers->items[i].is_mixed && layer_place(layers, layers->items[i].name) == i;
    }
    return is_valid &&
           (!sm_app_has_policy(definition) || sm_app_policy_problem(&definition->policy) == NULL);
}

static uint8_t options_of(const struct sm_app_definition *definition)
{
    return (uint8_t)((definition->is_service_granted ? OPTION_SERVICE_GRANTED : 0) |
                     (definition->is_service_denied ? OPTION_SERVICE_DENIED : 0) |
                     (definition->is_spring ? OPTION_SPRING : 0) |
                     (definition->after.size > 0 ? OPTION_AFTER : 0) |
                     (definition->keeps_order ? OPTION_KEEPS_ORDER : 0));
}

bool sm_app_definition_is_like(const struct sm_app_definition *definition,
                               const struct sm_app_definition *old)
{
    const int ignored = OPTION_AFTER | OPTION_SERVICE_GRANTED | OPTION_SERVICE_DENIED;
    bool is_like = (options_of(definition) | ignored) == (options_of(old) | ignored) &&
                   rk_bytes_equal(definition->service, old->service) &&
                   rk_bytes_equal(definition->profile, old->profile) &&
                   rk_bytes_equal(definition->schema, old->schema) &&
                   definition->layers.count == old->layers.count;

    for (uint32_t i = 0; is_like && i < old->layers.count; i++) {
        const struct sm_app_layer *layer = &definition->layers.items[i];
        is_like = rk_bytes_equal(layer->name, old->layers.items[i].name) &&
                  layer->is_optional == old->layers.items[i].is_optional &&
                  layer->format == old->layers.items[i].format;
    }
    return is_like;
}

/* A service is never empty, so a zero in place of its size can announce the options. */
void sm_app_definition_encode(const struct sm_app_definition *definition, struct rk_buf *buf)
{
    if (options_of(definition) != 0) {
        rk_buf_append_byte(buf, 0);
        rk_buf_append_byte(buf, options_of(definition));
    }
    if (definition->after.size > 0) {
        sm_app_text_write(buf, definition->after);
    }
    sm_app_text_write(buf, definition->service);
    sm_app_text_write(buf, definition->profile);
    layers_write(buf, &definition->layers);
    registry_part_put(buf, definition->schema);
    sm_app_policy_write(buf, &definition->policy);
}

void sm_app_definition_read(struct rk_reader *in, struct sm_app_definition *ret)
{
    uint8_t options = 0;

    ret->after = (struct rk_bytes){.size = 0};
    ret->service = sm_app_text_read(in);
    if (ret->service.size == 0) {
        options = rk_read_u8(in, 1, OPTIONS_ALL);
        if ((options & OPTION_AFTER) != 0) {
            ret->after = rk_read_bytes(in, rk_read_u8(in, 1, SM_APP_NAME_SIZE_MAX));
        }
        ret->service = sm_app_text_read(in);
    }
    ret->is_service_granted = (options & OPTION_SERVICE_GRANTED) != 0;
    ret->is_service_denied = (options & OPTION_SERVICE_DENIED) != 0;
    ret->is_spring = (options & OPTION_SPRING) != 0;
    ret->keeps_order = (options & OPTION_KEEPS_ORDER) != 0;
    ret->profile = sm_app_text_read(in);
    layers_read(in, &ret->layers);
    ret->schema = part_read(in, 0, SM_APP_SCHEMA_SIZE_MAX);
    sm_app_policy_read(in, &ret->policy);
}

/* -- versions and reports -- */

static void provenance_write(struct rk_buf *out, const struct sm_app_version *version)
{
    layers_write(out, &version->layers);
    registry_part_put(out, version->sources);
}

static void provenance_read(struct rk_reader *in, struct sm_app_version *ret)
{
    layers_read(in, &ret->layers);
    ret->sources = part_read(in, 0, SM_APP_SOURCES_SIZE_MAX);
}

void sm_app_version_write(struct rk_buf *out, const struct sm_app_version *version)
{
    rk_buf_append(out, version->id.bytes, RK_UUID_SIZE);
    sm_app_cause_write(out, version->wall_ms, &version->author);
    provenance_write(out, version);
}

void sm_app_version_read(struct rk_reader *in, struct sm_app_version *ret)
{
    ret->id = sm_app_id_read(in);
    const struct sm_app_cause cause = sm_app_cause_read(in);
    ret->wall_ms = cause.wall_ms;
    ret->author = cause.author;
    provenance_read(in, ret);
}

void sm_app_content_encode(const struct sm_app_version *version, struct rk_buf *buf)
{
    provenance_write(buf, version);
    registry_part_put(buf, version->document);
}

void sm_app_content_read(struct rk_reader *in, struct sm_app_version *ret)
{
    provenance_read(in, ret);
    ret->document = part_read(in, 1, SM_APP_DOCUMENT_SIZE_MAX);
}

void sm_app_hold_write(struct rk_buf *out, const struct sm_app_hold *hold)
{
    rk_buf_append_byte(out, (uint8_t)((hold->has_held ? HOLD_HAS_HELD : 0) |
                                      (hold->is_deferred ? HOLD_IS_DEFERRED : 0) |
                                      (hold->is_waiting ? HOLD_IS_WAITING : 0) |
                                      (hold->inherits ? HOLD_INHERITS : 0) |
                                      (hold->is_promoted ? HOLD_IS_PROMOTED : 0) |
                                      (hold->gate_report.size > 0 ? HOLD_HAS_REPORT : 0)));
    registry_part_put(out, hold->record);
    if (hold->gate_report.size > 0) {
        registry_part_put(out, hold->gate_report);
    }
}

struct sm_app_hold sm_app_hold_read(struct rk_reader *in)
{
    const uint8_t flags = rk_read_u8(in, 0, HOLD_FLAGS_ALL);
    struct sm_app_hold hold = {.record = part_read(in, 0, SM_APP_HOLD_SIZE_MAX),
                               .has_held = (flags & HOLD_HAS_HELD) != 0,
                               .is_deferred = (flags & HOLD_IS_DEFERRED) != 0,
                               .is_waiting = (flags & HOLD_IS_WAITING) != 0,
                               .inherits = (flags & HOLD_INHERITS) != 0,
                               .is_promoted = (flags & HOLD_IS_PROMOTED) != 0};

    if ((flags & HOLD_HAS_REPORT) != 0) {
        hold.gate_report = part_read(in, 1, SM_APP_GATE_SIZE_MAX);
    }
    return hold;
}

void sm_app_outcome_write(struct rk_buf *out, const struct sm_app_report *report)
{
    rk_buf_append(out, report->applied.bytes, RK_UUID_SIZE);
    rk_buf_append(out, report->rejected.bytes, RK_UUID_SIZE);
    rk_buf_append_byte(out, (uint8_t)report->reason);
}

void sm_app_outcome_read(struct rk_reader *in, struct sm_app_report *ret)
{
    ret->applied = sm_app_id_read(in);
    ret->rejected = sm_app_id_read(in);
    ret->reason = (enum sm_app_reason)rk_read_u8(in, 0, SM_APP_REASON_ERROR);
}

/* -- results of merges -- */

void sm_app_merged_append(const struct sm_app_merged *merged, struct rk_buf *items)
{
    sm_app_text_write(items, merged->name);
    rk_write_u64(items, merged->definition_index);
    rk_write_u64(items, merged->merged_index);
    rk_write_u64(items, merged->stable_number);
    rk_write_u64(items, merged->unpromoted_number);
    rk_buf_append_byte(items, (uint8_t)merged->fault);
    rk_buf_append_byte(items, merged->keep);
    rk_buf_append_byte(items, (uint8_t)(merged->change | (merged->has_hold ? CHANGE_HAS_HOLD : 0)));
    registry_part_put(items, merged->fault_detail);
    if (merged->change == SM_APP_NEW_PROVENANCE || merged->change == SM_APP_BACK_TO_STABLE) {
        provenance_write(items, &merged->version);
    } else if (merged->change == SM_APP_NEW_VERSION) {
        sm_app_version_write(items, &merged->version);
        rk_write_u64(items, merged->version.cause_index);
        registry_part_put(items, merged->version.document);
    }
    if (merged->has_hold) {
        sm_app_hold_write(items, &merged->hold);
    }
}

uint32_t sm_app_merged_size(const struct sm_app_merged *merged)
{
    enum {
        FIXED_SIZE = 1 + 4 * 8 + 3 + PART_FIXED_SIZE,
        VERSION_FIXED_SIZE = RK_UUID_SIZE + 2 * 8 + PART_FIXED_SIZE,
    };
    const struct sm_app_version *version = &merged->version;
    uint32_t size = FIXED_SIZE + merged->name.size + merged->fault_detail.size;

    if (merged->change != SM_APP_KEEP_VERSION) {
        size += layers_size(&version->layers) + PART_FIXED_SIZE + version->sources.size;
    }
    if (merged->change == SM_APP_NEW_VERSION) {
        size += VERSION_FIXED_SIZE + sm_author_size(&version->author) + version->document.size;
    }
    if (merged->has_hold && merged->hold.gate_report.size > 0) {
        size += PART_FIXED_SIZE + merged->hold.gate_report.size;
    }
    return size + (merged->has_hold ? 1 + PART_FIXED_SIZE + merged->hold.record.size : 0);
}

bool sm_app_merged_next(struct rk_bytes *rest, struct sm_app_merged *ret)
{
    struct rk_reader in = {.rest = *rest};
    struct sm_app_merged it = {.name = sm_app_text_read(&in)};

    it.definition_index = rk_read_u64(&in, 0, UINT64_MAX);
    it.merged_index = rk_read_u64(&in, 0, UINT64_MAX);
    it.stable_number = rk_read_u64(&in, 0, UINT64_MAX);
    it.unpromoted_number = rk_read_u64(&in, 0, UINT64_MAX);
    it.fault = (enum sm_app_fault)rk_read_u8(&in, 0, SM_APP_NO_SPACE);
    it.keep = rk_read_u8(&in, 0, SM_APP_VERSIONS_MAX);
    const uint8_t change = rk_read_u8(
        &in, 0,
        it.fault == SM_APP_OK ? CHANGE_HAS_HOLD | SM_APP_BACK_TO_STABLE : SM_APP_KEEP_VERSION);
    it.change = (enum sm_app_change)(change & ~CHANGE_HAS_HOLD);
    it.has_hold = (change & CHANGE_HAS_HOLD) != 0;
    it.fault_detail = part_read(&in, 0, SM_APP_DETAIL_SIZE_MAX);
    if (it.change == SM_APP_NEW_PROVENANCE || it.change == SM_APP_BACK_TO_STABLE) {
        provenance_read(&in, &it.version);
    } else if (it.change == SM_APP_NEW_VERSION) {
        sm_app_version_read(&in, &it.version);
        it.version.cause_index = rk_read_u64(&in, 0, it.merged_index);
        it.version.document = part_read(&in, 1, SM_APP_DOCUMENT_SIZE_MAX);
    }
    if (it.has_hold) {
        it.hold = sm_app_hold_read(&in);
    }
    if (in.has_failed || !sm_app_name_is_valid(it.name)) {
        return false;
    }
    *rest = in.rest;
    *ret = it;
    return true;
}
