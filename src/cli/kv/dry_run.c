#include "cli/kv/dry_run.h"

#include <string.h>

#include "base/equal.h"
#include "base/heap.h"
#include "base/net/http_status.h"
#include "base/text/lock_advice.h"
#include "base/text/parse.h"
#include "cli/kv/kv_write.h"
#include "cli/kv/plan.h"
#include "cli/preview/key_plan.h"
#include "cli/reply.h"
#include "cli/schema/precheck.h"
#include "cli/violation.h"
#include "cli/warning.h"
#include "settings/patch.h"
#include "statemachine/command.h"

struct dry_run {
    const struct cli *cli;
    const struct args *args;
    const char *scope; /* the key, or a prefix of all keys */
    bool is_prefix;
    /* Both sets are sorted. A live key that is not written is deleted. Of several writes to a key, the last one counts. */
    struct key_set writes;
    struct key_set live;
};

/* Leading slashes are not part of a key. */
static struct dry_run dry_run_begin(const struct cli *cli, const struct args *args)
{
    const char *typed = args_operand(args, 0);

    return (struct dry_run){.cli = cli, .args = args, .scope = typed + strspn(typed, "/")};
}

static enum cli_exit dry_run_end(struct dry_run *run, enum cli_exit result)
{
    key_set_done(&run->writes);
    key_set_done(&run->live);
    return result;
}

static bool key_add(const struct dry_run *run, struct key_set *set, const struct key_record *record,
                    const char *origin)
{
    const bool fits = key_set_add(set, record, origin);

    if (!fits) {
        cli_note(run->cli, "the keys exceed 1 GiB, which is too much for a dry run");
    }
    return fits;
}

/* -- the plan -- */

static bool is_overwritten(const struct key_set *writes, uint32_t i)
{
    return i + 1 < writes->count &&
           rk_bytes_equal(writes->items[i].record.key, writes->items[i + 1].record.key);
}

static bool write_changes(const struct key_record *old, const struct key_record *wanted)
{
    return old == NULL || old->has_ttl != wanted->has_ttl || old->flags != wanted->flags ||
           !rk_bytes_equal(old->value, wanted->value);
}

static void plan_fill(const struct dry_run *run, struct plan *plan)
{
    *plan = (struct plan){.changes = rk_heap_zalloc((size_t)run->writes.count + run->live.count + 1,
                                                    sizeof(*plan->changes))};
    for (uint32_t i = 0; i < run->writes.count; i++) {
        const struct key_item *item = &run->writes.items[i];
        const struct key_item *found = key_set_find(&run->live, item->record.key);
        const struct key_record *old = found != NULL ? &found->record : NULL;
        if (!is_overwritten(&run->writes, i) &&
            (args_has(run->args, ARGS_TTL) || write_changes(old, &item->record))) {
            plan->changes[plan->count++] =
                (struct plan_change){.key = item->record.key, .live = old, .wanted = item};
            ++*(old == NULL ? &plan->creates_count : &plan->updates_count);
        }
    }
    for (uint32_t i = 0; i < run->live.count; i++) {
        const struct key_record *record = &run->live.items[i].record;
        if (key_set_find(&run->writes, record->key) == NULL) {
            plan->changes[plan->count++] = (struct plan_change){.key = record->key, .live = record};
            plan->deletes_count++;
        }
    }
}

/* Prints the effects of a write that its diff does not show. */
static void metadata_print(const struct dry_run *run, const struct plan_change *change)
{
    const struct key_record old = change->live != NULL ? *change->live : (struct key_record){0};
    const struct key_record *wanted = &change->wanted->record;
    FILE *out = run->cli->out;

    if (args_has(run->args, ARGS_TTL)) {
        fprintf(out, "The write sets the TTL of the following key to %s.\n",
                run->args->given[ARGS_TTL]);
    } else if (old.has_ttl && !wanted->has_ttl) {
        fputs("The write removes the TTL of the following key.\n", out);
    } else if (wanted->has_ttl && !old.has_ttl) {
        fputs("The write gives the following key a TTL.\n", out);
    }
    if (old.flags != wanted->flags) {
        fprintf(out, "The write changes the flags of the following key from %llu to %llu.\n",
                (unsigned long long)old.flags, (unsigned long long)wanted->flags);
    }
}

