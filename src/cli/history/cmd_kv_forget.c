/* raftkv kv forget: erases the history of a key or folder. */
#include <string.h>

#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/call.h"
#include "cli/confirm.h"
#include "cli/history/history_call.h"
#include "cli/key_record.h"
#include "cli/output.h"
#include "cli/secrets.h"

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

/* A rename leaves the versions of a key under its old name. Sets *ret to the server's list of such names, which the caller
 * frees, or to NULL if the server rejects ?dry-run, as version 0.9.0 does. Returns false after it has reported an error. */
static bool earlier_names_fetch(struct history_call *call, json_t **ret)
{
    history_call_url(call, "/v1/history/kv/");
    url_query(&call->http.url, "dry-run");
    const bool is_listed = history_call_send(call, "DELETE");
    *ret = is_listed ? json_incref(call->http.json) : NULL;
    return is_listed || call->http.response.status == HTTP_STATUS_BAD_REQUEST ||
           history_call_refused(call) == CLI_DONE;
}

static bool is_secret(const struct history_call *call)
{
    struct secrets secrets = secrets_fetch(call->http.cli, NULL, NULL);
    const bool is_covered =
        secrets.prefixes != NULL && secrets_cover(&secrets, rk_bytes_of(call->key));

    secrets_done(&secrets);
    return is_covered;
}

static enum cli_exit earlier_name_forget(const struct cli *cli, const json_t *name)
{
    struct call call = call_begin(cli, "DELETE", "/v1/history/kv/", NULL);
    struct rk_buf key;

    history_key_take(name, &key);
    rk_percent_encode(rk_buf_bytes(&key), "/", &call.url);
    call.is_paced = true;
    enum cli_exit result = call_require(&call);
    if (result == CLI_DONE) {
        fputs("Erased the history of the earlier name ", cli->err);
        output_escaped(cli->err, rk_buf_bytes(&key));
        fputs(".\n", cli->err);
        (void)call_json(&call);
        result = kept_versions_report(&call);
    }
    rk_buf_done(&key);
    return call_end(&call, result);
}

/* The old name of an ordinary key may have a history of its own that is still wanted, so only a secret takes it along. */
static enum cli_exit forget_run(struct history_call *call, const struct args *args,
                                const json_t *earlier)
{
    const struct cli *cli = call->http.cli;
    const json_t *names = json_object_get(earlier, "EarlierNames");
    const bool erases_names = json_array_size(names) > 0 && is_secret(call);
    bool is_complete = reply_take_number(earlier, "OmittedNames") == 0 &&
                       (erases_names || json_array_size(names) == 0);
    char question[128];

    (void)snprintf(question, sizeof(question), "Permanently erase the history of %s%s?",
                   !call->is_recursive  ? "this key"
                   : *call->key == '\0' ? "all keys"
                                        : "every key in this folder",
                   erases_names ? ", also under earlier names" : "");
    if (!confirm_ask(cli, args, question)) {
        return CLI_REFUSED;
    }
    /* Oldest first, because each name's history is the only link to the name before it. */
    for (size_t i = json_array_size(names); erases_names && i > 0; i--) {
        is_complete &= earlier_name_forget(cli, json_array_get(names, i - 1)) == CLI_DONE;
    }
    history_call_url(call, "/v1/history/kv/");
    if (!history_call_send(call, "DELETE")) {
        return history_call_refused(call);
    }
    (void)call_print(&call->http, NULL);
    const enum cli_exit result = kept_versions_report(&call->http);
    return is_complete
               ? result
               : cli_fail(cli, CLI_INCOMPLETE,
                          "old values remain under earlier names; run `raftkv kv forget` for each");
}

enum cli_exit cmd_kv_forget(struct cli *cli, const struct args *args)
{
    struct history_call call;
    json_t *earlier = NULL;

    if (!history_call_init(&call, cli, args)) {
        return CLI_USAGE;
    }
    call.is_history_optional = true; /* the versions of apps can still hold old values */
    enum cli_exit result = CLI_REFUSED;
    if (*call.key == '\0' && !args_has(args, ARGS_ALL)) {
        result =
            cli_fail(cli, CLI_USAGE, "to erase the history of every key in the store, add --all");
    } else if (scope_check(&call) && earlier_names_fetch(&call, &earlier)) {
        result = forget_run(&call, args, earlier);
    }
    json_decref(earlier);
    call_done(&call.http);
    return result;
}
