#include "filter/regexp.h"

#include <string.h>

#include "base/assert.h"
#include "base/buf.h"
#include "base/heap.h"
#include "filter/regexp_code.h"
#include "filter/utf8.h"

struct regexp {
    struct regexp_instruction *code;
    struct regexp_range *ranges;
    struct regexp_property *properties;
    struct regexp_lookaround *lookarounds;
    size_t size;
    uint32_t lookarounds_count;
    uint32_t code_count;
    uint32_t compile_steps;
};

static void *copy_into(struct regexp *regexp, const void *data, size_t size)
{
    regexp->size += size;
    return memcpy(rk_heap_alloc(size), data, size);
}

static struct regexp *regexp_of(const struct regexp_tree *tree,
                                const struct regexp_instruction *code, uint32_t count)
{
    struct regexp *regexp = rk_heap_zalloc(1, sizeof(*regexp));

    regexp->code = copy_into(regexp, code, count * sizeof(code[0]));
    regexp->ranges = copy_into(regexp, tree->ranges, tree->ranges_count * sizeof(tree->ranges[0]));
    regexp->properties =
        copy_into(regexp, tree->properties, tree->properties_count * sizeof(tree->properties[0]));
    regexp->lookarounds = copy_into(regexp, tree->lookarounds,
                                    tree->lookarounds_count * sizeof(tree->lookarounds[0]));
    regexp->lookarounds_count = tree->lookarounds_count;
    regexp->code_count = count;
    return regexp;
}

enum mode { MODE_RE2, MODE_CAPTURING, MODE_ECMA };

static struct regexp *compile(struct rk_bytes pattern, enum mode mode, const char **reason)
{
    struct regexp_tree *tree = rk_heap_alloc(sizeof(*tree));
    struct regexp_instruction *code = rk_heap_alloc(REGEXP_CODE_MAX * sizeof(*code));
    struct regexp *regexp = NULL;

    *reason = regexp_parse(tree, pattern, mode == MODE_ECMA);
    if (*reason == NULL) {
        uint32_t steps = 0;
        const uint32_t count = regexp_write(tree, mode == MODE_CAPTURING, code, &steps);
        if (count == 0) {
            *reason = "expression too large";
        } else {
            regexp = regexp_of(tree, code, count);
            regexp->compile_steps = steps + 4 * (count + pattern.size);
        }
    }
    rk_heap_free(code);
    rk_heap_free(tree);
    return regexp;
}

struct regexp *regexp_new(struct rk_bytes pattern, const char **reason)
{
    return compile(pattern, MODE_RE2, reason);
}

struct regexp *regexp_new_capturing(struct rk_bytes pattern, const char **reason)
{
    return compile(pattern, MODE_CAPTURING, reason);
}

struct regexp *regexp_new_ecma(struct rk_bytes pattern, const char **reason)
{
    return compile(pattern, MODE_ECMA, reason);
}

size_t regexp_size(const struct regexp *regexp)
{
    return sizeof(*regexp) + regexp->size;
}

uint32_t regexp_compile_steps(const struct regexp *regexp)
{
    return regexp->compile_steps;
}

void regexp_free(struct regexp *regexp)
{
    if (regexp == NULL) {
        return;
    }
    rk_heap_free(regexp->code);
    rk_heap_free(regexp->ranges);
    rk_heap_free(regexp->properties);
    rk_heap_free(regexp->lookarounds);
    rk_heap_free(regexp);
}

/* ---- characters ---- */

static bool is_unicode_space(uint32_t rune)
{
    return rune == 0xa0 || rune == 0x1680 || (rune >= 0x2000 && rune <= 0x200a) || rune == 0x2028 ||
           rune == 0x2029 || rune == 0x202f || rune == 0x205f || rune == 0x3000 || rune == 0xfeff;
}

