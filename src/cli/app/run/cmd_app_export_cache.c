/* raftkv app export-cache: writes the stable version in the format of `app run --cache`, which the libraries also read. */
#include <string.h>

#include "base/clock.h"
#include "cli/app/run/feed.h"

static enum cli_exit version_export(const struct cli *cli, const struct args *args,
                                    const struct version *version)
{
    struct cache_kind kind = version_cache_kind;
    struct cache cache = {.kind = &kind,
                          .err = cli->err,
                          .path = args->words_count > 3 ? args->words[3] : "-",
                          .source = args->words[2]};
    bool is_written = true;
    struct rk_json json;
    struct rk_buf text;

    kind.what = "app export-cache";
    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    rk_json_init(&json, &text, false);
    rk_json_object_begin(&json);
    version_write(version, &json);
    rk_json_member_u64(&json, "SavedAt", rk_wall_ms() / 1000);
    rk_json_object_end(&json);
    if (strcmp(cache.path, "-") == 0) {
        memcpy(cache.cluster, version->cluster, sizeof(cache.cluster));
        cache_print(&cache, rk_buf_bytes(&text), cli->out);
    } else {
        is_written = cache_save(&cache, rk_buf_bytes(&text), version->cluster);
    }
    rk_buf_done(&text);
    return is_written ? CLI_DONE : CLI_REFUSED;
}

enum cli_exit cmd_app_export_cache(struct cli *cli, const struct args *args)
{
    struct child no_child = {.cli = cli};
    struct feed feed;

    feed_init(&feed, &no_child, args);
    feed.is_stale = args_has(args, ARGS_STALE);
    const enum cli_exit result = feed_read_stable(&feed) ? version_export(cli, args, &feed.offered)
                                                         : call_refused(&feed.call);
    feed_done(&feed);
    return result;
}
