#include "api/readable.h"

#include "api/request.h"
#include "base/assert.h"
#include "base/le.h"

static const char header[] = "X-Raftkv-Readable";
static const struct rk_bytes every_name = {.data = NULL, .size = 0};

/* Hashes the policies instead of the token, so that callers with the same policies share responses. */
static uint64_t rules_digest(const struct api_access *access)
{
    const struct acl_rights *rights = &access->token.rights;
    uint64_t sum = rights->allows_by_default;
    uint8_t digest[ACL_DIGEST_SIZE];

    for (uint32_t i = 0; i < rights->count; i++) {
        access->guard->sha256(rights->rules[i], digest);
        sum += rk_le_u64(digest);
    }
    if (rights->secrets.size > 0) {
        access->guard->sha256(rights->secrets, digest);
        sum += rk_le_u64(digest + sizeof(sum)); /* differs from a policy with the same bytes */
    }
    return sum;
}

static void restriction_add(const struct api_access *access, enum acl_resource resource,
                            bool allows_some, struct http_response *response)
{
    struct rk_buf value;

    rk_buf_init(&value, 64);
    rk_buf_append_text(&value, allows_some ? "some " : "none ");
    rk_buf_append_text(&value, acl_resource_text(resource));
    if (allows_some) {
        rk_buf_append_byte(&value, ' ');
        rk_buf_append_hex64(&value, rules_digest(access));
    }
    rk_buf_append_byte(&value, '\0');
    RK_ASSERT(rk_buf_status(&value) == RK_OK);
    http_response_header(response, header, (const char *)value.data);
    rk_buf_done(&value);
}

void readable_header_listing(const struct api_call *call, enum acl_resource resource,
                             struct http_response *response)
{
    if (call->access == NULL) {
        return;
    }
    const struct acl_rights *rights = &call->access->token.rights;
    const struct rk_bytes prefix = resource == ACL_KEY ? request_key(call) : every_name;

    if (acl_allows_all(rights, resource, prefix, ACL_READ)) {
        http_response_header_static(response, header, "all");
    } else {
        restriction_add(call->access, resource, acl_allows_some(rights, resource, prefix, ACL_READ),
                        response);
    }
}

void readable_header_agent(const struct api_call *call, bool is_of_checks,
                           struct http_response *response)
{
    if (call->access == NULL) {
        return;
    }
    const struct acl_rights *rights = &call->access->token.rights;

    if (!acl_allows_all(rights, ACL_SERVICE, every_name, ACL_READ)) {
        struct acl_app_cursor apps = {.set = 0};
        const bool allows_some =
            acl_allows_some(rights, ACL_SERVICE, every_name, ACL_READ) ||
            acl_app_identity_next(rights, &apps) ||
            (is_of_checks && acl_allows_some(rights, ACL_NODE, every_name, ACL_READ));
        restriction_add(call->access, ACL_SERVICE, allows_some, response);
    } else if (is_of_checks && !acl_allows_all(rights, ACL_NODE, every_name, ACL_READ)) {
        restriction_add(call->access, ACL_NODE, true, response);
    } else {
        http_response_header_static(response, header, "all");
    }
}

void readable_header_stream(const struct api_call *call, struct http_response *response)
{
    if (call->access == NULL) {
        http_response_header_static(response, header, "all");
    }
}

/* Returns false if ACLs are off, or if the caller may not read the name; the latter also sets the header. */
static bool name_is_readable(const struct api_call *call, enum acl_resource resource,
                             struct rk_bytes name, struct http_response *response)
{
    if (call->access == NULL) {
        return false;
    }
    if (!acl_allows(&call->access->token.rights, resource, name, ACL_READ)) {
        restriction_add(call->access, resource, false, response);
        return false;
    }
    return true;
}

void readable_header_service(const struct api_call *call, struct http_response *response)
{
    if (name_is_readable(call, ACL_SERVICE, request_key(call), response)) {
        readable_header_listing(call, ACL_NODE, response);
    }
}

void readable_header_node(const struct api_call *call, struct rk_bytes name,
                          struct http_response *response)
{
    if (name_is_readable(call, ACL_NODE, name, response)) {
        http_response_header_static(response, header, "all");
    }
}
