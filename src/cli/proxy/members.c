#include "cli/proxy/members.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "cli/advice.h"
#include "cli/lookup.h"

enum {
    /* Together, these two are the time in which a frozen node is left. */
    PROBE_BUSY_MS = 400,
    LATE_MS = 600,
    PROBE_IDLE_MS = 1000,
    PROBE_SPARE_MS = 5000,
    PROBE_TIMEOUT_MS = 3000,
    FIRST_LOOKUP_MS = 1000,
    LOOKUP_IDLE_MS = 15000,
    RESTART_MS = 60000, /* a member that is away for less may be about to get a new address */
};

static void on_probe_done(void *context, CURLcode code);

/* --- the list --- */

/* Returns NULL if the list is full. */
static struct proxy_member *find_or_add(struct proxy_members *members, const char *url)
{
    struct proxy_member *vacant = NULL;

    for (struct proxy_member *at = members->at; at < members->at + PROXY_MEMBERS_MAX; at++) {
        if (strcmp(at->url, url) == 0) {
            return at;
        }
        vacant = vacant == NULL && at->url[0] == '\0' ? at : vacant;
    }
    if (vacant != NULL) {
        *vacant = (struct proxy_member){.members = members,
                                        .bit = UINT64_C(1) << (vacant - members->at),
                                        .probe = {.on_done = on_probe_done, .context = vacant}};
        (void)snprintf(vacant->url, sizeof(vacant->url), "%s", url);
    }
    return vacant;
}

static const char *text_of(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

/* Takes the cluster's ID and members from a node's status or from the file. Returns whether either has changed. */
static bool list_take(struct proxy_members *members, const json_t *status)
{
    const json_t *addresses = json_object_get(status, "client_addresses");
    const char *cluster = text_of(json_object_get(status, "cluster_id"));
    const char *source = members->current->url;
    bool has_changed = strcmp(members->cluster, cluster) != 0;
    uint64_t listed = 0;

    members->has_switched |= has_changed && members->cluster[0] != '\0';
    (void)snprintf(members->cluster, sizeof(members->cluster), "%s", cluster);
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        const char *address = text_of(json_array_get(addresses, i));
        const char *scheme = nodes_member_scheme(&members->cli->nodes, source, address);
        struct nodes parsed;
        /* The loopback address of another machine means something else here. */
        if (nodes_parse(address, strcmp(scheme, "https://") == 0, &parsed) == RK_OK &&
            (!nodes_is_loopback(parsed.urls[0]) || nodes_is_loopback(source))) {
            const struct proxy_member *member = find_or_add(members, parsed.urls[0]);
            listed |= member != NULL ? member->bit : 0;
        }
    }
    /* A list without a usable address removes nobody. */
    for (uint32_t i = 0; i < PROXY_MEMBERS_MAX && listed != 0; i++) {
        const bool is_listed = (listed & members->at[i].bit) != 0;
        has_changed |= members->at[i].is_listed != is_listed;
        members->at[i].is_listed = is_listed;
    }
    return has_changed;
}

bool proxy_members_take_switch(struct proxy_members *members)
{
    const bool has_switched = members->has_switched;

    members->has_switched = false;
    return has_switched;
}

static void file_write(const struct proxy_members *members, const json_t *status)
{
    json_t *kept = json_pack("{s:s, s:O?}", "cluster_id", members->cluster, "client_addresses",
                             json_object_get(status, "client_addresses"));
    json_object_set_new(kept, "seed", json_string(members->cli->nodes.urls[0]));
    proxy_saver_write(members->saver, json_dumps(kept, JSON_INDENT(2)), false);
    json_decref(kept);
}

static bool file_has(const json_t *kept, const char *url)
{
    const json_t *addresses = json_object_get(kept, "client_addresses");
    const char *address = strstr(url, "://") + strlen("://");
    bool is_there = strcmp(text_of(json_object_get(kept, "seed")), url) == 0;

    for (size_t i = 0; i < json_array_size(addresses); i++) {
        is_there |= strcmp(text_of(json_array_get(addresses, i)), address) == 0;
    }
    return is_there;
}

/* A proxy that is given other addresses may be meant for another cluster, so it does not use the old list. */
static void file_read(struct proxy_members *members)
{
    const struct nodes *seeds = &members->cli->nodes;
    json_error_t error;
    json_t *kept = json_load_file(members->file, 0, &error);

    for (uint32_t i = 0; i < seeds->count; i++) {
        if (file_has(kept, seeds->urls[i])) {
            (void)list_take(members, kept);
        }
    }
    if (json_object_get(kept, "seed") == NULL &&
        (kept != NULL || json_error_code(&error) != json_error_cannot_open_file)) {
        cli_note(members->cli, "%s is not a list of members, so it is neither used nor changed",
                 members->file);
        members->file = NULL;
    }
    json_decref(kept);
}

void proxy_members_init(struct proxy_members *members, const struct cli *cli,
                        struct proxy_fetcher *fetcher, const char *file)
{
    const uint64_t deadline_ms = rk_monotonic_ms() + FIRST_LOOKUP_MS;
    const uint64_t first = rk_random_u64() % cli->nodes.count; /* spreads a fleet over the nodes */

