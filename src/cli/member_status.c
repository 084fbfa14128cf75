#include "cli/member_status.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/equal.h"
#include "base/net/http_status.h"
#include "base/text/rfc3339.h"
#include "cli/advice.h"
#include "cli/call.h"
#include "cli/reply.h"

enum { THOROUGH_TIMEOUT_MS = 5000 };

/* A member that the leader has lost contact with may since have stopped or changed its settings. */
static void listed_encryption_take(struct survey_row *row, const json_t *member)
{
    if (reply_take_number(member, "contact_age_ms") <= SURVEY_SILENT_MS) {
        reply_take_text(member, "encryption", row->listed_encryption,
                        sizeof(row->listed_encryption));
    }
}

static void members_take(const json_t *members, const struct nodes *nodes, const char *source,
                         struct survey *survey)
{
    for (size_t i = 0; i < json_array_size(members) && survey->rows_count < SURVEY_ROWS_MAX; i++) {
        const json_t *member = json_array_get(members, i);
        struct survey_row *row = &survey->rows[survey->rows_count++];
        row->id = reply_take_number(member, "id");
        reply_take_text(member, "name", row->name, sizeof(row->name));
        reply_take_text(member, "peer_address", row->peer_address, sizeof(row->peer_address));
        reply_take_text(member, "client_address", row->client_address, sizeof(row->client_address));
        row->scheme = nodes_member_scheme(nodes, source, row->client_address);
        reply_take_text(member, "role", row->membership, sizeof(row->membership));
        listed_encryption_take(row, member);
    }
}

/* Sorts by name. The server sorts by random IDs, which is not useful to a reader. */
static int row_compare(const void *left, const void *right)
{
    const struct survey_row *left_row = left;
    const struct survey_row *right_row = right;

    return strcmp(left_row->name, right_row->name);
}

static void row_fail(struct survey_row *row, const char *role, const char *why)
{
    snprintf(row->role, sizeof(row->role), "%s", role);
    snprintf(row->why, sizeof(row->why), "%s", why);
}

static void ca_take(struct tls_ca *ret, const json_t *ca)
{
    reply_take_text(ca, "name", ret->name, sizeof(ret->name));
    reply_take_text(ca, "fingerprint", ret->fingerprint, sizeof(ret->fingerprint));
}

static void issuers_take(struct tls_issuers *ret, const json_t *tls)
{
    ca_take(&ret->peer, json_object_get(tls, "peer_issuer"));
    ca_take(&ret->client_port, json_object_get(tls, "client_issuer"));
    for (size_t i = 0; i < TLS_LISTED_CAS_MAX; i++) {
        ca_take(&ret->trusted[i], json_array_get(json_object_get(tls, "trusted_cas"), i));
    }
    ret->trusted_count = (uint32_t)reply_take_number(tls, "trusted_cas_count");
}

static void tls_take(struct survey_tls *tls, const json_t *said)
{
    uint64_t time_ms = 0;
    char renewal[sizeof(tls->expires)];

    reply_take_text(said, "client", tls->client, sizeof(tls->client));
    reply_take_text(said, "client_certs", tls->client_certs, sizeof(tls->client_certs));
    reply_take_text(said, "peer", tls->peer, sizeof(tls->peer));
    reply_take_text(said, "expires", tls->expires, sizeof(tls->expires));
    tls->expires_s = rk_rfc3339_parse(tls->expires, &time_ms) ? time_ms / 1000 : 0;
    reply_take_text(said, "renew_after", renewal, sizeof(renewal));
    tls->renew_s = rk_rfc3339_parse(renewal, &time_ms) ? time_ms / 1000 : 0;
    tls->has_issuers = json_object_get(said, "trusted_cas") != NULL;
    issuers_take(&tls->issuers, said);
}

static enum survey_acl acl_of(const json_t *said)
{
    char policy[16];

    if (!json_is_true(json_object_get(said, "enabled"))) {
        return SURVEY_ACL_OFF;
    }
    reply_take_text(said, "default_policy", policy, sizeof(policy));
    return strcmp(policy, "deny") == 0 ? SURVEY_ACL_DENY : SURVEY_ACL_ALLOW;
}

