#include "node/bootstrap/copy_check.h"

#include "base/log.h"
#include "base/min.h"
#include "node/bootstrap/handshake.h"
#include "node/bootstrap/join.h"
#include "node/peer/peer_level.h"

enum {
    OWN_ADDRESS = 0, /* in place of a peer's ID, like the next */
    FORMER_ADDRESS = NODE_CONTACT_GIVEN,
    SPACING_MS = 20, /* the shortest time between two checks of one address */
};

/* A node that advertises a new address is kept out by other rules (join.c), and must get in once the move is recorded. It checks
 * its recorded address only to tell the operator whether it has moved or is a copy. */
static bool is_waiting_to_move(const struct node_context *context)
{
    return context->standing == STANDING_REFUSED && join_has_moved(context);
}

static bool is_checking(const struct node_context *context)
{
    return context->standing == STANDING_MEMBER || is_waiting_to_move(context);
}

/* -- sending checks -- */

static uint64_t due_ms(const struct occupant *occupant)
{
    return occupant->is_check_wanted && !occupant->is_check_in_flight ? occupant->check_allowed_ms
                                                                      : UINT64_MAX;
}

static void send_if_due(struct bootstrap *bootstrap, struct occupant *occupant, raft_node_id id,
                        const char *address)
{
    struct outgoing sent = {.type = OUTGOING_COPY_CHECK, .peer = id};
    struct wire_identity request;

    if (bootstrap->context->now_ms < due_ms(occupant)) {
        return;
    }
    handshake_fill(bootstrap, &request);
    /* Without a sender and a leader, the request changes no configuration. */
    request.envelope.from = 0;
    request.envelope.to = id;
    request.leader = 0;
    occupant->is_check_wanted = false;
    occupant->check_allowed_ms = bootstrap->context->now_ms + SPACING_MS;
    occupant->is_check_in_flight = handshake_post(bootstrap, &sent, address, &request);
}

/* While no leader is heard, nothing else may reach a member that has lost its data before it founds a cluster (forming.h). */
static uint64_t round_due_ms(const struct bootstrap *bootstrap)
{
    const struct node_context *context = bootstrap->context;
    const uint64_t timeout_ms = context->options->election_timeout_ms;
    const uint64_t usual_ms = bootstrap->copy_check_due_ms;

    if (context_is_leader(context) || timeout_ms >= COPY_CHECK_INTERVAL_MS) {
        return usual_ms;
    }
    const uint64_t last_ms = usual_ms - rk_min_u64(usual_ms, COPY_CHECK_INTERVAL_MS);
    return rk_min_u64(usual_ms, rk_max_u64(last_ms, context->view.leader_contact_ms) + timeout_ms);
}

void copy_check_turn(struct bootstrap *bootstrap)
{
    struct node_context *context = bootstrap->context;
    const bool is_round_due = context->now_ms >= round_due_ms(bootstrap);

    if (!is_checking(context)) {
        context->awaits_copy_check = false;
        return;
    }
    if (is_round_due) {
        bootstrap->copy_check_due_ms = context->now_ms + COPY_CHECK_INTERVAL_MS;
    }
    bootstrap->own_address.is_check_wanted |= is_round_due;
    if (context->now_ms >= due_ms(&bootstrap->own_address)) {
        send_if_due(bootstrap, &bootstrap->own_address,
                    is_waiting_to_move(context) ? FORMER_ADDRESS : OWN_ADDRESS,
                    join_own_address(context));
        context->awaits_copy_check &= bootstrap->own_address.is_check_in_flight;
    }
    for (uint32_t i = 0; i < bootstrap->peers->count; i++) {
        struct peer *peer = &bootstrap->peers->items[i];
        peer->occupant.is_check_wanted |= is_round_due;
        send_if_due(bootstrap, &peer->occupant, peer->id, peer->address);
    }
}

uint64_t copy_check_deadline_ms(const struct bootstrap *bootstrap)
{
    if (!is_checking(bootstrap->context)) {
        return UINT64_MAX;
    }
    uint64_t deadline_ms = rk_min_u64(round_due_ms(bootstrap), due_ms(&bootstrap->own_address));
    for (uint32_t i = 0; i < bootstrap->peers->count; i++) {
        deadline_ms = rk_min_u64(deadline_ms, due_ms(&bootstrap->peers->items[i].occupant));
    }
    return deadline_ms;
}

/* -- responses -- */

/* Reports can disagree while a name changes in DNS. The peers decide by majority, because only their view affects
 * elections. This process's own check breaks a tie, but alone it cannot withdraw what the peers have reported. */
