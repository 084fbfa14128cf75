#include "api/cluster/log_event.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/app_access.h"
#include "api/attribution.h"
#include "api/timestamp.h"
#include "base/array.h"
#include "base/equal.h"
#include "base/text/typed.h"
#include "statemachine/apps/rollout.h"

enum { DETAIL_SIZE_MAX = 4 * RK_KEY_SIZE_MAX };

bool log_event_is_shown(const struct api_access *access, const struct sm_root *root,
                        const struct journal_event *event)
{
    const struct journal_action_info *info = &journal_actions[event->action];
    struct sm_app app;

    if (access == NULL) {
        return true;
    }
    const struct acl_rights *rights = &access->token.rights;
    if (!acl_resource_is_named(info->resource)) {
        return acl_allows(rights, info->resource, rk_bytes_of(NULL), ACL_READ);
    }
    /* Those who may change a setting of a prefix can also list it, whatever keys they may read. */
    if ((info->ring == JOURNAL_RING_SECRET && access_shows(access, ACL_ACL, rk_bytes_of(NULL))) ||
        (info->ring == JOURNAL_RING_QUOTA &&
         access_shows(access, ACL_OPERATOR, rk_bytes_of(NULL)))) {
        return true;
    }
    if (event->is_prefix) {
        return acl_allows_some(rights, info->resource, event->name, ACL_READ);
    }
    return acl_allows(rights, info->resource, event->name, ACL_READ) ||
           (info->resource == ACL_APP && sm_app_get(root, event->name, &app) &&
            app_access_shows(access, &app.definition));
}

/* -- details, which programs must not parse -- */

static void bytes_append(struct rk_buf *text, const char *label, struct rk_bytes bytes)
{
    if (bytes.size > 0) {
        rk_buf_append_text(text, label);
        rk_buf_append(text, bytes.data, bytes.size);
    }
}

static void cause_append(struct rk_buf *text, const struct journal_event *event)
{
    static const char *const phrases[][2] = {
        {"all", "all remaining steps skipped"},
        {"check_failed", "a check failed"},
        {"drain", "drained"},
        {"expired", "its time ran out"},
        {"host_failed", "the machine does not respond"},
        {"key_deleted", "its key was deleted"},
        {"key_expired", "its key expired"},
        {"machine_dead", "the machine is dead"},
        {"node_removed", "its node was removed"},
        {"proxy_silent", "its proxy fell silent"},
        {"refused", "connection refused"},
        {"restore", "after a restore"},
        {"session_destroyed", "its session was destroyed"},
        {"snapshot", "noticed late"},
        {"status_code", "HTTP status"},
        {"ttl_expired", "a TTL expired"},
    };
    struct rk_bytes phrase = event->cause;

    for (size_t i = 0; i < RK_COUNT_OF(phrases); i++) {
        phrase =
            rk_bytes_equal_text(event->cause, phrases[i][0]) ? rk_bytes_of(phrases[i][1]) : phrase;
    }
    bytes_append(text, text->size > 0 ? ", " : "", phrase);
    if (event->action == JOURNAL_SERVICE_DOWN && rk_bytes_equal_text(event->cause, "status_code")) {
        rk_buf_printf(text, " %" PRIu64, event->numbers[0]);
    }
}

static void settings_append(struct rk_buf *text, uint64_t fields)
{
    static const char *const names[] = {"max-size", "max-versions",  "max-age",
                                        "exclude",  "include-locks", "include-ttl"};

    for (size_t i = 0; i < RK_COUNT_OF(names); i++) {
        if ((fields & (uint64_t)SM_VERSIONS_FIELD_SIZE << i) != 0) {
            rk_buf_printf(text, "%s%s", text->size > 0 ? ", " : "", names[i]);
        }
    }
}

static void limits_append(struct rk_buf *text, const uint64_t *limits)
{
    char size[RK_SIZE_TEXT_SIZE];

    if (limits[0] != SM_QUOTA_KEPT) {
        rk_buf_printf(text, "max-size %s", limits[0] != 0 ? rk_size_text(limits[0], size) : "0");
    }
    if (limits[1] != SM_QUOTA_KEPT) {
        rk_buf_printf(text, "%smax-keys %" PRIu64, text->size > 0 ? ", " : "", limits[1]);
    }
}

/* Returns the version of the app that the event is about, or 0. */
static uint64_t version_of(const struct journal_event *event)
{
    switch ((int)event->action) {
    case JOURNAL_APP_PROMOTE:
    case JOURNAL_APP_ABORT:
    case JOURNAL_APP_ROLLBACK: /* the one that it withdrew */
    case JOURNAL_ROLLOUT_START:
    case JOURNAL_ROLLOUT_END:
        return event->numbers[0];
    case JOURNAL_APP_HOTFIX:
        return event->numbers[1];
    default:
        return 0;
    }
}

static void numbers_append(struct rk_buf *text, const struct journal_event *event)
{
    const uint64_t *numbers = event->numbers;
    char time[TIMESTAMP_SIZE];

    if (event->action == JOURNAL_APP_ROLLBACK && numbers[0] != numbers[1]) {
        rk_buf_printf(text, "from version %" PRIu64 " to %" PRIu64, numbers[0], numbers[1]);
    } else if (version_of(event) != 0) {
        rk_buf_printf(text, "version %" PRIu64, version_of(event));
    } else if (event->action == JOURNAL_APP_FREEZE && numbers[0] != 0) {
        timestamp_format(event->wall_ms + numbers[0], time);
        rk_buf_printf(text, "until %s", time);
    } else if (event->action == JOURNAL_RESTORE) {
        timestamp_format(numbers[1], time);
        rk_buf_printf(text, "backup of %s, index %" PRIu64, numbers[1] != 0 ? time : "unknown time",
                      numbers[0]);
    } else if (event->action == JOURNAL_RECOVER) {
        rk_buf_printf(text, "members dropped: %" PRIu64, numbers[0]);
    } else if (event->action == JOURNAL_LEADER_ELECTED) {
        rk_buf_printf(text, "term %" PRIu64, numbers[0]);
    } else if (event->action == JOURNAL_QUOTA_SET) {
        limits_append(text, numbers);
    } else if (journal_actions[event->action].ring == JOURNAL_RING_HISTORY) {
        settings_append(text, numbers[0]);
    }
}

