#include "server/checking.h"

#include <stdio.h>

#include "base/heap.h"
#include "base/thread.h"
#include "checks/checker.h"
#include "checks/roster.h"
#include "node/common/command_frame.h"

struct checking {
    struct client_request request; /* the last report */
    struct checking_options with;
    struct checker *checker;
    struct node_view view;
    uint64_t ports_hash; /* hash of the ports last given to the prober */
};

_Static_assert(offsetof(struct checking, request) == 0, "a request's address is its owner's");

static const struct sm_root *hold(void *context)
{
    const struct checking *checking = context;

    return root_acquire(checking->with.board, checking->with.slot);
}

static void release(void *context)
{
    const struct checking *checking = context;

    root_release(checking->with.board, checking->with.slot);
}

/* --- the cluster's own ports --- */

struct ports {
    uint32_t count;
    uint64_t hash;
    struct probe_own_port all[PROBE_OWN_PORTS_MAX];
};

_Static_assert(3 + 2 * RAFT_MEMBERS_MAX <= PROBE_OWN_PORTS_MAX,
               "the listeners and all members fit");

static void port_add(struct ports *ports, const char *address, bool is_client)
{
    const struct rk_bytes bytes = rk_bytes_of(address);

    ports->all[ports->count] = (struct probe_own_port){.address = address, .is_client = is_client};
    ports->count++;
    ports->hash = roster_hash(ports->hash, bytes);
}

static void ports_list(const struct options *options, const struct node_view *view,
                       struct ports *ports)
{
    port_add(ports, options->client_listen, true);
    port_add(ports, options->peer_listen, false);
    port_add(ports, options->dns_listen, false);
    for (uint32_t i = 0; i < view->members_count; i++) {
        port_add(ports, view->members[i].client_address, true);
        port_add(ports, view->members[i].peer_address, false);
    }
}

static bool refresh(void *context, struct prober *prober)
{
    struct checking *checking = context;
    struct ports ports = {.count = 0};

    node_view_copy(checking->with.node, &checking->view);
    ports_list(checking->with.options, &checking->view, &ports);
    if (ports.hash != checking->ports_hash) {
        checking->ports_hash = ports.hash;
        prober_set_rules(prober, &checking->with.options->check_targets, ports.all, ports.count);
    }
    /* Readiness outlasts a short partition, during which this node's probes would fail healthy services. */
    return checking->view.is_current && checking->view.has_leader &&
           checking->view.leader_contact_age_ms <=
               2 * (uint64_t)checking->with.options->election_timeout_ms;
}

/* --- reports --- */

static void request_done(struct client_request *request)
{
    rk_buf_done(&request->frame);
    sm_result_done(&request->result);
}

static void reported(struct client_request *request)
{
    const struct checking *checking = (struct checking *)request;

    request_done(request);
    checker_reported(checking->checker, request->status == RK_OK);
}

static void request_init(struct client_request *request, struct rk_bytes items)
{
    const struct sm_command command = {.type = SM_COMMAND_CHECK_REPORT, .reports = items};

    *request = (struct client_request){
        .kind = CLIENT_WRITE, .completed = reported, .frame = command_frame(&command)};
    sm_result_init(&request->result);
}

static enum rk_status report(void *context, struct rk_bytes items)
{
    struct checking *checking = context;
    struct client_request *request = &checking->request;

    request_init(request, items);
    const enum rk_status status = node_submit(checking->with.node, &request, 1);
    if (status != RK_OK) {
        request_done(request);
    }
    return status;
}

/* --- life cycle --- */

enum rk_status checking_start(const struct checking_options *with, struct checking **ret,
                              char *message, size_t message_size)
{
    struct checking *checking = rk_heap_zalloc(1, sizeof(*checking));
    const struct checker_options options = {
        .member = with->options->node_id,
        .probes_max = with->probes_max,
        .health_timeout_ms = with->options->health_timeout_ms,
        .meters = node_meters(with->node),
        .tls = with->options->tls,
        .port = {.context = checking,
                 .hold = hold,
                 .release = release,
                 .refresh = refresh,
                 .report = report},
    };

    checking->with = *with;
    const enum rk_status status = checker_start(&options, &checking->checker);
    if (status != RK_OK) {
        (void)snprintf(message, message_size, "%s",
                       status == RK_BUSY ? RK_THREAD_REFUSED
                                         : "no file descriptors are left for health checks: raise "
                                           "the limit (ulimit -n, LimitNOFILE)");
        rk_heap_free(checking);
        return status;
    }
    *ret = checking;
    return RK_OK;
}

void checking_stop(struct checking *checking)
{
    if (checking != NULL) {
        checker_stop(checking->checker);
    }
}

void checking_free(struct checking *checking)
{
    if (checking != NULL) {
        checker_free(checking->checker);
        rk_heap_free(checking);
    }
}
