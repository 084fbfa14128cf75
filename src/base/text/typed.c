#include "base/text/typed.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/ascii.h"
#include "base/min.h"
#include "base/text/parse.h"

enum { NUMBER_SIZE_MAX = 32, UNIT_SIZE_MAX = 8, WORD_SIZE_MAX = 64 };

struct unit {
    const char *name;
    const char *unit; /* for durations: the unit's name in rk_parse_duration() */
    uint64_t scale;   /* multiple of `unit`, or bytes for sizes */
};

static const struct unit duration_units[] = {
    {"ns", "ns", 1},  {"us", "us", 1},   {"ms", "ms", 1},    {"msec", "ms", 1},   {"s", "s", 1},
    {"sec", "s", 1},  {"secs", "s", 1},  {"second", "s", 1}, {"seconds", "s", 1}, {"m", "m", 1},
    {"min", "m", 1},  {"mins", "m", 1},  {"minute", "m", 1}, {"minutes", "m", 1}, {"h", "h", 1},
    {"hour", "h", 1}, {"hours", "h", 1}, {"d", "h", 24},     {"day", "h", 24},    {"days", "h", 24},
};

static const struct unit size_units[] = {
    {"", "", 1},          {"b", "", 1},         {"bytes", "", 1},    {"k", "", 1 << 10},
    {"kb", "", 1 << 10},  {"kib", "", 1 << 10}, {"m", "", 1 << 20},  {"mb", "", 1 << 20},
    {"mib", "", 1 << 20}, {"g", "", 1 << 30},   {"gb", "", 1 << 30}, {"gib", "", 1 << 30},
};

size_t rk_blank_size(const char *text)
{
    return *text == ' ' || *text == '\t' ? 1 : strncmp(text, "\xc2\xa0", 2) == 0 ? 2 : 0;
}

static const char *skip_blanks(const char *at)
{
    for (size_t size = rk_blank_size(at); size > 0; size = rk_blank_size(at)) {
        at += size;
    }
    return at;
}

/* Consumes a run of `allowed` bytes (letters if NULL) into `ret`. Returns false if it does not fit. */
static bool take(const char **at, const char *allowed, char *ret, size_t ret_size)
{
    size_t size = 0;

    for (; **at != '\0'; (*at)++) {
        const char byte = (char)rk_ascii_lower((uint8_t)**at);
        if (allowed != NULL ? strchr(allowed, byte) == NULL : byte < 'a' || byte > 'z') {
            break;
        }
        if (size + 1 >= ret_size) {
            return false;
        }
        ret[size++] = byte;
    }
    ret[size] = '\0';
    return true;
}

/* Consumes a number and one of `units`, skipping whitespace around both. */
static const struct unit *take_term(const char **at, const char *allowed, const struct unit *units,
                                    size_t units_count, char number[NUMBER_SIZE_MAX])
{
    char name[UNIT_SIZE_MAX];

    *at = skip_blanks(*at);
    if (!take(at, allowed, number, NUMBER_SIZE_MAX) || *number == '\0') {
        return NULL;
    }
    *at = skip_blanks(*at);
    if (!take(at, NULL, name, sizeof(name))) {
        return NULL;
    }
    *at = skip_blanks(*at);
    for (size_t i = 0; i < units_count; i++) {
        if (strcmp(units[i].name, name) == 0) {
            return &units[i];
        }
    }
    return NULL;
}

static enum rk_status add_term(const char *number, const struct unit *unit, int64_t *sum_ns)
{
    char text[NUMBER_SIZE_MAX + UNIT_SIZE_MAX];
    int64_t ns = 0;

    snprintf(text, sizeof(text), "%s%s", number, unit->unit);
    const enum rk_status status = rk_parse_duration(text, &ns);
    if (status != RK_OK) {
        return status;
    }
    const int64_t scale = (int64_t)unit->scale;
    if (ns > (INT64_MAX - *sum_ns) / scale) {
        return RK_TOO_LARGE;
    }
    *sum_ns += ns * scale;
    return RK_OK;
}

enum rk_status rk_typed_duration(const char *text, int64_t *ret_ns)
{
    char number[NUMBER_SIZE_MAX];
    const char *at = text;
    int64_t sum_ns = 0;
    enum rk_status status = rk_parse_duration(text, ret_ns);

