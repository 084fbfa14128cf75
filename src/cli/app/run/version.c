#include "cli/app/run/version.h"

#include <stdlib.h>
#include <string.h>

const struct cache_kind version_cache_kind = {
    .what = "app run",
    .magic = "RaftKVAppCache",
    .source_field = "App",
    .data_field = "Version",
    .data_type = JSON_OBJECT,
    .data_noun = "settings",
    CACHE_FAILURES("app run", "app"),
};

void version_clear(struct version *version)
{
    json_decref(version->document);
    json_decref(version->env_names);
    *version = (struct version){.document = NULL};
}

void version_copy(struct version *to, const struct version *from)
{
    (void)json_incref(from->document);
    (void)json_incref(from->env_names);
    json_decref(to->document);
    json_decref(to->env_names);
    *to = *from;
}

bool version_is(const struct version *version, const struct version *other)
{
    return version_exists(version) && strcmp(version->id, other->id) == 0;
}

bool version_has_settings_of(const struct version *version, const struct version *other)
{
    return json_equal(version->document, other->document) != 0 &&
           version->is_spring == other->is_spring;
}

bool version_is_newer(const struct version *version, const struct version *other)
{
    if (!version_exists(version) || !version_exists(other)) {
        return version_exists(version);
    }
    return (other->cluster[0] == '\0' || strcmp(version->cluster, other->cluster) == 0) &&
           strtoull(version->number, NULL, 10) > strtoull(other->number, NULL, 10);
}

void version_write(const struct version *version, struct rk_json *json)
{
    rk_json_member_text(json, "ID", version->id);
    rk_json_member_text(json, "Number", version->number);
    rk_json_member_text(json, "Service", version->service);
    rk_json_member_text(json, "Document", json_string_value(version->document));
    if (version->is_spring) {
        rk_json_member_bool(json, "Spring", true);
    }
    if (json_is_string(version->env_names)) {
        rk_json_member_text(json, "EnvNames", json_string_value(version->env_names));
    }
}

void version_read(struct version *version, const json_t *data, const struct cache *cache)
{
    reply_take_text(data, "ID", version->id, sizeof(version->id));
    reply_take_text(data, "Number", version->number, sizeof(version->number));
    reply_take_text(data, "Service", version->service, sizeof(version->service));
    memcpy(version->cluster, cache->cluster, sizeof(version->cluster));
    version->document = json_incref(json_object_get(data, "Document"));
    version->is_spring = reply_is_true(data, "Spring");
    version->env_names = json_incref(json_object_get(data, "EnvNames"));
    if (!json_is_string(version->document) || version->id[0] == '\0' ||
        version->service[0] == '\0') {
        version_clear(version);
    }
}
