/* json_scan.h -- tests of bytes, and of eight bytes at once, for the code that reads and writes JSON. */
#ifndef RK_BASE_TEXT_JSON_SCAN_H
#define RK_BASE_TEXT_JSON_SCAN_H

#include <stdbool.h>
#include <stdint.h>

/* A word of eight equal bytes. */
#define RK_EACH(byte) ((uint64_t)(byte) * 0x0101010101010101U)

static inline bool rk_json_is_blank(uint8_t byte)
{
    return byte <= ' ' && (byte == ' ' || byte == '\n' || byte == '\t' || byte == '\r');
}

/* The following functions return 0 if no byte of the word matches. Otherwise the lowest bit that is set belongs to the
 * least significant byte that matches. */

static inline uint64_t rk_word_match(uint64_t word, uint8_t byte)
{
    const uint64_t difference = word ^ RK_EACH(byte);

    return (difference - RK_EACH(0x01)) & ~difference & RK_EACH(0x80);
}

/* Matches the bytes below 0x20 and above 0x7f. */
static inline uint64_t rk_word_match_unprintable(uint64_t word)
{
    return (word | (word - RK_EACH(0x20))) & RK_EACH(0x80);
}

/* Returns the position of the first match in a word that was read by rk_le_u64(). `matches` must not be 0. */
static inline uint32_t rk_word_first(uint64_t matches)
{
    return (uint32_t)__builtin_ctzll(matches) / 8;
}

#endif
