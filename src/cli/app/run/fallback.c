/* Records the versions that have worked, also in the --cache file, and returns to them after an exit. */
#include <string.h>

#include "base/clock.h"
#include "cli/app/run/wrapper.h"

enum { REVIEW_MS = 1000, FAILURES_MAX = 1000 };

static bool has_exited_with_stable(const struct wrapper *wrapper)
{
    const struct version *offered = &wrapper->feed.offered;

    return !offered->is_candidate && strcmp(wrapper->presence.rejected, offered->id) == 0 &&
           strcmp(wrapper->presence.reason, "exited") == 0;
}

/* -- the cache -- */

/* With --no-restart, only the next run can fall back, so it must know which version has failed. */
void fallback_save(struct wrapper *wrapper)
{
    struct rk_json json;
    struct rk_buf text;

    if (wrapper->cache.path == NULL || wrapper->has_exported_cache ||
        !version_exists(&wrapper->worked)) {
        return;
    }
    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    rk_json_init(&json, &text, false);
    rk_json_object_begin(&json);
    version_write(&wrapper->worked, &json);
    if (version_exists(&wrapper->started) && !version_is(&wrapper->started, &wrapper->worked)) {
        rk_json_member_object_begin(&json, "Started");
        version_write(&wrapper->started, &json);
        rk_json_object_end(&json);
    }
    if (wrapper->program.state == PROGRAM_ENDED && has_exited_with_stable(wrapper)) {
        rk_json_member_text(&json, "Exited", wrapper->retry.id);
        rk_json_member_u64(&json, "Retries", wrapper->retry.failures - 1);
    }
    rk_json_object_end(&json);
    (void)cache_save(&wrapper->cache, rk_buf_bytes(&text), wrapper->worked.cluster);
    rk_buf_done(&text);
}

void fallback_load(struct wrapper *wrapper)
{
    struct cache *cache = &wrapper->cache;
    json_t *data = cache_load(cache);

    if (data == NULL) {
        return;
    }
    const json_t *started = json_object_get(data, "Started");
    const double retries = json_number_value(json_object_get(data, "Retries"));
    version_read(&wrapper->worked, data, cache);
    version_read(&wrapper->started, started != NULL ? started : data, cache);
    version_copy(&wrapper->fallback, &wrapper->worked);
    reply_take_text(data, "Exited", wrapper->retry.id, sizeof(wrapper->retry.id));
    wrapper->retry.failures =
        retries >= 0 && retries < (double)FAILURES_MAX ? (uint32_t)retries : FAILURES_MAX;
    const uint64_t saved_s = reply_take_number(data, "SavedAt");
    const uint64_t now_s = rk_wall_ms() / 1000;
    wrapper->has_exported_cache = saved_s > 0;
    if (wrapper->has_exported_cache) { /* the file's own time is that of the mount */
        cache->age_s = now_s > saved_s ? now_s - saved_s : 0;
    }
    json_decref(data);
    if (!version_exists(&wrapper->worked)) {
        cache->failure = cache->kind->corrupt;
    }
}

/* -- versions that work -- */

/* A stable version has worked once the program has run it for --min-uptime, and its probes pass. */
uint64_t fallback_step(struct wrapper *wrapper)
{
    struct program *program = &wrapper->program;
    const struct version *current = &wrapper->current;
    const struct version *launched = &wrapper->launched;
    const uint64_t proven_ms = program->applied_ms + wrapper->args->min_uptime_ms;
    const uint64_t due_ms = proven_ms > program->review_ms ? proven_ms : program->review_ms;
    const bool is_recorded = version_is(current, &wrapper->worked) &&
                             version_is(current, &wrapper->fallback) &&
                             (launched->is_candidate || version_is(launched, &wrapper->started)) &&
                             strcmp(current->cluster, wrapper->worked.cluster) == 0 &&
                             strcmp(current->service, wrapper->worked.service) == 0;

    if (current->is_candidate || is_recorded) {
        return UINT64_MAX;
    }
    if (rk_boottime_ms() < due_ms) {
        return due_ms;
    }
    if (wrapper->presence.stale_until_ms != 0 || health_read(wrapper) != INSTANCE_PROBES_PASS) {
        program->review_ms = rk_boottime_ms() + REVIEW_MS;
        return program->review_ms;
    }
    version_copy(&wrapper->worked, current);
    version_copy(&wrapper->fallback, current);
    if (!launched->is_candidate) {
        version_copy(&wrapper->started, launched);
    }
    fallback_save(wrapper);
    return UINT64_MAX;
}

/* -- exits -- */

/* Returns a version that is more likely to run than the current one, or NULL. */
static const struct version *safer_version(const struct wrapper *wrapper)
{
    const struct version *current = &wrapper->current;
    const struct version *offered = &wrapper->feed.offered;
    const struct version *started = &wrapper->started;
    const bool has_started = version_has_settings_of(current, started);
    const bool is_last_resort =
        has_started && !current->is_candidate && !version_is(current, offered);

    if (version_exists(&wrapper->fallback) && !is_last_resort &&
        (current->is_candidate || !version_has_settings_of(current, &wrapper->fallback))) {
        return &wrapper->fallback;
    }
    const bool is_failed_start =
        !has_started && version_has_settings_of(current, &wrapper->launched);
    return is_failed_start && version_exists(started) && !version_is(started, offered) ? started
                                                                                       : NULL;
}

void fallback_choose(struct wrapper *wrapper, const char *cause, bool is_early)
{
    const struct version *safer = safer_version(wrapper);

    if (wrapper->current.is_candidate || safer != NULL) {
        offer_reject(wrapper, &wrapper->current, "exited", cause);
        if (wrapper->program.state == PROGRAM_DOWN && safer != NULL) {
            cli_note(wrapper->child.cli, "returning to version %s", safer->number);
            version_copy(&wrapper->current, safer);
        }
        return;
    }
    cli_note(wrapper->child.cli, "%s", cause);
    /* The old version fails too, so the new one may be innocent, and may hold the only valid password. */
    if (is_early && has_exited_with_stable(wrapper)) {
        version_copy(&wrapper->current, &wrapper->feed.offered);
        presence_set_rejected(&wrapper->presence, "", "", "");
        wrapper->retry.failures = 0;
    }
}
