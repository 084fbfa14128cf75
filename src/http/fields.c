#include "http/fields.h"

#include <microhttpd.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "http/compat.h"
#include "http/exchange.h"
#include "http/server_internal.h"

enum {
    /* The library clears the block after each request, so its size costs time as well as memory. 1.0
     * needs more because it also stores a parsed copy of the cookies: this is enough for 10 KB in
     * 180 cookies, the most that browsers keep for a domain. */
    LEGACY_MEMORY_SIZE = 20 * 1024,
    MEMORY_SIZE = 48 * 1024,
    /* Allowances for the library's bookkeeping per value, and for the start of the next request. If they
     * turn out too small, http_send_directly() is the fallback. */
    VALUE_OVERHEAD_SIZE = 64,
    READ_AHEAD_SIZE = 256,
};
_Static_assert(LEGACY_MEMORY_SIZE >= RK_TARGET_SIZE_MAX + 4 * 1024,
               "the longest target leaves room for the fields");
_Static_assert(LEGACY_MEMORY_SIZE >=
                   RK_TARGET_AND_ANSWER_FIELD_SIZE_MAX + 4 * 1024 + HTTP_ANSWER_HEAD_SIZE,
               "and so does a target together with a long response field");

struct collector {
    struct http_exchange *exchange;
    bool too_many;
    bool has_control;
};

size_t http_fields_memory_size(void)
{
    return http_compat_is_legacy() ? LEGACY_MEMORY_SIZE : MEMORY_SIZE;
}

static void use_room(struct http_exchange *exchange, size_t size)
{
    exchange->room = size < exchange->room ? exchange->room - size : 0;
}

static enum MHD_Result collect(void *context, enum MHD_ValueKind kind, const char *name,
                               size_t name_size, const char *value, size_t value_size)
{
    struct collector *collector = context;
    struct http_exchange *exchange = collector->exchange;

    use_room(exchange, VALUE_OVERHEAD_SIZE);
    if (kind == MHD_COOKIE_KIND || kind == MHD_FOOTER_KIND) { /* stored outside the head */
        use_room(exchange, name_size + value_size + strlen(": \r\n"));
    }
    if (kind != MHD_HEADER_KIND || http_compat_is_placeholder(name)) {
        return MHD_YES;
    }
    if (exchange->request.headers_count == RK_HEADERS_MAX) {
        collector->too_many = true;
        return MHD_YES;
    }
    collector->has_control |= http_value_has_control(value, value_size);
    http_compat_trim(value, value_size);
    exchange->fields[exchange->request.headers_count++] =
        (struct http_field){.name = name, .value = value};
    return MHD_YES;
}

struct http_verdict http_fields_judge(struct http_exchange *exchange, const char *method,
                                      const char *version)
{
    struct MHD_Connection *mhd = exchange->connection->mhd;
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
    struct collector collector = {.exchange = exchange};

    RK_ASSERT(info != NULL); /* the head is complete */
    exchange->room = http_fields_memory_size();
    use_room(exchange, info->header_size + READ_AHEAD_SIZE);
    /* The library documents that it uses half of the block for I/O, which a body can fill. */
    if (!http_compat_is_legacy() && exchange->room > MEMORY_SIZE / 2) {
        exchange->room = MEMORY_SIZE / 2;
    }
    (void)MHD_get_connection_values_n(
        mhd, MHD_HEADER_KIND | MHD_COOKIE_KIND | MHD_GET_ARGUMENT_KIND, collect, &collector);
    const struct http_head head = {
        .version = version,
        .target = exchange->request.target,
        .fields = exchange->fields,
        .fields_count = exchange->request.headers_count,
        .is_options = exchange->request.method == HTTP_OPTIONS,
        .target_too_long = exchange->target_too_long,
        .fields_too_many = collector.too_many,
        .has_control = collector.has_control,
        .has_gap = http_compat_head_is_ambiguous(mhd, method, exchange->target_position, version),
        .origin_form_only = exchange->connection->server->options.origin_form_only,
    };
    return http_head_judge(&head);
}

bool http_fields_take_trailers(struct http_exchange *exchange)
{
    struct MHD_Connection *mhd = exchange->connection->mhd;
    struct collector collector = {.exchange = exchange};

    (void)MHD_get_connection_values_n(mhd, MHD_FOOTER_KIND, collect, &collector);
    return !http_compat_trailers_are_ambiguous(mhd);
}
