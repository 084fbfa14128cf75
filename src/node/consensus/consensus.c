#include "node/consensus/consensus.h"

#include "base/clock.h"
#include "base/frame.h"
#include "base/heap.h"
#include "node/common/fatal.h"
#include "node/common/identity.h"
#include "node/log/chain.h"
#include "node/log/tail.h"
#include "node/peer/appends.h"
#include "node/peer/messages.h"
#include "node/peer/peers.h"

/* The memory and metadata that belong to an event, and that the core does not look at. */
struct attachments {
    struct block *const *proposed;       /* one block for each proposed entry */
    const struct wire_message *received; /* a peer's message */
    struct block *received_block;        /* holds its frames */
    const struct snap_info *installed;
};

void consensus_open(struct consensus *consensus, struct transport *transport, struct rk_prng *prng)
{
    consensus->context = transport->context;
    consensus->log = transport->log;
    consensus->transport = transport;
    consensus->prng = prng;
    consensus->raft = rk_heap_zalloc(1, raft_size());
    consensus->outputs = rk_heap_zalloc(1, sizeof(*consensus->outputs));
    consensus->context->raft = consensus->raft;
    outbox_init(&consensus->outbox);
}

void consensus_close(struct consensus *consensus)
{
    outbox_done(&consensus->outbox);
    rk_heap_free(consensus->outputs);
    rk_heap_free(consensus->raft);
}

void consensus_start(struct consensus *consensus, const struct raft_restored *restored)
{
    struct node_context *context = consensus->context;
    const struct options *options = context->options;
    const struct raft_options raft_options = {
        .id = context->id,
        .seed = rk_prng_next(consensus->prng),
        .election_timeout_ms = options->election_timeout_ms,
        .heartbeat_interval_ms = options->heartbeat_interval_ms,
        .append_entries_max = RAFT_WRITE_ENTRIES_MAX,
        .inflight_max = options->max_inflight,
        .append_patience_ms =
            transport_append_timeout_ms(context, RK_APPEND_BYTES_TARGET + RK_FRAME_SIZE_MAX),
        .pre_vote = true,
        .check_quorum = true,
        .lease_ms = options->lease_reads ? lease_length_ms(options->election_timeout_ms,
                                                           options->lease_drift_percent)
                                         : 0,
        .recover_to = consensus->recover_to,
    };

    consensus->raft =
        raft_init(consensus->raft, raft_size(), &raft_options, restored, context->now_ms);
    context->raft = consensus->raft;
    context->core_since_ms = context->now_ms;
    context->view = raft_view(consensus->raft);
    context->is_status_stale = true;
    lease_publish(&consensus->lease, 0, context->view.commit_index);
}

/* -- writing to the log -- */

static void enter_configuration(struct consensus *consensus, const struct membership *membership,
                                raft_index index)
{
    identity_add_configuration(consensus->transport->identity, consensus->context, membership,
                               index);
    identity_follow_configuration(consensus->context);
    peers_update(consensus->transport->peers, consensus->context);
}

static void report_truncation(struct consensus_results *results, raft_index from)
{
    if (results->truncated_from == 0 || from < results->truncated_from) {
        results->truncated_from = from;
    }
}

static void replace_log(struct consensus *consensus, const struct snap_info *info)
{
    struct node_log *log = consensus->log;

    log->base = (struct log_base){.id = info->ref.id, .chain = info->chain};
    tail_done(&log->tail);
    tail_init(&log->tail, info->ref.id, info->chain);
    report_truncation(&consensus->results, 1); /* no pending entry will be applied here */
    enter_configuration(consensus, &info->membership, info->config_index);
    identity_forget_previous(consensus->transport->identity);
    consensus->context->is_firm = true;
}

static void truncate_log(struct consensus *consensus, raft_index from,
                         const struct wire_message *append)
{
    chain_truncate(&consensus->log->tail, from, append);
    report_truncation(&consensus->results, from);
    if (identity_truncate(consensus->transport->identity, consensus->context, from)) {
        consensus->results.is_configuration_truncated = true;
        peers_update(consensus->transport->peers, consensus->context);
    }
}

/* The core leaves the first entry of a term without a frame. That entry is a no-op, except that the
 * first entry of the cluster holds its configuration. */
