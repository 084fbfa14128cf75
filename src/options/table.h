/* table.h -- the rows of the configuration and how one value is read.
 *
 * Thread: the main one. Memory: rows are static; nothing is allocated.
 */
#ifndef RK_OPTIONS_TABLE_H
#define RK_OPTIONS_TABLE_H

#include "options/options.h"

enum options_kind {
    OPTIONS_NAME,        /* 1 to 64 of [A-Za-z0-9._-] */
    OPTIONS_PATH,        /* a file name */
    OPTIONS_SECRET,      /* printable ASCII without spaces; no message shows it */
    OPTIONS_ADDRESS,     /* host:port */
    OPTIONS_CLUSTER,     /* name=host:port, comma between */
    OPTIONS_NETWORKS,    /* addresses and networks, comma between */
    OPTIONS_DNS_SERVERS, /* comma-separated IP addresses, each with an optional port */
    OPTIONS_ORIGINS,     /* comma-separated scheme://host[:port] */
    OPTIONS_HOSTS,       /* comma-separated host names */
    OPTIONS_DURATION,    /* whole milliseconds */
    OPTIONS_TIME,        /* the same, shown as seconds or minutes: long spans */
    OPTIONS_COUNT,
    OPTIONS_SIZE, /* bytes */
    OPTIONS_PERCENT,
    OPTIONS_CHOICE, /* one word of options_row.words; the field gets its position */
    OPTIONS_SWITCH, /* as OPTIONS_CHOICE, for a bool: false is the first word */
};

struct options_row {
    const char *section; /* in --help, a heading that starts at this row; NULL on other rows */
    const char *key;
    enum options_kind kind;
    const char *value;   /* the default as text; "" when options_load() derives it */
    const char *derived; /* what it derives, for people; NULL: value is the default */
    const char *example; /* a valid value, shown if the default is derived */
    uint64_t min;        /* of numbers: milliseconds, bytes, per cent, or a plain count */
    uint64_t max;        /* above UINT32_MAX, the field has 64 bits */
    const char *words;   /* of choices: "a|b|c" */
    uint32_t offset;     /* in struct options */
    const char *help;
};

/* The rows, *ret_count of them, in the order in which people read them. */
const struct options_row *options_rows(uint32_t *ret_count);

/* The row of that key, or NULL. */
const struct options_row *options_row_find(const char *key, size_t key_size);

/* The key, or word of `others` (NULL ends them), that was probably meant by `text`; NULL: none is
 * near. '_' and capitals are what they are in the names of variables. */
const char *options_nearest(const char *text, const char *const *others);

/* "WHAT; did you mean PREFIX-and-nearest? ...", or where to look. */
void options_say_unknown(const char *what, const char *prefix, const char *text,
                         const char *const *others, char *why, size_t why_size);

/* Reads `text` into the row's field of *options: as people write it, with blanks or a pair of quotes
 * around it, with units as in base/text/typed.h, choices in capitals. Errors: RK_INVALID; `why` then holds a clause
 * without the key's place: what is wrong and what is allowed. */
RK_MUST_USE enum rk_status options_row_set(const struct options_row *row, const char *text,
                                           struct options *options, char *why, size_t why_size);

/* Whether the text is valid for OPTIONS_SECRET, or for OPTIONS_NAME. */
bool options_is_secret(const char *text, size_t size);
bool options_is_name(const char *text, size_t size);

/* Takes the blanks around `text` away, the no-break space too. */
void options_trim(char *text);

/* Ends `text` before the first blank that has a '#' behind it. */
void options_cut_comment(char *text);

#endif