    *members = (struct proxy_members){.cli = cli,
                                      .fetcher = fetcher,
                                      .file = file,
                                      .current = members->at,
                                      .failure = "no response"};
    for (uint32_t i = 0; i < cli->nodes.count; i++) {
        struct proxy_member *seed =
            find_or_add(members, cli->nodes.urls[(first + i) % cli->nodes.count]);
        struct curl_slist *addresses = NULL;
        seed->is_seed = true;
        (void)lookup_wait(seed->url, deadline_ms, client_no_interrupts, NULL, &addresses,
                          seed->probe.error);
        curl_slist_free_all(addresses);
    }
    if (file != NULL) {
        file_read(members);
    }
    members->saver = members->file != NULL ? proxy_saver_new(cli, file, 0644) : NULL;
}

void proxy_members_done(struct proxy_members *members)
{
    for (uint32_t i = 0; i < PROXY_MEMBERS_MAX; i++) {
        proxy_fetch_end(members->fetcher, &members->at[i].probe);
    }
    proxy_saver_free(members->saver);
}

/* --- choosing --- */

/* An address that is not a member's may be a load balancer, where a probe and a request can reach different nodes. */
static uint32_t rank_of(const struct proxy_member *member)
{
    return (4 * member->health) + (2U * member->is_listed) + member->has_time;
}

struct proxy_member *proxy_members_choose(struct proxy_members *members, uint64_t excluded)
{
    const size_t first = (size_t)(members->current - members->at);
    struct proxy_member *best = NULL;

    for (size_t i = 0; i < PROXY_MEMBERS_MAX; i++) {
        struct proxy_member *member = &members->at[(first + i) % PROXY_MEMBERS_MAX];
        if (member->health != PROXY_DOWN && (excluded & member->bit) == 0 &&
            (best == NULL || rank_of(member) > rank_of(best))) {
            best = member;
        }
    }
    return best;
}

static void probe_soon(struct proxy_member *member)
{
    member->probed_ms = member->probe.easy == NULL ? 0 : member->probed_ms;
}

static void health_set(struct proxy_member *member, enum proxy_health health)
{
    struct proxy_members *members = member->members;

    /* What has hit this node may have hit the others since their last probes. */
    for (uint32_t i = 0; i < PROXY_MEMBERS_MAX && health < member->health; i++) {
        probe_soon(&members->at[i]);
    }
    member->health = health;
    struct proxy_member *best = proxy_members_choose(members, 0);
    members->current = best != NULL ? best : members->current;
    const struct proxy_member *ready = members->current->health == PROXY_READY ? best : NULL;
    if (ready != members->announced && ready != NULL) {
        cli_note(members->cli, "using %s", ready->url);
    } else if (ready != members->announced) {
        cli_note(members->cli, "no node is ready; lookups of services get stale answers");
    }
    members->announced = ready;
}

static void failure_record(const struct proxy_member *member, const char *error)
{
    char text[sizeof(member->members->failure)];

    (void)snprintf(text, sizeof(text), "%s: %s", member->url, error);
    memcpy(member->members->failure, text, sizeof(text));
}

void proxy_member_suspect(struct proxy_member *member, const char *error)
{
    failure_record(member, error);
    probe_soon(member);
}

/* --- probing --- */

static void probe_fail(struct proxy_member *member, const char *error)
{
    failure_record(member, error);
    if (!member->has_failed) {
        cli_note(member->members->cli, "%s", member->members->failure);
    }
    member->has_failed = true;
    memcpy(member->position.failed, member->position.used, sizeof(member->position.failed));
    health_set(member, PROXY_DOWN);
}

bool proxy_members_have_failed(const struct proxy_members *members,
                               const struct proxy_member *except)
{
    for (const struct proxy_member *at = members->at; at < members->at + PROXY_MEMBERS_MAX; at++) {
        if (at != except && at->url[0] != '\0' && !at->has_failed) {
            return false;
        }
    }
    return true;
}

/* The address of a former member can pass to another cluster. But a cluster that was rebuilt from a backup also has a new
 * ID. So another ID is accepted only once the former cluster is gone. */
static bool is_foreign(const struct proxy_member *member, const char *cluster)
{
    const struct proxy_members *members = member->members;

    return (!proxy_members_have_failed(members, member) || member->is_stranger) &&
           members->cluster[0] != '\0' && strcmp(members->cluster, cluster) != 0;
}