static void detail_append(struct rk_buf *text, const struct journal_event *event)
{
    const enum journal_ring ring = journal_actions[event->action].ring;

    numbers_append(text, event);
    cause_append(text, event);
    if (event->action == JOURNAL_ROLLOUT_END && event->numbers[1] != SM_ROLLOUT_NO_REASON &&
        event->numbers[1] <= SM_ROLLOUT_INCONCLUSIVE) {
        rk_buf_printf(text, " (%s)",
                      sm_rollout_reason_text((enum sm_rollout_reason)event->numbers[1]));
    }
    const char *comma = text->size > 0 ? ", " : "";
    if (ring == JOURNAL_RING_BROKEN_LOCK || ring == JOURNAL_RING_LOST_LOCK) {
        /* A session's node can be the member that its client has contacted, so its name says more. */
        bytes_append(text, event->holder.size > 0 ? ", held by " : ", session of node ",
                     event->holder.size > 0 ? event->holder : event->node);
    } else if (event->node.size > 0) {
        rk_buf_printf(text, "%sinstance", comma);
        bytes_append(text, " ", event->id);
        bytes_append(text, " on ", event->node);
    } else if (event->action == JOURNAL_MEMBER_REPLACE) {
        bytes_append(text, "replaced by ", event->id);
    } else if (ring == JOURNAL_RING_MEMBERSHIP || event->action <= JOURNAL_TOKEN_DELETE) {
        bytes_append(text, comma, event->id);
    }
}

/* -- JSON -- */

static void head_render(struct rk_json *json, raft_index index, uint64_t wall_ms, const char *kind,
                        const char *action)
{
    rk_json_object_begin(json);
    rk_json_member_u64(json, "Index", index);
    attribution_time_render(json, wall_ms);
    rk_json_member_text(json, "Kind", kind);
    rk_json_member_text(json, "Action", action);
}

static void optional_render(struct rk_json *json, const char *name, struct rk_bytes text)
{
    if (text.size > 0) {
        rk_json_name(json, name);
        (void)rk_json_bytes(json, text);
    }
}

static void tail_render(struct rk_json *json, struct rk_bytes name, bool is_prefix,
                        struct rk_buf *detail, const struct sm_author *author)
{
    rk_json_member_bytes(json, "Name", "NameBytes", name);
    rk_json_member_bool(json, "Prefix", is_prefix);
    rk_json_name(json, "Detail");
    (void)rk_json_bytes(json, rk_buf_bytes(detail));
    attribution_render(json, author);
    rk_json_object_end(json);
    rk_buf_done(detail);
}

void log_event_render(struct rk_json *json, const struct api_access *access,
                      const struct journal_event *event)
{
    const struct journal_action_info *info = &journal_actions[event->action];
    struct journal_event shown = *event;
    struct rk_buf detail;

    if (event->node.size > 0 && !access_shows(access, ACL_NODE, event->node)) {
        shown.node.size = shown.id.size = 0;
    }
    if (event->holder.size > 0 &&
        (shown.node.size == 0 || !access_shows(access, ACL_SESSION, event->node))) {
        shown.holder.size = 0;
    }
    head_render(json, event->place.index, event->wall_ms, journal_kinds[info->ring], info->text);
    optional_render(json, "Cause", shown.cause);
    optional_render(json, "Node", shown.node);
    optional_render(json, "ID", shown.id);
    if (version_of(event) != 0) {
        rk_json_member_u64(json, "Version", version_of(event));
    }
    rk_buf_init(&detail, DETAIL_SIZE_MAX);
    detail_append(&detail, &shown);
    tail_render(json, event->name, event->is_prefix, &detail, &event->author);
}

void log_change_render(struct rk_json *json, const struct sm_change *change)
{
    char action[32];
    struct rk_buf detail;

    (void)snprintf(action, sizeof(action), "key-%s", attribution_cause_text(change->cause));
    head_render(json, change->index, change->wall_ms, LOG_KIND_OF_KEYS, action);
    rk_buf_init(&detail, DETAIL_SIZE_MAX);
    if (change->is_unrecorded) {
        rk_buf_append_text(&detail, "too many keys for the history, ");
    } else {
        rk_json_member_u64(json, "Keys", change->keys_count);
    }
    if (change->cause == SM_CAUSE_RENAME && change->keys_count == 2) {
        bytes_append(&detail, "from ", change->deleted_key);
        bytes_append(&detail, " to ", change->written_key);
        rk_buf_append_text(&detail, ", ");
    } else if (change->keys_count > 1 && !change->is_unrecorded) {
        rk_buf_printf(&detail, "%" PRIu64 " keys, ", change->keys_count);
    }
    if (change->index != 0) {
        rk_buf_printf(&detail, "index %" PRIu64, change->index);
    } else {
        rk_buf_append_text(&detail, "from a restored backup");
    }
    tail_render(json, change->name, change->is_prefix, &detail, &change->author);
}
