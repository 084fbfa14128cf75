#include "api/warning.h"

#include <string.h>

#include "base/text/json_usage.h"

static const char separator[] = "; ";
static const char omitted[] = "more warnings are omitted";

static bool has_warning(const struct api_call *call, const char *text)
{
    return call->warnings.size > 0 && strstr((const char *)call->warnings.data, text) != NULL;
}

void warning_add(struct api_call *call, const char *text)
{
    struct rk_buf *warnings = &call->warnings;
    const size_t reserved = 2 * strlen(separator) + sizeof(omitted);

    if (has_warning(call, text) || has_warning(call, omitted)) {
        return;
    }
    const bool fits = warnings->size + strlen(text) + reserved <= WARNINGS_SIZE_MAX;
    if (warnings->size > 0) {
        warnings->size--; /* the NUL */
        rk_buf_append_text(warnings, separator);
    }
    rk_buf_append_text(warnings, fits ? text : omitted);
    rk_buf_append_byte(warnings, '\0');
}

void warning_ignored_parameter(struct api_call *call, const char *name)
{
    struct rk_buf text;

    rk_buf_init(&text, WARNINGS_SIZE_MAX);
    rk_buf_append_text(&text, "parameter \"");
    rk_json_append_name(rk_bytes_of(name), &text);
    rk_buf_printf(&text, "\" is ignored%c", '\0');
    warning_add(call, (const char *)text.data);
    rk_buf_done(&text);
}
