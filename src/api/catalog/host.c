#include "api/catalog/host.h"

#include <stdio.h>
#include <string.h>

#include "api/answer.h"
#include "api/caller.h"
#include "api/name.h"
#include "base/assert.h"
#include "base/net/local_proxy.h"

static bool is_loopback(const uint8_t address[RK_IP_SIZE])
{
    static const struct rk_networks own = {
        .count = 3,
        .network = {{.address = {[10] = 0xff, [11] = 0xff, [12] = 127}, .bits = 104},
                    {.address = {[15] = 1}, .bits = 128},
                    {.address = {0}, .bits = 128}}}; /* all zeros: unknown address */

    return rk_networks_have(&own, address);
}

/* --- members --- */

/* Returns true if `address` ("host:port" or "[host]:port") has this host. */
static bool is_at(const char *address, const char *host, size_t host_size)
{
    const bool has_brackets = *address == '[';

    return strncmp(address + has_brackets, host, host_size) == 0 &&
           address[has_brackets + host_size] == (has_brackets ? ']' : ':');
}

/* Returns the first member by name at this host, or NULL. */
static const struct node_view_member *member_at(const struct node_view *node, const char *host,
                                                size_t host_size)
{
    const struct node_view_member *first = NULL;

    for (uint32_t i = 0; i < node->members_count; i++) {
        const struct node_view_member *member = &node->members[i];
        if ((is_at(member->peer_address, host, host_size) ||
             is_at(member->client_address, host, host_size)) &&
            (first == NULL || strcmp(member->name, first->name) < 0)) {
            first = member;
        }
    }
    return first;
}

/* Returns this member's externally visible address: its peer address without the port. */
static void own_address(const struct api_call *call, const struct node_view *node,
                        char ret[RK_ADDRESS_SIZE_MAX + 1])
{
    const char *address = call->options->peer_advertise; /* used until bootstrap completes */

    for (uint32_t i = 0; i < node->members_count; i++) {
        address = node->members[i].id == node->node_id ? node->members[i].peer_address : address;
    }
    const char *colon = strrchr(address, ':');
    const bool has_brackets = *address == '[';
    const size_t size = colon != NULL ? (size_t)(colon - address) - (has_brackets ? 2 : 0) : 0;
    memcpy(ret, address + has_brackets, size);
    ret[size] = '\0';
}

static bool is_member(const struct node_view *node, const char *name)
{
    for (uint32_t i = 0; i < node->members_count; i++) {
        if (strcmp(node->members[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* --- the caller --- */

const char *host_of_proxy(const struct api_call *call)
{
    const char *name = http_request_header(call->request, PROXY_NODE_HEADER);

    return name != NULL && proxy_name_is_valid(name) ? name : NULL;
}

/* Returns whether the caller has connected over loopback. */
static bool origin_write(const struct api_call *call, const struct node_view *node,
                         char ret[RK_ADDRESS_SIZE_MAX + 1])
{
    uint8_t address[RK_IP_SIZE];

    caller_address(call, address);
    if (is_loopback(address)) {
        own_address(call, node, ret);
        return true;
    }
    rk_ip_write(address, ret);
    return false;
}

void host_origin(const struct api_call *call, const struct node_view *node,
                 char ret[RK_ADDRESS_SIZE_MAX + 1])
{
    (void)origin_write(call, node, ret);
}

void host_named(const struct caller *caller, const char *name, struct host *ret)
{
    const struct node_view *node = caller->node;
    /* Members publish their own addresses. Over loopback, this member's address is kept, because the catalog does
     * not have it yet right after the first start. */
    const bool omits_address =
        caller->is_loopback
            ? name != NULL && strcmp(name, node->node_name) != 0 && is_member(node, name)
            : name == NULL && caller->member_name != NULL;
    const char *address = omits_address ? "" : caller->address;

    if (name == NULL) {
        name = caller->member_name != NULL ? caller->member_name : caller->address;
    }
    const size_t size = strlen(name);
    RK_ASSERT(size <= REGISTRY_NAME_SIZE_MAX);
    memcpy(ret->name, name, size + 1);
    memcpy(ret->address, address, strlen(address) + 1);
}

void host_caller_of(const struct api_call *call, const struct node_view *node, struct caller *ret)
{
    const char *given = call->parameters.host;
    const char *proxy = host_of_proxy(call);

    ret->node = node;
    ret->given_name = given;
    ret->proxy_name = proxy;
    ret->is_own = proxy != NULL && (given == NULL || strcmp(given, proxy) == 0);
    ret->is_loopback = origin_write(call, node, ret->address);
    const struct node_view_member *member =
        *ret->address != '\0' ? member_at(node, ret->address, strlen(ret->address)) : NULL;
    ret->member_name = member != NULL ? member->name : ret->is_loopback ? node->node_name : NULL;
    host_named(ret, given != NULL ? given : proxy, &ret->host);
}

bool host_caller_find(const struct api_call *call, const struct node_view *node,
                      struct http_response *response, struct caller *ret)
{
    const char *named = call->parameters.host;
    const char *fault = named != NULL ? name_fault(REGISTRY_NODE, rk_bytes_of(named)) : NULL;

    if (fault != NULL) {
        answer_text_begin(response, 400);
        rk_buf_printf(&response->body, "Invalid value for ?node: a name %s", fault);
        return false;
    }
    host_caller_of(call, node, ret);
    return true;
}

bool host_is_remote(const struct api_call *call, const struct caller *caller)
{
    const struct node_view *node = caller->node;
    const size_t size = strlen(caller->address);

    for (uint32_t i = 0; i < node->members_count; i++) {
        const struct node_view_member *member = &node->members[i];
        if (member->id == node->node_id) {
            return !is_at(member->peer_address, caller->address, size) &&
                   !is_at(member->client_address, caller->address, size);
        }
    }
    return !is_at(call->options->peer_advertise, caller->address, size);
}

void host_name_apart(const char *name, char ret[RK_NODE_NAME_SIZE_MAX + 1])
{
    (void)snprintf(ret, RK_NODE_NAME_SIZE_MAX + 1, "proxy/%.58s", name);
}

enum api_action host_read_begin(struct api_call *call, const struct node_view *node,
                                struct http_response *response)
{
    struct caller caller;

    return host_caller_find(call, node, response, &caller) ? API_READ : API_RESPOND;
}

void host_source_header(const struct api_call *call, struct http_response *response)
{
    char address[RK_IP_TEXT_SIZE];

    if (call->parameters.host != NULL) {
        caller_text(call, address);
        http_response_header(response, "X-Raftkv-Source", address);
    }
}
