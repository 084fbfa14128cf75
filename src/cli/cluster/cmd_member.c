/* raftkv member: list, add, promote, update, remove, replace. The leader adds a learner and answers; that it
 * has caught up and votes shows in the list of members, which is therefore asked for again and
 * again. */
#include <string.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/net/peer_refusal.h"
#include "base/text/json_write.h"
#include "cli/call.h"
#include "cli/cluster/exposure.h"
#include "cli/cluster/member_access.h"
#include "cli/output.h"
#include "cli/progress.h"
#include "cli/reply.h"

enum {
    COLUMNS = 6,
    MEMBERS_MAX = 32,
    CELL_SIZE = RK_ADDRESS_SIZE_MAX + 1,
    NOTE_SIZE = 256,
    BODY_SIZE_MAX = 64 * 1024,
    LOOK_PAUSE_MS = 200,
    LOOK_TIMEOUT_MS = 5000,
    ANSWER_MIN_MS = 2000,
};

/* Warns about the members in the response of `listing`. `newcomer` is a member's ID, or 0. */
static void exposure_report(const struct call *listing, uint64_t newcomer)
{
    static struct survey survey;

    if (survey_begin_from(listing->cli, &listing->response, &survey)) {
        exposure_warn(listing->cli, &survey, newcomer);
    }
}

/* For a change that does not wait for its member. The change has succeeded even if the listing fails, so this gives up early
 * and prints no error. */
static void exposure_check(const struct cli *cli, uint64_t newcomer)
{
    struct call call = call_begin(cli, "GET", "/v1/cluster/members?consistent", NULL);

    client_set_deadline(rk_monotonic_ms() + ANSWER_MIN_MS);
    const bool is_listed = call_send(&call);
    client_clear_deadline();
    if (is_listed) {
        exposure_report(&call, newcomer);
    }
    call_done(&call);
}

/* -- list -- */

static void row_take(const json_t *member, char row[COLUMNS][CELL_SIZE])
{
    static const char *const names[] = {"name", "role", "peer_address", "client_address",
                                        "progress"};
    static const uint32_t columns[] = {0, 2, 3, 4, 5};

    for (uint32_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        char *cell = row[columns[i]];
        reply_take_text(member, names[i], cell, CELL_SIZE);
        if (*cell == '\0') {
            memcpy(cell, "-", 2);
        }
    }
    snprintf(row[1], CELL_SIZE, "%llu", (unsigned long long)reply_take_number(member, "id"));
}

static enum cli_exit table_print(const struct cli *cli, const json_t *members)
{
    static char rows[MEMBERS_MAX + 1][COLUMNS][CELL_SIZE] = {
        {"NODE", "ID", "ROLE", "PEER ADDRESS", "CLIENT ADDRESS", "PROGRESS"}};
    static const char *cells[(MEMBERS_MAX + 1) * COLUMNS];
    uint32_t rows_count = 1;
    struct rk_buf buf;

    for (size_t i = 0; i < json_array_size(members) && rows_count <= MEMBERS_MAX; i++) {
        row_take(json_array_get(members, i), rows[rows_count++]);
    }
    for (uint32_t i = 0; i < rows_count * COLUMNS; i++) {
        cells[i] = rows[i / COLUMNS][i % COLUMNS];
    }
    rk_buf_init(&buf, 1 << 20);
    output_table(&buf, cells, rows_count, COLUMNS);
    output_bytes(cli->out, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
    return CLI_DONE;
}

enum cli_exit cmd_member_list(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/cluster/members", NULL);

    if (!args_has(args, ARGS_STALE)) {
        url_query(&call.url, "consistent");
    }
    (void)call_send(&call);
    call.response.outcome = CLIENT_OUTCOME_NONE; /* no write was asked for */
    const json_t *members = call_json(&call);
    if (json_array_size(members) > 0) {
        exposure_report(&call, 0);
    }
    return call_end(&call,
                    json_is_array(members) ? call_print(&call, table_print) : call_refused(&call));
}

/* -- waiting for the vote -- */

struct watch {
    const struct cli *cli;
    const char *what; /* the command */
    bool is_quiet;
    uint64_t deadline_ms; /* monotonic */
    uint64_t timeout_ms;
    uint64_t id; /* of the newcomer: in a replacement two members may have one name */
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    char note[NOTE_SIZE]; /* what was last seen */
    struct progress progress;
};

enum standing { STANDING_LEARNS, STANDING_VOTES, STANDING_GONE, STANDING_DENIED };

static uint64_t left_ms(const struct watch *watch)
{
    const uint64_t now_ms = rk_monotonic_ms();

    return now_ms < watch->deadline_ms ? watch->deadline_ms - now_ms : 0;
}

/* One line a change. */
static void watch_note(struct watch *watch, const char *note)
{
    if (strncmp(watch->note, note, sizeof(watch->note) - 1) == 0) {
        return;
    }
    snprintf(watch->note, sizeof(watch->note), "%s", note);
    if (!watch->is_quiet) {
        progress_end(&watch->progress);
        fprintf(watch->cli->out, "%s\n", watch->note);
        fflush(watch->cli->out);
    }
}

/* A leader that has just been elected, or a node that is cut off, says no for a while. */
static enum standing watch_refused(struct watch *watch, const struct client_response *response)
{
    struct rk_bytes words = rk_buf_bytes(&response->body);
    struct rk_buf buf;

