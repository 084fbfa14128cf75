#include "filter/regexp_code.h"

/* Nested repetitions of an empty group emit no code, so the code limit alone would not bound the time. */
enum { STEPS_MAX = 4 * REGEXP_CODE_MAX };

struct writer {
    const struct regexp_tree *tree;
    struct regexp_instruction *code;
    uint32_t count;
    uint32_t steps;
    uint32_t skips; /* pieces such as a{0}, which take time but write nothing */
    bool captures;
    bool is_full;
};

static uint32_t write_one(struct writer *writer, enum regexp_op op)
{
    if (writer->count == REGEXP_CODE_MAX) {
        writer->is_full = true;
        return 0;
    }
    writer->code[writer->count] =
        (struct regexp_instruction){.op = op, .to = writer->count + 1, .or_to = writer->count + 1};
    return writer->count++;
}

static void write_branches(struct writer *writer, uint32_t branch);

static void write_save(struct writer *writer, uint32_t group, bool is_end)
{
    if (writer->captures && group != 0) {
        writer->code[write_one(writer, OP_SAVE)].slot = (uint16_t)(2 * group + is_end);
    }
}

static void write_atom(struct writer *writer, const struct regexp_piece *piece)
{
    static const enum regexp_op ops[] = {
        [PIECE_CLASS] = OP_CLASS, [PIECE_BEGIN] = OP_BEGIN,   [PIECE_END] = OP_END,
        [PIECE_EDGE] = OP_EDGE,   [PIECE_INSIDE] = OP_INSIDE,
    };

    if (piece->type == PIECE_GROUP) {
        write_save(writer, piece->group, false);
        write_branches(writer, piece->branches);
        write_save(writer, piece->group, true);
        return;
    }
    if (piece->type == PIECE_LOOKAROUND) {
        writer->code[write_one(writer, OP_LOOKAROUND)].slot = (uint16_t)piece->group;
        return;
    }
    writer->code[write_one(writer, ops[piece->type])].class = piece->class;
}

/* Backpatches a list of instructions, chained through `or_to`, to point to the end of the code. */
static void patch(struct writer *writer, uint32_t first, uint32_t count)
{
    for (uint32_t at = first; count > 0; count--) {
        const uint32_t next = writer->code[at].or_to;
        writer->code[at].or_to = writer->count;
        at = next;
    }
}

/* Emits zero or more repetitions. */
static void write_loop(struct writer *writer, const struct regexp_piece *piece)
{
    const uint32_t split = write_one(writer, OP_SPLIT);

    writer->code[split].is_lazy = piece->is_lazy;
    write_atom(writer, piece);
    const uint32_t back = write_one(writer, OP_JUMP);
    if (!writer->is_full) {
        writer->code[back].or_to = split;
        writer->code[split].or_to = writer->count;
    }
}

/* Emits up to `times` optional repetitions. */
static void write_some(struct writer *writer, const struct regexp_piece *piece, uint32_t times)
{
    uint32_t splits = 0;

    for (uint32_t i = 0; i < times && !writer->is_full; i++) {
        const uint32_t split = write_one(writer, OP_SPLIT);
        writer->code[split].or_to = splits;
        writer->code[split].is_lazy = piece->is_lazy;
        splits = split;
        write_atom(writer, piece);
    }
    if (!writer->is_full) {
        patch(writer, splits, times);
    }
}

static void write_piece(struct writer *writer, const struct regexp_piece *piece)
{
    writer->skips += piece->max == 0 ? 1 : 0;
    for (uint32_t i = 0; i < piece->min && !writer->is_full; i++) {
        writer->is_full = ++writer->steps > STEPS_MAX;
        write_atom(writer, piece);
    }
    if (piece->max == REGEXP_ANY_NUMBER) {
        write_loop(writer, piece);
    } else {
        write_some(writer, piece, piece->max - piece->min);
    }
}

/* Every alternative except the last starts with a split and ends with a jump past the last. */
static void write_branches(struct writer *writer, uint32_t branch)
{
    const struct regexp_tree *tree = writer->tree;
    uint32_t jumps = 0;
    uint32_t jumps_count = 0;

    for (; branch != 0 && !writer->is_full; branch = tree->branches[branch].next) {
        const bool is_last = tree->branches[branch].next == 0;
        const uint32_t split = is_last ? 0 : write_one(writer, OP_SPLIT);
        for (uint32_t at = tree->branches[branch].pieces; at != 0 && !writer->is_full;
             at = tree->pieces[at].next) {
            write_piece(writer, &tree->pieces[at]);
        }
        if (!is_last && !writer->is_full) {
            const uint32_t jump = write_one(writer, OP_JUMP);
            writer->code[jump].or_to = jumps;
            jumps = jump;
            jumps_count++;
            writer->code[split].or_to = writer->count;
        }
    }
    if (!writer->is_full) {
        patch(writer, jumps, jumps_count);
    }
}

uint32_t regexp_write(struct regexp_tree *tree, bool captures, struct regexp_instruction *code,
                      uint32_t *ret_steps)
{
    struct writer writer = {.tree = tree, .code = code, .captures = captures};

    write_branches(&writer, 1);
    (void)write_one(&writer, OP_FOUND);
    for (uint32_t i = 0; i < tree->lookarounds_count; i++) {
        tree->lookarounds[i].start = (uint16_t)writer.count;
        write_branches(&writer, tree->lookarounds[i].branches);
        (void)write_one(&writer, OP_FOUND);
    }
    *ret_steps = writer.steps + writer.skips;
    return writer.is_full ? 0 : writer.count;
}
