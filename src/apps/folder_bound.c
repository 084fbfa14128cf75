#include "apps/folder_bound.h"

#include "base/crc32c.h"
#include "omap/omap.h"

enum {
    MEMOS_COUNT = 64,
    KEY_STEPS = 8,
    PUNCTUATION_SIZE = 6,   /* "":"", */
    CONTROL_SIZE = 6,       /* \u0001 */
    BACKSLASH_SIZE = 5,     /* in a converted string, \b becomes \u0008 */
    NESTING_EXTRA_SIZE = 4, /* a slash in a name becomes ":{" and } */
};

/* The bounds of a set of keys, each without its first `skip` bytes. */
struct memo {
    uint32_t skip;
    uint64_t digest;
    raft_index index_max;
    struct app_folder_bound bound;
};

struct scan {
    struct memo *memo;
    struct schema_budget *budget;
};

struct bytes_count {
    uint64_t json_size;
    uint64_t slashes;
    uint64_t brackets; /* opening ones */
    uint64_t commas;
};

static struct bytes_count bytes_count_of(struct rk_bytes text)
{
    struct bytes_count count = {.json_size = text.size};

    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        if (byte == '"' || byte == '\n' || byte == '\r' || byte == '\t') {
            count.json_size++;
        } else if (byte < ' ' || byte == '\\') {
            count.json_size += byte == '\\' ? BACKSLASH_SIZE - 1 : CONTROL_SIZE - 1;
        }
        count.slashes += byte == '/';
        count.brackets += byte == '[' || byte == '{';
        count.commas += byte == ',';
    }
    return count;
}

static void key_add(void *context, const struct omap_item *item)
{
    const struct scan *scan = context;
    struct memo *memo = scan->memo;
    struct omap_entry entry;

    omap_item_read(item, &entry);
    const struct rk_bytes name = {entry.key.data + memo->skip, entry.key.size - memo->skip};
    const struct bytes_count in_name = bytes_count_of(name);
    const struct bytes_count in_value = bytes_count_of(entry.value);
    const uint64_t path_size = (uint64_t)name.size + 1;

    memo->digest += omap_entry_hash(&entry);
    memo->bound.document_size += PUNCTUATION_SIZE + in_name.json_size +
                                 in_name.slashes * NESTING_EXTRA_SIZE + in_value.json_size;
    memo->bound.paths_size += (in_name.slashes + 1) * path_size;
    if (in_value.brackets > 0) {
        memo->bound.converted_paths_size +=
            (in_value.brackets + in_value.commas) * (path_size + entry.value.size);
    }
    (void)schema_budget_spend(scan->budget, KEY_STEPS + (path_size + entry.value.size) / 4);
}

static void newer_keys_add(const struct sm_root *root, struct rk_bytes folder, struct scan *scan)
{
    omap_visit_newest(
        root->kv, folder,
        &(struct omap_newest){.after = scan->memo->index_max, .visit = key_add, .context = scan});
}

void app_folder_bound_add(const struct sm_root *root, struct rk_bytes folder,
                          struct schema_budget *budget, struct app_folder_bound *sum)
{
    static _Thread_local struct memo memos[MEMOS_COUNT];
    const struct omap_total total = omap_prefix_total(root->kv, folder);
    struct memo *memo = &memos[rk_crc32c(0, folder.data, folder.size) % MEMOS_COUNT];
    struct scan scan = {.memo = memo, .budget = budget};

    if (memo->skip == folder.size) {
        newer_keys_add(root, folder, &scan);
    }
    /* The digest is the sum of the keys' hashes, so it differs if a key of the memo has changed or is gone. */
    if (memo->skip != folder.size || memo->digest != total.digest) {
        *memo = (struct memo){.skip = folder.size};
        newer_keys_add(root, folder, &scan);
    }
    memo->index_max = total.index_max;
    sum->document_size += memo->bound.document_size;
    sum->paths_size += memo->bound.paths_size;
    sum->converted_paths_size += memo->bound.converted_paths_size;
}
