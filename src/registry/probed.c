#include "registry/probed.h"

#include "base/array.h"
#include "base/min.h"
#include "base/net/origin.h"
#include "base/text/slice.h"

/* Removes everything up to the first `mark` from `text`, and returns what preceded the mark. Takes all if there is none. */
static struct rk_bytes take_until(struct rk_bytes *text, struct rk_bytes mark)
{
    const uint8_t *at =
        text->size > 0 ? memmem(text->data, text->size, mark.data, mark.size) : NULL;
    const struct rk_bytes taken = {text->data,
                                   at != NULL ? (uint32_t)(at - text->data) : text->size};

    *text = at != NULL ? (struct rk_bytes){at + mark.size, text->size - taken.size - mark.size}
                       : REGISTRY_BYTES("");
    return taken;
}

static bool contains(struct rk_bytes text, struct rk_bytes part)
{
    const uint32_t size = text.size;

    return take_until(&text, part).size < size;
}

bool registry_host_is_local(struct rk_bytes host)
{
    static const char *const names[] = {"localhost", "::1", "::", "0.0.0.0"};
    bool is_local = rk_bytes_has_prefix(host, REGISTRY_BYTES("127."));

    for (size_t i = 0; i < RK_COUNT_OF(names); i++) {
        is_local = is_local || rk_host_equal(host, rk_bytes_of(names[i]));
    }
    return is_local;
}

bool registry_host_has_address(const struct registry_item *check, struct rk_bytes address)
{
    return address.size == 0 || registry_host_is_local(address) ||
           rk_host_equal(address, registry_text(&check->record, REGISTRY_CHECK_ORIGIN));
}

bool registry_target_read(const struct registry_record *check,
                          const struct registry_record *service, struct registry_target *ret)
{
    const uint8_t tag = registry_text(check, REGISTRY_CHECK_GRPC).size > 0   ? REGISTRY_CHECK_GRPC
                        : registry_text(check, REGISTRY_CHECK_HTTP).size > 0 ? REGISTRY_CHECK_HTTP
                                                                             : REGISTRY_CHECK_TCP;
    struct rk_bytes rest = registry_text(check, tag);
    struct rk_bytes port = take_until(&rest, REGISTRY_BYTES("/"));
    const bool is_https = rk_host_equal(port, REGISTRY_BYTES("https:"));

    *ret = (struct registry_target){.tag = tag};
    if (is_https || rk_host_equal(port, REGISTRY_BYTES("http:"))) {
        ret->port = is_https ? 443 : 80;
        (void)take_until(&rest, REGISTRY_BYTES("/"));
        port = take_until(&rest, REGISTRY_BYTES("/"));
    }
    if (contains(port, REGISTRY_BYTES("@"))) {
        (void)take_until(&port, REGISTRY_BYTES("@"));
    }
    if (rk_bytes_has_prefix(port, REGISTRY_BYTES("["))) {
        (void)take_until(&port, REGISTRY_BYTES("["));
        ret->host = take_until(&port, REGISTRY_BYTES("]"));
        (void)take_until(&port, REGISTRY_BYTES(":"));
    } else {
        ret->host = take_until(&port, REGISTRY_BYTES(":"));
    }
    for (uint32_t i = 0; i < port.size && port.data[i] >= '0' && port.data[i] <= '9'; i++) {
        ret->port = (i > 0 ? ret->port * 10 : 0) + (uint32_t)(port.data[i] - '0');
    }
    if (ret->host.size == 0) {
        ret->host = registry_text(service, REGISTRY_SERVICE_ADDRESS);
        ret->port =
            ret->port != 0 ? ret->port : (uint32_t)registry_number(service, REGISTRY_SERVICE_PORT);
    }
    ret->path = rest;
    return registry_text(check, tag).size > 0;
}

/* The last `@` counts, even after a slash, because a password may not have been escaped. */
const char *registry_target_mask(struct rk_bytes target, char *ret, size_t size)
{
    struct rk_bytes rest = take_until(&target, REGISTRY_BYTES("?"));
    const bool has_user = text_has_byte(rest, '@') && rest.data[0] != '/';
    struct rk_bytes scheme = {rest.data, 0};

    if (has_user && text_contains(rest, "://")) {
        scheme.size = take_until(&rest, REGISTRY_BYTES("://")).size + (uint32_t)strlen("://");
    }
    while (has_user && text_has_byte(rest, '@')) {
        (void)take_until(&rest, REGISTRY_BYTES("@"));
    }
    const struct rk_bytes parts[] = {scheme, rk_bytes_of(has_user ? REGISTRY_HIDDEN "@" : ""), rest,
                                     rk_bytes_of(target.size > 0 ? "?" REGISTRY_HIDDEN : "")};
    size_t used = 0;
    for (size_t i = 0; i < RK_COUNT_OF(parts); i++) {
        const uint32_t taken = (uint32_t)rk_min_u64(parts[i].size, size - 1 - used);
        rk_bytes_copy(ret + used, (struct rk_bytes){parts[i].data, taken});
        used += taken;
    }
    ret[used] = '\0';
    return ret;
}

enum registry_cause registry_check_cause(const struct registry_item *check)
{
    return registry_check_status(check) == REGISTRY_CRITICAL &&
                   registry_check_connects(&check->record) &&
                   registry_number(&check->record, REGISTRY_CHECK_TTL) == 0
               ? registry_output_read(registry_check_output(&check->record)).cause
               : REGISTRY_CAUSE_OTHER;
}

bool registry_instance_has_cause(const struct registry_root *root,
                                 const struct registry_item *check, enum registry_cause cause)
{
    const struct rk_bytes id = registry_text(&check->record, REGISTRY_CHECK_SERVICE_ID);
    struct registry_walk walk;
    struct registry_item other;

    registry_walk_checks(&walk, root, check->node, id);
    while (id.size > 0 && registry_walk_next(&walk, &other)) {
        if (registry_check_cause(&other) == cause) {
            return true;
        }
    }
    return false;
}
