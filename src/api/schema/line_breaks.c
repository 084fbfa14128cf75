#include "api/schema/line_breaks.h"

#include <stdio.h>
#include <string.h>

#include "api/body.h"
#include "api/key_format.h"
#include "api/request.h"
#include "api/router.h"
#include "base/utf8.h"
#include "schema/text.h"

static bool is_put_of_a_value(const struct api_call *call)
{
    return call->request->method == HTTP_PUT && call->parameters.rename.size == 0 &&
           (strcmp(call->route->path, "/v1/kv/") == 0 ||
            strcmp(call->route->path, "/v1/locks/") == 0);
}

static struct rk_bytes without_indent(struct rk_bytes text)
{
    text = rk_utf8_skip_mark(text);
    while (text_take(&text, " ") || text_take(&text, "\t")) {
    }
    return text;
}

/* The signs of joined lines in a text that can still be parsed. */
static const char *joined_sign(struct rk_bytes text, enum settings_format format)
{
    if (format == SETTINGS_YAML && text_take(&text, "---")) {
        if (text.size > 0 && *text.data != ' ') {
            return "text follows --- without a space";
        }
        text = without_indent(text);
    }
    if (text_take(&text, format == SETTINGS_JSON ? "//" : "#") ||
        (format == SETTINGS_PROPERTIES && text_take(&text, "!"))) {
        return "the whole value is one comment";
    }
    const uint8_t *equals = text.size > 0 ? memchr(text.data, '=', text.size) : NULL;
    return settings_format_is_flat(format) && equals != NULL &&
                   equals != memrchr(text.data, '=', text.size)
               ? "the only line has a second ="
               : NULL;
}

static bool has_several_lines(struct rk_bytes text)
{
    bool has_line = false;
    bool has_break = false;

    for (uint32_t i = 0; i < text.size; i++) {
        if (text.data[i] > ' ' && has_break) {
            return true;
        }
        has_line |= text.data[i] > ' ';
        has_break |= has_line && text.data[i] == '\n';
    }
    return false;
}

static enum line_breaks_verdict lost(const char *reason, bool blames_curl,
                                     struct schema_violation *violation)
{
    (void)snprintf(violation->message, sizeof(violation->message),
                   "%.200s%s. To store the value as it is, send Content-Type: text/plain", reason,
                   blames_curl ? " (curl -d @FILE removes line breaks, so use --data-binary @FILE)"
                               : "");
    return LINE_BREAKS_LOST;
}

enum line_breaks_verdict line_breaks_judge(const struct api_call *call,
                                           struct schema_violation *violation)
{
    const struct rk_bytes body = call->request->body;
    const bool is_lock = call->parameters.acquire != NULL || call->parameters.release != NULL;

    if ((is_lock && body.size == 0) || !is_put_of_a_value(call)) {
        return LINE_BREAKS_KEPT;
    }
    const bool is_multipart = body_has_type(call->request, "multipart/form-data");
    if (!is_multipart && !body_may_be_joined(call->request)) {
        return LINE_BREAKS_KEPT;
    }
    const enum settings_format format =
        key_format_source(call, call->root, request_key(call), body).format;
    if (format == SETTINGS_NONE) {
        return LINE_BREAKS_KEPT;
    }
    struct rk_bytes text = without_indent(body);
    const char *sign = joined_sign(text, format);
    struct schema_violation syntax;
    *violation = (struct schema_violation){.line = 1, .column = 1, .rule = "syntax"};
    if (is_multipart) {
        return lost("curl -F wraps the file in a form, so use --data-binary @FILE", false,
                    violation);
    }
    if (sign != NULL) {
        return lost(sign, true, violation);
    }
    if (!key_format_is_valid(body, format, &syntax)) {
        violation->column = syntax.column;
        /* JSON needs line breaks only after comments. */
        return lost(syntax.message,
                    format != SETTINGS_JSON || memmem(body.data, body.size, "//", 2) != NULL,
                    violation);
    }
    /* Line breaks mean nothing between braces or brackets. */
    if (!settings_format_is_flat(format) && (text_take(&text, "{") || text_take(&text, "["))) {
        return LINE_BREAKS_KEPT;
    }
    struct sm_kv_entry stored;
    return sm_kv_get(call->root, request_key(call), &stored) && has_several_lines(stored.value)
               ? lost(body.size > 0 ? "one line would replace several"
                                    : "an empty body would replace several lines",
                      body.size > 0, violation)
               : LINE_BREAKS_KEPT_IF_CURRENT;
}
