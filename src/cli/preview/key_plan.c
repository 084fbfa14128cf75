#include "cli/preview/key_plan.h"

#include <stdlib.h>

#include "base/limits.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "base/text/json_write.h"
#include "cli/call.h"
#include "cli/commands.h"
#include "cli/output.h"
#include "statemachine/apps/apps.h"

enum { PAGE_APPS_MAX = 256 };

void key_plan_init(struct key_plan *plan, const char *scope, bool is_prefix)
{
    *plan = (struct key_plan){.scope = scope, .is_prefix = is_prefix};
    rk_buf_init(&plan->changes, SIZE_MAX); /* the caller has the same changes in memory */
}

void key_plan_done(struct key_plan *plan)
{
    rk_buf_done(&plan->changes);
    arena_done(&plan->keys);
}

void key_plan_add(struct key_plan *plan, struct key_change change)
{
    change.key = arena_copy(&plan->keys, change.key);
    rk_buf_append(&plan->changes, &change, sizeof(change));
}

struct inquiry {
    const struct key_plan *plan;
    struct key_change *changes; /* sorted by key */
    size_t count;
    struct preview *preview;
    struct call call;
    json_t *apps; /* the affected ones, as the server lists them */
};

/* -- the changes of an app -- */

static int change_compare(const void *a, const void *b)
{
    return rk_bytes_compare(((const struct key_change *)a)->key,
                            ((const struct key_change *)b)->key);
}

