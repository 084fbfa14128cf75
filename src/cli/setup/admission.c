#include "cli/setup/admission.h"

#include <string.h>

#include "base/clock.h"
#include "base/equal.h"
#include "base/net/http_status.h"
#include "cli/classify.h"
#include "cli/setup/member_files.h"
#include "cli/setup/node_process.h"
#include "cli/setup/requests.h"

enum { REASON_SIZE = 600, DETAIL_SIZE = 300, SILENT_MS = 2000 };
enum step { STEP_WAIT, STEP_DONE, STEP_FAILED };

static const char members_path[] = "/v1/cluster/members?consistent";

struct admission {
    struct site *site;
    const char *name;
    const char *join_address;
    char client_address[INVITATION_ADDRESS_SIZE];
    char peer_address[INVITATION_ADDRESS_SIZE];
    char reason[REASON_SIZE]; /* for STEP_WAIT */
    uint64_t newcomer_id;     /* of an unfinished member that seems to be another node */
    uint64_t newcomer_since_ms;
    uint64_t status_ms; /* when the latest status was requested */
};

static bool field_is(const json_t *object, const char *name, const char *value)
{
    return rk_bytes_equal_text(reply_bytes(object, name), value);
}

static void expiry_report(const struct cli *cli)
{
    cli_note(cli,
             "the invitation has expired, was revoked, or was superseded by a later one; create a "
             "new one with `raftkv cluster invite`");
}

/* Otherwise that node's status would be taken for the status of the new one, which cannot start. */
static bool address_check(const struct site *site, const struct invitation *invitation)
{
    char address[INVITATION_ADDRESS_SIZE];
    char detail[DETAIL_SIZE];

    invitation_address(invitation->fields[INVITATION_HOST], INVITATION_CLIENT_PORT, address);
    json_t *status = requests_node_status(site->cli, address, detail, sizeof(detail));
    const bool is_free = status == NULL;
    json_decref(status);
    if (!is_free) {
        cli_note(site->cli,
                 "the address %s is already in use by another node, such as a removed member; stop "
                 "that node, and repeat this command",
                 address);
    }
    return is_free;
}

static bool keys_check(struct site *site, const struct invitation *invitation)
{
    const struct path file = site_path(site, "encryption.keys.part");
    bool has_key = false;

    if (site_write(site, file.text, SITE_SECRET,
                   rk_bytes_of(invitation->fields[INVITATION_ENCRYPTION_KEYS])) &&
        requests_check_keys(site, file.text, &has_key) && !has_key) {
        cli_note(site->cli, "the invitation lacks the encryption key that the cluster now uses; "
                            "create a new one with `raftkv cluster invite`");
    }
    return site_remove(site, file.text) && has_key;
}

bool admission_check(struct site *site, const struct invitation *invitation)
{
    const char *name = invitation->fields[INVITATION_NAME];
    bool is_valid = false;

    if (!requests_check_token(site, invitation->fields[INVITATION_TOKEN], &is_valid)) {
        return false;
    }
    if (!is_valid) {
        expiry_report(site->cli);
        return false;
    }
    json_t *members = requests_fetch(site, "GET", members_path, NULL);
    bool is_free = members != NULL;
    for (size_t i = 0; is_free && i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        is_free = !field_is(member, "name", name) || !requests_member_responds(site->cli, member);
        if (!is_free) {
            cli_note(site->cli, "%s is a member that still responds; stop it before you replace it",
                     name);
        }
    }
    json_decref(members);
    return is_free && address_check(site, invitation) && keys_check(site, invitation);
}

/* A conflict is temporary while another machine joins, or until the leader notices that a member is dead. */
static enum step failure_judge(struct admission *admission, const struct call *call)
{
    const struct client_response *response = &call->response;
    const enum error_code code = classify_error(response);
    char detail[DETAIL_SIZE];

    requests_describe(call, detail, sizeof(detail));
    (void)snprintf(admission->reason, REASON_SIZE, "the cluster: %s: %s", response->node, detail);
    if (client_may_pass(response) || response->status == HTTP_STATUS_NOT_FOUND ||
        code == ERROR_MEMBER_CHANGE_IN_FLIGHT || code == ERROR_MEMBER_STILL_RUNNING ||
        code == ERROR_MEMBER_NAME_IN_USE) {
        return STEP_WAIT;
    }
    if (response->status == HTTP_STATUS_FORBIDDEN) {
        expiry_report(admission->site->cli);
    } else {
        (void)call_refused(call);
    }
    return STEP_FAILED;
}

/* Adds the node if `old` is NULL. An unfinished newcomer is removed, because it cannot be replaced. */
static enum step change_request(struct admission *admission, const json_t *old)
{
    json_t *body =
        json_pack("{ssss}", "name", admission->name, "peer_address", admission->peer_address);
    struct call call = call_begin(admission->site->cli, "POST", "/v1/cluster/members", NULL);
    char id[RK_U64_DIGITS_MAX + 1];

    (void)snprintf(id, sizeof(id), "%llu", (unsigned long long)reply_take_number(old, "id"));
    if (reply_is_true(old, "wants_vote")) {
        call_next(&call, "DELETE", "/v1/cluster/members/", id);
        json_decref(body);
        body = NULL;
    } else if (old != NULL) {
        call_next(&call, "POST", "/v1/cluster/members/replace", NULL);
        (void)json_object_set_new(body, "old", json_string(id));
    }
    (void)snprintf(admission->reason, REASON_SIZE, "the cluster to add %s", admission->name);
    const enum step step = requests_send(&call, body) ? STEP_WAIT : failure_judge(admission, &call);
    call_done(&call);
    return step;
}

