#include "cli/sync/apply.h"

#include <string.h>

#include "base/assert.h"
#include "base/net/http_status.h"
#include "base/text/json_write.h"
#include "cli/call.h"
#include "cli/classify.h"
#include "cli/kv/kv_batch.h"
#include "cli/output.h"
#include "cli/preview/key_plan.h"
#include "cli/progress.h"
#include "cli/schema/precheck.h"

enum {
    TXN_SIZE_MAX = RK_COMMAND_SIZE_MAX - 256,
    OP_SIZE_MIN = 20, /* bytes per operation, in addition to its key and value */
    CONFLICTS_SHOWN_MAX = 10,
};

static const char batches_advice[] =
    "raftkv: pass --batches to allow several transactions, which are not atomic together\n";

struct batch {
    const struct plan_change *changes;
    uint32_t count;
    bool is_adoption;
    bool is_copy;
};

static uint32_t size_of(const struct plan_change *change)
{
    return OP_SIZE_MIN + change->key.size +
           (change->wanted != NULL ? change->wanted->record.value.size : 0);
}

/* Returns the largest batch from `start` that fits. The server's max-txn-ops may still reject it. */
static struct batch batch_at(const struct plan *plan, uint32_t start, uint32_t count_max)
{
    struct batch batch = {.changes = plan->changes + start,
                          .is_adoption = plan->is_adoption,
                          .is_copy = plan->is_copy};
    const uint32_t writes = plan->is_adoption ? 2 : 1; /* for each change */

    for (uint32_t size = 0; start + batch.count < plan->count && writes * batch.count < count_max;
         batch.count++) {
        size += writes * size_of(&batch.changes[batch.count]);
        if (size > TXN_SIZE_MAX) {
            break;
        }
    }
    return batch;
}

static bool apply_is_possible(const struct cli *cli, const struct args *args,
                              const struct plan *plan)
{
    bool is_possible = true;
    uint64_t size = 0;

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct plan_change *change = &plan->changes[i];
        size += size_of(change);
        if (change->live != NULL && change->live->is_locked) {
            key_report(cli, change->key, "cannot be changed while a session holds its lock");
            is_possible = false;
        }
    }
    if (!args_has(args, ARGS_BATCHES) && batch_at(plan, 0, RK_TXN_OPS_MAX).count < plan->count) {
        fprintf(
            cli->err,
            "raftkv: %s: %u changes with %llu bytes do not fit in one transaction, whose limits "
            "are %d bytes and max-txn-ops operations (1024 by default, at most %d)\n%s",
            cli->what, plan->count, (unsigned long long)size, TXN_SIZE_MAX, RK_TXN_OPS_MAX,
            batches_advice);
        is_possible = false;
    }
    return is_possible;
}

static bool schemas_check(const struct cli *cli, const struct args *args, const struct plan *plan,
                          const struct key_set *expanded)
{
    /* A single transaction needs no precheck, because the server rejects it as a whole. */
    const bool validates = args_has(args, ARGS_DRY_RUN, ARGS_BATCHES);
    struct precheck check;

    if (!validates && expanded->count == 0) {
        return true;
    }
    precheck_begin(&check, cli);
    for (uint32_t i = 0; i < expanded->count; i++) {
        const struct key_item *file = &expanded->items[i];
        if (precheck_wants(&check, file->record.key)) {
            key_report(
                cli, rk_bytes_of(file->origin),
                "warning: with --expand, the file is not validated against its schema as a whole");
        }
    }
    for (uint32_t i = 0; validates && i < plan->count; i++) {
        const struct plan_change *change = &plan->changes[i];
        if (change->wanted != NULL && precheck_wants(&check, change->key) &&
            precheck_rejects(&check, change->key, change->wanted->record.value)) {
            plan_report_origin(cli, change->wanted);
        }
    }
    return precheck_end(&check);
}