static void status_take(struct proxy_member *member, const json_t *status)
{
    struct proxy_members *members = member->members;
    /* A node stays ready for a few election timeouts after it has lost its leader. */
    const bool is_ready = json_is_true(json_object_get(status, "ready")) &&
                          *text_of(json_object_get(status, "leader")) != '\0';
    const char *cluster = text_of(json_object_get(status, "cluster_id"));

    if (strcmp(member->other_cluster, cluster) != 0) {
        member->other_cluster[0] = '\0';
        member->is_stranger = false;
    }
    if (is_foreign(member, cluster)) {
        (void)snprintf(member->other_cluster, sizeof(member->other_cluster), "%s", cluster);
        probe_fail(member, "it is not a member of this cluster");
        return;
    }
    for (uint32_t i = 0;
         i < PROXY_MEMBERS_MAX && is_ready && strcmp(members->cluster, cluster) == 0; i++) {
        members->at[i].is_stranger = members->at[i].other_cluster[0] != '\0';
    }
    member->has_failed = false;
    member->heard_ms = rk_monotonic_ms();
    member->has_time = *proxy_answer_header(member->probe.answer, PROXY_TIME_HEADER) != '\0';
    member->time_offset_ms =
        proxy_answer_number(member->probe.answer, PROXY_TIME_HEADER) - member->heard_ms;
    health_set(member, is_ready ? PROXY_READY : PROXY_UNREADY);
    if (is_ready && member == members->current && list_take(members, status) &&
        members->file != NULL) {
        file_write(members, status);
    } else if (!is_ready && members->cluster[0] == '\0') {
        /* The only given node may stay unready while the others serve. Its cluster ID is not trusted yet. */
        (void)list_take(members, status);
        members->cluster[0] = '\0';
    }
}

static void on_probe_done(void *context, CURLcode code)
{
    struct proxy_member *member = context;
    const struct proxy_answer *answer = member->probe.answer;
    const char *body = answer->body.size > 0 ? (const char *)answer->body.data : "";
    json_t *status = json_loadb(body, answer->body.size, 0, NULL);

    if (code != CURLE_OK) {
        member->probe.uses_ca_directory ^= code == CURLE_PEER_FAILED_VERIFICATION;
        const char *advice = advice_implied_https(&member->members->cli->nodes, code);
        char error[2 * CURL_ERROR_SIZE];
        (void)snprintf(error, sizeof(error), "%s%s%s", member->probe.error,
                       advice != NULL ? "; " : "", advice != NULL ? advice : "");
        probe_fail(member, error);
    } else if (answer->status == HTTP_STATUS_TOO_MANY_REQUESTS) {
        member->heard_ms = rk_monotonic_ms(); /* this machine is over its rate limit */
    } else if (json_is_boolean(json_object_get(status, "ready"))) {
        status_take(member, status);
    } else {
        char error[CURL_ERROR_SIZE];
        (void)snprintf(error, sizeof(error), "unexpected response: %u %.*s", answer->status,
                       (int)rk_min_u64(answer->body.size, 160), body);
        error[strcspn(error, "\r\n")] = '\0';
        probe_fail(member, error);
    }
    json_decref(status);
    proxy_fetch_end(member->members->fetcher, &member->probe);
}

static uint64_t probe_interval_ms(const struct proxy_member *member)
{
    const struct proxy_member *current = member->members->current;

    if (member->requests_count > 0 || current->health != PROXY_READY) {
        return PROBE_BUSY_MS;
    }
    const bool is_expected_back = member->is_listed && member->health != PROXY_READY;
    return member == current || is_expected_back ? PROBE_IDLE_MS : PROBE_SPARE_MS;
}

/* A name that does not resolve costs two queries for each search domain. In Kubernetes, that is true of all members' names
 * outside their namespace. */
static void name_refresh(struct proxy_member *member, uint64_t now_ms)
{
    const bool is_restarting =
        member->has_failed && member->heard_ms != 0 && now_ms < member->heard_ms + RESTART_MS;

    if (is_restarting || member->members->current->health != PROXY_READY ||
        now_ms >= member->resolved_ms + LOOKUP_IDLE_MS) {
        member->resolved_ms = now_ms;
        lookup_start(member->url);
    }
}

static void member_tick(struct proxy_member *member, uint64_t now_ms)
{
    struct proxy_members *members = member->members;

    if (member->probe.easy != NULL) {
        if (now_ms >= member->probed_ms + PROBE_TIMEOUT_MS) {
            proxy_fetch_end(members->fetcher, &member->probe);
            if (member->probe.is_sent && !member->has_failed) {
                link_sockets_end_idle(&members->fetcher->sockets);
            }
            probe_fail(member, "it does not respond");
        } else if (now_ms >= rk_max_u64(member->probed_ms, member->heard_ms) + LATE_MS &&
                   member->health > PROXY_LATE) {
            health_set(member, PROXY_LATE);
        }
    } else if (!member->is_seed && !member->is_listed && member->requests_count == 0 &&
               member != members->current) {
        *member = (struct proxy_member){.health = PROXY_DOWN};
    } else if (member->probed_ms == 0 || now_ms >= member->probed_ms + probe_interval_ms(member)) {
        member->probed_ms = now_ms;
        name_refresh(member, now_ms);
        if (!proxy_fetch_start(members->fetcher, &member->probe, member->url, &member->position,
                               "/v1/status/node", NULL)) {
            probe_fail(member, member->probe.error);
        }
    }
}

void proxy_members_tick(struct proxy_members *members, uint64_t now_ms)
{
    for (uint32_t i = 0; i < PROXY_MEMBERS_MAX; i++) {
        if (members->at[i].url[0] != '\0') {
            member_tick(&members->at[i], now_ms);
        }
    }
}
