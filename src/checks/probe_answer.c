#include "checks/probe_answer.h"

#include <stdlib.h>
#include <strings.h>

#include "base/text/parse.h"
#include "base/utf8.h"
#include "checks/probe_grpc.h"
#include "registry/check.h"

/* Read more than is stored, because servers log an error if the client disconnects during a response. */
enum { RECEIVED_SIZE_MAX = 256 * 1024 };

static bool starts_with(struct rk_bytes line, const char *start)
{
    return line.size >= strlen(start) &&
           strncasecmp((const char *)line.data, start, strlen(start)) == 0;
}

/* Copies the part of `line` after the first space. */
static void value_copy(struct rk_bytes line, char *ret, size_t size)
{
    const uint8_t *blank = memchr(line.data, ' ', line.size);
    const uint32_t at = blank == NULL ? line.size : (uint32_t)(blank - line.data) + 1;

    (void)probe_text_copy((struct rk_bytes){line.data + at, line.size - at}, ret, size);
}

static void line_take(struct probe_answer *answer, struct rk_bytes line)
{
    if (line.size == 0) {
        answer->has_head = answer->status >= 200;
    } else if (answer->status < 200 && starts_with(line, "HTTP/")) {
        value_copy(line, answer->status_text, sizeof answer->status_text);
        answer->status = (uint32_t)strtoul(answer->status_text, NULL, 10);
    } else if (starts_with(line, "grpc-status:")) {
        value_copy(line, answer->grpc_status, sizeof answer->grpc_status);
    } else if (starts_with(line, "grpc-message:")) {
        value_copy(line, answer->grpc_message, sizeof answer->grpc_message);
    }
}

size_t probe_answer_on_header(char *data, size_t size, size_t count, void *context)
{
    struct probe_answer *answer = context;
    struct rk_bytes line = {(const uint8_t *)data, (uint32_t)(size * count)};

    answer->head_size += line.size;
    if (answer->head_size > PROBE_HEAD_SIZE_MAX) {
        return 0;
    }
    while (line.size > 0 && line.data[line.size - 1] <= ' ') {
        line.size--;
    }
    line_take(answer, line);
    return size * count;
}

size_t probe_answer_on_body(char *data, size_t size, size_t count, void *context)
{
    struct probe_answer *answer = context;
    const size_t room = sizeof answer->body - answer->body_size;
    const struct rk_bytes kept = {(const uint8_t *)data,
                                  (uint32_t)(size * count < room ? size * count : room)};

    rk_bytes_copy(answer->body + answer->body_size, kept);
    answer->body_size += kept.size;
    answer->received_size += size * count;
    return answer->received_size <= RECEIVED_SIZE_MAX ? size * count : 0;
}

static void append_bytes(struct rk_buf *output, struct rk_bytes text)
{
    for (uint32_t at = 0; at < text.size && !output->overflowed;) {
        const uint32_t size = text.data[at] == 0 ? 0 : rk_utf8_size(text.data + at, text.size - at);
        if (size == 0) {
            rk_buf_append_byte(output, '?');
            at++;
        } else {
            rk_buf_append(output, text.data + at, size);
            at += size;
        }
    }
}

void probe_output_append(struct rk_buf *output, const char *text)
{
    append_bytes(output, rk_bytes_of(text));
}

static enum registry_status http_evaluate(const struct probe_answer *answer, struct rk_buf *output)
{
    probe_output_append(output, answer->status_text);
    probe_output_append(output, REGISTRY_RESPONSE_TEXT);
    append_bytes(output, (struct rk_bytes){answer->body, answer->body_size});
    if (answer->status / 100 == 2) {
        return REGISTRY_PASSING;
    }
    return answer->status == 429 ? REGISTRY_WARNING : REGISTRY_CRITICAL;
}

static enum registry_status critical(struct rk_buf *output, const char *label, const char *value)
{
    probe_output_append(output, label);
    probe_output_append(output, value);
    return REGISTRY_CRITICAL;
}

static enum registry_status grpc_evaluate(const struct probe_answer *answer, struct rk_buf *output)
{
    uint64_t code = 0;
    uint64_t serving = 0;

    if (rk_parse_u64(answer->grpc_status, &code) != RK_OK) {
        return critical(output, "the answer has no grpc-status: HTTP ", answer->status_text);
    }
    if (code != 0) {
        (void)critical(output, "rpc error: code = ", probe_grpc_code_name(code));
        return critical(output, " desc = ", answer->grpc_message);
    }
    if (!probe_grpc_response((struct rk_bytes){answer->body, answer->body_size}, &serving)) {
        return critical(output, "the answer is not a HealthCheckResponse", "");
    }
    if (serving != PROBE_GRPC_SERVING) {
        return critical(output, REGISTRY_SERVING_TEXT, probe_grpc_serving_name(serving));
    }
    probe_output_append(output, "success");
    return REGISTRY_PASSING;
}

enum registry_status probe_answer_evaluate(const struct probe_answer *answer, enum probe_kind kind,
                                           struct rk_buf *output)
{
    if (kind == PROBE_KIND_TCP) {
        probe_output_append(output, "Success");
        return REGISTRY_PASSING;
    }
    return kind == PROBE_KIND_HTTP ? http_evaluate(answer, output) : grpc_evaluate(answer, output);
}
