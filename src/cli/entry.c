#include "cli/entry.h"

#include "base/text/parse.h"
#include "cli/output.h"
#include "cli/reply.h"

enum { VALUE_SIZE_MAX = 1 << 20 };

void entry_append_text(struct rk_buf *line, const json_t *object, const char *name)
{
    const json_t *text = json_object_get(object, name);

    if (json_is_string(text)) {
        rk_buf_append_byte(line, '\t');
        output_append_safe(line, reply_bytes(object, name));
    }
}

void entry_append_value(struct rk_buf *line, const json_t *object)
{
    const json_t *text = json_object_get(object, "Value");
    struct rk_buf value;

    if (!json_is_string(text)) {
        return;
    }
    rk_buf_init(&value, VALUE_SIZE_MAX);
    if (rk_base64_decode(reply_bytes(object, "Value"), &value) == RK_OK) {
        rk_buf_append_byte(line, '\t');
        output_append_safe(line, rk_buf_bytes(&value));
    }
    rk_buf_done(&value);
}
