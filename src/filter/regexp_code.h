/* regexp_code.h -- the private syntax tree and program of a regular expression. regexp_parse.c builds the
 * tree, regexp_write.c compiles it, and regexp.c runs the instructions. */
#ifndef RK_FILTER_REGEXP_CODE_H
#define RK_FILTER_REGEXP_CODE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "filter/regexp.h"
#include "filter/regexp_property.h"

#define REGEXP_ANY_NUMBER UINT32_MAX

enum {
    REGEXP_ASCII_MAX = 0x7f,
    REGEXP_RUNE_MAX = 0x10ffff,
    REGEXP_NO_RUNE = 0x110000, /* start or end of the text, or invalid UTF-8 */
    REGEXP_RANGES_MAX = 3 * REGEXP_PATTERN_SIZE_MAX,         /* `.` makes three ranges */
    REGEXP_PROPERTIES_MAX = REGEXP_PATTERN_SIZE_MAX / 5 + 1, /* \p{L} has five bytes */
};

struct regexp_range {
    uint32_t from;
    uint32_t to;
};

/* A set of characters. */
struct regexp_class {
    uint32_t first; /* index of its first range */
    uint32_t count;
    uint8_t properties_first;
    uint8_t properties_count;
    /* The parts of ECMA-262's \s and \S above ASCII. As ranges, they would slow down every match. */
    bool has_unicode_spaces : 1;
    bool has_unicode_non_spaces : 1;
    bool is_negated : 1;
    bool is_folded : 1; /* case-insensitive */
};

enum regexp_piece_type {
    PIECE_CLASS,
    PIECE_GROUP,
    PIECE_BEGIN,  /* start of the text */
    PIECE_END,    /* end of the text */
    PIECE_EDGE,   /* word boundary: \b */
    PIECE_INSIDE, /* not a word boundary: \B */
    PIECE_LOOKAROUND,
};

/* An atom with its repetition count. Links are 1-based indexes, or 0 for none. */
struct regexp_piece {
    enum regexp_piece_type type;
    uint32_t min;
    uint32_t max; /* REGEXP_ANY_NUMBER if unbounded */
    uint32_t next;
    uint32_t branches; /* PIECE_GROUP: its first alternative */
    uint32_t group;    /* PIECE_GROUP: its number if it captures. PIECE_LOOKAROUND: its index. */
    bool is_lazy;      /* repeats as few times as possible */
    struct regexp_class class;
};

struct regexp_branch {
    uint32_t pieces;
    uint32_t next;
};

/* A lookahead or lookbehind. It has a program of its own, which for a lookahead reads the text backwards. */
struct regexp_lookaround {
    uint16_t branches;
    uint16_t start; /* the first instruction; set by regexp_write() */
    bool is_ahead;
    bool is_negated;
};

struct regexp_tree {
    struct regexp_piece pieces[REGEXP_PATTERN_SIZE_MAX + 2];
    struct regexp_branch branches[REGEXP_PATTERN_SIZE_MAX + 2];
    struct regexp_range ranges[REGEXP_RANGES_MAX];
    struct regexp_property properties[REGEXP_PROPERTIES_MAX];
    struct regexp_lookaround lookarounds[REGEXP_LOOKAROUNDS_MAX]; /* inner ones first */
    uint8_t properties_count;
    uint32_t lookarounds_count;
    uint32_t pieces_count;
    uint32_t branches_count;
    uint32_t ranges_count;
    uint32_t groups_count;
};

/* Returns NULL on success, or an error message. Branch 1 is the first top-level alternative. */
const char *regexp_parse(struct regexp_tree *tree, struct rk_bytes pattern, bool is_ecma);

enum regexp_op {
    OP_CLASS,
    OP_SPLIT,
    OP_JUMP,
    OP_BEGIN,
    OP_END,
    OP_EDGE,
    OP_INSIDE,
    OP_LOOKAROUND,
    OP_SAVE,
    OP_FOUND
};

/* OP_JUMP continues at `or_to`, OP_SPLIT at both targets, and all others at `to`, the next instruction. */
struct regexp_instruction {
    enum regexp_op op;
    uint32_t to;
    uint32_t or_to;
    /* OP_SAVE: 2N records where group N starts, and 2N + 1 where it ends. OP_LOOKAROUND: its index. */
    uint16_t slot;
    bool is_lazy; /* OP_SPLIT prefers `or_to` */
    struct regexp_class class;
};

/* Returns the number of instructions written, or 0 if it would exceed REGEXP_CODE_MAX. */
uint32_t regexp_write(struct regexp_tree *tree, bool captures, struct regexp_instruction *code,
                      uint32_t *ret_steps);

#endif
