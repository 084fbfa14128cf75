#include "cli/app/run/version.h"

#include <string.h>

#include "base/text/json_write.h"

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
    *version = (struct version){.document = NULL};
}

void version_copy(struct version *to, const struct version *from)
{
    (void)json_incref(from->document);
    json_decref(to->document);
    *to = *from;
}

bool version_is(const struct version *version, const struct version *other)
{
    return version_exists(version) && strcmp(version->id, other->id) == 0;
}

bool version_has_settings_of(const struct version *version, const struct version *other)
{
    return json_equal(version->document, other->document) != 0;
}

void version_save(const struct version *version, struct cache *cache)
{
    struct rk_json json;
    struct rk_buf text;

    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    rk_json_init(&json, &text, false);
    rk_json_object_begin(&json);
    rk_json_member_text(&json, "ID", version->id);
    rk_json_member_text(&json, "Number", version->number);
    rk_json_member_text(&json, "Service", version->service);
    rk_json_member_text(&json, "Document", json_string_value(version->document));
    rk_json_object_end(&json);
    cache_save(cache, rk_buf_bytes(&text), version->cluster);
    rk_buf_done(&text);
}

void version_load(struct version *version, struct cache *cache)
{
    json_t *data = cache_load(cache);

    if (data == NULL) {
        return;
    }
    reply_take_text(data, "ID", version->id, sizeof(version->id));
    reply_take_text(data, "Number", version->number, sizeof(version->number));
    reply_take_text(data, "Service", version->service, sizeof(version->service));
    memcpy(version->cluster, cache->cluster, sizeof(version->cluster));
    version->document = json_incref(json_object_get(data, "Document"));
    json_decref(data);
    if (!json_is_string(version->document) || version->id[0] == '\0' ||
        version->service[0] == '\0') {
        version_clear(version);
        cache->failure = cache->kind->corrupt;
    }
}