static void changes_print(const struct dry_run *run, const struct plan *plan)
{
    struct secrets secrets = secrets_fetch(run->cli, run->args, run->scope);

    secrets.reads_other_keys |= !run->is_prefix; /* the key has been read */
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->changes[i].wanted != NULL) {
            metadata_print(run, &plan->changes[i]);
        }
        plan_print_change(&plan->changes[i], &secrets, run->cli->out);
    }
    plan_print_summary(plan, run->cli->out);
    (void)fflush(run->cli->out);
    secrets_done(&secrets);
}

/* -- checks --
 * Unlike a sync, these commands also send the values that the keys have already, and the server can reject those too. */

static bool schemas_check(const struct dry_run *run)
{
    struct precheck check;

    if (run->writes.count == 0) {
        return true;
    }
    precheck_begin(&check, run->cli);
    for (uint32_t i = 0; i < run->writes.count; i++) {
        const struct key_record *record = &run->writes.items[i].record;
        if (precheck_wants(&check, record->key)) {
            (void)precheck_rejects(&check, record->key, record->value);
        }
    }
    return precheck_end(&check);
}

static bool apps_check(const struct dry_run *run, const struct plan *plan, struct preview *preview)
{
    struct key_plan keys;

    key_plan_init(&keys, run->scope, run->is_prefix);
    for (uint32_t i = 0; i < run->writes.count; i++) {
        const struct key_record *record = &run->writes.items[i].record;
        if (!is_overwritten(&run->writes, i)) {
            key_plan_add(&keys, (struct key_change){.key = record->key, .value = record->value});
        }
    }
    for (uint32_t i = plan->count - plan->deletes_count; i < plan->count; i++) {
        key_plan_add(&keys, (struct key_change){.key = plan->changes[i].key, .is_deletion = true});
    }
    const bool is_accepted = key_plan_check(&keys, run->args, preview);
    key_plan_done(&keys);
    if (is_accepted && !args_has(run->args, ARGS_NO_STRICT) && preview->needs_confirmation) {
        cli_note(run->cli, "the delete would break an app; to proceed anyway, pass --no-strict");
        return false;
    }
    return is_accepted;
}

/* A missing key has the modify index 0, but deleting it succeeds with any --cas. */
static bool cas_holds(const struct dry_run *run)
{
    if (!args_has(run->args, ARGS_CAS)) {
        return true;
    }
    return run->live.count > 0 ? run->live.items[0].record.modify_index == run->args->cas
                               : run->args->cas == 0 || run->writes.count == 0;
}

/* Only the listing of locks shows whether a delete needs --cas. */
static bool lock_check(const struct dry_run *run)
{
    if (run->is_prefix || run->writes.count > 0 || run->live.count == 0 ||
        !run->live.items[0].record.is_locked || args_has(run->args, ARGS_CAS)) {
        return true;
    }
    struct call call = call_begin(run->cli, "GET", "/v1/locks", NULL);
    url_parameter(&call.url, "prefix", run->scope);
    (void)call_send(&call);
    const json_t *lock = json_array_get(call_json(&call), 0);
    const bool is_read = call.response.status == HTTP_STATUS_OK;
    const bool is_protected = json_is_true(json_object_get(lock, "Protected")) &&
                              strcmp(reply_text(lock, "Key"), run->scope) == 0;
    if (!is_read) {
        (void)cli_refused(run->cli, call.what, &call.response);
    } else if (is_protected) {
        cli_note(run->cli, LOCK_ADVICE, reply_text(lock, "Session"));
    }
    call_done(&call);
    return is_read && !is_protected;
}

static enum cli_exit predict(const struct dry_run *run)
{
    const struct cli *cli = run->cli;
    enum cli_exit result = CLI_DONE;
    struct preview preview;
    struct plan plan;

    plan_fill(run, &plan);
    preview_init(&preview, cli);
    if (!cli->json) {
        changes_print(run, &plan);
    }
    if (!cas_holds(run)) {
        result = kv_write_cas_fail(cli, run->args);
    } else if (!lock_check(run) || !schemas_check(run) || !apps_check(run, &plan, &preview)) {
        result = CLI_REFUSED;
    }
    if (cli->json) {
        plan_print_json(&plan, 0, cli->out);
        preview_print_json(&preview, args_has(run->args, ARGS_SHOW_VALUES));
        fputs("}\n", cli->out);
    }
    preview_done(&preview);
    plan_done(&plan);
    return result;
}

