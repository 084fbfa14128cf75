#include "cli/kv/kv_request.h"

#include <string.h>

void kv_url_flag(struct rk_buf *url, const char *name)
{
    const bool is_first = memchr(url->data, '?', url->size) == NULL;

    rk_buf_append_byte(url, is_first ? '?' : '&');
    rk_buf_append_text(url, name);
}

static void url_number(struct rk_buf *url, const char *name, uint64_t value, const char *unit)
{
    kv_url_flag(url, name);
    rk_buf_append_byte(url, '=');
    rk_buf_append_u64(url, value);
    rk_buf_append_text(url, unit);
}

void kv_url_begin(struct rk_buf *url, const char *key)
{
    rk_buf_init(url, CLIENT_URL_SIZE_MAX);
    rk_buf_append_text(url, "/v1/kv/");
    client_append_key(url, key);
}

void kv_url_flags(struct rk_buf *url, const struct args *args)
{
    if (args_has(args, ARGS_CAS)) {
        url_number(url, "cas", args->cas, "");
    }
    if (args_has(args, ARGS_FLAGS)) {
        url_number(url, "flags", args->flags, "");
    }
    if (args_has(args, ARGS_TTL)) {
        url_number(url, "ttl", args->ttl_ms, "ms");
    }
    if (args_has(args, ARGS_LIMIT)) {
        url_number(url, "limit", args->limit, "");
    }
    if (args_has(args, ARGS_START_AFTER)) {
        kv_url_flag(url, "start-after=");
        client_append_key(url, args->start_after);
    }
    if (args_has(args, ARGS_AT)) {
        kv_url_flag(url, "at=");
        rk_buf_append_text(url, args->at.text);
    }
    if (args_has(args, ARGS_RECURSE)) {
        kv_url_flag(url, "recurse");
    }
    if (args_has(args, ARGS_STALE)) {
        kv_url_flag(url, "stale");
    }
    if (args_has(args, ARGS_CONSISTENT)) {
        kv_url_flag(url, "consistent");
    }
}

enum rk_status kv_ask(const struct cli *cli, const char *method, struct rk_buf *url,
                      struct rk_bytes body, struct client_response *response)
{
    rk_buf_append_byte(url, '\0');
    const enum rk_status status = rk_buf_status(url);

    if (status == RK_OK) {
        const struct client_request request = {.method = method,
                                               .url = (const char *)url->data,
                                               .body = body,
                                               .timeout_ms = CLIENT_CALL_TIMEOUT_MS};
        client_call(&request, response);
    } else {
        fputs("raftkv: the key is too long\n", cli->err);
    }
    rk_buf_done(url);
    return status;
}

const char *kv_operand(const struct args *args, uint32_t position)
{
    return position + 2 < args->words_count ? args->words[position + 2] : "";
}
