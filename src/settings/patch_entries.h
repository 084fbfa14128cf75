/* patch_entries.h -- finds, removes and inserts the entries (members or items) in the text of one collection. */
#ifndef RK_SETTINGS_PATCH_ENTRIES_H
#define RK_SETTINGS_PATCH_ENTRIES_H

#include "settings/patch_text.h"
#include "settings/patch_write.h"

struct patch_entry {
    uint32_t start;
    /* After the colon or dash; without one, the end of the key or the start of the item. */
    uint32_t head;
    /* The indentation of the entry in a block collection, and otherwise of its line. */
    uint32_t column;
    const struct layout_span *key; /* NULL for an item */
    const struct layout_span *value;
    /* The plan: */
    const struct document_node *old;   /* NULL for the merge key */
    const struct document_node *patch; /* NULL if the value stays */
    bool is_removed;
};

struct patch_addition {
    uint32_t position;                /* the number of old entries that precede it */
    const struct document_node *name; /* NULL for an item */
    const struct document_node *value;
    const struct patch_entry *moved; /* a removed item with the same value, or NULL */
};

struct patch_entries {
    struct patch_text *text;
    const struct layout_span *span;
    struct patch_style style;
    struct patch_entry *entries;
    uint32_t count;
    uint32_t kept_end; /* the index after the last entry that is not removed; not 0 when editing */
    struct patch_addition *additions; /* by position, which is at most `kept_end` */
    uint32_t additions_count;
    uint32_t added_count;
};

/* Adopts the indentation that the block collections directly in `span` have. */
void patch_style_learn(struct patch_style *style, const struct layout *layout,
                       const struct layout_span *span);
/* Adopts the notation of the flow collection `span`, which has entries and begins on a line indented by `column`. */
void patch_style_learn_flow(struct patch_style *style, const struct layout *layout,
                            const struct layout_span *span, uint32_t column);

/* Lists the entries of the value of `parent`, which has at least one, and makes room for `additions_max` additions. */
void patch_entries_init(struct patch_entries *list, struct patch_text *text,
                        const struct patch_entry *parent, const struct patch_style *style,
                        uint32_t additions_max);
void patch_entries_done(struct patch_entries *list);

/* The style for the value of an entry, or for an entry next to it. */
struct patch_style patch_entries_style(const struct patch_entries *list, uint32_t index);

/* Call these in the order of the text: for each position from 0 to `count`, insert, and then remove or edit the entry. */
void patch_entries_insert(struct patch_entries *list, uint32_t position);
void patch_entries_remove(struct patch_entries *list, uint32_t index);

#endif