static void encryption_take(struct survey_encryption *ret, const json_t *encryption)
{
    const json_t *others = json_object_get(encryption, "other_keys");
    const json_t *file = json_object_get(encryption, "key_file");

    *ret = (struct survey_encryption){
        .key = reply_take_number(encryption, "key"),
        .has_file = encryption != NULL,
        .is_file_unusable = json_is_false(json_object_get(file, "usable")),
        .is_file_world_readable = json_is_true(json_object_get(file, "world_readable")),
        .missing_key = reply_take_number(file, "missing_key"),
        .pending_key = reply_take_number(file, "pending_key"),
        .file_age_ms = reply_take_number(file, "age_ms"),
    };
    reply_take_text(encryption, "fingerprint", ret->fingerprint, sizeof(ret->fingerprint));
    for (size_t i = 0; i < json_array_size(others); i++) {
        const double number = json_number_value(json_array_get(others, i));
        const size_t used = strlen(ret->remaining);
        char name[24] = "plaintext";
        if (number > 0 && number <= UINT32_MAX) {
            (void)snprintf(name, sizeof(name), "key %u", (uint32_t)number);
        }
        (void)snprintf(ret->remaining + used, sizeof(ret->remaining) - used, "%s%s",
                       i > 0 ? ", " : "still has ", name);
    }
}

/* The ID of a cluster that is still forming may change. */
static void cluster_id_take(const json_t *status, char *ret, size_t size)
{
    reply_take_text(reply_take_number(status, "commit_index") > 0 ? status : NULL, "cluster_id",
                    ret, size);
}

static void facts_take(struct survey_row *row, const json_t *status)
{
    row->why[0] = '\0';
    reply_take_text(status, "role", row->role, sizeof(row->role));
    reply_take_text(status, "version", row->version, sizeof(row->version));
    cluster_id_take(status, row->cluster_id, sizeof(row->cluster_id));
    row->term = reply_take_number(status, "term");
    row->commit_index = reply_take_number(status, "commit_index");
    row->applied_index = reply_take_number(status, "last_applied");
    encryption_take(&row->encryption, json_object_get(status, "encryption"));
    row->differs_at = reply_take_number(status, "differs_at");
    reply_take_text(status, "not_ready_reason", row->not_ready, sizeof(row->not_ready));
    reply_take_text(status, "not_alive_reason", row->not_alive, sizeof(row->not_alive));
    row->is_disk_nearly_full = json_is_true(json_object_get(status, "disk_nearly_full"));
    row->state_size = reply_take_number(status, "state_size");
    row->max_state_size = reply_take_number(status, "max_state_size");
    reply_take_text(status, "max_state_size_member", row->max_state_size_member,
                    sizeof(row->max_state_size_member));
    row->clock_offset_ms = json_number_value(json_object_get(status, "clock_offset_ms"));
    reply_take_text(status, "clock_offset_member", row->clock_offset_member,
                    sizeof(row->clock_offset_member));
    row->acl = acl_of(json_object_get(status, "acl"));
    tls_take(&row->tls, json_object_get(status, "tls"));
}

/* Fills a row from the node's status response. If a different node responds, client-advertise is
 * misconfigured. That is reported as a failure, because showing the other node twice would hide it. */
static void status_take(struct survey_row *row, const struct client_response *response)
{
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    json_t *status = reply_parse(response);

    if (row->client_address[0] == '\0') {
        row_fail(row, "unknown", "its client address is not known");
    } else if (response->advice != NULL) {
        row_fail(row, "unreachable", response->advice);
    } else if (status == NULL) {
        row_fail(row, "unreachable",
                 response->status == 0 ? response->error : "its response is not a node status");
    } else {
        reply_take_text(status, "node", name, sizeof(name));
        if (row->name[0] == '\0') {
            snprintf(row->name, sizeof(row->name), "%s", name);
        }
        facts_take(row, status);
        if (strcmp(row->name, name) != 0) {
            row_fail(row, "unknown", "a different node responds at its address");
        }
    }
    json_decref(status);
}