    if (status != RK_INVALID) {
        return status;
    }
    do {
        const struct unit *unit =
            take_term(&at, "0123456789.", duration_units, RK_COUNT_OF(duration_units), number);
        status = unit != NULL ? add_term(number, unit, &sum_ns) : RK_INVALID;
    } while (status == RK_OK && *at != '\0');
    if (status == RK_OK) {
        *ret_ns = sum_ns;
    }
    return status;
}

/* Converts the digits after the decimal point, which must amount to a whole number of bytes. */
static enum rk_status fraction_size(const char *fraction, uint64_t scale, uint64_t *ret)
{
    enum { DIGITS_MAX = 9 };
    uint64_t value = 0;
    uint64_t parts = 1;

    for (size_t i = 0; fraction[i] != '\0'; i++) {
        parts *= 10;
        if (i == DIGITS_MAX) {
            return RK_INVALID;
        }
    }
    if (rk_parse_u64(fraction, &value) != RK_OK || value * scale % parts != 0) {
        return RK_INVALID;
    }
    *ret = value * scale / parts;
    return RK_OK;
}

enum rk_status rk_typed_size(const char *text, uint64_t *ret_bytes)
{
    char number[NUMBER_SIZE_MAX];
    const char *at = text;
    uint64_t whole = 0;
    uint64_t rest = 0;
    const struct unit *unit =
        take_term(&at, "0123456789.", size_units, RK_COUNT_OF(size_units), number);

    if (unit == NULL || *at != '\0') {
        return RK_INVALID;
    }
    char *point = strchr(number, '.');
    if (point != NULL) {
        *point = '\0';
        if (fraction_size(point + 1, unit->scale, &rest) != RK_OK) {
            return RK_INVALID;
        }
    }
    const enum rk_status status = rk_parse_u64(number, &whole);
    if (status != RK_OK || whole >= UINT64_MAX / unit->scale) {
        return status == RK_INVALID ? RK_INVALID : RK_TOO_LARGE;
    }
    *ret_bytes = whole * unit->scale + rest;
    return RK_OK;
}

const char *rk_size_text(uint64_t bytes, char ret[RK_SIZE_TEXT_SIZE])
{
    static const char prefixes[] = "KMGT";
    double size = (double)bytes / 1024;
    size_t prefix = 0;

    if (bytes < 1024) {
        (void)snprintf(ret, RK_SIZE_TEXT_SIZE, "%u B", (unsigned)bytes);
        return ret;
    }
    for (; size >= 1024 && prefixes[prefix + 1] != '\0'; prefix++) {
        size /= 1024;
    }
    (void)snprintf(ret, RK_SIZE_TEXT_SIZE, "%.1f %ciB", size, prefixes[prefix]);
    return ret;
}

bool rk_typed_lacks_unit(const char *text)
{
    const char *at = skip_blanks(text);
    const size_t size = strspn(at, "0123456789.");

    return size > 0 && strspn(at, "0") < size && *skip_blanks(at + size) == '\0';
}

/* Optimal string alignment distance, keeping only the last three rows of the matrix. */
uint32_t rk_typed_distance(const char *a, const char *b)
{
    const size_t a_size = strnlen(a, WORD_SIZE_MAX);
    const size_t b_size = strnlen(b, WORD_SIZE_MAX);
    uint32_t rows[3][WORD_SIZE_MAX + 1];

    for (uint32_t j = 0; j <= b_size; j++) {
        rows[0][j] = j;
    }
    for (uint32_t i = 1; i <= a_size; i++) {
        uint32_t *row = rows[i % 3];
        const uint32_t *above = rows[(i + 2) % 3];
        const uint32_t *two_above = rows[(i + 1) % 3];
        row[0] = i;
        for (uint32_t j = 1; j <= b_size; j++) {
            row[j] = rk_min_u32(rk_min_u32(above[j], row[j - 1]) + 1,
                                above[j - 1] + (a[i - 1] != b[j - 1]));
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
                row[j] = rk_min_u32(row[j], two_above[j - 2] + 1);
            }
        }
    }
    return rows[a_size % 3][b_size] + (uint32_t)(strlen(a) - a_size + strlen(b) - b_size);
}
