/* The record lists the settings in order: u8 state, u8 flags, u32 change, u32 group, u64 digest, u32 size, path.
 *
 * Without new writes the attempts end: each failure sets a flag of the oldest change or holds that change back, and a
 * change that was set aside returns only after a later one has been decided. */
#include "apps/held.h"

#include "apps/json.h"
#include "apps/order.h"
#include "base/codec.h"
#include "base/equal.h"
#include "statemachine/apps/rollout.h"

/* Stored values. The states from WAITING on are held back. */
enum state {
    TRYING,
    JOINED,  /* its group has failed, and is being tried with a later change */
    WAITING, /* it was set aside, perhaps wrongly, and is tried when the later changes are decided */
    SUSPECT, /* it failed together with later changes, and is to blame if they pass without it */
    FAILED,
    WITHDRAWN,
    INVALID,   /* it violates the schema while others are held, and is reconsidered at each merge */
    INHERITED, /* a predecessor holds it back */
};
enum { FAILED_WITH_GROUP = 1, FAILED_WITHOUT_GROUP = 2, HAS_WAITED = 4, FLAGS_MAX = 7 };
enum { STORED_IS_PROMOTED = 8 }; /* added to the stored flags */

struct setting {
    enum state state;
    uint8_t flags;
    uint32_t change; /* the same for settings that one merge found changed; higher is later */
    uint32_t group;  /* the same for settings that failed together; higher is later; 0: none */
    uint64_t digest; /* of its value in the keys */
    /* Of its value in a version that has just been withdrawn, or 0; not stored. Deferred writes may have restored that value. */
    uint64_t withdrawn_digest;
    bool is_promoted;
    bool is_marked;   /* by app_held_mark_inherited(); not stored */
    bool was_invalid; /* before this merge; not stored */
};

static struct setting *setting_at(const struct app_held *held, size_t place)
{
    return held->settings.at[place].item;
}

static bool has_any(const struct app_held *held, enum state state, uint8_t flags)
{
    for (size_t i = 0; i < held->settings.count; i++) {
        if (setting_at(held, i)->state == state && (setting_at(held, i)->flags & flags) == flags) {
            return true;
        }
    }
    return false;
}

static void move_all(struct app_held *held, enum state from, enum state to)
{
    for (size_t i = 0; i < held->settings.count; i++) {
        if (setting_at(held, i)->state == from) {
            setting_at(held, i)->state = to;
        }
    }
}

static uint32_t next_number(const struct app_held *held)
{
    uint32_t last = 0;

    for (size_t i = 0; i < held->settings.count; i++) {
        const struct setting *it = setting_at(held, i);
        last = it->change > last ? it->change : last;
        last = it->group > last ? it->group : last;
    }
    return last + 1;
}

/* -- verdicts -- */

/* Returns whether the group has members. */
static bool group_join(struct app_held *held, uint32_t group)
{
    bool has_members = false;

    for (size_t i = 0; i < held->settings.count; i++) {
        struct setting *it = setting_at(held, i);
        if (it->state == FAILED && it->group == group) {
            it->state = JOINED;
            has_members = true;
        }
    }
    return has_members;
}

static uint32_t latest_group(const struct app_held *held)
{
    uint32_t group = 0;

    for (size_t i = 0; i < held->settings.count; i++) {
        const struct setting *it = setting_at(held, i);
        group = it->state == FAILED && it->group > group ? it->group : group;
    }
    return group;
}

/* Holds one change back. The later ones have failed with it, so they are now tried without it. */
static void change_set_aside(struct app_held *held, struct setting oldest)
{
    const uint32_t group = oldest.group != 0 ? oldest.group : next_number(held);

    for (size_t i = 0; i < held->settings.count; i++) {
        struct setting *it = setting_at(held, i);
        if (it->state == TRYING && it->change == oldest.change) {
            it->state = SUSPECT;
            it->group = group;
        } else if (it->state == TRYING) {
            it->flags = FAILED_WITH_GROUP;
        }
    }
}

/* The oldest change decides what is next, because a key that keeps changing is always new. */
static void attempt_fail(struct app_held *held)
{
    const bool had_group = has_any(held, JOINED, 0);
    const struct setting *oldest = NULL;

    move_all(held, had_group ? JOINED : SUSPECT, had_group ? FAILED : WAITING);
    for (size_t i = 0; i < held->settings.count; i++) {
        struct setting *it = setting_at(held, i);
        if (it->state == TRYING) {
            it->flags |= had_group ? FAILED_WITH_GROUP : FAILED_WITHOUT_GROUP;
            if (oldest == NULL || it->change < oldest->change ||
                (it->change == oldest->change && it->group > oldest->group)) {
                oldest = it;
            }
        }
    }
    if (oldest == NULL || (oldest->flags & FAILED_WITHOUT_GROUP) == 0) {
        return;
    }
    if ((oldest->flags & FAILED_WITH_GROUP) != 0 ||
        !(group_join(held, oldest->group) || group_join(held, latest_group(held)))) {
        change_set_aside(held, *oldest);
    }
}