static struct block *encode_first_entry(const struct consensus *consensus, struct raft_entry *entry)
{
    const struct transport *transport = consensus->transport;
    const bool is_configuration = entry->id.index == 1;
    struct membership first;
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    const size_t begin =
        rk_frame_begin(&frame, is_configuration ? RAFT_ENTRY_CONFIG : RAFT_ENTRY_NOOP);
    if (is_configuration) {
        peers_first_configuration(transport->peers, consensus->context,
                                  transport->identity->drawn_cluster, &first);
        membership_encode(&first, &frame);
    }
    rk_frame_end(&frame, begin);
    RK_ASSERT(!frame.overflowed);
    entry->frame = rk_buf_bytes(&frame);
    return block_take(&frame);
}

/* Seals an entry of this leader, or verifies one from another leader, and adds it to the tail. */
static void append_entry(struct consensus *consensus, struct raft_entry *entry, struct block *block,
                         bool is_own)
{
    const struct node_context *context = consensus->context;
    struct node_log *log = consensus->log;
    struct membership membership;

    entry->type = (enum raft_entry_type)entry->frame.data[RK_FRAME_HEADER_SIZE];
    struct tail_entry cached = {
        .term = entry->id.term, .type = entry->type, .frame = entry->frame, .block = block};
    if (is_own) {
        cached.chain = chain_seal(&log->tail, &log->time, context->now_ms, entry);
    } else if (!chain_follows(&log->tail, &log->time, context->now_ms, entry, &cached.chain)) {
        node_fatal(context, RK_CORRUPT, "log_chain_differs_from_leader", entry->id.index);
    }
    RK_ASSERT(entry->id.index == log->tail.last + 1);
    tail_append(&log->tail, &cached);
    if (entry->type == RAFT_ENTRY_CONFIG) {
        if (membership_decode(rk_frame_body(entry->frame), &membership) != RK_OK) {
            node_fatal(context, RK_CORRUPT, "configuration_unreadable", entry->id.index);
        }
        enter_configuration(consensus, &membership, entry->id.index);
    }
}

static void perform_write(struct consensus *consensus, const struct attachments *attached)
{
    const struct raft_write *write = &consensus->outputs->write;
    struct disk_job *job = disk_job_of_write(write, consensus->outputs->write_number);
    const bool is_own =
        attached->received == NULL || attached->received->message.type != RAFT_APPEND_REQUEST;

    if (write->snapshot != NULL) {
        RK_ASSERT(attached->installed != NULL);
        RK_ASSERT(attached->installed->ref.id.index == write->snapshot->id.index);
        replace_log(consensus, attached->installed);
    }
    if (write->truncate_from != 0) {
        truncate_log(consensus, write->truncate_from, attached->received);
    }
    for (uint32_t i = 0; i < job->blocks_count; i++) {
        struct raft_entry *entry = &job->entries[i];
        if (entry->frame.data == NULL) {
            job->blocks[i] = encode_first_entry(consensus, entry);
        } else if (is_own) {
            RK_ASSERT(attached->proposed != NULL);
            job->blocks[i] = block_ref(attached->proposed[i]);
        } else {
            job->blocks[i] = block_ref(attached->received_block);
        }
        append_entry(consensus, entry, job->blocks[i], is_own);
    }
    node_log_submit(consensus->log, job);
}

/* -- the other outputs -- */

/* A later offer to a peer supersedes an earlier one. */
static void report_offer(struct consensus_results *results, const struct raft_message *message)
{
    uint32_t i = 0;

    while (i < results->offers_count && results->offers[i].to != message->to) {
        i++;
    }
    RK_ASSERT(i < CONSENSUS_OFFERS_MAX);
    results->offers_count += i == results->offers_count;
    results->offers[i] = (struct snapshot_offer){
        .to = message->to,
        .term = message->term,
        .sequence = message->snapshot_request.sequence,
        .id = message->snapshot_request.snapshot->id,
    };
}

/* Queues a response to a snapshot offer. If the queue is full, the oldest response is dropped: repeated
 * offers can cause many responses, but only the latest can still be sent. */
static void report_snapshot_response(struct consensus_results *results,
                                     const struct raft_message *message)
{
    struct raft_message *responses = results->snapshot_responses;

    if (results->snapshot_responses_count == CONSENSUS_SNAPSHOT_RESPONSES_MAX) {
        results->snapshot_responses_count--;
        memmove(responses, responses + 1, results->snapshot_responses_count * sizeof(*responses));
    }
    responses[results->snapshot_responses_count++] = *message;
}