static bool is_in(const struct regexp *regexp, const struct regexp_class *class, uint32_t rune)
{
    for (uint32_t i = 0; i < class->count; i++) {
        const struct regexp_range *range = &regexp->ranges[class->first + i];
        if (rune >= range->from && rune <= range->to) {
            return true;
        }
    }
    for (uint32_t i = 0; i < class->properties_count; i++) {
        if (regexp_property_matches(&regexp->properties[class->properties_first + i], rune)) {
            return true;
        }
    }
    return rune > REGEXP_ASCII_MAX &&
           (is_unicode_space(rune) ? class->has_unicode_spaces : class->has_unicode_non_spaces);
}

static bool is_letter(uint32_t rune)
{
    return (rune >= 'a' && rune <= 'z') || (rune >= 'A' && rune <= 'Z');
}

static bool takes(const struct regexp *regexp, const struct regexp_class *class, uint32_t rune)
{
    const bool is_found = is_in(regexp, class, rune) || (class->is_folded && is_letter(rune) &&
                                                         is_in(regexp, class, rune ^ 0x20));

    return is_found != class->is_negated;
}

static bool is_of_word(uint32_t rune)
{
    return is_letter(rune) || (rune >= '0' && rune <= '9') || rune == '_';
}

/* ---- running ---- */

/* A position between two characters; `behind` is the one that follows it. */
struct gap {
    uint32_t before;
    uint32_t behind;
    uint32_t lookarounds; /* one bit for each lookaround that is satisfied here */
    bool is_begin;
    bool is_end;
};

/* Only word boundaries look at `before`. Word characters are ASCII, so the previous byte is enough. */
static struct gap gap_at(struct rk_bytes text, uint32_t offset, uint32_t *ret_rune_size)
{
    struct gap gap = {.before = offset == 0 ? REGEXP_NO_RUNE : text.data[offset - 1],
                      .behind = REGEXP_NO_RUNE,
                      .is_begin = offset == 0,
                      .is_end = offset == text.size};

    if (!gap.is_end) {
        gap.behind =
            utf8_rune((struct rk_bytes){text.data + offset, text.size - offset}, ret_rune_size);
    }
    return gap;
}

static bool may_pass(const struct regexp_instruction *instruction, const struct gap *gap)
{
    const bool is_edge = is_of_word(gap->before) != is_of_word(gap->behind);

    switch (instruction->op) {
    case OP_BEGIN:
        return gap->is_begin;
    case OP_END:
        return gap->is_end;
    case OP_EDGE:
        return is_edge;
    case OP_INSIDE:
        return !is_edge;
    case OP_LOOKAROUND:
        return (gap->lookarounds >> instruction->slot & 1) != 0;
    case OP_CLASS:
    case OP_SPLIT:
    case OP_JUMP:
    case OP_SAVE:
    case OP_FOUND:
        break;
    }
    return true;
}

/* The set of instructions that are active at one text position. */
struct places {
    uint32_t count;
    uint16_t items[REGEXP_CODE_MAX];
};

/* The state of one match. It is separate from the expression so that threads can share the expression. */
struct run {
    const struct regexp *regexp;
    struct rk_bytes text;
    int64_t *budget;
    uint32_t *lookarounds;          /* gap.lookarounds for each offset; NULL if there are none */
    uint32_t steps;                 /* work that has not been charged yet */
    uint32_t round;                 /* incremented at each text position */
    struct places now;              /* instructions waiting for a character */
    struct places next;             /* instructions to resume after that character */
    struct places stack;            /* still to be followed */
    uint32_t seen[REGEXP_CODE_MAX]; /* the last round that reached each instruction */
};

static void push(struct run *run, uint32_t at)
{
    if (run->seen[at] != run->round) {
        run->seen[at] = run->round;
        run->steps++;
        run->stack.items[run->stack.count++] = (uint16_t)at;
    }
}

/* Follows the matches in progress, and a new one from `start`, to the instructions that take a character. Returns true
 * if one of the matches is complete. */
