/* parse.h -- the JSON and YAML parsers. On success, the root is the builder's last node. */
#ifndef RK_SCHEMA_PARSE_H
#define RK_SCHEMA_PARSE_H

#include "schema/builder.h"

/* `text` has no byte-order mark. Lines and columns are counted in `source`, which is `text` before its comments were
 * overwritten with spaces. */
bool parse_json(struct builder *builder, struct rk_bytes text, struct rk_bytes source);
bool parse_yaml(struct builder *builder, struct rk_bytes text);
/* Accepts any number of documents, and appends the root node of each one that is not empty to `roots`. */
bool parse_yaml_stream(struct builder *builder, struct rk_bytes text, struct rk_buf *roots);

/* Moves the line and column of `position` from offset `from` to offset `to`. A line ends with LF, CR LF or CR. */
static inline void parse_advance(struct document_node *position, struct rk_bytes text,
                                 uint32_t from, uint32_t to)
{
    for (uint32_t i = from; i < to; i++) {
        const uint8_t byte = text.data[i];
        if (byte == '\n' || (byte == '\r' && (i + 1 == text.size || text.data[i + 1] != '\n'))) {
            position->line++;
            position->column = 1;
        } else if ((byte & 0xc0) != 0x80) {
            position->column++;
        }
    }
}

#endif