static void send_message(struct consensus *consensus, const struct raft_message *message)
{
    if (message->type == RAFT_SNAPSHOT_REQUEST) {
        if (!context_is_excluded(consensus->context)) { /* it would disrupt the cluster */
            report_offer(&consensus->results, message);
        }
    } else if (message->type == RAFT_SNAPSHOT_RESPONSE) {
        report_snapshot_response(&consensus->results, message);
    } else {
        messages_send(consensus->transport, message);
    }
}

static void perform_messages(struct consensus *consensus)
{
    for (uint32_t i = 0; i < consensus->outputs->messages_count; i++) {
        const struct raft_message *message = &consensus->outputs->messages[i];
        if (message->after_write > consensus->durable_write) {
            outbox_hold(&consensus->outbox, message);
        } else {
            send_message(consensus, message);
        }
    }
}

static void report_reads(struct consensus_results *results, const struct raft_outputs *outputs)
{
    RK_ASSERT(results->reads_count + outputs->reads_count <= CONSENSUS_READS_MAX);
    for (uint32_t i = 0; i < outputs->reads_count; i++) {
        results->reads[results->reads_count++] = (struct confirmed_read){
            .number = outputs->reads[i], .read_index = outputs->read_indexes[i]};
    }
}

static void log_role(const struct node_context *context)
{
    const struct raft_view *view = &context->view;
    const struct member *leader = membership_by_id(&context->membership, view->leader);

    rk_log(RK_LOG_INFO, "raft", "role", RK_TEXT("role", raft_role_name(view->role)),
           RK_U64("term", view->hard_state.term),
           RK_TEXT("leader", leader != NULL ? leader->name : ""),
           RK_U64("last_index", view->last.index), RK_U64("last_term", view->last.term),
           RK_U64("commit_index", view->commit_index), RK_END);
}

/* A leader that fell silent, exited or was voted out is not waited for. One that has just handed over is about to respond, and
 * within its sync_timeout_ms at the latest (outcomes_await()). Giving up on it would make the outcome of its last writes unknown. */
static void leave_former_leader(struct consensus *consensus, const struct raft_view *before)
{
    const struct node_context *context = consensus->context;
    const uint64_t timeout_ms = context->options->election_timeout_ms;
    /* The voters that elected the new leader may have missed one heartbeat more than this node. */
    const uint64_t silence_ms = timeout_ms - context->options->heartbeat_interval_ms;
    /* On slow disks, a transfer itself takes longer than that. */
    const bool is_silent = context->now_ms >= before->leader_contact_ms + silence_ms &&
                           context->view.hard_state.term != consensus->transfer_term;
    const bool is_gone =
        before->is_leader_lost || context->now_ms < consensus->contested_until_ms || is_silent;

    transport_leave_former_leaders(
        consensus->transport, context->now_ms + (is_gone ? 0 : 2 * context->view.sync_timeout_ms));
}

static void report_role(struct consensus *consensus, const struct raft_view *before)
{
    struct node_context *context = consensus->context;
    const struct raft_view *view = &context->view;
    const bool is_new_term = view->hard_state.term != before->hard_state.term;
    const bool is_new_role = view->role != before->role || view->leader != before->leader;

    if (!is_new_role && !is_new_term && view->is_term_committed == before->is_term_committed &&
        view->is_recovering == before->is_recovering) {
        return;
    }
    context->is_status_stale = true;
    if (before->is_recovering && !view->is_recovering) {
        rk_log(RK_LOG_INFO, "node", "log_refilled", RK_U64("last_index", view->last.index), RK_END);
    }
    if (is_new_role || (view->leader != 0 && is_new_term)) {
        log_role(context);
    }
    if (view->leader != 0 && view->leader != before->leader) {
        leave_former_leader(consensus, before);
    }
    if (view->role == RAFT_LEADER && before->role != RAFT_LEADER) {
        context->led_since_ms = context->now_ms;
    }
    if (before->role == RAFT_LEADER && (view->role != RAFT_LEADER || is_new_term)) {
        consensus->results.has_lost_leadership = true;
    }
}

