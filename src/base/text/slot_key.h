/* slot_key.h -- the keys of `raftkv lock --limit N`, which the command writes and GET /v1/locks groups.
 *
 * The slots are NAME/.slots/1-of-N to N-of-N. The gate, NAME/.slots/next, sorts after them. Thread: any. */
#ifndef RK_BASE_TEXT_SLOT_KEY_H
#define RK_BASE_TEXT_SLOT_KEY_H

#include <stdint.h>
#include <stdio.h>

#define LOCK_SLOTS_FOLDER "/.slots/"
#define LOCK_SLOTS_GATE   "next"

enum { LOCK_SLOTS_MAX = 1000, LOCK_SLOTS_SUFFIX_SIZE = sizeof(LOCK_SLOTS_FOLDER "1000-of-1000") };

/* Parses a slot's name, such as "1-of-2", and returns the limit. Returns 0 for any other text. */
static inline uint32_t lock_slot_parse(const char *text, uint32_t *ret_number)
{
    unsigned number = 0;
    unsigned limit = 0;
    int size = 0;

    if (sscanf(text, "%4u-of-%4u%n", &number, &limit, &size) != 2 || text[size] != '\0' ||
        number == 0 || number > limit || limit > LOCK_SLOTS_MAX) {
        return 0;
    }
    *ret_number = number;
    return limit;
}

#endif
