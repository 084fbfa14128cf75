#include "cli/kv/key_set.h"

#include <stdlib.h>
#include <string.h>

#include "base/heap.h"
#include "cli/output.h"

enum { FILE_NAME_SIZE_MAX = 255 };

bool key_has_control_byte(struct rk_bytes name)
{
    for (uint32_t i = 0; i < name.size; i++) {
        if (name.data[i] < 0x20 || name.data[i] == 0x7f) {
            return true;
        }
    }
    return false;
}

void key_report(const struct cli *cli, struct rk_bytes name, const char *reason)
{
    fprintf(cli->err, "raftkv: %s: ", cli->what);
    output_escaped(cli->err, name);
    fputs(": ", cli->err);
    output_escaped(cli->err, rk_bytes_of(reason));
    fputc('\n', cli->err);
}

bool key_folder_init(struct key_folder *folder, const struct cli *cli, const char *prefix)
{
    if (!key_folder_prefix(prefix, folder->text) || key_has_control_byte(rk_bytes_of(prefix))) {
        cli_note(cli, "the prefix is too long or contains a control character");
        return false;
    }
    folder->size = (uint32_t)strlen(folder->text);
    return true;
}

bool key_name_check(const struct cli *cli, const char *typed)
{
    const char *slash = strchr(typed, '/');
    const bool is_url = slash != NULL && slash > typed &&
                        (strncmp(slash - 1, "://", 3) == 0 || strncmp(slash, "/v1/kv/", 7) == 0);

    if (is_url) {
        key_report(cli, rk_bytes_of(typed),
                   "a URL cannot name keys; choose the cluster with --addr, or copy between "
                   "clusters with `raftkv kv export FOLDER/ --addr FROM | raftkv kv import --addr "
                   "TO`; if this is the name of a key, put a slash before it");
    }
    return !is_url;
}

void key_set_done(struct key_set *set)
{
    for (uint32_t i = 0; i < set->count; i++) {
        rk_heap_free(set->items[i].memory);
    }
    rk_heap_free(set->items);
}

bool key_set_add(struct key_set *set, const struct key_record *record, const char *origin)
{
    const size_t origin_size = strlen(origin) + 1;
    const size_t size = origin_size + record->key.size + record->value.size;

    set->size += size + sizeof(struct key_item);
    if (set->size > KEY_SET_SIZE_MAX) {
        return false;
    }
    if (set->count == set->capacity) {
        set->capacity = 2 * set->capacity + 64;
        set->items = rk_heap_realloc(set->items, set->capacity * sizeof(*set->items));
    }
    uint8_t *memory = rk_heap_alloc(size);
    struct key_item item = {.record = *record, .origin = (const char *)memory, .memory = memory};
    memcpy(memory, origin, origin_size);
    rk_bytes_copy(memory + origin_size, record->key);
    rk_bytes_copy(memory + origin_size + record->key.size, record->value);
    item.record.key.data = memory + origin_size;
    item.record.value.data = memory + origin_size + record->key.size;
    set->items[set->count++] = item;
    return true;
}

static int item_compare(const void *one, const void *other)
{
    const struct key_item *a = one;
    const struct key_item *b = other;
    const int order = rk_bytes_compare(a->record.key, b->record.key);

    return order != 0 ? order : strcmp(a->origin, b->origin);
}

void key_set_sort(struct key_set *set)
{
    if (set->count > 1) {
        qsort(set->items, set->count, sizeof(*set->items), item_compare);
    }
}

