#include "node/snapshot/receiving.h"

#include "base/crc32c.h"
#include "base/log.h"
#include "node/common/fatal.h"

enum {
    /* The core copies a request number into its responses. Here they are matched by sender and
     * sequence number instead, so the request number is arbitrary. */
    REQUEST_NUMBER = 1,
    RESPONSE_SIZE_MAX = 8192,
};

static void reset(struct node_receiving *receiving)
{
    sm_free(receiving->sm);
    receiving->sm = NULL;
    receiving->state = RECEIVING_IDLE;
    receiving->offset = 0;
}

void receiving_close(struct node_receiving *receiving)
{
    reset(receiving);
}

static bool is_wanted(const struct node_receiving *receiving, struct raft_entry_id id)
{
    const struct raft_entry_id wanted = receiving->env->context->view.installing;

    return wanted.index == id.index && wanted.term == id.term;
}

static uint32_t checksum_of(const struct membership *membership)
{
    struct rk_buf config;

    rk_buf_init(&config, LOG_SNAPSHOT_CONFIG_SIZE_MAX);
    membership_encode(membership, &config);
    RK_ASSERT(rk_buf_status(&config) == RK_OK);
    const uint32_t checksum = rk_crc32c(0, config.data, config.size);
    rk_buf_done(&config);
    return checksum;
}

/* -- responses -- */

/* Responds to the latest request, unless it has had its response. `final` is the core's response, which
 * ends the transfer. If it is NULL, the response reports how many bytes have been received. */
static void respond(struct node_receiving *receiving, const struct raft_message *final)
{
    struct transport *transport = receiving->env->transport;
    struct http_exchange *exchange = receiving->request.exchange;
    struct rk_buf body;

    if (exchange == NULL) {
        return;
    }
    struct wire_snapshot_answer response = {
        .envelope = transport_envelope(transport, receiving->request.from),
        .term = receiving->request.term, /* this node's own term may not be durable yet */
        .sequence = receiving->request.sequence,
        .offset = receiving->offset,
    };
    if (final != NULL) {
        response.term = final->term;
        response.is_over = true;
        response.accepted = final->snapshot_response.accepted;
        response.match = final->snapshot_response.match;
    }
    rk_buf_init(&body, RESPONSE_SIZE_MAX);
    wire_encode_snapshot_answer(&response, &body);
    receiving->request.exchange = NULL;
    transport_respond(transport, exchange, &body);
}

/* Several responses can match, and the last one counts: in one step, the core may abandon a transfer
 * and then accept an offer that has the same sequence number. */
void receiving_deliver(struct node_receiving *receiving)
{
    struct consensus_results *results = &receiving->env->consensus->results;

    while (results->snapshot_responses_count > 0) {
        const struct raft_message *message =
            &results->snapshot_responses[--results->snapshot_responses_count];
        if (message->to == receiving->request.from &&
            message->snapshot_response.sequence == receiving->request.sequence) {
            respond(receiving, message);
        }
    }
}

/* -- requests -- */

/* Returns why the request must be rejected, or NULL. *ret points into `body`. */
static const char *decode_request(struct transport *transport, struct rk_bytes body,
                                  struct wire_snapshot *ret, struct membership *ret_membership,
                                  uint32_t *ret_http_status)
{
    const char *reason = NULL;

    *ret_http_status = 400;
    if (wire_decode_snapshot(body, ret, &reason) != RK_OK) {
        return reason;
    }
    if (membership_decode(ret->config, ret_membership) != RK_OK) {
        return "the configuration cannot be read";
    }
    *ret_http_status = 403;
    if (ret->term > NODE_TERM_MAX) {
        return "the term is too large";
    }
    return transport_leader_refusal(transport, &ret->envelope, ret->term);
}

static void step_offer(struct node_receiving *receiving, const struct wire_snapshot *request,
                       const struct membership *membership)
{
    struct raft_snapshot snapshot = {.id = request->last, .config_index = request->config_index};
    const struct raft_message message = {
        .type = RAFT_SNAPSHOT_REQUEST,
        .from = request->envelope.from,
        .to = receiving->env->context->id,
        .term = request->term,
        .request = REQUEST_NUMBER,
        .snapshot_request = {.snapshot = &snapshot, .sequence = request->sequence},
    };

    membership_to_raft(membership, &snapshot.config);
    snapshot_notify(receiving->env,
                    (struct raft_event){.type = RAFT_EVENT_RECEIVED, .message = &message});
    receiving_deliver(receiving);
}

/* The response waits until the chunk is written. A chunk that cannot be written now is dropped. */
static void write_chunk(struct node_receiving *receiving, const struct wire_snapshot *request,
                        const struct membership *membership)
{
    const struct snap_ref ref = {
        .id = request->last, .size = request->size, .digest = request->digest};

    if (receiving->state == RECEIVING_IDLE ||
        (receiving->state == RECEIVING_CHUNKS && !snap_ref_equal(&receiving->ref, &ref))) {
        receiving->state = RECEIVING_CHUNKS;
        receiving->ref = ref;
        receiving->config_index = request->config_index;
        receiving->config_checksum = checksum_of(membership);
        receiving->offset = 0;
        receiving->is_logged = false;
    }
    if (receiving->state != RECEIVING_CHUNKS || receiving->is_busy ||
        request->piece.size > SNAP_PIECE_SIZE) {
        respond(receiving, NULL);
        return;
    }
    struct snap_job *job = snap_job_new(SNAP_RECEIVE);
    job->info.ref = ref;
    job->offset = request->offset;
    rk_buf_append(&job->bytes, request->piece.data, request->piece.size);
    receiving->is_busy = true;
    snap_submit(receiving->env->thread, job);
}

