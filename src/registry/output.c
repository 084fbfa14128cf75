#include "registry/output.h"

#include <string.h>

#include "base/array.h"
#include "base/text/slice.h"
#include "registry/record.h"

#define REVIVED_TEXT  "Agent alive and sending TTL updates"
#define LISTENED_TEXT ": has listened"
#define PORT_TEXT     ": last answer on port "

enum { HOST_OUTPUT_SIZE = 80 }; /* each output of a host is shorter */

static bool begins_with(struct rk_bytes text, const char *start)
{
    return rk_bytes_has_prefix(text, rk_bytes_of(start));
}

enum registry_output_kind registry_output_kind(struct rk_bytes output)
{
    return begins_with(output, REGISTRY_TTL_EXPIRED_TEXT)  ? REGISTRY_OUTPUT_TTL_EXPIRED
           : begins_with(output, REGISTRY_NOT_RUN_TEXT)    ? REGISTRY_OUTPUT_NOT_RUN
           : begins_with(output, REGISTRY_HOST_ALIVE_TEXT) ? REGISTRY_OUTPUT_HOST_ALIVE
           : begins_with(output, REVIVED_TEXT)             ? REGISTRY_OUTPUT_HOST_REVIVED
                                                           : REGISTRY_OUTPUT_OTHER;
}

/* Returns what follows the first `mark`, or nothing if there is none. */
static struct rk_bytes after(struct rk_bytes text, const char *mark)
{
    const uint8_t *at = text.size > 0 ? memmem(text.data, text.size, mark, strlen(mark)) : NULL;

    return at != NULL ? text_between(at + strlen(mark), text.data + text.size) : rk_bytes_of("");
}

/* The last four texts come from strerror_r(). An HTTP response may quote any of them. */
static bool is_silent(struct rk_bytes output)
{
    static const char *const texts[] = {
        REGISTRY_NOT_ACCEPTED_TEXT, REGISTRY_UNRESOLVED_TEXT, "no route to host",
        "network is unreachable",   "connection timed out",   "host is down",
    };

    if (text_contains(output, REGISTRY_RESPONSE_TEXT)) {
        return false;
    }
    for (size_t i = 0; i < RK_COUNT_OF(texts); i++) {
        if (text_contains(output, texts[i])) {
            return true;
        }
    }
    return false;
}

/* Only the beginning of the result counts, because the rest can quote the service's own text. */
static enum registry_cause cause_of(struct rk_bytes output, struct rk_bytes result)
{
    if (begins_with(result, "503") || begins_with(result, REGISTRY_SERVING_TEXT "NOT_SERVING")) {
        return REGISTRY_CAUSE_STANDBY;
    }
    return begins_with(result, "connection refused") ? REGISTRY_CAUSE_REFUSED
           : is_silent(output)                       ? REGISTRY_CAUSE_SILENT
                                                     : REGISTRY_CAUSE_OTHER;
}

static uint16_t port_of(struct rk_bytes output)
{
    char text[HOST_OUTPUT_SIZE] = "";
    uint32_t port = 0;

    if (output.size < sizeof(text)) {
        rk_bytes_copy(text, output);
    }
    const struct rk_bytes digits = after(rk_bytes_of(text), PORT_TEXT);
    for (uint32_t i = 0; i < digits.size; i++) {
        port = port * 10 + (uint32_t)(digits.data[i] - '0');
        if (digits.data[i] < '0' || digits.data[i] > '9' || port > UINT16_MAX) {
            return 0;
        }
    }
    return (uint16_t)port;
}

static uint16_t http_status_of(struct rk_bytes result)
{
    uint32_t status = 0;

    for (uint32_t i = 0; i < 3; i++) {
        if (i >= result.size || result.data[i] < '0' || result.data[i] > '9') {
            return 0;
        }
        status = status * 10 + (uint32_t)(result.data[i] - '0');
    }
    /* A forbidden target begins with its address. */
    return result.size == 3 || result.data[3] == ' ' ? (uint16_t)status : 0;
}

struct registry_output registry_output_read(struct rk_bytes output)
{
    const struct rk_bytes result = after(output, REGISTRY_RESULT_TEXT);

    return (struct registry_output){
        .cause = cause_of(output, result),
        .is_of_probe = begins_with(output, "HTTP ") || begins_with(output, "TCP") ||
                       begins_with(output, "gRPC "),
        .has_timed_out =
            begins_with(result, "timeout: ") || begins_with(result, "connection timed out"),
        .has_status = http_status_of(result) != 0 || begins_with(result, REGISTRY_SERVING_TEXT) ||
                      begins_with(result, "rpc error: "),
        .http_status = http_status_of(result),
        .mentions_expiry = text_contains(output, REGISTRY_TTL_EXPIRED_TEXT),
        .has_answered = text_contains(output, PORT_TEXT),
        .has_listened = text_contains(output, LISTENED_TEXT),
        .port = port_of(output),
    };
}

void registry_output_write_host(struct rk_buf *output, bool is_alive, uint16_t port,
                                bool has_listened)
{
    rk_buf_append_text(output, is_alive ? REGISTRY_HOST_ALIVE_TEXT : REGISTRY_HOST_SILENT_TEXT);
    if (port != 0) {
        char digits[RK_U64_DIGITS_MAX];
        rk_buf_append_text(output, has_listened ? LISTENED_TEXT PORT_TEXT : PORT_TEXT);
        rk_buf_append(output, digits, rk_u64_write(port, digits));
    }
}

void registry_output_write_revived(struct rk_buf *output, struct rk_bytes old)
{
    const uint8_t *colon = old.size > 0 ? memchr(old.data, ':', old.size) : NULL;

    rk_buf_append_text(output, REVIVED_TEXT);
    if (colon != NULL) {
        rk_buf_append(output, colon, old.size - (size_t)(colon - old.data));
    }
}

void registry_output_write_expired(struct rk_buf *output, struct rk_bytes last)
{
    rk_buf_append_text(output, REGISTRY_TTL_EXPIRED_TEXT);
    if (last.size > 0) {
        rk_buf_append_text(output, " (last output before timeout follows): ");
        const size_t room = REGISTRY_TEXT_SIZE_MAX - output->size;
        rk_buf_append(output, last.data, last.size < room ? last.size : room);
    }
}
