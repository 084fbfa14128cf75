/* The node as Consul's clients look for it: every server is "the agent" of its own node. What they read
 * here decides whether they start: the datacenter, the node's name, the least session TTL, an address. */
#include <stdio.h>
#include <string.h>

#include "api/answer.h"
#include "api/catalog/catalog_list.h"
#include "api/catalog/filter_shapes.h"
#include "api/catalog/host.h"
#include "api/extra.h"
#include "api/request.h"
#include "api/router.h"
#include "base/text/parse.h"

/* As serf numbers them; the others do not occur. */
enum member_status { MEMBER_ALIVE = 1, MEMBER_FAILED = 4 };

enum { NS_PER_MS = 1000000, NUMBER_SIZE = 24 };

static const char build_date[] = "1970-01-01T00:00:00Z"; /* builds are reproducible */

/* Clients such as Nomad compare Config.Version with Consul's release numbers. Consul 1.8.1 is the
 * first release with both JWT auth methods and node identities. */
static const char consul_api_level[] = "1.8.1";

/* Figures are texts, as Go's clients decode them. */
static void put_number_text(struct rk_json *json, const char *name, uint64_t value)
{
    char text[NUMBER_SIZE];

    (void)snprintf(text, sizeof(text), "%llu", (unsigned long long)value);
    rk_json_member_text(json, name, text);
}

/* -- members -- */

/* Splits "host:port", brackets of an IPv6 address taken off. Returns the port, 0 without one. */
static uint64_t address_split(const char *address, char *ret_host, size_t host_size)
{
    const char *colon = strrchr(address, ':');
    uint64_t port = 0;

    if (colon == NULL || rk_parse_u64(colon + 1, &port) != RK_OK) {
        (void)snprintf(ret_host, host_size, "%s", address);
        return 0;
    }
    const bool has_brackets = address[0] == '[' && colon > address + 1 && colon[-1] == ']';
    (void)snprintf(ret_host, host_size, "%.*s", (int)(colon - address) - (has_brackets ? 2 : 0),
                   address + has_brackets);
    return port;
}

static enum member_status status_of(const struct node_view *node,
                                    const struct node_view_member *member)
{
    const bool leads = node->has_leader && node->leader == node->node_id;

    return leads && !member->is_alive ? MEMBER_FAILED : MEMBER_ALIVE;
}

static void tags_render(const struct api_call *call, struct rk_json *json,
                        const struct node_view_member *member, uint64_t port)
{
    rk_json_object_begin(json);
    rk_json_member_text(json, "role", port > 0 || host_of_proxy(call) == NULL ? "consul" : "node");
    rk_json_member_text(json, "dc", call->options->datacenter);
    rk_json_member_text(json, "segment", "");
    put_number_text(json, "id", member->id);
    put_number_text(json, "port", port);
    rk_json_member_text(json, "vsn", "2");
    rk_json_member_text(json, "build", PACKAGE_VERSION);
    rk_json_object_end(json);
}

static void member_render(const struct api_call *call, const struct node_view *node,
                          struct rk_json *json, const struct node_view_member *member, bool is_wan)
{
    char host[RK_ADDRESS_SIZE_MAX + 1];
    char name[RK_NODE_NAME_SIZE_MAX + sizeof(call->options->datacenter) + 2];
    const uint64_t port = address_split(member->peer_address, host, sizeof(host));

    (void)snprintf(name, sizeof(name), "%s%s%s", member->name, is_wan ? "." : "",
                   is_wan ? call->options->datacenter : "");
    rk_json_object_begin(json);
    rk_json_member_text(json, "Name", name);
    rk_json_member_text(json, "Addr", host);
    rk_json_member_u64(json, "Port", port);
    rk_json_name(json, "Tags");
    tags_render(call, json, member, port);
    rk_json_member_u64(json, "Status", status_of(node, member));
    rk_json_member_u64(json, "ProtocolMin", 1);
    rk_json_member_u64(json, "ProtocolMax", 5);
    rk_json_member_u64(json, "ProtocolCur", 2);
    rk_json_member_u64(json, "DelegateMin", 2);
    rk_json_member_u64(json, "DelegateMax", 5);
    rk_json_member_u64(json, "DelegateCur", 4);
    rk_json_object_end(json);
}

static bool member_is_wanted(const struct api_call *call, const struct node_view *node,
                             const struct node_view_member *member, struct filter *filter)
{
    struct rk_json json;
    struct rk_buf item;

    rk_buf_init(&item, ANSWER_BODY_SIZE_MAX);
    rk_json_init(&json, &item, false);
    member_render(call, node, &json, member, call->parameters.wan);
    const bool is_wanted = filter_takes(filter, rk_buf_bytes(&item));
    rk_buf_done(&item);
    return is_wanted;
}