static void lags_compute(struct survey *survey)
{
    uint64_t commit_index = 0;

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        if (row->why[0] == '\0' && row->commit_index > commit_index) {
            commit_index = row->commit_index;
        }
    }
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        struct survey_row *row = &survey->rows[i];
        row->lag = commit_index > row->applied_index ? commit_index - row->applied_index : 0;
    }
}

void survey_row_url(const struct survey_row *row, const char *path, char ret[SURVEY_URL_SIZE])
{
    if (row == NULL || row->route != NULL) {
        (void)snprintf(ret, SURVEY_URL_SIZE, "%s%s", row != NULL ? row->route : "", path);
    } else {
        (void)snprintf(ret, SURVEY_URL_SIZE, "%s%s%s", row->scheme, row->client_address, path);
    }
}

/* A clone has no row, because the member list leads to the original. Nor does a node of another cluster, such as a member
 * that is left over after an emptied one has founded a new cluster. */
static void stranger_take(struct survey *survey, const char *name, const json_t *status)
{
    char cluster_id[sizeof(survey->rows[0].cluster_id)];

    if (rk_bytes_equal_text(reply_bytes(status, "role"), "copy")) {
        (void)snprintf(survey->stranger, sizeof(survey->stranger),
                       "a node in --addr is a copy of %s, and rejects all requests", name);
    }
    cluster_id_take(status, cluster_id, sizeof(cluster_id));
    for (uint32_t i = 0; i < survey->rows_count && cluster_id[0] != '\0'; i++) {
        const struct survey_row *row = &survey->rows[i];
        if (row->why[0] == '\0' && row->cluster_id[0] != '\0' &&
            strcmp(row->cluster_id, cluster_id) != 0) {
            (void)snprintf(survey->stranger, sizeof(survey->stranger),
                           "%s in --addr belongs to the cluster %s, but %s belongs to %s", name,
                           cluster_id, row->name, row->cluster_id);
        }
    }
}

/* Notes which member responded at the --addr URL `route`, and fills its row if it responded only there. */
static void route_take(struct survey *survey, const char *route,
                       const struct client_response *response)
{
    json_t *status = reply_parse(response);
    const uint64_t id = reply_take_number(status, "id");
    char name[RK_NODE_NAME_SIZE_MAX + 1];

    reply_take_text(status, "node", name, sizeof(name));
    stranger_take(survey, name, status);
    for (uint32_t i = 0; i < survey->rows_count && id != 0; i++) {
        struct survey_row *row = &survey->rows[i];
        if (row->id != id || strcmp(row->name, name) != 0) {
            continue;
        }
        row->chosen = route;
        if (row->why[0] != '\0') {
            facts_take(row, status);
            row->route = route;
            reply_take_text(status, "leader", survey->leader, sizeof(survey->leader));
        }
    }
    json_decref(status);
}

static void nodes_ask(const struct nodes *chosen, struct survey *survey, const int *interrupts)
{
    static struct client_response responses[CLIENT_FETCHES_MAX];
    static char urls[CLIENT_FETCHES_MAX][SURVEY_URL_SIZE];
    const char *wanted[CLIENT_FETCHES_MAX];
    const uint32_t rows_count = survey->rows_count;
    const uint32_t count = rows_count + chosen->count;

    for (uint32_t i = 0; i < count; i++) {
        client_response_init(&responses[i]);
        if (i < rows_count) {
            survey->rows[i].route = NULL;
            survey->rows[i].chosen = NULL;
            survey_row_url(&survey->rows[i], "/v1/status/node", urls[i]);
            wanted[i] = survey->rows[i].client_address[0] != '\0' ? urls[i] : "";
        } else {
            (void)snprintf(urls[i], SURVEY_URL_SIZE, "%s/v1/status/node",
                           chosen->urls[i - rows_count]);
            wanted[i] = urls[i];
        }
    }
    survey->leader[0] = '\0';
    survey->stranger[0] = '\0';
    survey->taken_ms = rk_monotonic_ms();
    client_fetch(wanted, count, survey->timeout_ms, interrupts, responses);
    for (uint32_t i = 0; i < count; i++) {
        if (i < rows_count) {
            status_take(&survey->rows[i], &responses[i]);
        } else {
            route_take(survey, chosen->urls[i - rows_count], &responses[i]);
        }
        client_response_done(&responses[i]);
    }
    qsort(survey->rows, survey->rows_count, sizeof(survey->rows[0]), row_compare);
    lags_compute(survey);
}