void receiving_request(struct node_receiving *receiving, struct http_exchange *exchange)
{
    struct transport *transport = receiving->env->transport;
    struct wire_snapshot request;
    struct membership membership;
    uint32_t http_status = 0;
    const char *reason = decode_request(transport, http_exchange_request(exchange)->body, &request,
                                        &membership, &http_status);

    if (reason != NULL) {
        transport_refuse(transport, exchange, http_status, reason);
        return;
    }
    transport_note_sender(transport, &request.envelope);
    respond(receiving, NULL); /* to the previous request */
    receiving->request = (struct receiving_request){
        .exchange = exchange,
        .from = request.envelope.from,
        .term = request.term,
        .sequence = request.sequence,
    };
    step_offer(receiving, &request, &membership);
    if (receiving->request.exchange != NULL && is_wanted(receiving, request.last)) {
        write_chunk(receiving, &request, &membership);
    }
}

/* -- the file -- */

/* Rejects the snapshot. The leader may offer it again. */
static void fail(struct node_receiving *receiving, enum rk_status status)
{
    const struct raft_entry_id id = receiving->ref.id;

    rk_log(RK_LOG_ERROR, "snapshot", "not_received", RK_U64("index", id.index),
           RK_TEXT("status", rk_status_text(status)), RK_END);
    reset(receiving);
    snapshot_notify(receiving->env,
                    (struct raft_event){.type = RAFT_EVENT_INSTALL_FAILED, .snapshot = id});
    receiving_deliver(receiving);
    respond(receiving, NULL); /* in case the core had no response */
    /* If a snapshot is being recorded, unused files are deleted after that anyway. */
    receiving->has_unused_file |= !receiving->env->list->is_recording;
}

void receiving_written(struct node_receiving *receiving, const struct snap_job *job)
{
    struct node_context *context = receiving->env->context;

    RK_ASSERT(receiving->is_busy);
    receiving->is_busy = false;
    if (job->status == RK_IO) {
        node_fatal(context, job->status, "snapshot_failed", job->info.ref.id.index);
    }
    if (receiving->state != RECEIVING_CHUNKS || !snap_ref_equal(&receiving->ref, &job->info.ref)) {
        respond(receiving, NULL);
        return;
    }
    if (job->status != RK_OK) {
        fail(receiving, job->status);
        return;
    }
    receiving->offset = job->offset;
    if (!receiving->is_logged) {
        receiving->is_logged = true;
        rk_log(RK_LOG_INFO, "snapshot", "receiving", RK_U64("index", receiving->ref.id.index),
               RK_U64("bytes", receiving->ref.size), RK_U64("offset", receiving->offset), RK_END);
    }
    context->is_status_stale = true;
    respond(receiving, NULL);
    if (receiving->offset == receiving->ref.size) {
        struct snap_job *build = snap_job_new(SNAP_BUILD);
        build->info.ref = receiving->ref;
        receiving->state = RECEIVING_BUILDING;
        snap_submit(receiving->env->thread, build);
    }
}

/* The file must match the offer that the core saw. The snapshot thread has compared the last entry, the
 * size and the digest, which also covers the chain hash. The configuration is compared here. */
void receiving_built(struct node_receiving *receiving, struct snap_job *job)
{
    RK_ASSERT(receiving->state == RECEIVING_BUILDING);
    if (job->status == RK_IO) {
        node_fatal(receiving->env->context, job->status, "snapshot_failed", job->info.ref.id.index);
    }
    if (job->status != RK_OK) {
        fail(receiving, job->status);
    } else if (job->info.config_index != receiving->config_index ||
               checksum_of(&job->info.membership) != receiving->config_checksum) {
        fail(receiving, RK_CORRUPT);
    } else {
        receiving->state = RECEIVING_BUILT;
        receiving->info = job->info;
        receiving->sm = job->sm;
        job->sm = NULL;
    }
}

bool receiving_drop_outdated(struct node_receiving *receiving)
{
    if (receiving->state != RECEIVING_CHUNKS || is_wanted(receiving, receiving->ref.id) ||
        receiving->ref.id.index > snapshot_list_newest_index(receiving->env->list)) {
        return false;
    }
    reset(receiving);
    return true;
}

/* -- installing -- */

void receiving_turn(struct node_receiving *receiving)
{
    struct snapshot_list *list = receiving->env->list;

    if (receiving->state != RECEIVING_BUILT || list->is_recording) {
        return;
    }
    if (!is_wanted(receiving, receiving->ref.id)) {
        reset(receiving);
        receiving->has_unused_file = true;
        return;
    }
    /* Transfers that this node started as leader may fill all slots, but they end soon. */
    if (snapshot_list_has_slot(list, receiving->ref.id.index)) {
        receiving->state = RECEIVING_RECORDING;
        snapshot_list_add(list, &receiving->info);
    }
}

struct sm *receiving_install(struct node_receiving *receiving)
{
    struct sm *sm = NULL;

    RK_ASSERT(receiving->state == RECEIVING_RECORDING);
    if (consensus_install(receiving->env->consensus, &receiving->info) == RK_OK) {
        sm = receiving->sm;
        receiving->sm = NULL;
    }
    receiving_deliver(receiving);
    reset(receiving);
    return sm;
}