static bool apps_check(const struct args *args, const struct plan *plan, const char *scope,
                       struct preview *preview)
{
    struct key_plan keys;

    key_plan_init(&keys, scope, key_is_folder(scope));
    keys.is_transaction = !args_has(args, ARGS_BATCHES);
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct key_item *wanted = plan->changes[i].wanted;
        key_plan_add(&keys, (struct key_change){.key = plan->changes[i].key,
                                                .value = wanted != NULL ? wanted->record.value
                                                                        : rk_bytes_of(""),
                                                .is_deletion = wanted == NULL});
    }
    const bool may_go_on = key_plan_check(&keys, args, preview);
    key_plan_done(&keys);
    return may_go_on;
}

bool apply_check(const struct cli *cli, const struct args *args, const struct plan *plan,
                 const char *scope, const struct key_set *expanded, struct preview *preview)
{
    return apply_is_possible(cli, args, plan) && schemas_check(cli, args, plan, expanded) &&
           apps_check(args, plan, scope, preview);
}

static void operation_write(struct rk_json *json, const struct plan_change *change,
                            const char *verb, uint64_t flags)
{
    rk_json_object_begin(json);
    rk_json_member_object_begin(json, "KV");
    rk_json_member_text(json, "Verb", verb);
    rk_json_member_bytes(json, "Key", "KeyBytes", change->key);
    if (strcmp(verb, "set") != 0) {
        rk_json_member_u64(json, "Index", change->live != NULL ? change->live->modify_index : 0);
    }
    if (change->wanted != NULL) {
        rk_json_member_u64(json, "Flags", flags);
        rk_json_name(json, "Value");
        rk_json_base64(json, change->wanted->record.value);
    }
    rk_json_object_end(json);
    rk_json_object_end(json);
}

/* A write that changes neither the value nor the flags leaves no version, so an adoption changes the flags and restores them. */
static void change_write(struct rk_json *json, const struct plan_change *change, struct batch batch)
{
    const struct key_record *flagged =
        batch.is_copy && change->wanted != NULL ? &change->wanted->record : change->live;
    const uint64_t flags = flagged != NULL ? flagged->flags : 0;

    if (batch.is_adoption) {
        operation_write(json, change, "cas", flags ^ 1);
        operation_write(json, change, "set", flags);
    } else {
        operation_write(json, change, change->wanted != NULL ? "cas" : "delete-cas", flags);
    }
}

static bool batch_send(struct batch batch, struct call *call, struct undo_log *undo)
{
    struct rk_buf body;
    struct rk_json json;

    rk_buf_init(&body, RK_REQUEST_SIZE_MAX);
    rk_json_init(&json, &body, false);
    rk_json_array_begin(&json);
    for (uint32_t i = 0; i < batch.count; i++) {
        change_write(&json, &batch.changes[i], batch);
    }
    rk_json_array_end(&json);
    RK_ASSERT(rk_buf_status(&body) == RK_OK); /* a byte of a key takes at most 7.4 bytes */
    call->request.body = rk_buf_bytes(&body);
    const bool is_applied = undo != NULL ? undo_log_send(undo, call, batch.count) : call_send(call);
    rk_buf_done(&body);
    return is_applied;
}

static void conflicts_report(const struct cli *cli, struct batch batch, const json_t *errors)
{
    for (size_t i = 0; i < json_array_size(errors) && i < CONFLICTS_SHOWN_MAX; i++) {
        const json_t *error = json_array_get(errors, i);
        const uint64_t position = reply_take_number(error, "OpIndex") / (batch.is_adoption ? 2 : 1);
        const char *reason = json_string_value(json_object_get(error, "What"));
        if (position < batch.count && reason != NULL) {
            key_report(cli, batch.changes[position].key,
                       classify_is_stale_index(reason)
                           ? "another client wrote the key after the diff was made"
                           : reason);
        }
    }
}

