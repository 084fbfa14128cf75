/* json.h -- writes the canonical JSON of documents. Unlike base/text/json_write.h, it escapes only what JSON requires,
 * and nests as deeply as a document does. */
#ifndef RK_APPS_JSON_H
#define RK_APPS_JSON_H

#include "base/buf.h"
#include "schema/document.h"

/* Writes a JSON or YAML number without losing a digit. Returns NULL, or why it cannot; it then writes nothing. */
const char *app_json_number(struct rk_buf *out, struct rk_bytes text, struct schema_budget *budget);
/* Writes a node that may have been parsed from YAML. Returns NULL, or why JSON cannot represent it. */
const char *app_json_convert(struct rk_buf *out, const struct document_node *node,
                             struct schema_budget *budget);
/* `node` was parsed from JSON. */
void app_json_node(struct rk_buf *out, const struct document_node *node);

/* Whether all objects outside lists have their members in the bytewise order. `node` may be NULL. */
bool app_json_is_sorted(const struct document_node *node);

/* Parses a document that app_merge() wrote. Returns NULL if `text` is not a JSON object. */
struct document *app_json_parse(struct rk_bytes text);

#endif