/* -- one key -- */

enum cli_exit dry_run_put(const struct cli *cli, const struct args *args, struct rk_bytes value)
{
    struct dry_run run = dry_run_begin(cli, args);
    const struct key_record record = {
        .key = rk_bytes_of(run.scope), .value = value, .flags = args->flags};

    if (args->ttl_ms > SM_KEY_TTL_MS_MAX) {
        return cli_fail(cli, CLI_REFUSED, "a TTL is limited to ten years");
    }
    const bool is_ready =
        key_set_fetch_one(&run.live, cli, run.scope) && key_add(&run, &run.writes, &record, "");
    return dry_run_end(&run, is_ready ? predict(&run) : CLI_REFUSED);
}

/* -- patches -- */

/* Prints the error in the same form as one from the server. */
static void patch_fault_report(const struct cli *cli, const char *subject,
                               const struct schema_violation *violation)
{
    json_t *object = json_pack("{sfsfssss}", "Line", (double)violation->line, "Column",
                               (double)violation->column, "Path", violation->path, "Message",
                               violation->message);

    json_object_set_new(object, "Key", json_string_nocheck(subject));
    fprintf(cli->err, "raftkv: %s: ", cli->what);
    violation_print(cli->err, object);
    json_decref(object);
}

/* The path and the message of a syntax error can quote names from the value. */
void dry_run_patch_fail(const struct cli *cli, const struct args *args,
                        struct schema_violation *violation)
{
    const char *key = dry_run_begin(cli, args).scope;
    struct secrets secrets = secrets_fetch(cli, args, key);

    if (secrets_hide(&secrets, rk_bytes_of(key))) {
        violation->path[0] = '\0';
        if (strcmp(violation->rule, "syntax") == 0) {
            (void)snprintf(violation->message, sizeof(violation->message),
                           "syntax error in a secret value; add --show-secrets for details");
        }
    }
    secrets_done(&secrets);
    patch_fault_report(cli, key, violation);
}

static void patch_warning_print(void *context, const char *text)
{
    (void)context;
    warning_print(rk_bytes_of(text));
}

static bool patch_apply(struct dry_run *run, struct settings_source source,
                        const struct document_node *patch)
{
    struct key_record record = run->live.items[0].record; /* a patch keeps the flags and the TTL */
    struct schema_budget budget = {SETTINGS_PATCH_STEPS};
    struct schema_violation violation;
    struct rk_buf value;

    rk_buf_init(&value, RK_VALUE_SIZE_MAX);
    source.text = record.value;
    const struct patch_listener listener = {.warn = patch_warning_print};
    bool is_applied =
        settings_patch_with(&source, patch, &listener, &budget, &value, &violation) == RK_OK;
    if (is_applied) {
        record.value = rk_buf_bytes(&value);
        is_applied = key_add(run, &run->writes, &record, "");
    } else {
        dry_run_patch_fail(run->cli, run->args, &violation);
    }
    rk_buf_done(&value);
    return is_applied;
}

static enum cli_exit patch_predict(struct dry_run *run, struct settings_source source,
                                   const struct document_node *patch)
{
    if (patch->kind != DOCUMENT_OBJECT) {
        return cli_fail(run->cli, CLI_REFUSED, "the patch must be a JSON object");
    }
    if (!key_set_fetch_one(&run->live, run->cli, run->scope)) {
        return CLI_REFUSED;
    }
    if (run->live.count == 0) {
        return cli_fail(run->cli, CLI_REFUSED, "no such key: %s", run->scope);
    }
    return patch_apply(run, source, patch) ? predict(run) : CLI_REFUSED;
}

enum cli_exit dry_run_patch(const struct cli *cli, const struct args *args,
                            struct settings_source source, struct rk_bytes patch)
{
    struct dry_run run = dry_run_begin(cli, args);
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct document *document = NULL;

    if (document_parse(patch, DOCUMENT_JSON, &budget, &document, &violation) != RK_OK) {
        patch_fault_report(cli, "the patch must be a JSON object", &violation);
        return CLI_REFUSED;
    }
    const enum cli_exit result = patch_predict(&run, source, document_root(document));
    document_free(document);
    return dry_run_end(&run, result);
}

