/* raftkv kv forget: erases the history of a key or folder. */
#include <string.h>

#include "base/net/http_status.h"
#include "cli/call.h"
#include "cli/confirm.h"
#include "cli/history/history_call.h"
#include "cli/key_record.h"
#include "cli/output.h"

/* Finds out whether a listing has an entry that the token may read. Returns false after it has reported an error. */
static bool listing_has_entry(struct history_call *call, const char *listing, bool *ret)
{
    history_call_url(call, "/v1/kv/");
    url_parameter(&call->http.url, listing, "");
    url_number(&call->http.url, "limit", 1);
    if (!history_call_send(call, "GET") && !history_call_is_empty(call) &&
        call->http.response.status != HTTP_STATUS_FORBIDDEN &&
        call->http.response.readable.extent != CLIENT_READS_NONE) {
        (void)history_call_refused(call);
        return false;
    }
    *ret = json_array_size(call->http.json) > 0;
    return true;
}

/* Sets *ret if the key or folder exists that the user would have named by adding or omitting --recurse. */
static bool other_scope_exists(struct history_call *call, bool *ret)
{
    char given[sizeof(call->key)];
    const size_t size = strlen(call->key);

    *ret = false;
    memcpy(given, call->key, size + 1);
    if (call->is_recursive && size > 1) {
        call->key[size - 1] = '\0';
    } else if (call->is_recursive || !key_folder_prefix(given, call->key)) {
        memcpy(call->key, given, size + 1);
        return true;
    }
    call->is_recursive = !call->is_recursive;
    const bool is_known = listing_has_entry(call, "history", ret) &&
                          (*ret || !call->is_recursive || listing_has_entry(call, "keys", ret));
    call->is_recursive = !call->is_recursive;
    memcpy(call->key, given, size + 1);
    return is_known;
}

/* With --recurse missing or misplaced, the user would otherwise believe that a secret is gone. A key without history
 * is no error, because its values may still be in the members' files. */
static bool scope_check(struct history_call *call)
{
    const bool is_folder_name = !call->is_recursive && call->key[strlen(call->key) - 1] == '/';
    bool other_exists = false;

    if (is_folder_name) {
        fprintf(call->http.cli->err, "raftkv: %s: ", call->http.what);
        output_escaped(call->http.cli->err, rk_bytes_of(call->key));
        fputs(" is a folder; add --recurse\n", call->http.cli->err);
        return false;
    }
    if (!history_call_versions(call, NULL, 1)) {
        return false;
    }
    if (json_array_size(call->http.json) > 0) {
        return true;
    }
    if (!other_scope_exists(call, &other_exists)) {
        return false;
    }
    history_call_miss_report(call, "no history");
    return !other_exists;
}

static enum cli_exit kept_versions_report(const struct call *call)
{
    const json_t *kept = json_object_get(call->json, "KeptAppVersions");
    const uint64_t count = reply_take_number(call->json, "KeptAppVersionsCount");
    FILE *err = call->cli->err;

    if (count == 0) {
        return CLI_DONE;
    }
    cli_note(call->cli, "these app versions may hold old values, but are still served or running:");
    for (size_t i = 0; i < json_array_size(kept); i++) {
        fputs("  ", err);
        output_escaped(err, reply_bytes(json_array_get(kept, i), "App"));
        fprintf(err, "@%llu\n",
                (unsigned long long)reply_take_number(json_array_get(kept, i), "Version"));
    }
    if (count > json_array_size(kept)) {
        fprintf(err, "  (%llu not shown)\n", (unsigned long long)(count - json_array_size(kept)));
    }
    fputs("Run the command again when they have been replaced.\n", err);
    return CLI_INCOMPLETE;
}

static enum cli_exit forget_run(struct history_call *call, const struct args *args)
{
    const char *of_folder = *call->key == '\0'
                                ? "Permanently erase the history of all keys?"
                                : "Permanently erase the history of every key in this folder?";

    if (!scope_check(call) ||
        !confirm_ask(call->http.cli, args,
                     call->is_recursive ? of_folder
                                        : "Permanently erase the history of this key?")) {
        return CLI_REFUSED;
    }
    history_call_url(call, "/v1/history/kv/");
    if (!history_call_send(call, "DELETE")) {
        return history_call_refused(call);
    }
    (void)call_print(&call->http, NULL);
    return kept_versions_report(&call->http);
}

enum cli_exit cmd_kv_forget(struct cli *cli, const struct args *args)
{
    struct history_call call;

    if (!history_call_init(&call, cli, args)) {
        return CLI_USAGE;
    }
    call.is_history_optional = true; /* the versions of apps can still hold old values */
    const enum cli_exit result = forget_run(&call, args);
    call_done(&call.http);
    return result;
}