/* A leader says who does not answer, others call everybody alive. */
static enum api_action agent_members_begin(struct api_call *call, const struct node_view *node,
                                           struct http_response *response)
{
    struct filter *filter = request_filter_of(call);
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    for (uint32_t i = 0; i < node->members_count; i++) {
        if (access_shows(call->access, ACL_NODE, extra_bytes(node->members[i].name)) &&
            (filter == NULL || member_is_wanted(call, node, &node->members[i], filter))) {
            member_render(call, node, &json, &node->members[i], call->parameters.wan);
        }
    }
    rk_json_array_end(&json);
    filter_free(filter);
    return API_RESPOND;
}

/* Before there is a cluster, what is known is the name. */
static void own_member_render(const struct api_call *call, const struct node_view *node,
                              struct rk_json *json)
{
    struct node_view_member own = {.id = node->node_id, .is_alive = true};

    memcpy(own.name, node->node_name, sizeof(own.name));
    for (uint32_t i = 0; i < node->members_count; i++) {
        if (strcmp(node->members[i].name, node->node_name) == 0) {
            own = node->members[i];
        }
    }
    if (host_of_proxy(call) != NULL) {
        char address[RK_ADDRESS_SIZE_MAX + 1];
        host_origin(call, node, address);
        own.id = 0;
        (void)snprintf(own.name, sizeof(own.name), "%s", host_of_proxy(call));
        (void)snprintf(own.peer_address, sizeof(own.peer_address), "[%.*s]:0",
                       RK_ADDRESS_SIZE_MAX - 4, address);
    }
    member_render(call, node, json, &own, false);
}

/* -- self: configuration, this node as a member, and figures as texts -- */

static void config_render(const struct api_call *call, const struct node_view *node,
                          struct rk_json *json)
{
    const char *machine = host_of_proxy(call);

    rk_json_object_begin(json);
    rk_json_member_text(json, "Datacenter", call->options->datacenter);
    rk_json_member_text(json, "PrimaryDatacenter", call->options->datacenter);
    rk_json_member_text(json, "NodeName", machine != NULL ? machine : node->node_name);
    rk_json_name(json, "NodeID");
    char id[NUMBER_SIZE];
    (void)snprintf(id, sizeof(id), "%llu", (unsigned long long)node->node_id);
    rk_json_text(json, machine != NULL ? "" : id);
    rk_json_member_text(json, "Revision", "");
    rk_json_member_bool(json, "Server", machine == NULL);
    rk_json_member_text(json, "Version", consul_api_level);
    rk_json_member_text(json, "RaftKVVersion", PACKAGE_VERSION);
    rk_json_member_text(json, "BuildDate", build_date);
    rk_json_member_u64(json, "SessionTTLMin",
                       (uint64_t)call->options->session_ttl_min_ms * NS_PER_MS);
    rk_json_object_end(json);
}

/* Consul reports a disabled listener as port -1. */
static void listener_port_render(struct rk_json *json, const char *name, uint64_t port)
{
    rk_json_name(json, name);
    rk_json_i64(json, port > 0 ? (int64_t)port : -1);
}

/* The part of Consul's runtime configuration that Nomad and the `consul` command read. */
static void debug_config_render(const struct api_call *call, struct rk_json *json)
{
    static const char *const protocols[] = {"tcp", "udp"};
    const char *dns_listen = call->options->dns_listen != NULL ? call->options->dns_listen : "";
    char text[RK_ADDRESS_SIZE_MAX + sizeof("tcp://")];
    const uint64_t dns_port = address_split(dns_listen, text, sizeof(text));

    rk_json_object_begin(json);
    rk_json_member_bool(json, "ACLsEnabled", call->access != NULL);
    rk_json_member_bool(json, "ConnectEnabled", false);
    rk_json_name(json, "DNSAddrs");
    rk_json_array_begin(json);
    for (size_t i = 0; dns_port > 0 && i < sizeof(protocols) / sizeof(*protocols); i++) {
        (void)snprintf(text, sizeof(text), "%s://%s", protocols[i], dns_listen);
        rk_json_text(json, text);
    }
    rk_json_array_end(json);
    rk_json_member_text(json, "DNSDomain", "consul.");
    listener_port_render(json, "DNSPort", dns_port);
    rk_json_member_text(json, "Datacenter", call->options->datacenter);
    rk_json_member_bool(json, "EnableDebug", false);
    listener_port_render(json, "GRPCPort", 0);
    listener_port_render(json, "GRPCTLSPort", 0);
    rk_json_object_end(json);
}

