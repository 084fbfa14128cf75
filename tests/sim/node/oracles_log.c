/* oracles_log.c -- at the end of a run, reads the cluster log in small pages and compares it with the committed Raft log (O30). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/api.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/text/json_read.h"
#include "sim/node/oracles.h"
#include "statemachine/versions/versions.h"

struct listing {
    struct world *world;
    const struct sm_root *root;
    bool *is_listed;  /* by index: as a change of keys or as a restore */
    raft_index index; /* of the previous event */
    raft_term term;   /* of the previous new leader */
    bool has_present_leader;
    raft_index began_index;                        /* of the first new leader */
    enum { UNSEEN, DOWN, UP } newest_state, state; /* of the service "s" */
    raft_index newest_down_index;
};

bool log_has_settled(struct world *world)
{
    const struct host *leader = host_leader(world);

    return leader != NULL && !leader->node->context.is_handing_over &&
           journal_feed_deadline_ms(&leader->node->journal_feed) == UINT64_MAX &&
           leader->node->context.last_applied == leader->node->context.view.last.index;
}

static void outage_check(struct listing *it, bool is_down)
{
    if (it->state == UP && !is_down) {
        world_fail("O30", "the service returns twice without an outage, at %" PRIu64, it->index);
    }
    it->state = is_down ? DOWN : UP;
    it->newest_state = it->newest_state == UNSEEN ? it->state : it->newest_state;
    if (is_down && it->newest_down_index == 0) {
        it->newest_down_index = it->index;
    }
}

static void event_check(struct listing *it, const struct rk_json_value *event)
{
    static const char *const names[] = {"Index", "Action", "Name"};
    struct rk_json_value members[3];

    rk_json_pick(event, names, 3, members);
    const raft_index index = strtoull((const char *)members[0].text.data, NULL, 10);
    const struct rk_bytes action = members[1].text;
    if (index == 0) {
        return; /* from a backup */
    }
    if (index > it->index) {
        world_fail("O30", "the event at %" PRIu64 " follows that at %" PRIu64, index, it->index);
    }
    it->index = index;
    const struct committed *entry = &it->world->committed[index];
    const bool is_restore = rk_bytes_equal_text(action, "\"restore\"");
    if (is_restore || rk_bytes_has_prefix(action, rk_bytes_of("\"key-"))) {
        if (it->is_listed[index] || is_restore != (entry->restored != NULL)) {
            world_fail("O30", "entry %" PRIu64 " is listed twice, or wrongly", index);
        }
        it->is_listed[index] = true;
    } else if (rk_bytes_equal_text(action, "\"leader-elected\"")) {
        if (entry->term >= it->term) {
            world_fail("O30", "term %" PRIu64 " has two new leaders", entry->term);
        }
        it->term = entry->term;
        it->began_index = index;
        it->has_present_leader |= entry->term == it->root->last_term;
        it->world->counts->log_leaders++;
    } else if (rk_bytes_has_prefix(action, rk_bytes_of("\"service-")) &&
               rk_bytes_equal_text(members[2].text, "\"s\"")) {
        outage_check(it, rk_bytes_equal_text(action, "\"service-down\""));
        it->world->counts->log_outages++;
    }
}

/* Replaces `cursor` with that of the next page, or empties it. */
static void page_check(struct listing *it, const struct host *host, char cursor[64])
{
    static const char *const names[] = {"Events"};
    static const struct node_view view;
    char target[128];
    const struct http_request request = {
        .method = HTTP_GET, .method_name = "GET", .target = target};
    struct rk_json_value page;
    struct rk_json_value events;
    struct rk_json_value event;
    struct http_response response;
    struct rk_json_fault fault;
    struct rk_json_walk walk;
    struct api_call call;
    bool streams = false;

    (void)snprintf(target, sizeof(target), "/v1/log?limit=%" PRIu64 "&start-after=%s",
                   5 + it->world->seed % 40, cursor);
    (void)api_begin(&call, node_api_options(host->node), &request, &view, &response);
    api_finish_read(&call, it->root, &view, &response, &streams);
    if (response.status != 200 ||
        rk_json_read(rk_buf_bytes(&response.body), &page, &fault) != RK_OK) {
        world_fail("O30", "%s has status %u", target, response.status);
    }
    rk_json_pick(&page, names, 1, &events);
    for (rk_json_walk_begin(&walk, &events); rk_json_walk_element(&walk, &event);) {
        event_check(it, &event);
    }
    *cursor = '\0';
    for (uint32_t i = 0; i < response.headers_count; i++) {
        if (strcmp(response.headers[i].name, "X-Raftkv-Continue-After") == 0) {
            (void)snprintf(cursor, 64, "%s", response.headers[i].value);
        }
    }
    api_end(&call);
    http_response_done(&response);
}

/* The history holds every write after its oldest point, which O21 verifies, except those of the key that may have a TTL. */
static void entries_check(const struct listing *it)
{
    const struct world *world = it->world;
    struct sm_versions_point oldest = {.index = 0};
    const bool has_history =
        sm_versions_check(it->root, (struct sm_versions_scope){rk_bytes_of("k"), true}, 0,
                          &oldest) != SM_VERSIONS_DISABLED;

    for (raft_index index = it->root->last_applied; index > it->began_index; index--) {
        const struct committed *entry = &world->committed[index];
        const bool is_write = entry->key < ttl_key(world) && entry->accepted && !entry->is_delete;
        if (!it->is_listed[index] &&
            (entry->restored != NULL || (has_history && is_write && index > oldest.index))) {
            world_fail("O30", "entry %" PRIu64 " is not listed", index);
        }
    }
}

static void service_check(const struct listing *it)
{
    const struct world *world = it->world;
    uint32_t registered = 0;
    raft_index emptied_index = 0;
    bool is_absent = false;

    (void)registry_service_index(&it->root->registry, rk_bytes_of("s"), &is_absent);
    if (it->newest_state == (is_absent ? UP : DOWN)) {
        world_fail("O30", "the service's last event contradicts its state");
    }
    for (uint32_t i = 0; i < world->announcements_count; i++) {
        const struct announcement *one = &world->announcements[i];
        const uint32_t before = registered;
        registered = one->port != 0 ? registered | 1U << one->announcer
                                    : registered & ~(1U << one->announcer);
        emptied_index = before != 0 && registered == 0 ? one->index : emptied_index;
    }
    for (raft_index index = 1; index <= it->root->last_applied; index++) {
        emptied_index = world->committed[index].restored != NULL ? 0 : emptied_index;
    }
    if (emptied_index > it->began_index && it->newest_down_index < emptied_index) {
        world_fail("O30", "the outage at %" PRIu64 " is not listed", emptied_index);
    }
}

void oracle_log_check(struct world *world)
{
    const struct host *leader = host_leader(world);
    struct listing it = {.world = world, .index = UINT64_MAX, .term = UINT64_MAX};
    char cursor[64] = "";

    it.root = root_acquire(leader->board, GATEWAY_SLOTS_PER_LOOP);
    it.is_listed = calloc(it.root->last_applied + 1, sizeof(bool));
    RK_ASSERT(it.is_listed != NULL);
    do {
        page_check(&it, leader, cursor);
    } while (*cursor != '\0');
    if (!it.has_present_leader) {
        world_fail("O30", "the present leader is not listed");
    }
    entries_check(&it);
    service_check(&it);
    free(it.is_listed);
    root_release(leader->board, GATEWAY_SLOTS_PER_LOOP);
}
