#include "cli/entry.h"

#include "base/text/parse.h"
#include "cli/output.h"

enum { VALUE_SIZE_MAX = 1 << 20 };

void entry_append_text(struct rk_buf *line, const json_t *object, const char *name)
{
    const json_t *text = json_object_get(object, name);

    if (json_is_string(text)) {
        rk_buf_append_byte(line, '\t');
        output_append_safe(line, (struct rk_bytes){.data = (const uint8_t *)json_string_value(text),
                                                   .size = (uint32_t)json_string_length(text)});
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
    if (rk_base64_decode((struct rk_bytes){.data = (const uint8_t *)json_string_value(text),
                                           .size = (uint32_t)json_string_length(text)},
                         &value) == RK_OK) {
        rk_buf_append_byte(line, '\t');
        output_append_safe(line, rk_buf_bytes(&value));
    }
    rk_buf_done(&value);
}
