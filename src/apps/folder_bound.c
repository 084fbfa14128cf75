#include "apps/folder_bound.h"

#include "base/hash.h"
#include "omap/omap.h"

enum {
    MEMOS_COUNT = 64,
    KEY_STEPS = 8,
    PUNCTUATION_SIZE = 6,   /* "":"", */
    CONTROL_SIZE = 6,       /* \u0001 */
    BACKSLASH_SIZE = 5,     /* in a converted string, \b becomes \u0008 */
    NESTING_EXTRA_SIZE = 4, /* a slash in a name becomes ":{" and } */
};

/* The bounds of a folder's keys at `index`, and of any earlier values that were counted before they were replaced or deleted. */
struct memo {
    uint64_t folder_hash;
    uint64_t lineage;
    raft_index index;
    raft_index tight_index; /* at which the whole folder was last read */
    struct app_folder_bound bound;
};

struct scan {
    struct memo *memo;
    uint32_t skip; /* the size of the folder's name */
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
    const struct rk_bytes name = {entry.key.data + scan->skip, entry.key.size - scan->skip};
    const struct bytes_count in_name = bytes_count_of(name);
    const struct bytes_count in_value = bytes_count_of(entry.value);
    const uint64_t path_size = (uint64_t)name.size + 1;

    memo->bound.document_size += PUNCTUATION_SIZE + in_name.json_size +
                                 in_name.slashes * NESTING_EXTRA_SIZE + in_value.json_size;
    memo->bound.paths_size += (in_name.slashes + 1) * path_size;
    if (in_value.brackets > 0) {
        memo->bound.converted_paths_size +=
            (in_value.brackets + in_value.commas) * (path_size + entry.value.size);
    }
    (void)schema_budget_spend(scan->budget, KEY_STEPS + (path_size + entry.value.size) / 4);
}

void app_folder_bound_add(const struct sm_root *root, struct rk_bytes folder, bool is_tight,
                          struct schema_budget *budget, struct app_folder_bound *sum)
{
    static _Thread_local struct memo memos[MEMOS_COUNT];
    const uint64_t hash = rk_hash(0, folder);
    struct memo *memo = &memos[hash % MEMOS_COUNT];
    struct scan scan = {.memo = memo, .skip = folder.size, .budget = budget};
    const bool is_usable = memo->folder_hash == hash && memo->lineage == root->lineage &&
                           memo->index <= root->last_applied;

    if (!is_usable || (is_tight && memo->tight_index != root->last_applied)) {
        *memo = (struct memo){
            .folder_hash = hash, .lineage = root->lineage, .tight_index = root->last_applied};
    }
    omap_visit_newest(
        root->kv, folder,
        &(struct omap_newest){.after = memo->index, .visit = key_add, .context = &scan});
    memo->index = root->last_applied;
    sum->document_size += memo->bound.document_size;
    sum->paths_size += memo->bound.paths_size;
    sum->converted_paths_size += memo->bound.converted_paths_size;
}
