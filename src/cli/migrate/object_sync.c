#include "cli/migrate/object_sync.h"

#include <stdlib.h>
#include <string.h>

#include "base/heap.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/migrate/inventory_fetch.h"
#include "cli/migrate/object_form.h"
#include "cli/reply.h"

enum { REASON_SIZE = 512 };

static const struct {
    const char *path; /* NULL: the object is written in a transaction */
    const char *create_method;
    const char *create_query;
    const char *operation; /* name of the transaction operation */
} routes[ITEM_OBJECT_KINDS_COUNT] = {
    [ITEM_POLICY] = {"/v1/acl/policy", "PUT", "?keep-id", NULL},
    [ITEM_ROLE] = {"/v1/acl/role", "PUT", "?keep-id", NULL},
    [ITEM_AUTH_METHOD] = {"/v1/acl/auth-method", "PUT", "", NULL},
    [ITEM_BINDING_RULE] = {"/v1/acl/binding-rule", "PUT", "?keep-id", NULL},
    [ITEM_TOKEN] = {"/v1/acl/token", "PUT", "?keep-id", NULL},
    [ITEM_QUERY] = {"/v1/query", "POST", "?keep-id", NULL},
    [ITEM_NODE] = {.operation = "Node"},
    [ITEM_SERVICE] = {.operation = "Service"},
    [ITEM_CHECK] = {.operation = "Check"},
};

struct pass {
    const struct object_sync *sync;
    struct report *report;
    struct inventory existing; /* the target's objects */
    struct inventory written;
    json_t *names; /* names of the target's objects of the current kind */
    char reason[REASON_SIZE];
};

struct verdict {
    enum item_outcome outcome;
    const char *reason; /* NULL: the object is only counted */
};

static bool is_anonymous(enum item_kind kind, const json_t *object)
{
    return kind == ITEM_TOKEN && strcmp(reply_text(object, "AccessorID"), ANONYMOUS_TOKEN_ID) == 0;
}

static bool is_wanted(struct pass *pass, enum item_kind kind, const char *id)
{
    if (*id == '\0' || strcmp(id, MANAGEMENT_POLICY_ID) == 0 ||
        json_object_get(pass->sync->wanted->objects[kind], id) != NULL) {
        return true;
    }
    (void)snprintf(pass->reason, sizeof(pass->reason), "it depends on %s %s, which was not copied",
                   item_kind_name(kind), id);
    return false;
}

static bool links_are_wanted(struct pass *pass, enum item_kind kind, const json_t *links)
{
    for (size_t i = 0; i < json_array_size(links); i++) {
        if (!is_wanted(pass, kind, reply_text(json_array_get(links, i), "ID"))) {
            return false;
        }
    }
    return true;
}

/* Whether a login might receive the policy or role `name` from this binding rule. */
static bool may_bind(const json_t *rule, enum item_kind kind, const char *name)
{
    const char *template = reply_text(rule, "BindName");
    const char *variable = strstr(template, "${");

    return strcmp(reply_text(rule, "BindType"), item_kind_name(kind)) == 0 &&
           (variable != NULL ? strncasecmp(template, name, (size_t)(variable - template))
                             : strcasecmp(template, name)) == 0;
}

static bool method_may_bind(const struct pass *pass, const char *method, enum item_kind kind,
                            const char *name)
{
    const char *id = NULL;
    json_t *rule = NULL;

    json_object_foreach(pass->sync->source->objects[ITEM_BINDING_RULE], id, rule)
    {
        if (strcmp(reply_text(rule, "AuthMethod"), method) == 0 && may_bind(rule, kind, name)) {
            return true;
        }
    }
    return false;
}

/* A login combines all rules of its auth method, so each rule depends on everything that any of them binds. */
static bool bindings_are_wanted(struct pass *pass, enum item_kind kind, const json_t *rule)
{
    const char *id = NULL;
    json_t *object = NULL;

    json_object_foreach(pass->sync->source->objects[kind], id, object)
    {
        if (!is_wanted(pass, kind, id) && method_may_bind(pass, reply_text(rule, "AuthMethod"),
                                                          kind, reply_text(object, "Name"))) {
            return false;
        }
    }
    return true;
}

/* A token without one of its policies, or with the target's version of it, could have more rights than before. */
static bool has_dependencies(struct pass *pass, enum item_kind kind, const json_t *form)
{
    return links_are_wanted(pass, ITEM_POLICY, json_object_get(form, "Policies")) &&
           links_are_wanted(pass, ITEM_ROLE, json_object_get(form, "Roles")) &&
           is_wanted(pass, ITEM_AUTH_METHOD, reply_text(form, "AuthMethod")) &&
           (kind != ITEM_BINDING_RULE || (bindings_are_wanted(pass, ITEM_POLICY, form) &&
                                          bindings_are_wanted(pass, ITEM_ROLE, form))) &&
           (kind == ITEM_NODE || is_wanted(pass, ITEM_NODE, reply_text(form, "Node")));
}