static bool is_copy_by_reports(struct bootstrap *bootstrap)
{
    const enum occupant_report own = bootstrap->own_address.report;
    uint32_t counts[OCCUPANT_REPORTS] = {0};

    for (uint32_t i = 0; i < bootstrap->peers->count; i++) {
        counts[bootstrap->peers->items[i].occupant.report]++;
    }
    if (counts[OCCUPANT_FINDS_THIS] + counts[OCCUPANT_FINDS_OTHER] > 0) {
        bootstrap->is_copy_for_peers =
            counts[OCCUPANT_FINDS_OTHER] == counts[OCCUPANT_FINDS_THIS]
                ? own == OCCUPANT_FINDS_OTHER
                : counts[OCCUPANT_FINDS_OTHER] > counts[OCCUPANT_FINDS_THIS];
        return bootstrap->is_copy_for_peers;
    }
    return own == OCCUPANT_FINDS_NONE ? bootstrap->context->is_copy
                                      : own == OCCUPANT_FINDS_OTHER || bootstrap->is_copy_for_peers;
}

static void judge(struct bootstrap *bootstrap)
{
    struct node_context *context = bootstrap->context;
    const bool is_copy = is_copy_by_reports(bootstrap);

    if (is_copy == context->is_copy) {
        return;
    }
    context->is_copy = is_copy;
    context->is_status_stale = true;
    rk_log(is_copy ? RK_LOG_ERROR : RK_LOG_INFO, "identity", is_copy ? "copy" : "no_longer_a_copy",
           RK_TEXT("address", join_own_address(context)),
           RK_TEXT("meaning", is_copy
                                  ? "another process with this data directory's identity answers "
                                    "at the member's address, so this one takes no part"
                                  : "this process now answers at the member's address"),
           RK_END);
}

/* A peer may still remember the process that ran here before this one. Its report of another process counts only if
 * it comes from a check that began after the peer's first report about the current address. */
static enum occupant_report report_of(const struct node_context *context, struct occupant *occupant,
                                      const struct wire_identity *response)
{
    if (response->asked_checks == 0) {
        occupant->first_fresh_check = 0;
        return OCCUPANT_FINDS_NONE;
    }
    if (occupant->first_fresh_check == 0) {
        occupant->first_fresh_check = response->asked_checks + 2; /* one may be in flight */
    }
    if (response->asked_answers && response->asked_process == context->process) {
        return OCCUPANT_FINDS_THIS;
    }
    return response->asked_answers && response->asked_checks >= occupant->first_fresh_check
               ? OCCUPANT_FINDS_OTHER
               : OCCUPANT_FINDS_NONE;
}

/* Whether the response comes from a process that has this data directory, or a copy of it. `raftkv recover` keeps the
 * incarnation, but makes the directory a separate cluster. */
static bool is_answered_by(const struct node_context *context, const struct link_result *result,
                           uint64_t incarnation, struct wire_identity *ret)
{
    const char *reason = NULL;

    return result->status == RK_OK && result->http_status == 200 &&
           wire_decode_identity(result->body, ret, &reason) == RK_OK &&
           ret->envelope.from_incarnation == incarnation &&
           (!cluster_id_is_set(join_cluster_of(ret)) ||
            cluster_id_equal(join_cluster_of(ret), context->membership.cluster));
}

void copy_check_response(struct bootstrap *bootstrap, const struct outgoing *outgoing,
                         const struct link_result *result)
{
    struct node_context *context = bootstrap->context;
    struct peer *peer = peers_find(bootstrap->peers, outgoing->peer);
    struct wire_identity response = {.term = 0};

    if (outgoing->peer == FORMER_ADDRESS) {
        bootstrap->own_address.is_check_in_flight = false;
        bootstrap->is_former_address_taken =
            is_answered_by(context, result, context->incarnation, &response) &&
            response.envelope.process != context->process;
    } else if (outgoing->peer == OWN_ADDRESS) {
        struct occupant *own = &bootstrap->own_address;
        own->is_check_in_flight = false;
        own->report = OCCUPANT_FINDS_NONE;
        context->awaits_copy_check = false;
        if (is_answered_by(context, result, context->incarnation, &response)) {
            own->report = response.envelope.process == context->process ? OCCUPANT_FINDS_THIS
                                                                        : OCCUPANT_FINDS_OTHER;
        }
    } else if (peer != NULL) {
        const bool has_answered = is_answered_by(context, result, peer->incarnation, &response);
        occupant_checked(&peer->occupant, has_answered, response.envelope.process);
        if (has_answered) {
            peer_level_note(context, peer, &response.envelope);
            peer_note_encryption(peer, &response.envelope);
        }
        peer->occupant.report =
            has_answered ? report_of(context, &peer->occupant, &response) : OCCUPANT_FINDS_NONE;
    }
    judge(bootstrap);
}
