#include "base/hash.h"

#include "base/le.h"

enum { WORD_SIZE = 8, BLOCK_SIZE = 4 * WORD_SIZE };

/* A bijection in each argument, so a single differing word always changes the result. */
static uint64_t mix(uint64_t state, uint64_t word)
{
    state = (state ^ word) * UINT64_C(0x9fb21c651e98df25);
    state = (state ^ (state >> 32)) * UINT64_C(0xd6e8feb86659fd93);
    return state ^ (state >> 29);
}

uint64_t rk_hash(uint64_t seed, struct rk_bytes bytes)
{
    uint64_t state = mix(mix(1, seed), bytes.size);
    /* The processor works on the lanes in parallel. */
    uint64_t lanes[] = {state, state + 1, state + 2, state + 3};
    uint64_t rest = 0;
    uint32_t at = 0;

    for (; bytes.size - at >= BLOCK_SIZE; at += BLOCK_SIZE) {
        lanes[0] = mix(lanes[0], rk_le_u64(&bytes.data[at]));
        lanes[1] = mix(lanes[1], rk_le_u64(&bytes.data[at + WORD_SIZE]));
        lanes[2] = mix(lanes[2], rk_le_u64(&bytes.data[at + 2 * WORD_SIZE]));
        lanes[3] = mix(lanes[3], rk_le_u64(&bytes.data[at + 3 * WORD_SIZE]));
    }
    state = mix(mix(mix(mix(0, lanes[0]), lanes[1]), lanes[2]), lanes[3]);
    for (; bytes.size - at >= WORD_SIZE; at += WORD_SIZE) {
        state = mix(state, rk_le_u64(&bytes.data[at]));
    }
    for (; at < bytes.size; at++) {
        rest = rest << 8 | bytes.data[at];
    }
    return mix(state, rest);
}
