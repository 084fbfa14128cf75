#include "cli/url.h"

#include <string.h>

#include "base/array.h"
#include "base/text/parse.h"
#include "cli/client.h"
#include "cli/flags.h"

void url_begin(struct rk_buf *url, const char *path, const char *name)
{
    rk_buf_init(url, CLIENT_URL_SIZE_MAX);
    rk_buf_append_text(url, path);
    client_append_key(url, name != NULL ? name : "");
}

void url_query(struct rk_buf *url, const char *text)
{
    rk_buf_append_byte(url, url->size > 0 && memchr(url->data, '?', url->size) != NULL ? '&' : '?');
    rk_buf_append_text(url, text);
}

void url_parameter(struct rk_buf *url, const char *name, const char *value)
{
    if (value != NULL) {
        url_query(url, name);
        rk_buf_append_byte(url, '=');
        rk_percent_encode(rk_bytes_of(value), "/:", url);
    }
}

void url_number(struct rk_buf *url, const char *name, uint64_t value)
{
    url_parameter(url, name, "");
    rk_buf_append_u64(url, value);
}

void url_flags(struct rk_buf *url, const struct args *args)
{
    static const enum args_flag switches[] = {ARGS_RECURSE, ARGS_PASSING, ARGS_STALE,
                                              ARGS_CONSISTENT};

    if (args_has(args, ARGS_CAS)) {
        url_number(url, "cas", args->cas);
    }
    if (args_has(args, ARGS_FLAGS)) {
        url_number(url, "flags", args->flags);
    }
    if (args_has(args, ARGS_TTL)) {
        url_number(url, "ttl", args->ttl_ms);
        rk_buf_append_text(url, "ms");
    }
    if (args_has(args, ARGS_LIMIT)) {
        url_number(url, "limit", args->limit);
    }
    url_parameter(url, "start-after", args->start_after);
    url_parameter(url, "at", args_has(args, ARGS_AT) ? args->at.text : NULL);
    for (size_t i = 0; i < RK_COUNT_OF(switches); i++) {
        if (args_has(args, switches[i])) {
            url_query(url, flag_table[switches[i]].name);
        }
    }
}

void url_no_strict(struct rk_buf *url)
{
    url_query(url, "strict=false");
}

void url_confirmations(struct rk_buf *url, const struct args *args)
{
    if (args_has(args, ARGS_ALL)) {
        url_query(url, "all");
    }
    if (args_has(args, ARGS_NO_STRICT)) {
        url_no_strict(url);
    }
}

const char *url_text(struct rk_buf *url)
{
    rk_buf_append_byte(url, '\0');
    if (rk_buf_status(url) != RK_OK) {
        return NULL;
    }
    url->size--;
    return (const char *)url->data;
}