static void origin_report(const struct cli *cli, struct batch batch, const json_t *violation)
{
    const struct rk_bytes key = rk_bytes_of(json_string_value(json_object_get(violation, "Key")));

    for (uint32_t i = 0; i < batch.count; i++) {
        const struct plan_change *change = &batch.changes[i];
        if (change->wanted != NULL && rk_bytes_compare(change->key, key) == 0) {
            plan_report_origin(cli, change->wanted);
        }
    }
}

static void cause_report(const struct cli *cli, struct batch batch,
                         const struct client_response *response)
{
    json_t *reply = reply_load(rk_buf_bytes(&response->body));
    const json_t *errors = json_object_get(reply, "Errors");

    if (response->status == HTTP_STATUS_CONFLICT && json_array_size(errors) > 0) {
        conflicts_report(cli, batch, errors);
    } else {
        (void)cli_refused(cli, cli->what, response);
    }
    /* A 422 means that validation rejected a value. */
    if (response->status == HTTP_STATUS_UNPROCESSABLE_CONTENT) {
        origin_report(cli, batch, reply);
    } else if (kv_batch_was_too_large(response)) {
        fputs(batches_advice, cli->err);
    }
    json_decref(reply);
}

/* cli_refused() would say "nothing was written" of the last request, which misleads after earlier batches. */
static void failure_report(const struct cli *cli, const struct plan *plan, struct batch batch,
                           struct client_response *response)
{
    const uint32_t applied = (uint32_t)(batch.changes - plan->changes);
    const bool is_rejected = response->outcome == CLIENT_OUTCOME_NOT_DONE ||
                             (response->status >= HTTP_STATUS_BAD_REQUEST &&
                              response->status < HTTP_STATUS_INTERNAL_SERVER_ERROR);

    if (is_rejected) {
        response->outcome = CLIENT_OUTCOME_NONE;
    }
    cause_report(cli, batch, response);
    if (applied > 0) {
        fprintf(cli->err,
                "raftkv: %s: the first %u of %u changes were applied, up to and including ",
                cli->what, applied, plan->count);
        output_escaped(cli->err, plan->changes[applied - 1].key);
        fputs("; run the command again to apply the rest\n", cli->err);
    } else if (is_rejected) {
        cli_note(cli, "nothing was written");
    }
}

void apply_prepare(struct undo_log *undo, const struct cli *cli, const struct args *args,
                   const struct plan *plan, const char *scope)
{
    undo_log_init(undo, cli, args, scope, plan->count);
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct key_record *live = plan->changes[i].live;
        undo_log_expect(undo, plan->changes[i].key, i, live != NULL ? live->value.size : 0);
    }
    undo_log_warn(undo);
}

uint32_t apply_plan(const struct cli *cli, const struct args *args, const struct plan *plan,
                    const struct preview *preview, struct undo_log *undo)
{
    struct call call = call_begin(cli, "PUT", "/v1/txn", NULL);
    struct progress progress;
    uint32_t count_max = RK_TXN_OPS_MAX;
    uint32_t applied = 0;

    call.is_paced = true;
    call.request.header = plan->is_copy ? NULL : "X-Raftkv-Sync: true";
    key_plan_confirm(&call.url, args, preview);
    progress_begin(&progress, cli->err, "writing", "keys", plan->count);
    while (applied < plan->count && (undo == NULL || !undo_log_is_interrupted(undo))) {
        const struct batch batch = batch_at(plan, applied, count_max);
        if (batch_send(batch, &call, undo)) {
            applied += batch.count;
            progress_show(&progress, applied);
        } else if ((plan->is_adoption || args_has(args, ARGS_BATCHES)) &&
                   kv_batch_was_too_large(&call.response) && batch.count > 1) {
            count_max = plan->is_adoption ? batch.count : batch.count / 2;
        } else {
            progress_end(&progress);
            failure_report(cli, plan, batch, &call.response);
            break;
        }
    }
    progress_end(&progress);
    call_done(&call);
    return applied;
}
