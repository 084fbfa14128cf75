#include "cli/kv/kv_file.h"

#include <stdio.h>
#include <string.h>

#include "base/heap.h"
#include "base/limits.h"
#include "base/text/json_usage.h"
#include "base/text/parse.h"
#include "cli/key_record.h"
#include "statemachine/command.h"

enum {
    ELEMENT_SIZE_MAX = 2 << 20,
    TEXT_SIZE_MAX = 2 * RK_VALUE_SIZE_MAX, /* of the greatest value, with line breaks */
    BLOCK_SIZE = 16 * RK_VALUE_SIZE_MAX,
};

/* --- reading a whole file --- */

struct kv_file_block {
    struct kv_file_block *previous;
    size_t used;
    uint8_t data[BLOCK_SIZE];
};

struct reader {
    struct rk_bytes document;
    struct rk_json_usage *usage;
    uint64_t number; /* position of the current entry, starting at 1 */
    char *reason;
    struct rk_buf text;
    struct rk_buf value;
    struct rk_buf key; /* in base64, with quotes */
    struct rk_buf decoded_key;
};

static enum rk_status fault(struct reader *file, const uint8_t *place, const char *member,
                            const char *reason)
{
    const int size =
        snprintf(file->reason, KV_FILE_REASON_SIZE, "line %u", rk_json_line(file->document, place));
    if (file->number > 0) {
        (void)snprintf(file->reason + size, KV_FILE_REASON_SIZE - (size_t)size,
                       ", entry %llu: %s%s%s", (unsigned long long)file->number, member,
                       *member != '\0' ? " " : "", reason);
    } else {
        (void)snprintf(file->reason + size, KV_FILE_REASON_SIZE - (size_t)size, ": %s", reason);
    }
    return RK_INVALID;
}

static bool has_control_byte(struct rk_bytes bytes)
{
    for (uint32_t i = 0; i < bytes.size; i++) {
        if (bytes.data[i] < 0x20 || bytes.data[i] == 0x7f) {
            return true;
        }
    }
    return false;
}

static struct rk_bytes without_leading_slashes(struct rk_bytes key)
{
    while (key.size > 0 && *key.data == '/') {
        key.data++;
        key.size--;
    }
    return key;
}

/* What a node would refuse is found before anything is sent. */
static enum rk_status key_check(struct reader *file, const struct rk_json_value *value,
                                const char *member, struct rk_bytes key)
{
    if (key.size == 0) {
        return fault(file, value->text.data, member, "must be a non-empty string");
    }
    if (key.size > RK_KEY_SIZE_MAX) {
        return fault(file, value->text.data, member, "is too long");
    }
    return has_control_byte(key)
               ? fault(file, value->text.data, member, "contains a control character")
               : RK_OK;
}

static enum rk_status key_take(struct reader *file, const struct rk_json_value *value,
                               struct kv_file_entry *ret)
{
    rk_buf_reset(&file->decoded_key);
    const struct rk_bytes key = rk_json_read_text(value, &file->decoded_key) == RK_OK
                                    ? rk_buf_bytes(&file->decoded_key)
                                    : (struct rk_bytes){0};
    ret->key = value->text;
    ret->key_size = key.size;
    ret->stored_key = without_leading_slashes(key);
    ret->has_slash = ret->stored_key.size < key.size;
    if (ret->has_slash && ret->stored_key.size == 0) {
        return fault(file, value->text.data, "key", "consists only of slashes");
    }
    return key_check(file, value, "key", key);
}

static enum rk_status key_bytes_take(struct reader *file, const struct rk_json_value *value,
                                     struct kv_file_entry *ret)
{
    rk_buf_reset(&file->text);
    rk_buf_reset(&file->value);
    rk_buf_reset(&file->key);
    if (rk_json_read_text(value, &file->text) != RK_OK ||
        rk_base64_decode(rk_buf_bytes(&file->text), &file->value) != RK_OK) {
        return fault(file, value->text.data, "keybytes", "is not base64");
    }
    const enum rk_status status = key_check(file, value, "keybytes", rk_buf_bytes(&file->value));
    if (status == RK_OK) {
        rk_buf_append_byte(&file->key, '"');
        rk_base64_encode(rk_buf_bytes(&file->value), &file->key);
        rk_buf_append_byte(&file->key, '"');
        ret->key = rk_buf_bytes(&file->key);
        ret->key_size = (uint32_t)file->value.size;
        rk_buf_reset(&file->decoded_key);
        rk_buf_append(&file->decoded_key, file->value.data, file->value.size);
        ret->stored_key = rk_buf_bytes(&file->decoded_key);
        ret->is_bytes = true;
    }
    return status;
}