/* Once nothing else is being tried, the oldest waiting change has its turn. It has already failed with the later changes, but
 * may need one that waited before it. */
static void waiting_resume(struct app_held *held)
{
    uint32_t change = UINT32_MAX;

    if (!held->has_policy || has_any(held, TRYING, 0) || has_any(held, JOINED, 0)) {
        return;
    }
    const uint8_t flags = HAS_WAITED | (has_any(held, FAILED, HAS_WAITED) ? 0 : FAILED_WITH_GROUP);
    move_all(held, SUSPECT, FAILED);
    for (size_t i = 0; i < held->settings.count; i++) {
        const struct setting *it = setting_at(held, i);
        change = it->state == WAITING && it->change < change ? it->change : change;
    }
    for (size_t i = 0; i < held->settings.count; i++) {
        struct setting *it = setting_at(held, i);
        if (it->state == WAITING && it->change == change) {
            it->state = TRYING;
            it->flags = flags;
            it->group = 0;
            it->was_invalid = false;
        }
    }
}

/* Returns whether the attempt had marked settings. */
static bool marked_remove(struct app_held *held)
{
    struct setting *member = NULL; /* of the joined group */
    bool had_evidence = false;
    bool had_any = false;

    for (size_t i = 0; i < held->settings.count; i++) {
        struct setting *it = setting_at(held, i);
        had_any |= it->is_marked && it->state < WAITING;
        if (it->is_marked && it->state == JOINED) {
            it->state = FAILED;
            member = it;
        } else if (it->is_marked && it->state == TRYING) {
            had_evidence |= it->flags != 0;
            it->flags = 0;
            it->state = INHERITED;
        }
    }
    if (had_evidence) { /* the removed value may have been the bad one */
        move_all(held, SUSPECT, WAITING);
    }
    /* If nothing is left of the group, the attempt with it would only repeat the one that has failed without it. */
    if (member != NULL && !has_any(held, JOINED, 0) &&
        has_any(held, TRYING, FAILED_WITHOUT_GROUP)) {
        member->state = JOINED;
        attempt_fail(held);
    }
    return had_any;
}

/* Takes the marked settings out of the attempt, which may give a waiting change its turn. */
static void marked_exclude(struct app_held *held)
{
    while (marked_remove(held)) {
        waiting_resume(held);
    }
}

/* No attempt may start by itself after an operator has stopped one. */
static void attempt_withdraw(struct app_held *held)
{
    move_all(held, TRYING, WITHDRAWN);
    move_all(held, JOINED, WITHDRAWN);
    move_all(held, WAITING, FAILED);
}

/* Holds back the settings that were invalid before, or with `is_latest` the latest change. Returns whether there are any. */
static bool invalid_mark(struct app_held *held, bool is_latest)
{
    uint32_t latest = 0;
    bool has_marked = false;

    for (size_t i = 0; i < held->settings.count; i++) {
        const struct setting *it = setting_at(held, i);
        latest = it->state == TRYING && it->change > latest ? it->change : latest;
    }
    for (size_t i = 0; i < held->settings.count; i++) {
        struct setting *it = setting_at(held, i);
        if (it->state == TRYING && (is_latest ? it->change == latest : it->was_invalid)) {
            it->state = INVALID;
            has_marked = true;
        }
    }
    return has_marked;
}

bool app_held_skip(struct app_held *held)
{
    const bool has_choice =
        has_any(held, JOINED, 0) ||
        (has_any(held, TRYING, 0) &&
         (latest_group(held) != 0 || has_any(held, SUSPECT, 0) || has_any(held, WAITING, 0)));

    if (invalid_mark(held, false)) {
        return true;
    }
    if (held->has_policy && has_choice) {
        attempt_fail(held);
    } else if (!invalid_mark(held, true)) {
        return false;
    }
    waiting_resume(held);
    marked_exclude(held);
    return true;
}

/* -- the record -- */