static void raft_stats_render(const struct node_view *node, struct rk_json *json)
{
    uint64_t voters = 0;

    for (uint32_t i = 0; i < node->members_count; i++) {
        voters += node->members[i].is_voter;
    }
    rk_json_object_begin(json);
    rk_json_member_text(json, "state", node->role);
    put_number_text(json, "term", node->term);
    put_number_text(json, "commit_index", node->commit_index);
    put_number_text(json, "applied_index", node->last_applied);
    put_number_text(json, "last_log_index", node->last_index);
    put_number_text(json, "latest_configuration_index", node->config_index);
    put_number_text(json, "num_peers", voters > 0 ? voters - 1 : 0);
    rk_json_object_end(json);
}

static void stats_render(const struct node_view *node, struct rk_json *json)
{
    const bool leads = node->has_leader && node->leader == node->node_id;

    rk_json_object_begin(json);
    rk_json_name(json, "agent");
    rk_json_object_begin(json);
    rk_json_object_end(json);
    rk_json_name(json, "consul");
    rk_json_object_begin(json);
    rk_json_member_text(json, "server", "true");
    rk_json_member_text(json, "leader", leads ? "true" : "false");
    rk_json_member_text(json, "leader_addr", node->has_leader ? node->leader_peer_address : "");
    rk_json_member_text(json, "known_datacenters", "1");
    rk_json_object_end(json);
    rk_json_name(json, "raft");
    raft_stats_render(node, json);
    rk_json_name(json, "runtime");
    rk_json_object_begin(json);
    rk_json_member_text(json, "version", PACKAGE_VERSION);
    rk_json_object_end(json);
    rk_json_name(json, "serf_lan");
    rk_json_object_begin(json);
    put_number_text(json, "members", node->members_count);
    rk_json_object_end(json);
    rk_json_object_end(json);
}

static void empty_render(struct rk_json *json)
{
    rk_json_object_begin(json);
    rk_json_object_end(json);
}

static enum api_action agent_self_begin(struct api_call *call, const struct node_view *node,
                                        struct http_response *response)
{
    const bool shows_member = access_shows(call->access, ACL_AGENT, extra_bytes(node->node_name));
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_name(&json, "Config");
    config_render(call, node, &json);
    rk_json_name(&json, "Coord");
    rk_json_null(&json);
    rk_json_name(&json, "DebugConfig");
    if (shows_member) {
        debug_config_render(call, &json);
    } else {
        empty_render(&json);
    }
    rk_json_name(&json, "Member");
    own_member_render(call, node, &json);
    rk_json_name(&json, "Meta");
    empty_render(&json);
    rk_json_name(&json, "Stats");
    if (shows_member) {
        stats_render(node, &json);
    } else {
        empty_render(&json);
    }
    rk_json_object_end(&json);
    return API_RESPOND;
}

/* -- the rest -- */

static enum api_action agent_version_begin(struct api_call *call, const struct node_view *node,
                                           struct http_response *response)
{
    struct rk_json json;

    (void)node;
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "SHA", "");
    rk_json_member_text(&json, "BuildDate", build_date);
    rk_json_member_text(&json, "HumanVersion", PACKAGE_VERSION);
    rk_json_member_text(&json, "FIPS", "");
    rk_json_object_end(&json);
    return API_RESPOND;
}

/* This one; needs no leader. */
static enum api_action catalog_datacenters_begin(struct api_call *call,
                                                 const struct node_view *node,
                                                 struct http_response *response)
{
    struct rk_json json;

    (void)node;
    answer_json_begin(call, response, &json);
    rk_json_array_begin(&json);
    rk_json_text(&json, call->options->datacenter);
    rk_json_array_end(&json);
    return API_RESPOND;
}

const struct api_route agent_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/agent/self",
     .is_self = true,
     .needs = NEEDS(AGENT, READ),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = agent_self_begin},
    {.method = HTTP_GET,
     .path = "/v1/agent/members",
     .needs = NEEDS_FOR_EACH(NODE),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(wan) | PARAMETER(filter),
     .filter = FILTER_SHAPE_MEMBER,
     .begin = agent_members_begin},
    {.method = HTTP_GET,
     .path = "/v1/agent/version",
     .needs = NEEDS_NOTHING,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = agent_version_begin},
    {.method = HTTP_GET,
     .path = "/v1/catalog/datacenters",
     .needs = NEEDS_NOTHING,
     .parameters = PARAMETER(token) | PARAMETER(pretty),
     .begin = catalog_datacenters_begin},
    {.path = NULL},
};