/* Returns the position of the first key that is not less than `key`. */
static uint32_t position_of(const struct key_set *set, struct rk_bytes key)
{
    uint32_t low = 0;

    for (uint32_t high = set->count; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        if (rk_bytes_compare(set->items[middle].record.key, key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct key_item *key_set_find(const struct key_set *set, struct rk_bytes key)
{
    const uint32_t position = position_of(set, key);

    return position < set->count && rk_bytes_compare(set->items[position].record.key, key) == 0
               ? &set->items[position]
               : NULL;
}

struct rk_bytes key_parent(struct rk_bytes key)
{
    const uint8_t *slash = memrchr(key.data, '/', key.size);

    key.size = slash != NULL ? (uint32_t)(slash - key.data) : 0;
    return key;
}

struct fetching {
    struct key_set *set;
    const struct cli *cli;
    const struct key_source *source;
};

static bool on_key(void *context, const struct key_record *record)
{
    const struct fetching *fetching = context;
    const char *fault = NULL;

    if (!rk_bytes_has_prefix(record->key, rk_bytes_of(fetching->source->prefix))) {
        fault = "the server returned a key outside the prefix";
    } else if (!key_set_add(fetching->set, record, "")) {
        fault = "the keys under the prefix exceed 1 GiB; use a longer prefix";
    } else {
        return true;
    }
    key_report(fetching->cli, record->key, fault);
    return false;
}

enum cli_exit key_set_fetch(struct key_set *set, const struct cli *cli, const struct args *args,
                            struct key_source *source)
{
    struct fetching fetching = {.set = set, .cli = cli, .source = source};

    source->on_key = on_key;
    source->context = &fetching;
    const enum cli_exit result = key_source_read(cli, args, source);
    source->context = NULL;
    key_set_sort(set);
    return result;
}

bool key_fetch(struct call *call)
{
    if (call_send(call) || client_is_key_missing(&call->response)) {
        return true;
    }
    (void)call_refused(call);
    return false;
}

static bool entry_take(struct key_set *set, const struct call *call)
{
    struct key_list list;
    struct key_record record;

    key_list_init(&list, rk_buf_bytes(&call->response.body));
    bool is_taken = key_list_next(&list, &record);
    if (is_taken) {
        record.key = rk_bytes_of(call->name);
        is_taken = key_set_add(set, &record, "");
    } else {
        cli_note(call->cli, "the response is not a list of entries");
    }
    key_list_done(&list);
    return is_taken;
}

bool key_set_fetch_one(struct key_set *set, const struct cli *cli, const char *key)
{
    struct call call = call_begin(cli, "GET", "/v1/kv/", key);
    const bool is_read =
        key_fetch(&call) && (client_is_key_missing(&call.response) || entry_take(set, &call));

    call_done(&call);
    return is_read;
}

bool key_is_folder(const char *name)
{
    return name[0] == '\0' || name[strlen(name) - 1] == '/';
}

bool key_is_folder_marker(const struct key_record *record)
{
    return record->value.size == 0 && record->key.data[record->key.size - 1] == '/';
}

const char *key_file_name_fault(const struct key_folder *folder, struct rk_bytes key)
{
    uint32_t depth = 0;

    if (key.size > RK_KEY_SIZE_MAX || key_has_control_byte(key)) {
        return "the key is too long or contains a control character";
    }
    for (uint32_t start = folder->size, end = start; end <= key.size; end++) {
        if (end < key.size && key.data[end] != '/') {
            continue;
        }
        if (end == start) {
            return end == key.size ? "the key ends with a slash" : "the key has an empty component";
        }
        if (key.data[start] == '.') {
            return "a component of the key starts with a dot";
        }
        if (end - start > FILE_NAME_SIZE_MAX) {
            return "a component of the key is longer than 255 bytes";
        }
        if (++depth > KEY_SET_DEPTH_MAX) {
            return "the key has more than 100 components";
        }
        start = end + 1;
    }
    return NULL;
}

bool key_set_has_directory(const struct key_set *set, const struct key_folder *folder,
                           struct rk_bytes key)
{
    uint8_t text[RK_KEY_SIZE_MAX];
    const struct rk_bytes prefix = {.data = text, .size = key.size + 1};

    if (key.size >= sizeof(text)) {
        return false;
    }
    rk_bytes_copy(text, key);
    text[key.size] = '/';
    for (uint32_t i = position_of(set, prefix);
         i < set->count && rk_bytes_has_prefix(set->items[i].record.key, prefix); i++) {
        if (key_file_name_fault(folder, set->items[i].record.key) == NULL) {
            return true;
        }
    }
    return false;
}
