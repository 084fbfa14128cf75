/* tape.h -- the decision tape, the only source of random choices in a simulated run.
 *
 * A tape either generates choices from a seed and records them, or replays recorded, possibly shrunk,
 * choices. Each topic has its own lane of values, so that removing a fault does not change the delay of
 * every later message.
 *
 * 0 is the simplest choice: no fault, no delay, the first item of a list. Reads past the end of a lane
 * return 0, so a shorter tape, or one with more zeros, gives a simpler run.
 *
 * Only integers and the order of calls matter, so runs are identical on every compiler and machine. */
#ifndef RK_TESTS_SIM_TAPE_H
#define RK_TESTS_SIM_TAPE_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/prng.h"

/* The topic of a choice. Saved tapes refer to lanes by name, so do not rename them. */
enum tape_lane {
    TAPE_KNOB,    /* run parameters: nodes, rates, features */
    TAPE_FAULT,   /* what breaks, and when */
    TAPE_CLIENT,  /* client requests and their target nodes */
    TAPE_MEMBER,  /* changes of the configuration, transfers */
    TAPE_NETWORK, /* delay, loss, repetition of each message */
    TAPE_DISK,    /* how long a write takes, what a crash leaves of it */
    TAPE_CLOCK,   /* drift and jumps */
    TAPE_SEED,    /* seeds of the nodes' own generators */
    TAPE_LANES,
};

struct tape_track {
    bool is_replay;
    struct rk_prng prng;
    uint32_t *values;
    uint32_t count;    /* recorded, or to be replayed */
    uint32_t capacity; /* of values */
    uint32_t at;       /* read so far */
};

struct tape {
    struct tape_track tracks[TAPE_LANES];
};

/* A zeroed tape is ready for use, and can be reused for any number of runs until it is freed. */
void tape_free(struct tape *tape);

/* Begins a run whose choices come from `seed`. */
void tape_record(struct tape *tape, uint64_t seed);

/* Begins a run that replays the recorded choices. */
void tape_replay(struct tape *tape);

/* Begins a run that replays the TAPE_KNOB lane and draws all other choices from `seed`. */
void tape_vary(struct tape *tape, uint64_t seed);

/* Drops the values that the latest run did not read, and each lane's trailing zeros. */
void tape_trim(struct tape *tape);

/* Returns the number of nonzero choices, a measure of the run's complexity. */
uint32_t tape_weight(const struct tape *tape);

void tape_copy(struct tape *to, const struct tape *from);

/* ---- choices ---- */

/* Uniform in 0 .. bound - 1; 1 <= bound (asserted). */
uint32_t tape_draw(struct tape *tape, enum tape_lane lane, uint32_t bound);

/* True `per_million` times in a million. */
bool tape_chance(struct tape *tape, enum tape_lane lane, uint32_t per_million);

/* Picks one of `count` items by weight, or the first if all weights are 0. A replayed choice is kept even
 * if its weight has become 0. */
uint32_t tape_pick(struct tape *tape, enum tape_lane lane, const uint32_t *weights, uint32_t count);

/* min .. max, both included; min is the simplest. */
uint32_t tape_between(struct tape *tape, enum tape_lane lane, uint32_t min, uint32_t max);

/* Log-uniform in min .. max. */
uint32_t tape_log_between(struct tape *tape, enum tape_lane lane, uint32_t min, uint32_t max);

/* Approximately exponential with the given mean, in 0 .. 16 * mean. */
uint32_t tape_around(struct tape *tape, enum tape_lane lane, uint32_t mean);

/* ---- files ---- */

/* Writes one line "LANE COUNT: VALUE VALUE ..." per lane. Returns false on a write error. */
bool tape_save(const struct tape *tape, FILE *file);
/* Returns false if the file is not a saved tape. */
bool tape_load(struct tape *tape, FILE *file);

/* ---- shrinking (tape_shrink.c) ---- */

/* Performs a run with `tape`, on which tape_replay() has been called. Returns true if the failure under
 * investigation still occurs. */
typedef bool tape_test(void *context, struct tape *tape);

/* Removes and simplifies choices while the run still fails, for at most `cpu_seconds`. `tape` must fail on
 * entry, and still fails on return. Returns the number of runs made. */
uint32_t tape_shrink(struct tape *tape, tape_test *test, void *context, uint32_t cpu_seconds);

#endif