/* The node is in the list as `member`. */
static enum step progress_judge(struct admission *admission, const json_t *member,
                                const json_t *status)
{
    char detail[DETAIL_SIZE];

    reply_take_text(member, "progress", detail, sizeof(detail));
    if (json_object_get(member, "failure_code") != NULL) {
        reply_take_text(member, "failure", detail, sizeof(detail));
        (void)snprintf(admission->reason, REASON_SIZE, "the cluster to accept %s: %s",
                       admission->name, detail);
    } else if (reply_is_true(member, "wants_vote") &&
               reply_take_number(member, "match_index") == 0 &&
               reply_take_number(member, "snapshot_size") == 0) {
        (void)snprintf(admission->reason, REASON_SIZE,
                       "the leader to reach %s, and this node to reach %s; check the firewalls of "
                       "both machines",
                       admission->peer_address, admission->join_address);
    } else if (reply_is_true(member, "wants_vote") || reply_is_true(member, "changing")) {
        (void)snprintf(admission->reason, REASON_SIZE, "%s to catch up and get its vote: %s",
                       admission->name, detail);
    } else if (!reply_is_true(status, "ready")) {
        reply_take_text(status, "not_ready_reason", detail, sizeof(detail));
        (void)snprintf(admission->reason, REASON_SIZE, "the node: %s", detail);
    } else {
        fprintf(admission->site->cli->out, "%s is a %s.\n", admission->name,
                field_is(member, "role", "learner") ? "learner, as it was before" : "voter");
        return STEP_DONE;
    }
    return STEP_WAIT;
}

/* The list has no contact age for the leader itself, nor for a member that this leader has never reached. */
static bool is_heard(const struct cli *cli, const json_t *member)
{
    const json_t *age = json_object_get(member, "contact_age_ms");

    if (json_is_number(age)) {
        return json_number_value(age) < (double)SILENT_MS;
    }
    struct call call = call_begin(cli, "GET", "/v1/status/node", NULL);
    const bool may_lead =
        !requests_send(&call, NULL) ||
        reply_take_number(call_json(&call), "leader_id") == reply_take_number(member, "id");
    call_done(&call);
    return may_lead;
}

/* The node may have taken the newcomer's ID just after it reported its status, so only later statuses can tell. */
static bool may_be_own(struct admission *admission, const json_t *newcomer)
{
    if (admission->newcomer_id != reply_take_number(newcomer, "id")) {
        admission->newcomer_id = reply_take_number(newcomer, "id");
        admission->newcomer_since_ms = rk_monotonic_ms();
    }
    return admission->status_ms < admission->newcomer_since_ms + SILENT_MS;
}

/* `status` is older than `members`, so a node with log entries is listed unless it was removed. */
static enum step members_judge(struct admission *admission, const json_t *members,
                               const json_t *status)
{
    const bool has_log = reply_take_number(status, "last_index") > 0;
    const json_t *old = NULL;

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        if (!field_is(member, "name", admission->name)) {
            continue;
        }
        const bool has_id = reply_take_number(member, "id") == reply_take_number(status, "id");
        /* A new node also takes the ID of a member that was added with its name at a wrong address. */
        const bool is_here = field_is(member, "peer_address", admission->peer_address);
        const bool is_awaited =
            !has_log && is_here &&
            (has_id || !reply_is_true(member, "seen") ||
             (field_is(member, "role", "learner") && may_be_own(admission, member)));
        if ((has_id && has_log) || is_awaited) {
            return progress_judge(admission, member, status);
        }
        old = old == NULL || reply_is_true(member, "wants_vote") ? member : old;
    }
    if (has_log) {
        cli_note(admission->site->cli,
                 "%s holds the data of a member that was removed or replaced; stop the node, move "
                 "the contents of that directory elsewhere, and repeat this command",
                 admission->site->data.text);
        return STEP_FAILED;
    }
    if (old != NULL && is_heard(admission->site->cli, old)) {
        (void)snprintf(admission->reason, REASON_SIZE,
                       "the previous %s to stop; the leader is still in contact with it",
                       admission->name);
        return STEP_WAIT;
    }
    return change_request(admission, old);
}

static enum step step_take(struct admission *admission)
{
    const struct cli *cli = admission->site->cli;
    char detail[DETAIL_SIZE];

    admission->status_ms = rk_monotonic_ms();
    json_t *status = requests_node_status(cli, admission->client_address, detail, sizeof(detail));
    if (!field_is(status, "node", admission->name)) {
        (void)snprintf(admission->reason, REASON_SIZE, "the node: %s",
                       status == NULL ? detail : "another member responds at its address");
        json_decref(status);
        return STEP_WAIT;
    }
    struct call call = call_begin(cli, "GET", members_path, NULL);
    const enum step step = requests_send(&call, NULL) && json_is_array(call_json(&call))
                               ? members_judge(admission, call_json(&call), status)
                               : failure_judge(admission, &call);
    call_done(&call);
    json_decref(status);
    return step;
}

bool admission_run(struct site *site, const struct invitation *invitation)
{
    struct admission admission = {.site = site,
                                  .name = invitation->fields[INVITATION_NAME],
                                  .join_address = invitation->fields[INVITATION_JOIN]};

    member_files_address(site, admission.client_address);
    member_files_peer_address(site, admission.peer_address);
    enum step step = step_take(&admission);
    while (step == STEP_WAIT && node_process_check(site) &&
           site_wait(site, "%s", admission.reason)) {
        step = step_take(&admission);
    }
    return step == STEP_DONE;
}
