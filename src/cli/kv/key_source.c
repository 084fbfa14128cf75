#include "cli/kv/key_source.h"

#include <errno.h>
#include <string.h>

#include "backup/backup_keys.h"
#include "backup/consul_snapshot.h"
#include "base/net/http_status.h"
#include "cli/backup_disk.h"
#include "cli/call.h"
#include "cli/kv/backup_secrets.h"
#include "cli/kv/kv_file.h"
#include "cli/progress.h"
#include "cli/readable.h"
#include "cli/url.h"

enum { SILENCE_S = 30 };

struct reading {
    const struct cli *cli;
    struct key_source *source;
    struct rk_bytes prefix;
    struct progress progress;
    uint64_t count;
    bool is_stopped; /* the cause has been reported */
    struct kv_split split;
    struct key_decoder decoder;
};

static bool deliver(struct reading *reading, const struct key_record *record)
{
    if (rk_bytes_has_prefix(record->key, reading->prefix)) {
        progress_show(&reading->progress, reading->count++);
        reading->is_stopped = !reading->source->on_key(reading->source->context, record);
    }
    return !reading->is_stopped;
}

/* ---- from the cluster ---- */

static bool listing_fail(struct reading *reading, const char *reason)
{
    progress_end(&reading->progress);
    cli_note(reading->cli, "%s", reason);
    reading->is_stopped = true;
    return false;
}

static bool on_element(void *context, struct rk_bytes element)
{
    struct reading *reading = context;
    struct key_record record;

    if (!key_decode(&reading->decoder, element, &record) || record.key.size == 0) {
        return listing_fail(reading, "the response is not a list of entries");
    }
    return deliver(reading, &record);
}

static bool on_bytes(void *context, struct rk_bytes bytes)
{
    return kv_split_take(&((struct reading *)context)->split, bytes);
}

/* A rule for "shop/" covers only a part of the prefix "shop", but all of the folder. */
static bool folder_is_readable(const struct cli *cli, const char *name)
{
    char folder[RK_KEY_SIZE_MAX + 1];

    if (!key_folder_prefix(name, folder)) {
        return false;
    }
    struct call call = call_begin(cli, "GET", "/v1/kv/", folder);
    url_query(&call.url, "keys");
    url_number(&call.url, "limit", 1);
    (void)call_send(&call);
    const bool is_readable = call.response.readable.extent == CLIENT_READS_ALL;
    call_done(&call);
    return is_readable;
}

static enum cli_exit listing_check(const struct reading *reading, struct client_response *response)
{
    const struct cli *cli = reading->cli;
    struct key_source *source = reading->source;

    if (reading->is_stopped) {
        return CLI_REFUSED;
    }
    (void)readable_require(cli, source->prefix, response);
    if (response->status != HTTP_STATUS_OK && !client_is_key_missing(response)) {
        return cli_refused(cli, cli->what, response);
    }
    if (response->status == HTTP_STATUS_OK && !reading->split.is_closed) {
        return cli_fail(cli, CLI_REFUSED, "%s: the response was cut off after %llu keys",
                        response->node, (unsigned long long)reading->count);
    }
    if (response->readable.extent == CLIENT_READS_SOME && source->is_folder &&
        folder_is_readable(cli, source->prefix)) {
        return CLI_DONE;
    }
    cli_omission_tell(cli, cli->what, response);
    source->is_partial =
        response->readable.extent == CLIENT_READS_SOME ||
        (response->readable.extent != CLIENT_READS_ALL && response->omission != NULL);
    return CLI_DONE;
}

static enum cli_exit listing_read(struct reading *reading, const struct args *args)
{
    struct client_response response;
    struct rk_buf url;

    url_begin(&url, "/v1/kv/", reading->source->prefix);
    url_query(&url, "recurse");
    url_flags(&url, args);
    if (url_text(&url) == NULL) {
        rk_buf_done(&url);
        fputs("raftkv: the prefix is too long\n", reading->cli->err);
        return CLI_USAGE;
    }
    kv_split_init(&reading->split);
    reading->split.on_element = on_element;
    reading->split.context = reading;
    key_decoder_init(&reading->decoder, reading->split.element.size_max);
    client_response_init(&response);
    client_stream(&(struct client_stream){.url = url_text(&url),
                                          .last_event_id = "",
                                          .silence_s = SILENCE_S,
                                          .on_bytes = on_bytes,
                                          .context = reading},
                  &response);
    progress_end(&reading->progress);
    const enum cli_exit result = listing_check(reading, &response);
    client_response_done(&response);
    key_decoder_done(&reading->decoder);
    kv_split_done(&reading->split);
    rk_buf_done(&url);
    return result;
}

/* ---- from a backup ---- */

static enum rk_status on_backup_key(void *context, struct rk_bytes key, struct rk_bytes value,
                                    uint64_t flags, uint64_t ttl_ms)
{
    const struct key_record record = {
        .key = key, .value = value, .flags = flags, .ttl_ms = ttl_ms, .has_ttl = ttl_ms > 0};

    return deliver(context, &record) ? RK_OK : RK_IO;
}

static enum rk_status on_consul_key(void *context, const struct consul_key *key)
{
    return on_backup_key(context, key->key, key->value, key->flags, 0);
}

static enum cli_exit snapshot_read(struct reading *reading, const char *path)
{
    const struct consul_snapshot_visitor visitor = {.context = reading, .on_key = on_consul_key};
    struct consul_snapshot_summary summary;
    char message[CONSUL_SNAPSHOT_MESSAGE_SIZE] = "";
    struct backup_disk disk;
    struct secrets *secrets = reading->source->secrets;
    enum rk_status status = backup_disk_open(&disk, path, reading->cli->in);
    const char *why = strerror(errno);

    if (status == RK_OK && secrets != NULL) {
        *secrets = (struct secrets){.prefixes = backup_secrets_read(&disk),
                                    .are_shown = reading->cli->shows_secrets};
    }
    if (status == RK_OK) {
        status = backup_keys_read(backup_disk_read, &disk, on_backup_key, reading, &why);
    }
    if (status == RK_INVALID && disk.fd >= 0 && disk.size > 0) {
        status = consul_snapshot_verify(disk.fd, &summary, message);
        why = status == RK_INVALID ? why : message;
        if (status == RK_OK && secrets != NULL) {
            secrets->are_shown = true; /* Consul has no secret prefixes */
        }
        if (status == RK_OK) {
            status = consul_snapshot_read(disk.fd, &visitor, &summary, message);
        }
    }
    progress_end(&reading->progress);
    if (status != RK_OK && !reading->is_stopped) {
        cli_note(reading->cli, "%s: %s", path, why);
    }
    backup_disk_close(&disk);
    return status == RK_OK ? CLI_DONE : CLI_REFUSED;
}

enum cli_exit key_source_read(const struct cli *cli, const struct args *args,
                              struct key_source *source)
{
    struct reading reading = {.cli = cli, .source = source};

    if (source->progress != NULL) {
        progress_begin(&reading.progress, cli->err, source->progress, "keys", 0);
    }
    if (!args_has(args, ARGS_FROM_SNAPSHOT)) {
        if (source->secrets != NULL) {
            *source->secrets = secrets_fetch(cli, args, NULL);
        }
        return listing_read(&reading, args); /* the server selects the prefix */
    }
    reading.prefix = rk_bytes_of(source->prefix + strspn(source->prefix, "/"));
    return snapshot_read(&reading, args->from_snapshot);
}