    if (response->is_denied) {
        progress_end(&watch->progress);
        (void)cli_refused(watch->cli, "the member was added, but its progress cannot be read",
                          response);
        return STANDING_DENIED;
    }
    rk_buf_init(&buf, (size_t)OUTPUT_ESCAPE_SIZE * NOTE_SIZE);
    rk_buf_append_text(&buf, "waiting: ");
    if (response->status == 0) {
        rk_buf_append_text(&buf, response->error);
    } else {
        words.size = words.size > NOTE_SIZE / 2 ? NOTE_SIZE / 2 : words.size;
        rk_buf_append_u64(&buf, response->status);
        rk_buf_append_byte(&buf, ' ');
        output_append_safe(&buf, words);
    }
    rk_buf_append_byte(&buf, '\0');
    watch_note(watch, (const char *)buf.data);
    rk_buf_done(&buf);
    return STANDING_LEARNS;
}

/* A snapshot comes first where the log is too short, and has a rate of its own. False: there is no terminal. */
static bool learner_show(struct watch *watch, const json_t *member)
{
    const uint64_t size = reply_take_number(member, "snapshot_size");
    struct progress *progress = &watch->progress;

    if (progress->what == NULL || (progress->unit == NULL) != (size > 0)) {
        progress_begin(progress, watch->cli->err, size > 0 ? "snapshot" : "log",
                       size > 0 ? NULL : "entries", 0);
    }
    progress->total = size > 0 ? size : reply_take_number(member, "last_index");
    progress_show(progress, reply_take_number(member, size > 0 ? "snapshot_sent" : "match_index"));
    return progress->is_shown;
}

/* A node that is up refuses the leader for a moment, until it has learned its ID. Any other refusal lasts. */
static void newcomer_describe(const struct watch *watch, const json_t *member, char ret[NOTE_SIZE])
{
    char failure[NOTE_SIZE / 2];

    reply_take_text(member, "failure", failure, sizeof(failure));
    const enum peer_refusal refusal = peer_refusal_of(failure);
    if (refusal == PEER_REFUSAL_OTHER_CLUSTER) {
        snprintf(ret, NOTE_SIZE,
                 "%s is running, but belongs to another cluster; restart it with a new data-dir, "
                 "and with join in "
                 "place of initial-cluster",
                 watch->name);
    } else if (refusal != PEER_REFUSAL_NONE && refusal != PEER_REFUSAL_NOT_MEMBER) {
        snprintf(ret, NOTE_SIZE, "%s is running, but %s", watch->name, failure);
    } else {
        snprintf(ret, NOTE_SIZE, "waiting for %s to come up", watch->name);
    }
}

static enum standing learner_note(struct watch *watch, const json_t *member)
{
    char progress[NOTE_SIZE];