/* Ranks leaders by term, because a deposed leader may still report itself as the leader. A node that has
 * never seen a term, such as an emptied member, knows least. */
static uint64_t rank(const struct survey_row *row)
{
    if (strcmp(row->role, "leader") == 0) {
        return row->term + 3;
    }
    return row->not_ready[0] == '\0' ? 2 : row->term > 0 && strcmp(row->role, "waiting") != 0;
}

void survey_url(const struct survey *survey, const char *path, char ret[SURVEY_URL_SIZE])
{
    const struct survey_row *best = NULL;

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        if (row->why[0] == '\0' && (best == NULL || rank(row) > rank(best))) {
            best = row;
        }
    }
    survey_row_url(best, path, ret);
}

static void report_take(const struct survey *survey, struct survey_row *row, const json_t *member)
{
    const json_t *age = json_object_get(member, "contact_age_ms");
    const bool is_leader = strcmp(row->name, survey->leader) == 0;

    listed_encryption_take(row, member);
    if (is_leader || (json_is_number(age) && json_number_value(age) <= (double)SURVEY_SILENT_MS)) {
        row_fail(row, is_leader ? "leader" : "follower",
                 strcmp(row->why, advice_token_needs_https) == 0
                     ? advice_token_needs_https
                     : "as reported by the leader; not reachable from this host");
    }
}

void survey_ask_leader(struct survey *survey, const int interrupts[CLIENT_INTERRUPTS_MAX])
{
    char url[SURVEY_URL_SIZE];
    struct client_response response;

    if (survey->leader[0] == '\0') {
        return;
    }
    survey_url(survey, "/v1/cluster/members?consistent", url);
    client_response_init(&response);
    client_fetch((const char *const[]){url}, 1, CLIENT_STATUS_TIMEOUT_MS, interrupts, &response);
    json_t *members = reply_parse(&response);
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        for (uint32_t j = 0; j < survey->rows_count; j++) {
            struct survey_row *row = &survey->rows[j];
            if (row->why[0] != '\0' && row->id == reply_take_number(member, "id")) {
                report_take(survey, row, member);
            }
        }
    }
    json_decref(members);
    client_response_done(&response);
}

static void addresses_take(const struct nodes *nodes, struct survey *survey)
{
    for (uint32_t i = 0; i < nodes->count; i++) {
        struct survey_row *row = &survey->rows[survey->rows_count++];
        row->scheme = nodes_scheme(nodes->urls[i]);
        (void)snprintf(row->client_address, sizeof(row->client_address), "%s",
                       nodes->urls[i] + strlen(row->scheme));
    }
}

/* Rebuilds the rows from a member list. Returns false, keeping the rows, if the response is unusable. */
static bool rows_take(const struct cli *cli, const struct client_response *response,
                      struct survey *survey)
{
    json_t *members = reply_parse(response);
    const bool is_denied = response->status == HTTP_STATUS_FORBIDDEN && response->advice != NULL;
    const bool is_taken = json_is_array(members) || is_denied;

    if (is_taken) {
        const uint32_t timeout_ms = survey->timeout_ms;
        memset(survey, 0, sizeof(*survey));
        survey->timeout_ms = timeout_ms;
        survey->denial = response->advice;
        members_take(members, &cli->nodes, response->node, survey);
    }
    if (is_taken && survey->rows_count == 0) {
        addresses_take(&cli->nodes, survey);
    }
    json_decref(members);
    return is_taken;
}

static bool begin_from(const struct cli *cli, const struct client_response *members,
                       uint32_t timeout_ms, struct survey *ret)
{
    ret->timeout_ms = timeout_ms;
    if (!rows_take(cli, members, ret)) {
        return false;
    }
    nodes_ask(&cli->nodes, ret, client_no_interrupts);
    return true;
}

