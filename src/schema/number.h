/* number.h -- exact decimal numbers. Binary floating point would confuse large integers, and would find that 0.07
 * is not a multiple of 0.01. */
#ifndef RK_SCHEMA_NUMBER_H
#define RK_SCHEMA_NUMBER_H

#include "schema/document.h"

enum { NUMBER_DIVISOR_DIGITS_MAX = 18 };

/* In sort order, after the sign. */
enum number_class { NUMBER_FINITE, NUMBER_INFINITE, NUMBER_NAN };

/* A finite value is sign * digits * 10^exponent. */
struct number {
    enum number_class class;
    int sign; /* -1, 0 or 1 */
    int64_t exponent;
    uint32_t count;
    /* Decimal digits, without leading or trailing zeros. Each hex digit yields fewer than 1.25. */
    uint8_t digits[DOCUMENT_NUMBER_SIZE_MAX * 5 / 4];
};

/* Whether `text` is a number in YAML 1.2's core schema, which includes all JSON numbers. */
bool number_is_valid(struct rk_bytes text);

/* Converts the text of a DOCUMENT_NUMBER, and charges the budget for it. */
void number_parse(struct rk_bytes text, struct schema_budget *budget, struct number *ret);

/* A total order in which NaN is last. */
int number_compare(const struct number *a, const struct number *b);
bool number_is_integer(const struct number *number);

/* `divisor` is positive and finite, and has at most NUMBER_DIVISOR_DIGITS_MAX digits. */
bool number_is_multiple(const struct number *number, const struct number *divisor);

/* Converts an integer that is not negative. Larger values become UINT32_MAX. */
uint32_t number_to_count(const struct number *number);

#endif