    if (json_object_get(member, "failure_code") != NULL) {
        reply_take_text(member, "failure", progress, sizeof(progress));
        progress_end(&watch->progress);
        cli_note(watch->cli,
                 "%s cannot join: %s. It then joins by itself; to give up, run `raftkv member "
                 "remove %llu`",
                 watch->name, progress, (unsigned long long)watch->id);
        return STANDING_DENIED;
    }
    reply_take_text(member, "progress", progress, sizeof(progress));
    if (!json_is_true(json_object_get(member, "seen"))) {
        newcomer_describe(watch, member, progress);
    } else if (progress[0] == '\0') {
        snprintf(progress, sizeof(progress), "waiting for the leader to hear from %s", watch->name);
    } else if (strstr(progress, "too slow") == NULL && learner_show(watch, member)) {
        memcpy(watch->note, progress, sizeof(watch->note)); /* so it gets no line of its own */
    }
    watch_note(watch, progress);
    return STANDING_LEARNS;
}

/* It votes when it is a voter and whom it replaces is out: a joint configuration is left. */
static enum standing watch_judge(struct watch *watch, const json_t *members)
{
    enum standing standing = STANDING_GONE;
    bool is_joint = false;
    char role[16];

    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        reply_take_text(member, "role", role, sizeof(role));
        is_joint = is_joint || strcmp(role, "leaving") == 0 ||
                   json_is_true(json_object_get(member, "changing"));
        if (reply_take_number(member, "id") == watch->id) {
            standing = strcmp(role, "voter") == 0 ? STANDING_VOTES : learner_note(watch, member);
        }
    }
    return standing == STANDING_VOTES && is_joint ? STANDING_LEARNS : standing;
}

/* A request that got only the last moment of --timeout would read as a node that does not answer. */
static void request_limit(const struct watch *watch)
{
    client_set_deadline(left_ms(watch) < ANSWER_MIN_MS ? rk_monotonic_ms() + ANSWER_MIN_MS
                                                       : watch->deadline_ms);
}

static enum standing watch_look(struct watch *watch)
{
    struct call call = call_begin(watch->cli, "GET", "/v1/cluster/members?consistent", NULL);

    call.request.timeout_ms = LOOK_TIMEOUT_MS;
    request_limit(watch);
    (void)call_send(&call);
    client_clear_deadline();
    const json_t *members = call_json(&call);
    const enum standing standing =
        json_is_array(members) ? watch_judge(watch, members) : watch_refused(watch, &call.response);
    if (standing == STANDING_VOTES) {
        progress_end(&watch->progress);
        exposure_report(&call, watch->id);
    }
    call_done(&call);
    return standing;
}

static enum cli_exit watch_run(struct watch *watch)
{
    enum standing standing = watch_look(watch);

    while (standing == STANDING_LEARNS && left_ms(watch) > 0) {
        client_pause(LOOK_PAUSE_MS);
        standing = watch_look(watch);
    }
    progress_end(&watch->progress);
    if (standing == STANDING_DENIED) {
        return CLI_REFUSED;
    }
    if (standing == STANDING_GONE) {
        fprintf(watch->cli->err, "raftkv: %s: %s was removed before it became a voter\n",
                watch->what, watch->name);
        return CLI_REFUSED;
    }
    if (standing == STANDING_LEARNS) {
        fprintf(watch->cli->err,
                "raftkv: %s: %s is not yet a voter after %llu ms (%s); the change continues in the "
                "background, see `raftkv member list`\n",
                watch->what, watch->name, (unsigned long long)watch->timeout_ms, watch->note);
        exposure_check(watch->cli, watch->id);
        return CLI_REFUSED;
    }
    if (!watch->is_quiet) {
        fprintf(watch->cli->out, "%s votes\n", watch->name);
    }
    return CLI_DONE;
}

/* Who the newcomer is, as the answer to its addition says. */
static enum cli_exit newcomer_take(struct watch *watch, const json_t *answer)
{
    const json_t *member = json_array_get(json_object_get(answer, "members"), 0);

    watch->id = reply_take_number(member, "id");
    reply_take_text(member, "name", watch->name, sizeof(watch->name));
    if (watch->id == 0) {
        fprintf(watch->cli->err, "raftkv: %s: the response does not name the new member\n",
                watch->what);
        return CLI_REFUSED;
    }
    return CLI_DONE;
}

/* Sends the change and, without --learner, waits until the new member votes. */
static enum cli_exit newcomer_run(struct call call, const struct args *args)
{
    const struct cli *cli = call.cli;
    const uint64_t timeout_ms = args->timeout_ms;
    struct watch watch = {.cli = cli,
                          .what = call.what,
                          .is_quiet = args->json,
                          .timeout_ms = timeout_ms,
                          .deadline_ms = rk_monotonic_ms() + timeout_ms};