/* Returns false at the end of the record. */
static bool setting_read(struct rk_reader *in, struct setting *ret, struct rk_bytes *ret_path)
{
    *ret = (struct setting){.state = (enum state)rk_read_u8(in, 0, INHERITED)};
    const uint8_t flags = rk_read_u8(in, 0, FLAGS_MAX | STORED_IS_PROMOTED);
    ret->flags = flags & FLAGS_MAX;
    ret->is_promoted = (flags & STORED_IS_PROMOTED) != 0;
    ret->change = rk_read_u32(in, 0, UINT32_MAX);
    ret->group = rk_read_u32(in, 0, UINT32_MAX);
    ret->digest = rk_read_u64(in, 0, UINT64_MAX);
    *ret_path = rk_read_bytes(in, rk_read_u32(in, 1, SM_APP_HOLD_SIZE_MAX));
    return !in->has_failed;
}

static bool record_has(struct rk_bytes record, enum state first, enum state last)
{
    struct rk_reader in = {.rest = record};
    struct rk_bytes path;
    struct setting it;

    while (setting_read(&in, &it, &path)) {
        if (it.state >= first && it.state <= last) {
            return true;
        }
    }
    return false;
}

bool app_held_has_failure(struct rk_bytes record)
{
    return record_has(record, JOINED, FAILED);
}

bool app_held_is_only_inherited(const struct sm_app *app)
{
    return app->hold.inherits && app->unpromoted_number == 0 &&
           !record_has(app->hold.record, JOINED, WITHDRAWN);
}

static void record_read(struct rk_bytes record, struct app_paths *ret)
{
    struct rk_reader in = {.rest = record};
    struct rk_bytes path;
    struct setting it;

    app_paths_init(ret);
    while (setting_read(&in, &it, &path)) {
        app_paths_add(ret, path, &it, sizeof(it));
    }
}

/* Omits the untried changes up to this one. They are found again in the pending version, as one oldest change. */
static bool record_write(const struct app_held *held, uint32_t omitted_change,
                         struct rk_buf *record)
{
    rk_buf_reset(record);
    for (size_t i = 0; i < held->settings.count; i++) {
        const struct rk_bytes path = held->settings.at[i].path;
        const struct setting *it = setting_at(held, i);
        if (it->state != TRYING || it->flags != 0 || it->group != 0 ||
            it->change > omitted_change || (it->is_promoted && omitted_change == 0)) {
            rk_buf_append_byte(record, (uint8_t)it->state);
            rk_buf_append_byte(record,
                               (uint8_t)(it->flags | (it->is_promoted ? STORED_IS_PROMOTED : 0)));
            rk_write_u32(record, it->change);
            rk_write_u32(record, it->group);
            rk_write_u64(record, it->digest);
            rk_write_u32(record, path.size);
            rk_buf_append(record, path.data, path.size);
        }
    }
    return !record->overflowed;
}

bool app_held_encode(const struct app_held *held, struct rk_buf *record)
{
    bool is_one_change = true;

    for (size_t i = 0; i < held->settings.count; i++) {
        const struct setting *it = setting_at(held, i);
        is_one_change &= it->state == TRYING && it->group == 0 && !it->is_promoted &&
                         it->change == setting_at(held, 0)->change;
    }
    return (held->has_policy && !is_one_change && record_write(held, 0, record)) ||
           record_write(held, UINT32_MAX, record);
}

/* Adds the settings in which the pending version differs, unless the record knows better what the keys hold. */
static void pending_add(struct app_held *held, struct rk_bytes text,
                        const struct app_paths *recorded, bool is_withdrawn)
{
    struct document *pending = app_json_parse(text);
    struct app_paths changed;

    if (pending == NULL) {
        return;
    }
    app_paths_compare(held->stable, document_root(pending), &changed);
    app_order_compare(held->stable, document_root(pending), recorded, &changed);
    for (size_t i = 0; i < changed.count; i++) {
        const struct rk_bytes path = changed.at[i].path;
        const struct app_path *known = app_paths_find(recorded, path);
        if (known == NULL) {
            const struct setting it = {
                .digest = app_setting_digest(held->stable, document_root(pending), path)};
            app_paths_add(&held->settings, path, &it, sizeof(it));
        } else if (is_withdrawn) {
            struct setting *it = known->item;
            it->state = WITHDRAWN;
            it->withdrawn_digest = app_setting_digest(held->stable, document_root(pending), path);
            if (app_setting_has_digest(held->stable, path, it->digest)) {
                it->digest = it->withdrawn_digest;
            }
        }
    }
    app_paths_done(&changed);
    document_free(pending);
}