static bool enter(struct run *run, uint32_t start, const struct gap *gap)
{
    bool is_found = false;

    run->now.count = 0;
    run->round++;
    push(run, start);
    for (uint32_t i = 0; i < run->next.count; i++) {
        push(run, run->next.items[i]);
    }
    while (run->stack.count > 0) {
        const uint32_t at = run->stack.items[--run->stack.count];
        const struct regexp_instruction *instruction = &run->regexp->code[at];
        if (instruction->op == OP_FOUND) {
            is_found = true;
            continue;
        }
        if (instruction->op == OP_CLASS) {
            run->now.items[run->now.count++] = (uint16_t)at;
            continue;
        }
        if (instruction->op != OP_JUMP && may_pass(instruction, gap)) {
            push(run, instruction->to);
        }
        if (instruction->op == OP_JUMP || instruction->op == OP_SPLIT) {
            push(run, instruction->or_to);
        }
    }
    return is_found;
}

static void step(struct run *run, uint32_t rune)
{
    run->next.count = 0;
    for (uint32_t i = 0; i < run->now.count; i++) {
        const struct regexp_instruction *instruction = &run->regexp->code[run->now.items[i]];
        run->steps += instruction->class.count / 4 + 2U * instruction->class.properties_count;
        if (takes(run->regexp, &instruction->class, rune)) {
            run->next.items[run->next.count++] = (uint16_t)instruction->to;
        }
    }
}

/* Without `lookaround`, returns whether the main program matches. Otherwise records every offset at which the lookaround
 * is satisfied. That takes a single pass, because a reversed lookahead matches where the original one would start. */
static bool scan(struct run *run, const struct regexp_lookaround *lookaround)
{
    const bool is_backward = lookaround != NULL && lookaround->is_ahead;
    uint32_t offset = is_backward ? run->text.size : 0;

    run->next.count = 0;
    for (;;) {
        uint32_t size = 0;
        struct gap gap = gap_at(run->text, offset, &size);
        gap.lookarounds = run->lookarounds != NULL ? run->lookarounds[offset] : 0;
        const bool is_found = enter(run, lookaround != NULL ? lookaround->start : 0, &gap);
        *run->budget -= run->steps;
        run->steps = 2;
        if (lookaround != NULL && is_found != lookaround->is_negated) {
            run->lookarounds[offset] |= 1U << (lookaround - run->regexp->lookarounds);
        }
        if ((is_found && lookaround == NULL) || (is_backward ? gap.is_begin : gap.is_end) ||
            *run->budget < 0) {
            return is_found;
        }
        step(run, is_backward ? utf8_last_rune((struct rk_bytes){run->text.data, offset}, &size)
                              : gap.behind);
        offset = is_backward ? offset - size : offset + size;
    }
}

bool regexp_matches_within(const struct regexp *regexp, struct rk_bytes text, int64_t *steps)
{
    struct run run; /* too large to clear for each match */

    run.regexp = regexp;
    run.text = text;
    run.budget = steps;
    run.lookarounds = regexp->lookarounds_count > 0
                          ? rk_heap_zalloc((size_t)text.size + 1, sizeof(uint32_t))
                          : NULL;
    run.steps = 2 + regexp->code_count / 64;
    run.round = 0;
    run.stack.count = 0;
    memset(run.seen, 0, regexp->code_count * sizeof(run.seen[0]));
    for (uint32_t i = 0; i < regexp->lookarounds_count; i++) {
        (void)scan(&run, &regexp->lookarounds[i]);
    }
    const bool is_found = scan(&run, NULL);
    rk_heap_free(run.lookarounds);
    return is_found;
}

bool regexp_matches(const struct regexp *regexp, struct rk_bytes text)
{
    int64_t steps = INT64_MAX;

    return regexp_matches_within(regexp, text, &steps);
}

/* ---- capturing ---- */

enum { UNSET = UINT16_MAX, SLOTS_MAX = REGEXP_PATTERN_SIZE_MAX + 2 };

/* An alternative that remains to be tried, or a slot to restore before trying the earlier alternatives. */
struct job {
    uint16_t target; /* an instruction or a slot */
    uint16_t offset;
    bool restores_slot;
};