    request_limit(&watch);
    enum cli_exit result = call_require(&call);
    client_clear_deadline();
    if (result == CLI_DONE) {
        result = newcomer_take(&watch, call_json(&call));
    }
    if (result == CLI_DONE && args_has(args, ARGS_LEARNER)) {
        exposure_check(cli, watch.id);
    } else if (result == CLI_DONE) {
        result = watch_run(&watch);
    }
    return call_end(&call, result == CLI_DONE ? call_print(&call, NULL) : result);
}

/* -- changes -- */

struct change {
    const char *fields[4][2]; /* names and values of the body, up to the first NULL name */
    bool has_learner_field;
    bool adds_member;
};

static void body_write(const struct args *args, const struct change *change, struct rk_buf *body)
{
    struct rk_json json;

    rk_json_init(&json, body, false);
    rk_json_object_begin(&json);
    for (size_t i = 0; change->fields[i][0] != NULL; i++) {
        rk_json_member_text(&json, change->fields[i][0], change->fields[i][1]);
    }
    if (change->has_learner_field) {
        rk_json_member_bool(&json, "learner", args_has(args, ARGS_LEARNER));
    }
    rk_json_object_end(&json);
}

static enum cli_exit change_run(struct call call, const struct args *args,
                                const struct change *change)
{
    enum cli_exit result = CLI_USAGE;
    bool has_empty = false;
    struct rk_buf body;

    for (uint32_t i = 2; i < args->words_count; i++) {
        has_empty = has_empty || args->words[i][0] == '\0';
    }
    rk_buf_init(&body, BODY_SIZE_MAX);
    if (change->fields[0][0] != NULL) {
        body_write(args, change, &body);
    }
    call.request.body = rk_buf_bytes(&body);
    if (has_empty || rk_buf_status(&body) != RK_OK) {
        fprintf(call.cli->err, "raftkv: %s: a name or address is %s\n", call.what,
                has_empty ? "empty" : "too long");
        call_done(&call);
    } else {
        result = change->adds_member ? newcomer_run(call, args) : call_run(call, NULL);
    }
    rk_buf_done(&body);
    return result;
}

enum cli_exit cmd_member_add(struct cli *cli, const struct args *args)
{
    const struct change change = {
        .fields = {{"name", args->words[2]}, {"peer_address", args->words[3]}},
        .has_learner_field = true,
        .adds_member = true};

    return change_run(call_begin(cli, "POST", "/v1/cluster/members", NULL), args, &change);
}

enum cli_exit cmd_member_replace(struct cli *cli, const struct args *args)
{
    const struct change change = {.fields = {{"old", args->words[2]},
                                             {"name", args->words[3]},
                                             {"peer_address", args->words[4]}},
                                  .adds_member = true};

    return change_run(call_begin(cli, "POST", "/v1/cluster/members/replace", NULL), args, &change);
}

enum cli_exit cmd_member_promote(struct cli *cli, const struct args *args)
{
    const struct change change = {.fields = {{"role", "voter"}}};
    const enum cli_exit result =
        change_run(call_begin(cli, "PATCH", "/v1/cluster/members/", args->words[2]), args, &change);

    if (result == CLI_DONE) {
        exposure_check(cli, 0);
    }
    return result;
}

enum cli_exit cmd_member_update(struct cli *cli, const struct args *args)
{
    const struct change change = {.fields = {{"peer_address", args->words[3]}}};

    return change_run(call_begin(cli, "PATCH", "/v1/cluster/members/", args->words[2]), args,
                      &change);
}

enum cli_exit cmd_member_repair(struct cli *cli, const struct args *args)
{
    const struct change change = {.fields = {{"name", args->words[2]}}};

    return change_run(call_begin(cli, "POST", "/v1/cluster/members/repair", NULL), args, &change);
}

enum cli_exit cmd_member_remove(struct cli *cli, const struct args *args)
{
    const struct change change = {.adds_member = false};
    const struct member_access access = member_access_find(cli, args->words[2]);
    const enum cli_exit result = change_run(
        call_begin(cli, "DELETE", "/v1/cluster/members/", args->words[2]), args, &change);

    if (result == CLI_DONE) {
        member_access_revoke(cli, &access);
    }
    json_decref(access.tokens);
    return result;
}