static bool fits_header(const char *secret)
{
    size_t size = 0;

    while (secret[size] > ' ' && secret[size] <= '~') {
        size++;
    }
    return secret[size] == '\0' && size > 0 && size < CREDENTIALS_TOKEN_SIZE;
}

/* The target stores only a hash of a secret, so the only way to read it back is to use it. */
static bool secret_compare(const struct pass *pass, const json_t *form, const char **ret_difference)
{
    static const char path[] = "/v1/acl/token/self";
    struct endpoint *target = pass->sync->target;
    const char *secret = reply_text(form, "SecretID");

    if (!fits_header(secret)) {
        return true;
    }
    endpoint_get_as(target, secret, path);
    if (target->response.status != HTTP_STATUS_OK && !endpoint_is_absent(target)) {
        return endpoint_fail(target, path);
    }
    json_t *self = reply_parse(&target->response);
    if (strcmp(reply_text(self, "AccessorID"), reply_text(form, "AccessorID")) != 0) {
        *ret_difference = "SecretID";
    }
    json_decref(self);
    return true;
}

/* Sets *ret_difference to the first member in which the target's object differs, or to NULL. */
static bool compare(const struct pass *pass, enum item_kind kind, const json_t *form,
                    const json_t *existing, const char **ret_difference)
{
    *ret_difference = object_form_difference(kind, form, existing);
    return kind != ITEM_TOKEN || *ret_difference != NULL ||
           secret_compare(pass, form, ret_difference);
}

static json_t *transaction_make(enum item_kind kind, const json_t *form, const json_t *existing)
{
    const json_int_t index = json_integer_value(json_object_get(existing, "ModifyIndex"));
    json_t *record = json_deep_copy(form);
    json_t *operation = json_pack("{ssso}", "Verb", "cas", routes[kind].operation, record);

    (void)json_object_set_new(record, "ModifyIndex", json_integer(index));
    if (kind == ITEM_SERVICE) {
        (void)json_object_set(operation, "Node", json_object_get(record, "Node"));
        (void)json_object_del(record, "Node");
    }
    return json_pack("[{so}]", routes[kind].operation, operation);
}

static void object_send(struct endpoint *target, enum item_kind kind, json_t *form,
                        const json_t *existing)
{
    const bool is_transaction = routes[kind].path == NULL;
    json_t *body = is_transaction ? transaction_make(kind, form, existing) : json_incref(form);
    char *text = json_dumps(body, JSON_COMPACT);
    const char *method = "PUT";
    struct rk_buf url;

    if (text == NULL) {
        rk_heap_exhausted("cannot encode an object");
    }
    rk_buf_init(&url, CLIENT_BODY_SIZE_MAX);
    rk_buf_append_text(&url, is_transaction ? "/v1/txn" : routes[kind].path);
    if (!is_transaction && existing != NULL) {
        rk_buf_append_byte(&url, '/');
        rk_percent_encode(rk_bytes_of(reply_text(form, inventory_id_member(kind))), "", &url);
    } else if (!is_transaction) {
        method = routes[kind].create_method;
        rk_buf_append_text(&url, routes[kind].create_query);
    }
    rk_buf_append_byte(&url, '\0');
    endpoint_call(target, &(struct client_request){.method = method,
                                                   .url = (const char *)url.data,
                                                   .body = rk_bytes_of(text),
                                                   .timeout_ms = CLIENT_CALL_TIMEOUT_MS});
    rk_buf_done(&url);
    free(text);
    json_decref(body);
}

static void secret_hide(char *text, const char *secret)
{
    const size_t size = strlen(secret);

    for (char *at = size > 0 ? strstr(text, secret) : NULL; at != NULL;
         at = strstr(at + size, secret)) {
        memset(at, '*', size);
    }
}