/* Returns the position of the first change to the layer, or it->count. */
static size_t layer_find(const struct inquiry *it, struct rk_bytes layer)
{
    size_t low = 0;

    for (size_t high = it->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (rk_bytes_compare(it->changes[middle].key, layer) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < it->count && sm_app_layer_has_key(layer, it->changes[low].key) ? low : it->count;
}

/* A listed app without a named layer in the scope has a hidden one there, which the plan may change. */
static bool is_affected(const struct inquiry *it, const json_t *app)
{
    const json_t *layers = json_object_get(app, "Layers");
    const struct rk_bytes scope = rk_bytes_of(it->plan->scope);
    bool overlaps = false;

    for (size_t i = 0; i < json_array_size(layers); i++) {
        const struct rk_bytes layer = reply_bytes(json_array_get(layers, i), "Name");
        if (layer_find(it, layer) < it->count) {
            return true;
        }
        overlaps |= layer.size > 0 &&
                    (sm_app_layer_has_key(layer, scope) || rk_bytes_has_prefix(layer, scope));
    }
    return !overlaps;
}

static void changes_select(const struct inquiry *it, const json_t *app)
{
    const json_t *layers = json_object_get(app, "Layers");

    for (size_t i = 0; i < json_array_size(layers); i++) {
        const struct rk_bytes layer = reply_bytes(json_array_get(layers, i), "Name");
        for (size_t at = layer_find(it, layer);
             at < it->count && sm_app_layer_has_key(layer, it->changes[at].key); at++) {
            it->changes[at].is_selected = true;
        }
    }
}

/* -- requests -- */

static bool apps_list(struct inquiry *it)
{
    struct call *call = &it->call;

    url_parameter(&call->url, "key", it->plan->scope);
    if (it->plan->is_prefix) {
        url_query(&call->url, "recurse");
    }
    if (!call_send(call) || !json_is_array(call_json(call))) {
        return false;
    }
    it->preview->is_filtered = call->response.omission != NULL;
    for (size_t i = 0; i < json_array_size(call->json); i++) {
        if (is_affected(it, json_array_get(call->json, i))) {
            json_array_append(it->apps, json_array_get(call->json, i));
        }
    }
    return true;
}

static void change_write(struct rk_json *json, const struct key_change *change)
{
    rk_json_object_begin(json);
    rk_json_member_bytes(json, "Key", "KeyBytes", change->key);
    if (change->is_deletion) {
        rk_json_member_bool(json, "Delete", true);
    } else if (change->at_index > 0) {
        rk_json_member_u64(json, "At", change->at_index);
    } else {
        rk_json_name(json, "Value");
        rk_json_base64(json, change->value);
    }
    rk_json_object_end(json);
}

static void body_write(const struct inquiry *it, size_t start, size_t count, struct rk_buf *body)
{
    struct rk_json json;

    rk_json_init(&json, body, false);
    rk_json_object_begin(&json);
    rk_json_member_array_begin(&json, "Apps");
    for (size_t i = start; i < start + count; i++) {
        (void)rk_json_bytes(&json, reply_bytes(json_array_get(it->apps, i), "Name"));
        changes_select(it, json_array_get(it->apps, i));
    }
    rk_json_array_end(&json);
    rk_json_member_array_begin(&json, "Changes");
    for (size_t i = 0; i < it->count; i++) {
        if (it->changes[i].is_selected && !body->overflowed) {
            change_write(&json, &it->changes[i]);
        }
        it->changes[i].is_selected = false;
    }
    rk_json_array_end(&json);
    rk_json_object_end(&json);
}

/* Leaves the page in it->call.json. A body that no server accepts fails like one that this server rejects. */
static bool page_fetch(struct inquiry *it, size_t start, size_t count)
{
    struct call *call = &it->call;
    struct client_response *response = &call->response;
    struct rk_buf body;

    rk_buf_init(&body, RK_REQUEST_SIZE_MAX);
    body_write(it, start, count, &body);
    call_next(call, "POST", "/v1/apps/preview", NULL);
    call->request.body = rk_buf_bytes(&body);
    const bool is_ok = !body.overflowed && call_send(call);
    if (body.overflowed) {
        response->status = HTTP_STATUS_CONTENT_TOO_LARGE;
    }
    rk_buf_done(&body);
    const json_t *result = is_ok ? call_json(call) : NULL;
    return is_ok && (count == 0 || reply_take_number(result, "Examined") > 0);
}

/* Sends at least one request, because the response also has the server's limits. */
static bool pages_fetch(struct inquiry *it)
{
    const size_t total = json_array_size(it->apps);
    size_t count = PAGE_APPS_MAX;
    size_t start = 0;

    do {
        count = rk_min_u64(count, total - start);
        while (!page_fetch(it, start, count)) {
            count /= 2;
            if (it->call.response.status != HTTP_STATUS_CONTENT_TOO_LARGE || count == 0) {
                return false;
            }
        }
        const json_t *apps = json_object_get(it->call.json, "Apps");
        for (size_t i = 0; i < json_array_size(apps); i++) {
            preview_add(it->preview, json_array_get(apps, i));
        }
        count = rk_min_u64(count, reply_take_number(it->call.json, "Examined"));
        start += count;
        count = rk_min_u64(2 * count, PAGE_APPS_MAX);
    } while (start < total);
    return true;
}

/* -- verdicts -- */

static bool limits_check(const struct inquiry *it)
{
    const struct cli *cli = it->call.cli;
    const unsigned long long ops_max = reply_take_number(it->call.json, "MaxTxnOps");
    const unsigned long long key_max = reply_take_number(it->call.json, "MaxKeySize");
    const unsigned long long value_max = reply_take_number(it->call.json, "MaxValueSize");
    bool fits = ops_max == 0 || !it->plan->is_transaction || it->count <= ops_max;

    if (!fits) {
        cli_note(cli, "%zu changes exceed max-txn-ops (%llu); pass --batches", it->count, ops_max);
    }
    for (size_t i = 0; key_max > 0 && i < it->count; i++) {
        const struct key_change *change = &it->changes[i];
        const bool is_long = change->key.size > key_max;
        if (!change->is_deletion && change->at_index == 0 &&
            (is_long || change->value.size > value_max)) {
            fprintf(cli->err, "raftkv: %s: ", cli->what);
            output_escaped(cli->err, change->key);
            fprintf(cli->err, ": exceeds %s (%llu bytes)\n",
                    is_long ? "max-key-size" : "max-value-size", is_long ? key_max : value_max);
            fits = false;
        }
    }
    return fits;
}

static bool is_strict(const struct args *args)
{
    return command_accepts(command_find(args->words), ARGS_STRICT) &&
           !args_has(args, ARGS_NO_STRICT);
}

static bool failure_report(struct inquiry *it, const struct args *args)
{
    const struct cli *cli = it->call.cli;
    struct client_response *response = &it->call.response;
    /* The server checks a single write itself, but it could reject a batch after earlier ones. */
    const bool may_go_on = !args_has(args, ARGS_STRICT, ARGS_DRY_RUN) &&
                           !(is_strict(args) && args_has(args, ARGS_BATCHES));
    const char *cause = "";

    if (response->status == HTTP_STATUS_CONTENT_TOO_LARGE) {
        cause = ": the changes to one app exceed max-request-size";
    } else {
        response->outcome = CLIENT_OUTCOME_NONE; /* the client treats every POST as a write */
        (void)call_refused(&it->call);
    }
    cli_note(cli, "%sthe effect on apps was not checked%s%s", may_go_on ? "warning: " : "", cause,
             may_go_on || args_has(args, ARGS_DRY_RUN) ? ""
                                                       : "; to write anyway, pass --no-strict");
    return may_go_on;
}

static bool findings_report(const struct inquiry *it, const struct args *args)
{
    struct preview *preview = it->preview;
    const struct cli *cli = preview->cli;
    /* A single write is left to the server, which sees all layers and rejects the write as a whole. */
    const bool decides = args_has(args, ARGS_DRY_RUN, ARGS_BATCHES, ARGS_STRICT);

    if (args_has(args, ARGS_DRY_RUN) && !args->json) {
        preview_print(preview, cli->out);
    } else {
        preview_print_broken(preview);
    }
    if (args_has(args, ARGS_DRY_RUN)) {
        preview_print_warnings(preview);
    }
    if (preview->is_filtered && args_has(args, ARGS_STRICT)) {
        cli_note(cli, "warning: apps that the token may not see were not checked; grant it "
                      "app:read on all apps");
    }
    preview->is_rejected |= decides && !limits_check(it);
    /* An app whose definer cannot write the layer blocks only an explicit --strict. */
    const bool fails = ((decides || is_strict(args)) && preview->is_rejected) ||
                       (is_strict(args) && preview->needs_confirmation) ||
                       (args_has(args, ARGS_STRICT) && preview->broken_count > 0);
    if (preview->broken_count > 0) {
        const bool has_advice = fails && is_strict(args) && !preview->is_rejected;
        cli_note(cli, "%sthe changes would break %zu app%s%s",
                 fails ? "" : "warning: ", preview->broken_count,
                 preview->broken_count == 1 ? "" : "s",
                 has_advice ? "; to make them anyway, pass --no-strict" : "");
    }
    return !fails;
}

/* Returns whether the server has evaluated the whole plan. In any case, call inquiry_done(). */
static bool inquiry_run(struct inquiry *it, struct key_plan *plan, struct preview *preview)
{
    *it = (struct inquiry){.plan = plan,
                           .changes = (void *)plan->changes.data,
                           .count = plan->changes.size / sizeof(struct key_change),
                           .preview = preview,
                           .call = call_begin(preview->cli, "GET", "/v1/apps", NULL),
                           .apps = json_array()};
    it->call.is_paced = true;
    it->call.request.is_repeatable = true;
    it->call.request.keeps_connection = true;
    if (it->count > 0) {
        qsort(it->changes, it->count, sizeof(*it->changes), change_compare);
    }
    preview->is_checked = it->count == 0 || (apps_list(it) && pages_fetch(it));
    return preview->is_checked;
}

static void inquiry_done(struct inquiry *it)
{
    call_done(&it->call);
    json_decref(it->apps);
}

bool key_plan_check(struct key_plan *plan, const struct args *args, struct preview *preview)
{
    struct inquiry it;
    const bool may_go_on =
        inquiry_run(&it, plan, preview) ? findings_report(&it, args) : failure_report(&it, args);

    if (!may_go_on) {
        cli_note(preview->cli, "nothing was written");
    }
    inquiry_done(&it);
    return may_go_on;
}

bool key_plan_breaks_app(struct key_plan *plan, const struct cli *cli)
{
    struct inquiry it;
    struct preview preview;

    preview_init(&preview, cli);
    const bool breaks = inquiry_run(&it, plan, &preview) && preview.needs_confirmation;
    inquiry_done(&it);
    preview_done(&preview);
    return breaks;
}

void key_plan_confirm(struct rk_buf *url, const struct args *args, const struct preview *preview)
{
    /* The server judges each batch alone, and could stop a valid change half way. */
    const bool is_valid_as_a_whole = args_has(args, ARGS_BATCHES) && preview != NULL &&
                                     preview->is_checked && !preview->is_filtered &&
                                     !preview->is_partial;

    if (is_valid_as_a_whole || args_has(args, ARGS_NO_STRICT)) {
        url_no_strict(url);
    }
}
