/* main.c -- the command line of the rollout simulator. Without arguments, it runs the seeds of `make check`. */
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text/parse.h"
#include "sim/rollouts/world.h"

enum { DEFAULT_RUNS = 300, COVERING_RUNS = 2000, SHRINK_SECONDS = 1 };

struct options {
    uint64_t seed;
    uint64_t runs_count;
    bool must_cover; /* every situation must occur */
    bool adds_rare_seeds;
    bool is_traced;
    bool shrinks;
};

static const char *const guarantee_texts[GUARANTEES] = {"availability", "exposure", "holding back",
                                                        "evidence", "progress"};

/* Situations that few seeds produce. docs/internals/simulators.md describes them. */
static const uint64_t rare_seeds[] = {363114682, 748527703, 1794440741};

static char abort_text[64];

static void abort_report(int number)
{
    (void)number;
    (void)!write(STDERR_FILENO, abort_text, strlen(abort_text));
}

static bool options_parse(char **words, struct options *ret)
{
    bool has_seed = false;

    *ret = (struct options){
        .seed = 1, .must_cover = *words == NULL, .adds_rare_seeds = *words == NULL};
    for (; *words != NULL; words++) {
        const bool is_seed = strcmp(*words, "--seed") == 0;
        if (is_seed || strcmp(*words, "--runs") == 0) {
            words++;
            if (*words == NULL ||
                rk_parse_u64(*words, is_seed ? &ret->seed : &ret->runs_count) != RK_OK) {
                return false;
            }
            has_seed |= is_seed;
        } else if (strcmp(*words, "--trace") == 0) {
            ret->is_traced = true;
        } else if (strcmp(*words, "--shrink") == 0) {
            ret->shrinks = true;
        } else {
            return false;
        }
    }
    if (ret->runs_count == 0) {
        ret->runs_count = has_seed ? 1 : DEFAULT_RUNS;
    }
    ret->must_cover |= ret->runs_count >= COVERING_RUNS;
    return true;
}

static bool still_fails(void *violation_text, struct tape *tape)
{
    run(tape, false);
    return *(const char *)violation_text != '\0';
}

/* Prints the trace of a simpler run that violates the same guarantee as the last one. */
static void shrink(struct tape *tape)
{
    for (uint32_t i = 0; i < GUARANTEES; i++) {
        if (world.violations[i][0] != '\0') {
            (void)tape_shrink(tape, still_fails, world.violations[i], SHRINK_SECONDS);
            tape_replay(tape);
            run(tape, true);
            return;
        }
    }
}

/* Returns whether every situation has occurred. */
static bool counts_print(const uint64_t *counts)
{
#define COUNT_TEXT(name, text) text,
    static const char *const texts[] = {COUNTS_TABLE(COUNT_TEXT)};
    bool is_covered = true;

    for (uint32_t i = 0; i < COUNTS; i++) {
        printf("%10" PRIu64 " %s%s\n", counts[i], texts[i], counts[i] == 0 ? " (NOT TESTED)" : "");
        is_covered &= counts[i] > 0;
    }
    return is_covered;
}

int main(int argc, char **argv)
{
    static struct tape tape;
    uint64_t violations[GUARANTEES] = {0};
    uint64_t counts[COUNTS] = {0};
    struct options options;

    if (argc < 1 || !options_parse(argv + 1, &options)) {
        fprintf(stderr, "usage: raftkv-sim-rollouts [--seed N] [--runs N] [--trace | --shrink]\n");
        return 2;
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    (void)sigaction(SIGABRT, &(struct sigaction){.sa_handler = abort_report}, NULL);
    const uint64_t rare_count = options.adds_rare_seeds ? RK_COUNT_OF(rare_seeds) : 0;
    options.runs_count += rare_count;
    for (uint64_t number = 0; number < options.runs_count; number++) {
        const uint64_t seed =
            number < rare_count ? rare_seeds[number] : options.seed + (number - rare_count);
        (void)snprintf(abort_text, sizeof(abort_text), "seed %" PRIu64 " aborted\n", seed);
        tape_record(&tape, seed);
        run(&tape, options.is_traced);
        if (options.shrinks) {
            shrink(&tape);
        }
        for (uint32_t i = 0; i < GUARANTEES; i++) {
            if (world.violations[i][0] != '\0') {
                printf("seed %" PRIu64 " %s: %s\n", seed, guarantee_texts[i], world.violations[i]);
                violations[i]++;
            }
        }
        for (uint32_t i = 0; i < COUNTS; i++) {
            counts[i] += world.counts[i];
        }
    }
    tape_free(&tape);
    bool has_passed = !options.must_cover || counts_print(counts);
    for (uint32_t i = 0; i < GUARANTEES; i++) {
        printf("%s: violated in %" PRIu64 " of %" PRIu64 " runs\n", guarantee_texts[i],
               violations[i], options.runs_count);
        has_passed &= violations[i] == 0;
    }
    return has_passed ? 0 : 1;
}
