#include "schema/number.h"

#include "base/ascii.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/hex.h"
#include "base/min.h"
#include "schema/text.h"

/* Larger exponents are treated as this one. */
static const uint64_t exponent_max = UINT64_C(100000000000000000);

/* The parts of a number's text. */
struct literal {
    enum number_class class;
    uint32_t base;
    bool is_negative;
    bool is_exponent_negative;
    struct rk_bytes integer;
    struct rk_bytes fraction;
    struct rk_bytes exponent;
};

static struct rk_bytes take_digits(struct rk_bytes *rest, uint32_t base)
{
    struct rk_bytes digits = {.data = rest->data};

    while (rest->size > 0 && rk_hex_value(*rest->data) < base) {
        rest->data++;
        rest->size--;
        digits.size++;
    }
    return digits;
}

/* Returns whether the sign is a minus. */
static bool take_sign(struct rk_bytes *rest)
{
    return !text_take(rest, "+") && text_take(rest, "-");
}

static bool split(struct rk_bytes text, struct literal *ret)
{
    *ret = (struct literal){.base = text_take(&text, "0x") ? 16 : text_take(&text, "0o") ? 8 : 10};
    if (ret->base != 10) {
        ret->integer = take_digits(&text, ret->base);
        return ret->integer.size > 0 && text.size == 0;
    }
    if (rk_bytes_equal_text(text, ".nan") || rk_bytes_equal_text(text, ".NaN") ||
        rk_bytes_equal_text(text, ".NAN")) {
        ret->class = NUMBER_NAN;
        return true;
    }
    ret->is_negative = take_sign(&text);
    if (rk_bytes_equal_text(text, ".inf") || rk_bytes_equal_text(text, ".Inf") ||
        rk_bytes_equal_text(text, ".INF")) {
        ret->class = NUMBER_INFINITE;
        return true;
    }
    ret->integer = take_digits(&text, 10);
    if (text_take(&text, ".")) {
        ret->fraction = take_digits(&text, 10);
    }
    if (text_take(&text, "e") || text_take(&text, "E")) {
        ret->is_exponent_negative = take_sign(&text);
        ret->exponent = take_digits(&text, 10);
        if (ret->exponent.size == 0) {
            return false;
        }
    }
    return ret->integer.size + ret->fraction.size > 0 && text.size == 0;
}

bool number_is_valid(struct rk_bytes text)
{
    struct literal literal;

    return split(text, &literal);
}

static void append_decimal(struct number *number, struct rk_bytes digits)
{
    for (uint32_t i = 0; i < digits.size; i++) {
        if (number->count > 0 || digits.data[i] != '0') {
            number->digits[number->count++] = (uint8_t)(digits.data[i] - '0');
        }
    }
}

static void convert_base(struct number *number, struct rk_bytes digits, uint32_t base)
{
    uint8_t *const end = number->digits + sizeof(number->digits);
    uint8_t *first = end;

    for (uint32_t i = 0; i < digits.size; i++) {
        uint32_t carry = rk_hex_value(digits.data[i]);
        for (uint8_t *digit = end; digit > first;) {
            digit--;
            carry += *digit * base;
            *digit = (uint8_t)(carry % 10);
            carry /= 10;
        }
        for (; carry > 0; carry /= 10) {
            *--first = (uint8_t)(carry % 10);
        }
    }
    number->count = (uint32_t)(end - first);
    memmove(number->digits, first, number->count);
}

static int64_t exponent_of(const struct literal *literal)
{
    uint64_t value = 0;

    for (uint32_t i = 0; i < literal->exponent.size; i++) {
        value = rk_min_u64(value * 10 + rk_hex_value(literal->exponent.data[i]), exponent_max);
    }
    return literal->is_exponent_negative ? -(int64_t)value : (int64_t)value;
}

void number_parse(struct rk_bytes text, struct schema_budget *budget, struct number *ret)
{
    struct literal literal;
    const bool is_valid = split(text, &literal);

    RK_ASSERT(is_valid && text.size <= DOCUMENT_NUMBER_SIZE_MAX);
    (void)schema_budget_spend(budget, 2 + text.size / 3);
    ret->class = literal.class;
    ret->count = 0;
    ret->exponent = exponent_of(&literal) - literal.fraction.size;
    if (literal.base == 10) {
        append_decimal(ret, literal.integer);
        append_decimal(ret, literal.fraction);
    } else {
        (void)schema_budget_spend(budget, text.size * text.size / 4);
        convert_base(ret, literal.integer, literal.base);
    }
    while (ret->count > 0 && ret->digits[ret->count - 1] == 0) {
        ret->count--;
        ret->exponent++;
    }
    ret->sign = literal.is_negative ? -1 : 1;
    if (ret->class == NUMBER_FINITE && ret->count == 0) {
        ret->sign = 0;
        ret->exponent = 0;
    }
}

static int compare_integers(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

static int compare_magnitudes(const struct number *a, const struct number *b)
{
    if (a->class != b->class) {
        return compare_integers(a->class, b->class);
    }
    if (a->exponent + a->count != b->exponent + b->count) {
        return compare_integers(a->exponent + a->count, b->exponent + b->count);
    }
    const int order = memcmp(a->digits, b->digits, rk_min_u64(a->count, b->count));
    return order != 0 ? compare_integers(order, 0) : compare_integers(a->count, b->count);
}

int number_compare(const struct number *a, const struct number *b)
{
    return a->sign != b->sign ? compare_integers(a->sign, b->sign)
                              : a->sign * compare_magnitudes(a, b);
}

bool number_is_integer(const struct number *number)
{
    return number->class == NUMBER_FINITE && number->exponent >= 0;
}

bool number_is_multiple(const struct number *number, const struct number *divisor)
{
    uint64_t modulus = 0;
    uint64_t remainder = 0;

    if (number->sign == 0) {
        return true;
    }
    if (number->class != NUMBER_FINITE || number->exponent < divisor->exponent) {
        return false;
    }
    for (uint32_t i = 0; i < divisor->count; i++) {
        modulus = modulus * 10 + divisor->digits[i];
    }
    RK_ASSERT(modulus > 0);
    /* The modulus has fewer than 64 factors of 2 or 5, so further zeros cannot change the result. */
    const uint64_t zeros = rk_min_u64((uint64_t)(number->exponent - divisor->exponent), 64);
    for (uint32_t i = 0; i < number->count + zeros; i++) {
        remainder = (remainder * 10 + (i < number->count ? number->digits[i] : 0)) % modulus;
    }
    return remainder == 0;
}

uint32_t number_to_count(const struct number *number)
{
    uint64_t value = 0;

    for (uint32_t i = 0; i < number->count + number->exponent && value < UINT32_MAX; i++) {
        value = value * 10 + (i < number->count ? number->digits[i] : 0);
    }
    return (uint32_t)rk_min_u64(value, UINT32_MAX);
}