static enum rk_status value_take(struct reader *file, const struct rk_json_value *value,
                                 struct kv_file_entry *ret)
{
    rk_buf_reset(&file->text);
    rk_buf_reset(&file->value);
    if (value->kind == RK_JSON_NULL) {
        return RK_OK;
    }
    enum rk_status status = rk_json_read_text(value, &file->text);
    if (status == RK_OK) {
        status = rk_base64_decode(rk_buf_bytes(&file->text), &file->value);
    }
    if (status != RK_OK) {
        return fault(file, value->text.data, "value",
                     status == RK_TOO_LARGE ? "is too large" : "is not base64");
    }
    ret->value = rk_buf_bytes(&file->value);
    return RK_OK;
}

static enum rk_status ttl_take(struct reader *file, const struct rk_json_value *value,
                               struct kv_file_entry *ret)
{
    if (!key_ttl_read(value, &ret->ttl_ms) || ret->ttl_ms > SM_KEY_TTL_MS_MAX) {
        return fault(file, value->text.data, "ttl",
                     "is not a duration such as \"30s\", of at most ten years");
    }
    /* Only a URL can give a key a TTL, and it cannot name such a key. */
    return ret->ttl_ms > 0 && ret->stored_key.data[0] == '/'
               ? fault(file, value->text.data, "ttl", "needs a key without a leading slash")
               : RK_OK;
}

static bool unknown_field_report(void *context, const struct rk_json_unused *field)
{
    (void)fault(context, field->value.text.data, field->path,
                "is an unknown or repeated field; an entry has key, value, flags and ttl");
    return false;
}

static enum rk_status members_take(struct reader *file, const struct rk_json_value *object,
                                   struct kv_file_entry *ret)
{
    /* The last two are read-only fields of a listing, which can be imported too. */
    enum { KEY, KEY_BYTES, VALUE, FLAGS, TTL, LOCK_INDEX, SESSION, COUNT };
    static const char *const names[COUNT] = {"key", "keybytes",  "value",  "flags",
                                             "ttl", "lockindex", "session"};
    struct rk_json_value values[COUNT];

    rk_json_pick(object, names, COUNT, values);
    if (rk_json_has_unused(object)) {
        rk_json_usage_visit(file->usage, unknown_field_report, file);
        return RK_INVALID;
    }
    const bool is_bytes = values[KEY_BYTES].kind != RK_JSON_NULL;
    if (!is_bytes && !rk_json_is_given(&values[KEY])) {
        return fault(file, object->text.data, "key", "is missing");
    }
    if (values[FLAGS].kind != RK_JSON_NULL &&
        rk_json_read_u64(&values[FLAGS], &ret->flags) != RK_OK) {
        return fault(file, values[FLAGS].text.data, "flags",
                     "is not a whole number from 0 to 2^64-1");
    }
    enum rk_status status = is_bytes ? key_bytes_take(file, &values[KEY_BYTES], ret)
                                     : key_take(file, &values[KEY], ret);
    status = status == RK_OK ? ttl_take(file, &values[TTL], ret) : status;
    return status == RK_OK ? value_take(file, &values[VALUE], ret) : status;
}

static void bytes_keep(struct kv_file *file, struct rk_bytes *bytes)
{
    struct kv_file_block *block = file->blocks;

    if (block == NULL || block->used + bytes->size > BLOCK_SIZE) {
        block = rk_heap_alloc(sizeof(*block));
        block->previous = file->blocks;
        block->used = 0;
        file->blocks = block;
    }
    rk_bytes_copy(block->data + block->used, *bytes);
    bytes->data = block->data + block->used;
    block->used += bytes->size;
}

static enum rk_status entry_add(struct kv_file *file, struct reader *reader,
                                struct rk_json_value *element)
{
    struct kv_file_entry entry = {.flags = 0};