void app_held_open(const struct sm_root *root, const struct sm_app *app,
                   const struct document_node *stable, struct app_held *ret)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);
    const bool has_policy = sm_app_has_policy(&app->definition);
    const bool has_ended = app->unpromoted_number != 0 && !sm_rollout_is_active(&rollout);
    const bool has_failed =
        has_policy && rollout.state == SM_ROLLOUT_FAILED && rollout.steps.count > 0;
    struct sm_app_version pending;
    struct app_paths recorded;

    *ret = (struct app_held){.stable = stable,
                             .has_policy = has_policy,
                             .root = root,
                             .name = app->definition.name,
                             .follows_rollback = has_ended &&
                                                 rollout.state == SM_ROLLOUT_ROLLED_BACK &&
                                                 !sm_app_hold_is_empty(&app->hold)};
    app_paths_init(&ret->settings);
    record_read(app->hold.record, &recorded);
    if (sm_app_version_get(root, app->definition.name, app->unpromoted_number, &pending)) {
        pending_add(ret, pending.document, &recorded, has_ended && !has_failed);
    }
    for (size_t i = 0; i < recorded.count; i++) {
        const struct setting *it = recorded.at[i].item;
        if (!app_setting_has_digest(stable, recorded.at[i].path, it->digest)) {
            app_paths_add(&ret->settings, recorded.at[i].path, it, sizeof(*it));
        }
    }
    app_paths_done(&recorded);
    app_paths_sort(&ret->settings);
    if (has_ended) {
        (has_failed ? attempt_fail : attempt_withdraw)(ret);
    }
    waiting_resume(ret);
}

void app_held_close(struct app_held *held)
{
    app_paths_done(&held->settings);
}

/* -- changes of the keys -- */

/* A value of the failed attempt was replaced, and may have been the bad one. A suspect is excused only once, or a key that
 * keeps changing would bring it back for ever. */
static void blame_reconsider(struct app_held *held)
{
    for (size_t i = 0; i < held->settings.count; i++) {
        struct setting *it = setting_at(held, i);
        if (it->state == SUSPECT && (it->flags & HAS_WAITED) == 0) {
            it->state = WAITING;
        } else if (it->state == TRYING) {
            it->flags &= (uint8_t)~FAILED_WITHOUT_GROUP;
        }
    }
}

/* Revises the plan for the settings that have changed again, and initializes *ret with the others. */
static void changes_notice(struct app_held *held, const struct document_node *keys,
                           struct app_paths *ret)
{
    const bool is_second_attempt = has_any(held, TRYING, FAILED_WITHOUT_GROUP);
    bool has_same_cause = false;
    bool has_new_evidence = false;
    bool *has_changed = arena_alloc(&held->settings.arena, held->settings.count + 1);

    for (size_t i = 0; i < held->settings.count; i++) {
        const struct setting *it = setting_at(held, i);
        const uint8_t flags = it->state == TRYING ? it->flags : 0;
        const struct rk_bytes path = held->settings.at[i].path;
        has_changed[i] = !app_setting_has_digest(keys, path, it->digest) &&
                         (it->withdrawn_digest == 0 ||
                          !app_setting_has_digest(keys, path, it->withdrawn_digest));
        has_same_cause |= (flags & FAILED_WITHOUT_GROUP) != 0 && !has_changed[i];
        has_new_evidence |= (flags != 0 || it->state == SUSPECT) && has_changed[i];
    }
    if (is_second_attempt && !has_same_cause) {
        move_all(held, JOINED, FAILED); /* the change that might have needed the group is gone */
    }
    for (size_t i = 0; held->has_policy && i < held->settings.count; i++) {
        if (has_changed[i] && setting_at(held, i)->state == FAILED) {
            (void)group_join(held, setting_at(held, i)->group);
        }
    }
    if (has_new_evidence) {
        blame_reconsider(held);
    }
    app_paths_init(ret);
    for (size_t i = 0; i < held->settings.count; i++) {
        if (!has_changed[i]) {
            app_paths_add(ret, held->settings.at[i].path, setting_at(held, i),
                          sizeof(struct setting));
        }
    }
}

/* A deferred write may have returned a setting to the value of the version that a rollback has withdrawn since. Neither the record
 * nor the pending version shows that, so the setting looks like a later change. */