/* A rejection concerns one object. Any other failure ends the migration. */
static bool object_write(struct pass *pass, enum item_kind kind, json_t *form,
                         const json_t *existing, struct verdict *verdict)
{
    struct endpoint *target = pass->sync->target;
    const struct client_response *response = &target->response;

    object_send(target, kind, form, existing);
    if (response->status == HTTP_STATUS_OK) {
        inventory_add(&pass->written, kind, form);
        return true;
    }
    if (response->status == 0 || response->is_denied || client_may_pass(response)) {
        return endpoint_fail(target, routes[kind].path != NULL ? routes[kind].path : "/v1/txn");
    }
    (void)snprintf(pass->reason, sizeof(pass->reason), "the target rejected it: %u %.*s",
                   response->status, (int)response->body.size,
                   response->body.size > 0 ? (const char *)response->body.data : "");
    secret_hide(pass->reason, reply_text(form, kind == ITEM_QUERY ? "Token" : "SecretID"));
    *verdict = (struct verdict){OUTCOME_FAILED, pass->reason};
    return true;
}

static struct verdict absent_decide(const struct pass *pass, enum item_kind kind,
                                    const json_t *form)
{
    const char *secret = reply_text(form, "SecretID");

    if (inventory_find(pass->sync->baseline, kind, form) != NULL) {
        return (struct verdict){OUTCOME_CONFLICT, "another client deleted it in the target"};
    }
    if (json_object_get(pass->names, reply_text(form, "Name")) != NULL) {
        return (struct verdict){OUTCOME_CONFLICT, "the target uses this name with another ID; "
                                                  "rename or delete the target's object"};
    }
    if (*secret != '\0' && strcmp(secret, pass->sync->target->credentials.token) == 0) {
        return (struct verdict){
            OUTCOME_LEFT_OUT, "the target's own token has the same secret, and keeps its accessor"};
    }
    return (struct verdict){OUTCOME_COPIED, NULL};
}

static struct verdict different_decide(struct pass *pass, enum item_kind kind, const json_t *form,
                                       const json_t *existing, const char *difference)
{
    const json_t *baseline = inventory_find(pass->sync->baseline, kind, form);

    if (strcmp(difference, "SecretID") == 0) { /* no update can change a secret */
        return (struct verdict){OUTCOME_CONFLICT,
                                "the target's version differs in SecretID; delete it there"};
    }
    if (baseline != NULL ? object_form_difference(kind, baseline, existing) == NULL
                         : is_anonymous(kind, form) && !object_form_has_grants(existing)) {
        return (struct verdict){OUTCOME_COPIED, NULL};
    }
    if (pass->sync->want_overwrite) {
        inventory_report(pass->report, kind, OUTCOME_NOTE, form,
                         pass->report->is_dry_run ? "would overwrite the target's version"
                                                  : "overwriting the target's version");
        return (struct verdict){OUTCOME_COPIED, NULL};
    }
    (void)snprintf(pass->reason, sizeof(pass->reason),
                   "the target's version differs in %s; --overwrite replaces it", difference);
    return (struct verdict){OUTCOME_CONFLICT, pass->reason};
}

static bool object_copy(struct pass *pass, enum item_kind kind, json_t *form, struct verdict *ret)
{
    const json_t *existing = inventory_find(&pass->existing, kind, form);
    const char *difference = NULL;

    *ret = (struct verdict){OUTCOME_UNCHANGED, NULL};
    if (is_anonymous(kind, form)) { /* every cluster has this token, so only its links are copied */
        if (!object_form_has_grants(form) && !object_form_has_grants(existing)) {
            return true;
        }
        (void)json_object_del(form, "Description");
        (void)json_object_set(form, "Description", json_object_get(existing, "Description"));
    }
    if (kind <= ITEM_TOKEN && pass->existing.has_acls_disabled) {
        *ret = (struct verdict){OUTCOME_FAILED, "ACLs are disabled in the target"};
    } else if (!has_dependencies(pass, kind, form)) {
        *ret = (struct verdict){OUTCOME_FAILED, pass->reason};
    } else if (existing == NULL) {
        *ret = absent_decide(pass, kind, form);
    } else if (!compare(pass, kind, form, existing, &difference)) {
        return false;
    } else if (difference != NULL) {
        *ret = different_decide(pass, kind, form, existing, difference);
    }
    return ret->outcome != OUTCOME_COPIED || pass->report->is_dry_run ||
           object_write(pass, kind, form, existing, ret);
}

static void names_collect(struct pass *pass, enum item_kind kind)
{
    const char *id = NULL;
    json_t *object = NULL;

    (void)json_object_clear(pass->names);
    if (kind != ITEM_POLICY && kind != ITEM_ROLE && kind != ITEM_QUERY) {
        return;
    }
    json_object_foreach(pass->existing.objects[kind], id, object)
    {
        if (*reply_text(object, "Name") != '\0') {
            (void)json_object_set_new(pass->names, reply_text(object, "Name"), json_true());
        }
    }
}