/* Performs the outputs in the order of their fields in struct raft_outputs. */
static enum rk_status step(struct consensus *consensus, struct raft_event event,
                           const struct attachments *attached)
{
    struct node_context *context = consensus->context;
    const struct raft_view before = context->view;

    event.now_ms = context->now_ms;
    event.boot_ms = rk_boottime_ms();
    const enum rk_status status = raft_step(consensus->raft, &event, consensus->outputs);
    RK_ASSERT_DEEP((raft_check(consensus->raft), true));
    context->view = raft_view(consensus->raft);
    lease_publish(&consensus->lease, context->is_copy ? 0 : context->view.lease_end_ms,
                  context->view.commit_index);
    if (consensus->outputs->write_number != 0) {
        perform_write(consensus, attached);
    }
    perform_messages(consensus);
    report_reads(&consensus->results, consensus->outputs);
    report_role(consensus, &before);
    return status;
}

/* -- events -- */

enum rk_status consensus_step(struct consensus *consensus, const struct raft_event *event)
{
    return step(consensus, *event, &(struct attachments){.proposed = NULL});
}

enum rk_status consensus_propose(struct consensus *consensus, struct raft_entry *entries,
                                 struct block *const *blocks, uint32_t count)
{
    const struct raft_event event = {.type = RAFT_EVENT_PROPOSED,
                                     .proposed = {.entries = entries, .entries_count = count}};

    return step(consensus, event, &(struct attachments){.proposed = blocks});
}

void consensus_receive(struct consensus *consensus, const struct wire_message *decoded,
                       struct block *block)
{
    const struct raft_event event = {.type = RAFT_EVENT_RECEIVED, .message = &decoded->message};
    const struct node_context *context = consensus->context;

    if (decoded->message.type == RAFT_VOTE_REQUEST && !decoded->message.vote_request.transfer) {
        consensus->contested_until_ms = context->now_ms + context->options->election_timeout_ms;
    } else if (decoded->message.type == RAFT_VOTE_REQUEST ||
               decoded->message.type == RAFT_TIMEOUT_NOW) {
        consensus->contested_until_ms = 0;
        consensus->transfer_term =
            decoded->message.term + (decoded->message.type == RAFT_TIMEOUT_NOW);
    }
    const enum rk_status status =
        step(consensus, event, &(struct attachments){.received = decoded, .received_block = block});

    RK_ASSERT(status == RK_OK);
}

enum rk_status consensus_install(struct consensus *consensus, const struct snap_info *info)
{
    const struct raft_event event = {.type = RAFT_EVENT_INSTALLED, .snapshot = info->ref.id};

    return step(consensus, event, &(struct attachments){.installed = info});
}

static void notify(struct consensus *consensus, struct raft_event event)
{
    const enum rk_status status = consensus_step(consensus, &event);

    RK_ASSERT(status == RK_OK);
}

void consensus_persisted(struct consensus *consensus, const struct disk_job *job)
{
    const struct node_context *context = consensus->context;

    if (job->status != RK_OK) {
        node_fatal(context, job->status, "storage_failed", context->view.last.index);
    }
    consensus->durable_write = job->write_number;
    notify(consensus,
           (struct raft_event){.type = RAFT_EVENT_PERSISTED, .write_number = job->write_number});
    for (const struct raft_message *held = outbox_take(&consensus->outbox, job->write_number);
         held != NULL; held = outbox_take(&consensus->outbox, job->write_number)) {
        send_message(consensus, held);
    }
}

void consensus_turn(struct consensus *consensus)
{
    if (consensus->context->now_ms >= consensus_deadline_ms(consensus)) {
        notify(consensus, (struct raft_event){.type = RAFT_EVENT_DEADLINE});
    }
}

/* A sole voter wins an election without any message, so suppressing vote requests would not be enough. A leader's timers
 * keep running, so that it steps down. */
uint64_t consensus_deadline_ms(const struct consensus *consensus)
{
    const struct node_context *context = consensus->context;

    return context->view.role == RAFT_LEADER || context_may_campaign(context)
               ? consensus->outputs->deadline_ms
               : UINT64_MAX;
}

/* Sending fails inside a step, and steps must not nest, so the core is told afterwards. */
void consensus_report_unreachable(struct consensus *consensus)
{
    struct node_peers *peers = consensus->transport->peers;

    for (uint32_t i = 0; i < peers->count; i++) {
        if (appends_give_up(&peers->items[i].appends)) {
            notify(consensus,
                   (struct raft_event){.type = RAFT_EVENT_UNREACHABLE, .peer = peers->items[i].id});
        }
    }
}