static void withdrawn_values_hold(struct app_held *held, uint32_t change)
{
    struct sm_app_version version = {.number = UINT64_MAX};

    while (sm_app_version_before(held->root, held->name, version.number, &version)) {
        struct document *withdrawn =
            version.standing == SM_APP_WITHDRAWN ? app_json_parse(version.document) : NULL;
        for (size_t i = 0; withdrawn != NULL && i < held->settings.count; i++) {
            struct setting *it = setting_at(held, i);
            if (it->change == change &&
                app_setting_has_digest(document_root(withdrawn), held->settings.at[i].path,
                                       it->digest)) {
                it->state = WITHDRAWN;
            }
        }
        document_free(withdrawn);
    }
}

void app_held_follow(struct app_held *held, const struct document_node *keys)
{
    const uint32_t change = next_number(held);
    struct app_paths unchanged;
    struct app_paths different;
    struct app_paths settings;

    changes_notice(held, keys, &unchanged);
    app_paths_compare(held->stable, keys, &different);
    app_order_compare(held->stable, keys, &unchanged, &different);
    app_paths_init(&settings);
    for (size_t i = 0; i < different.count; i++) {
        const struct rk_bytes path = different.at[i].path;
        const struct app_path *before = app_paths_find(&held->settings, path);
        /* A rollback can change the type of a parent, and with it what counts as one setting. */
        const struct app_path *same = app_paths_above(&unchanged, path);
        struct setting it = {.state = TRYING, .change = change};
        same = same != NULL ? same : app_paths_below(&unchanged, path);
        if (same != NULL) {
            it = *(const struct setting *)same->item;
            it.is_promoted &= same->path.size <= path.size;
        } else if (before != NULL) {
            it.group = ((const struct setting *)before->item)->group;
        }
        it.digest = app_setting_digest(held->stable, keys, path);
        app_paths_add(&settings, path, &it, sizeof(it));
    }
    app_paths_done(&unchanged);
    app_paths_done(&different);
    app_paths_done(&held->settings);
    held->settings = settings;
    if (held->follows_rollback) {
        withdrawn_values_hold(held, change);
    }
    waiting_resume(held);
    for (size_t i = 0; i < held->settings.count; i++) {
        setting_at(held, i)->was_invalid = setting_at(held, i)->state == INVALID;
    }
    move_all(held, INVALID, TRYING);
}

/* -- predecessors -- */

bool app_held_blames(const struct app_held *held, struct rk_bytes path)
{
    const struct app_paths *settings = &held->settings;
    const struct app_path *at = app_paths_above(settings, path);

    path = at != NULL ? at->path : path;
    for (at = app_paths_below(settings, path);
         at != NULL && at < settings->at + settings->count && rk_bytes_has_prefix(at->path, path);
         at++) {
        const struct setting *it = at->item;
        if (it->was_invalid || (it->state >= WAITING && it->state != INHERITED)) {
            return true;
        }
    }
    return false;
}

void app_held_promote(struct app_held *held, size_t place)
{
    setting_at(held, place)->is_promoted = true;
}

bool app_held_is_promoted(const struct app_held *held, struct rk_bytes path)
{
    const struct app_path *found = app_paths_find(&held->settings, path);

    return found != NULL && ((const struct setting *)found->item)->is_promoted;
}

void app_held_mark_inherited(struct app_held *held, size_t place)
{
    setting_at(held, place)->is_marked = true;
}

void app_held_inherit(struct app_held *held)
{
    move_all(held, INHERITED, TRYING);
    marked_exclude(held);
}

bool app_held_is_inherited(const struct app_held *held, size_t place)
{
    return setting_at(held, place)->state == INHERITED;
}

/* -- results -- */

void app_held_paths(const struct app_held *held, struct app_paths *ret)
{
    app_paths_init(ret);
    for (size_t i = 0; i < held->settings.count; i++) {
        if (setting_at(held, i)->state >= WAITING) {
            app_paths_add(ret, held->settings.at[i].path, NULL, 0);
        }
    }
}

void app_held_list(const struct sm_root *root, const struct sm_app *app, struct app_paths *ret)
{
    const struct sm_rollout rollout = sm_rollout_get(root, app->definition.name);
    struct sm_app_version version;
    struct app_held held;

    if (!(app->hold.has_held || sm_rollout_holds_back(&rollout, app)) ||
        !sm_app_version_get(root, app->definition.name, app->stable_number, &version)) {
        app_paths_init(ret);
        return;
    }
    struct document *stable = app_json_parse(version.document);
    app_held_open(root, app, stable != NULL ? document_root(stable) : NULL, &held);
    if (app->hold.is_waiting && !app->hold.inherits) { /* the record is older than their release */
        move_all(&held, INHERITED, TRYING);
    }
    app_held_paths(&held, ret);
    app_held_close(&held);
    document_free(stable);
}