bool survey_begin_from(const struct cli *cli, const struct client_response *members,
                       struct survey *ret)
{
    return begin_from(cli, members, CLIENT_STATUS_TIMEOUT_MS, ret);
}

static enum cli_exit begin(const struct cli *cli, uint32_t timeout_ms, struct survey *ret)
{
    struct call call = call_begin(cli, "GET", "/v1/cluster/members", NULL);

    (void)call_send(&call);
    return call_end(&call, begin_from(cli, &call.response, timeout_ms, ret) ? CLI_DONE
                                                                            : call_refused(&call));
}

enum cli_exit survey_begin(const struct cli *cli, struct survey *ret)
{
    return begin(cli, CLIENT_STATUS_TIMEOUT_MS, ret);
}

enum cli_exit survey_begin_thorough(const struct cli *cli, struct survey *ret)
{
    const enum cli_exit result = begin(cli, THOROUGH_TIMEOUT_MS, ret);

    if (result == CLI_DONE) {
        (void)survey_refresh(cli, client_no_interrupts, ret);
    }
    ret->timeout_ms = CLIENT_STATUS_TIMEOUT_MS; /* for later refreshes */
    return result;
}

void survey_begin_regardless(const struct cli *cli, struct survey *ret)
{
    struct call call = call_begin(cli, "GET", "/v1/cluster/members", NULL);

    memset(ret, 0, sizeof(*ret));
    client_set_deadline(rk_monotonic_ms() + THOROUGH_TIMEOUT_MS);
    (void)call_send(&call);
    client_clear_deadline();
    if (!begin_from(cli, &call.response, THOROUGH_TIMEOUT_MS, ret)) {
        addresses_take(&cli->nodes, ret);
        nodes_ask(&cli->nodes, ret, client_no_interrupts);
    }
    call_done(&call);
    for (uint32_t i = 0; i < ret->rows_count; i++) {
        if (ret->rows[i].why[0] == '\0' && strcmp(ret->rows[i].role, "leader") == 0) {
            (void)survey_refresh(cli, client_no_interrupts, ret);
            break;
        }
    }
}

bool survey_has_members(const struct survey *survey)
{
    return survey->rows_count > 0 && survey->rows[0].id != 0;
}

/* The rows are sorted by name. A node that has not joined yet has committed nothing. */
static size_t responding_members_count(const struct survey *survey)
{
    const char *previous = "";
    size_t count = 0;

    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        if (row->why[0] == '\0' && row->commit_index > 0 && strcmp(row->name, previous) != 0) {
            previous = row->name;
            count++;
        }
    }
    return count;
}

bool survey_is_complete(const struct cli *cli, const struct survey *survey)
{
    char url[SURVEY_URL_SIZE];

    if (survey_has_members(survey) || survey->rows_count == 0) {
        return survey->rows_count > 0;
    }
    survey_url(survey, "/v1/status/peers", url); /* needs no permission */
    struct call call = call_begin(cli, "GET", url, NULL);
    const size_t count = call_send(&call) ? json_array_size(call_json(&call)) : 0;
    call_done(&call);
    return count > 0 && responding_members_count(survey) >= count;
}

bool survey_refresh(const struct cli *cli, const int interrupts[CLIENT_INTERRUPTS_MAX],
                    struct survey *survey)
{
    static struct survey next;
    char url[SURVEY_URL_SIZE];

    next = *survey;
    survey_url(survey, "/v1/cluster/members", url);
    struct call call = call_begin(cli, "GET", url, NULL);
    call.request.timeout_ms = survey->timeout_ms;
    memcpy(call.request.interrupts, interrupts, sizeof(call.request.interrupts));
    (void)call_send(&call);
    (void)rows_take(cli, &call.response, &next);
    call_done(&call);
    nodes_ask(&cli->nodes, &next, interrupts);
    if (!client_rest(interrupts, 0)) {
        return false;
    }
    *survey = next;
    return true;
}