    reader->number++;
    if (element->kind != RK_JSON_OBJECT) {
        return fault(reader, element->text.data, "", "not an object with key, flags and value");
    }
    rk_json_usage_begin(reader->usage, element);
    if (members_take(reader, element, &entry) != RK_OK) {
        return RK_INVALID;
    }
    if (file->count == file->capacity) {
        file->capacity = 2 * file->capacity + 64;
        file->entries = rk_heap_realloc(file->entries, file->capacity * sizeof(entry));
    }
    bytes_keep(file, &entry.key);
    bytes_keep(file, &entry.stored_key);
    bytes_keep(file, &entry.value);
    file->entries[file->count++] = entry;
    return RK_OK;
}

enum rk_status kv_file_read(struct kv_file *file, struct rk_bytes document,
                            struct progress *progress)
{
    struct rk_json_usage usage = {.marks = NULL};
    struct rk_json_value value;
    struct rk_json_fault json_fault;
    struct rk_json_walk walk;
    enum rk_status status = RK_OK;

    if (document.size == 0) { /* places in it are told by addresses, and it may have none */
        document.data = (const uint8_t *)"";
    }
    *file = (struct kv_file){.count = 0};
    struct reader reader = {.document = document, .usage = &usage, .reason = file->reason};
    if (rk_json_read(document, &value, &json_fault) != RK_OK) {
        reader.number = json_fault.element;
        return fault(&reader, document.data + json_fault.offset, "", json_fault.reason);
    }
    if (value.kind != RK_JSON_ARRAY) {
        return fault(&reader, value.text.data, "", "not a JSON array of keys");
    }
    rk_buf_init(&reader.text, TEXT_SIZE_MAX);
    rk_buf_init(&reader.value, RK_VALUE_SIZE_MAX);
    rk_buf_init(&reader.key, 2 * RK_KEY_SIZE_MAX);
    rk_buf_init(&reader.decoded_key, TEXT_SIZE_MAX);
    for (rk_json_walk_begin(&walk, &value);
         status == RK_OK && rk_json_walk_element(&walk, &value);) {
        progress_show(progress, document.size - walk.rest.size);
        status = entry_add(file, &reader, &value);
    }
    rk_buf_done(&reader.text);
    rk_buf_done(&reader.value);
    rk_buf_done(&reader.key);
    rk_buf_done(&reader.decoded_key);
    rk_json_usage_done(&usage);
    return status;
}

void kv_file_done(struct kv_file *file)
{
    while (file->blocks != NULL) {
        struct kv_file_block *previous = file->blocks->previous;
        rk_heap_free(file->blocks);
        file->blocks = previous;
    }
    rk_heap_free(file->entries);
}

/* --- elements out of a stream --- */

void kv_split_init(struct kv_split *split)
{
    *split = (struct kv_split){.depth = 0};
    rk_buf_init(&split->element, ELEMENT_SIZE_MAX);
}

void kv_split_done(struct kv_split *split)
{
    rk_buf_done(&split->element);
}

/* Follows texts and brackets. True: the byte ends an element. */
static bool step(struct kv_split *split, uint8_t byte)
{
    if (split->in_text) {
        split->in_text = byte != '"' || split->is_escaped;
        split->is_escaped = byte == '\\' && !split->is_escaped;
        return false;
    }
    split->in_text = byte == '"';
    if (byte == '[' || byte == '{') {
        split->depth++;
    } else if ((byte == ']' || byte == '}') && split->depth > 0) {
        split->depth--;
        split->is_closed = split->depth == 0;
        return split->depth == 1;
    }
    return false;
}

bool kv_split_take(struct kv_split *split, struct rk_bytes bytes)
{
    uint32_t start = 0; /* of the current element's bytes in this piece */

    for (uint32_t i = 0; i < bytes.size; i++) {
        if (split->depth <= 1) {
            start = i;
        }
        if (step(split, bytes.data[i])) {
            rk_buf_append(&split->element, bytes.data + start, i + 1 - start);
            if (split->element.overflowed ||
                !split->on_element(split->context, rk_buf_bytes(&split->element))) {
                return false;
            }
            rk_buf_reset(&split->element);
        }
    }
    if (split->depth > 1 && bytes.size > 0) {
        rk_buf_append(&split->element, bytes.data + start, bytes.size - start);
    }
    return true;
}