/* -- deletions -- */

static bool prefix_read(struct dry_run *run)
{
    struct key_source source = {.prefix = run->scope, .progress = "reading"};

    if (key_set_fetch(&run->live, run->cli, run->args, &source) != CLI_DONE) {
        return false;
    }
    /* The server would deny the deletion, because a rule under the prefix grants less than `write`. */
    if (source.is_partial) {
        cli_note(run->cli, "--recurse needs a token that may read every key under the prefix");
    }
    return !source.is_partial;
}

enum cli_exit dry_run_delete(const struct cli *cli, const struct args *args, const char *name,
                             bool is_prefix)
{
    struct dry_run run = {.cli = cli, .args = args, .scope = name, .is_prefix = is_prefix};
    const bool is_ready =
        run.is_prefix ? prefix_read(&run) : key_set_fetch_one(&run.live, cli, run.scope);

    return dry_run_end(&run, is_ready ? predict(&run) : CLI_REFUSED);
}

/* -- imports -- */

static bool writes_add(struct dry_run *run, const struct kv_file *file)
{
    bool fits = true;

    for (uint32_t i = 0; fits && i < file->count; i++) {
        const struct kv_file_entry *entry = &file->entries[i];
        const struct key_record record = {.key = entry->stored_key,
                                          .value = entry->value,
                                          .flags = entry->flags,
                                          .has_ttl = entry->ttl_ms > 0};
        char origin[24]; /* sorts the writes to one key in the order of the file */
        (void)snprintf(origin, sizeof(origin), "%010u", i + 1);
        fits = key_add(run, &run->writes, &record, origin);
    }
    key_set_sort(&run->writes);
    return fits;
}

/* Finds a prefix of all keys that a URL can name: it is ASCII, and does not begin with a slash. */
static void common_prefix(const struct key_set *set, char ret[static RK_KEY_SIZE_MAX + 1])
{
    const struct rk_bytes first = set->items[0].record.key;
    const struct rk_bytes last = set->items[set->count - 1].record.key;
    uint32_t size = 0;

    for (; size < first.size && size < last.size && first.data[size] == last.data[size] &&
           first.data[size] < 0x80 && first.data[0] != '/';
         size++) {
        ret[size] = (char)first.data[size];
    }
    ret[size] = '\0';
}

static bool on_live_key(void *context, const struct key_record *record)
{
    struct dry_run *run = context;

    return key_set_find(&run->writes, record->key) == NULL || key_add(run, &run->live, record, "");
}

/* A key that a filtered listing lacks is either new or denied to the token, which then may not write it either. */
static bool unlisted_keys_are_readable(const struct dry_run *run)
{
    struct call call = call_begin(run->cli, "GET", "/v1/kv/", NULL);
    bool is_readable = true;

    call.is_paced = true;
    call.request.keeps_connection = true;
    for (uint32_t i = 0; is_readable && i < run->writes.count; i++) {
        const struct rk_bytes key = run->writes.items[i].record.key;
        if (key_set_find(&run->live, key) == NULL) {
            call_next(&call, "GET", "/v1/kv/", NULL);
            rk_percent_encode(key, "/", &call.url);
            is_readable = key_fetch(&call);
        }
    }
    call_done(&call);
    return is_readable;
}

enum cli_exit dry_run_import(const struct cli *cli, const struct args *args,
                             const struct kv_file *file)
{
    char prefix[RK_KEY_SIZE_MAX + 1] = "";
    struct dry_run run = {.cli = cli, .args = args, .scope = prefix, .is_prefix = true};
    struct key_source source = {
        .prefix = prefix, .progress = "reading", .on_key = on_live_key, .context = &run};
    bool is_ready = writes_add(&run, file);

    if (is_ready && run.writes.count > 0) {
        common_prefix(&run.writes, prefix);
        is_ready = key_source_read(cli, args, &source) == CLI_DONE;
        key_set_sort(&run.live);
        is_ready = is_ready && (!source.is_partial || unlisted_keys_are_readable(&run));
    }
    return dry_run_end(&run, is_ready ? predict(&run) : CLI_REFUSED);
}