/* A token that was deleted in the source after an earlier run is still valid in the target. */
static void extra_tokens_report(const struct pass *pass)
{
    const char *id = NULL;
    json_t *token = NULL;

    json_object_foreach(pass->existing.objects[ITEM_TOKEN], id, token)
    {
        if (inventory_find(pass->sync->wanted, ITEM_TOKEN, token) == NULL &&
            inventory_find(pass->sync->baseline, ITEM_TOKEN, token) == NULL &&
            !is_anonymous(ITEM_TOKEN, token) && !object_form_is_expired(token)) {
            inventory_report(pass->report, ITEM_TOKEN, OUTCOME_NOTE, token,
                             "exists only in the target, and stays valid there");
        }
    }
}

static bool kind_copy(struct pass *pass, enum item_kind kind)
{
    struct report *report = pass->report;
    json_t *forms = pass->sync->wanted->objects[kind];
    uint64_t done = 0;
    const char *id = NULL;
    json_t *form = NULL;
    void *next = NULL;

    json_object_foreach(pass->sync->baseline->objects[kind], id, form)
    {
        if (json_object_get(forms, id) == NULL && !object_form_is_expired(form)) {
            inventory_report(report, kind, OUTCOME_CONFLICT, form,
                             "deleted in the source after it was copied; delete it in the target");
        }
    }
    names_collect(pass, kind);
    progress_begin(&report->progress, report->cli->err, "copying", item_kind_plural(kind),
                   json_object_size(forms));
    json_object_foreach_safe(forms, next, id, form)
    {
        struct verdict verdict;

        progress_show(&report->progress, done++);
        if (!object_copy(pass, kind, form, &verdict)) {
            return false;
        }
        if (verdict.reason == NULL) {
            report->counts[kind][verdict.outcome]++;
        } else {
            inventory_report(report, kind, verdict.outcome, form, verdict.reason);
            (void)json_object_del(forms, id);
        }
    }
    progress_end(&report->progress);
    return true;
}

static bool kind_verify(struct pass *pass, enum item_kind kind)
{
    struct report *report = pass->report;
    uint64_t done = 0;
    const char *id = NULL;
    json_t *form = NULL;

    progress_begin(&report->progress, report->cli->err, "verifying", item_kind_plural(kind),
                   json_object_size(pass->written.objects[kind]));
    json_object_foreach(pass->written.objects[kind], id, form)
    {
        const char *difference = NULL;

        progress_show(&report->progress, done++);
        if (!compare(pass, kind, form, json_object_get(pass->existing.objects[kind], id),
                     &difference)) {
            return false;
        }
        if (difference != NULL && !object_form_is_expired(form)) {
            (void)snprintf(pass->reason, sizeof(pass->reason),
                           "it was written, but the target returns another %s", difference);
            report->counts[kind][OUTCOME_COPIED]--;
            inventory_report(report, kind, OUTCOME_FAILED, form, pass->reason);
        }
    }
    progress_end(&report->progress);
    return true;
}

static bool anonymous_token_check(const struct pass *pass)
{
    return !pass->sync->needs_anonymous_token ||
           json_object_get(pass->sync->wanted->objects[ITEM_TOKEN], ANONYMOUS_TOKEN_ID) != NULL ||
           report_error(pass->report,
                        "the anonymous token cannot be copied, so anyone might use data that the "
                        "source protects: correct the cause above, or use --allow-weaker-acls");
}

static bool pass_run(struct pass *pass)
{
    bool is_good = inventory_fetch_target(pass->sync->target, pass->sync->wanted, &pass->existing);

    if (is_good) {
        extra_tokens_report(pass);
    }
    for (enum item_kind kind = 0; is_good && kind < ITEM_OBJECT_KINDS_COUNT; kind++) {
        is_good = kind_copy(pass, kind) && (kind != ITEM_TOKEN || anonymous_token_check(pass));
    }
    inventory_done(&pass->existing);
    inventory_init(&pass->existing);
    is_good =
        is_good && inventory_fetch_target(pass->sync->target, &pass->written, &pass->existing);
    for (enum item_kind kind = 0; is_good && kind < ITEM_OBJECT_KINDS_COUNT; kind++) {
        is_good = kind_verify(pass, kind);
    }
    return is_good;
}

bool object_sync_run(const struct object_sync *sync)
{
    struct pass pass = {.sync = sync, .report = sync->target->report, .names = json_object()};

    inventory_init(&pass.existing);
    inventory_init(&pass.written);
    const bool is_good = pass_run(&pass);
    inventory_done(&pass.written);
    inventory_done(&pass.existing);
    json_decref(pass.names);
    return is_good;
}