/* A depth-first search finds the preferred match first. It visits each instruction at most once per offset, so
 * its time stays linear in the text. */
struct search {
    const struct regexp *regexp;
    struct rk_bytes text;
    uint8_t *visited; /* one bit for each pair of instruction and offset */
    struct rk_buf jobs;
    uint16_t slots[SLOTS_MAX];
};

static bool visit(struct search *search, uint32_t at, uint32_t offset)
{
    const uint32_t bit = at * (search->text.size + 1) + offset;
    const bool is_new = (search->visited[bit / 8] & 1U << bit % 8) == 0;

    search->visited[bit / 8] |= (uint8_t)(1U << bit % 8);
    return is_new;
}

static void job_push(struct search *search, uint32_t target, uint32_t offset, bool restores_slot)
{
    const struct job job = {(uint16_t)target, (uint16_t)offset, restores_slot};

    rk_buf_append(&search->jobs, &job, sizeof(job));
}

/* Follows the preferred path until it matches or fails, and queues the alternatives. */
static bool path_matches(struct search *search, uint32_t at, uint32_t offset)
{
    while (visit(search, at, offset)) {
        const struct regexp_instruction *it = &search->regexp->code[at];
        uint32_t size = 0;
        at = it->op == OP_JUMP || it->is_lazy ? it->or_to : it->to;
        if (it->op == OP_FOUND) {
            search->slots[1] = (uint16_t)offset;
            return true;
        }
        if (it->op == OP_SPLIT) {
            job_push(search, it->is_lazy ? it->to : it->or_to, offset, false);
        } else if (it->op == OP_SAVE) {
            job_push(search, it->slot, search->slots[it->slot], true);
            search->slots[it->slot] = (uint16_t)offset;
        } else if (it->op != OP_JUMP) {
            const struct gap gap = gap_at(search->text, offset, &size);
            if (it->op == OP_CLASS ? gap.is_end || !takes(search->regexp, &it->class, gap.behind)
                                   : !may_pass(it, &gap)) {
                return false;
            }
            offset += it->op == OP_CLASS ? size : 0;
        }
    }
    return false;
}

static bool matches_from(struct search *search, uint32_t start)
{
    struct job job;

    search->slots[0] = (uint16_t)start;
    job_push(search, 0, start, false);
    while (search->jobs.size > 0) {
        search->jobs.size -= sizeof(job);
        memcpy(&job, search->jobs.data + search->jobs.size, sizeof(job));
        if (job.restores_slot) {
            search->slots[job.target] = job.offset;
        } else if (path_matches(search, job.target, job.offset)) {
            return true;
        }
    }
    return false;
}

void regexp_capture(const struct regexp *regexp, struct rk_bytes text, struct rk_bytes *groups,
                    uint32_t groups_count)
{
    const size_t states_count = (size_t)regexp->code_count * (text.size + 1);
    struct search search = {.regexp = regexp, .text = text};

    RK_ASSERT(text.size <= REGEXP_CAPTURE_TEXT_SIZE_MAX);
    search.text.data = text.size > 0 ? text.data : (const uint8_t *)"";
    search.visited = rk_heap_zalloc(states_count / 8 + 1, 1);
    rk_buf_init(&search.jobs, (states_count + 1) * sizeof(struct job));
    memset(search.slots, 0xff, sizeof(search.slots));
    for (uint32_t start = 0, size = 0; !matches_from(&search, start); start += size) {
        if (gap_at(search.text, start, &size).is_end) {
            break;
        }
    }
    for (size_t i = 0; i < groups_count; i++) {
        groups[i] = (struct rk_bytes){.data = search.text.data, .size = 0};
        if (i < SLOTS_MAX / 2 && search.slots[2 * i + 1] != UNSET) {
            groups[i].data += search.slots[2 * i];
            groups[i].size = (uint32_t)(search.slots[2 * i + 1] - search.slots[2 * i]);
        }
    }
    rk_buf_done(&search.jobs);
    rk_heap_free(search.visited);
}
