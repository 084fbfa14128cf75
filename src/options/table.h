/* table.h -- the table of settings and the parser for their values.
 *
 * Thread: main. Memory: rows are static; nothing is allocated. */
#ifndef RK_OPTIONS_TABLE_H
#define RK_OPTIONS_TABLE_H

#include "options/options.h"

enum options_kind {
    OPTIONS_NAME,        /* 1 to 64 of [A-Za-z0-9._-] */
    OPTIONS_PATH,        /* a file name */
    OPTIONS_SECRET,      /* printable ASCII without spaces; no message shows it */
    OPTIONS_ADDRESS,     /* host:port */
    OPTIONS_CLUSTER,     /* comma-separated name=host:port */
    OPTIONS_NETWORKS,    /* comma-separated addresses and networks */
    OPTIONS_DNS_SERVERS, /* comma-separated IP addresses, each with an optional port */
    OPTIONS_ORIGINS,     /* comma-separated scheme://host[:port] */
    OPTIONS_HOSTS,       /* comma-separated host names */
    OPTIONS_DURATION,    /* whole milliseconds */
    OPTIONS_TIME,        /* a long duration, displayed in seconds or minutes */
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
    const char *derived; /* help text for a derived default, or NULL */
    const char *example; /* a valid value, shown if the default is derived */
    uint64_t min;        /* for numbers, in the unit of the kind */
    uint64_t max;        /* above UINT32_MAX, the field has 64 bits */
    const char *words;   /* for choices: "a|b|c" */
    uint32_t offset;     /* in struct options */
    const char *help;
    const char *below_min; /* for counts: advice if the value is below `min`, or NULL */
};

/* Returns all rows in the order of --help. */
const struct options_row *options_rows(uint32_t *ret_count);

/* The row of that key, or NULL. */
const struct options_row *options_row_find(const char *key, size_t key_size);

/* Suggests the key, or word in the NULL-terminated `others`, that is closest to the misspelled `text`.
 * Returns NULL if none is close. Ignores case and treats '_' as '-'. */
const char *options_nearest(const char *text, const char *const *others);

/* Formats "WHAT; did you mean PREFIX<nearest>?", or refers to the help if nothing is close. */
void options_say_unknown(const char *what, const char *prefix, const char *text,
                         const char *const *others, char *why, size_t why_size);

/* Parses `text` into the row's field of *options. Accepts surrounding whitespace or quotes, the units of
 * base/text/typed.h, and choices in upper case. Errors: RK_INVALID; `why` then gives the problem and the
 * allowed values, but not the source of the setting. */
RK_MUST_USE enum rk_status options_row_set(const struct options_row *row, const char *text,
                                           struct options *options, char *why, size_t why_size);

/* Whether the text is valid for OPTIONS_SECRET, or for OPTIONS_NAME. */
bool options_is_secret(const char *text, size_t size);
bool options_is_name(const char *text, size_t size);

/* Removes leading and trailing whitespace, including no-break spaces. */
void options_trim(char *text);

/* Removes a trailing comment, which starts with whitespace followed by '#'. */
void options_cut_comment(char *text);

#endif
