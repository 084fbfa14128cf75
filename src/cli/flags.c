#include "cli/flags.h"

#include <string.h>

#include "base/assert.h"
#include "base/text/parse.h"
#include "base/text/typed.h"
#include "base/utf8.h"
#include "cli/output.h"
#include "cli/signals.h"

static bool switch_store(const char *value, void *field)
{
    (void)value;
    *(bool *)field = true;
    return true;
}

static bool text_store(const char *value, void *field)
{
    *(const char **)field = value;
    return true;
}

static bool name_store(const char *value, void *field)
{
    return *value != '\0' && text_store(value, field);
}

static bool variable_store(const char *value, void *field)
{
    return strchr(value, '=') == NULL && name_store(value, field);
}

static bool cluster_id_store(const char *value, void *field)
{
    return strlen(value) == 32 && text_store(value, field);
}

static bool number_store(const char *value, void *field)
{
    return rk_parse_u64(value, field) == RK_OK;
}

static bool port_store(const char *value, void *field)
{
    return number_store(value, field) && *(uint64_t *)field <= UINT16_MAX;
}

static bool days_store(const char *value, void *field)
{
    return number_store(value, field) && *(uint64_t *)field >= 1 && *(uint64_t *)field <= 36500;
}

/* From a millisecond on: what is shorter would never wait. */
static bool time_store(const char *value, void *field)
{
    int64_t time_ns = 0;

    if (rk_typed_duration(value, &time_ns) != RK_OK || time_ns < 1000000) {
        return false;
    }
    *(uint64_t *)field = (uint64_t)time_ns / 1000000;
    return true;
}

static bool age_store(const char *value, void *field)
{
    return strcmp(value, "0") == 0 ? number_store(value, field) : time_store(value, field);
}

static bool size_store(const char *value, void *field)
{
    return rk_typed_size(value, field) == RK_OK;
}

static bool point_store(const char *value, void *field)
{
    return point_parse(value, field);
}

static bool on_off_store(const char *value, void *field)
{
    *(bool *)field = strcmp(value, "on") == 0;
    return *(bool *)field || strcmp(value, "off") == 0;
}

static bool signal_store(const char *value, void *field)
{
    *(int *)field = signals_find(value);
    return *(int *)field != 0;
}

static bool list_store(const char *value, void *field)
{
    struct args_list *list = field;

    return list->count < ARGS_REPEATS_MAX && text_store(value, &list->values[list->count++]);
}

static bool utf8_store(const char *value, void *field)
{
    return rk_utf8_is_text(output_text(value)) && text_store(value, field);
}

static bool message_store(const char *value, void *field)
{
    return strlen(value) <= ARGS_MESSAGE_SIZE_MAX && utf8_store(value, field);
}

static bool policy_store(const char *value, void *field)
{
    return *value != '\0' && rk_utf8_is_text(output_text(value)) && list_store(value, field);
}

static bool format_store(const char *value, void *field)
{
    return (strcmp(value, "json") == 0 || strcmp(value, "yaml") == 0) && text_store(value, field);
}

static const struct flag_type a_format = {format_store, "json or yaml"};
static const struct flag_type a_description = {utf8_store, "text in UTF-8"};
static const struct flag_type a_message = {message_store, "UTF-8 text of at most 1024 bytes"};
static const struct flag_type a_policy = {policy_store,
                                          "the name or id of one of up to 64 policies"};
static const struct flag_type a_role = {policy_store, "the name or id of one of up to 64 roles"};
static const struct flag_type an_identity = {policy_store, "one of up to 64 identities"};
static const struct flag_type a_switch = {switch_store, ""};
static const struct flag_type a_text = {text_store, ""};
static const struct flag_type an_id = {name_store, "the id of an instance"};
static const struct flag_type a_node = {name_store, "the name of a node"};
static const struct flag_type a_source = {name_store, "a URL, a file or a point in the history"};
static const struct flag_type a_directory = {name_store, "a directory"};
static const struct flag_type a_cache_file = {name_store, "a file name"};
static const struct flag_type a_shell_command = {name_store, "a shell command"};
static const struct flag_type a_variable = {variable_store, "the name of a variable"};
static const struct flag_type a_cluster_id = {
    cluster_id_store, "32 hexadecimal digits, as in `raftkv snapshot inspect` or /v1/status/node"};
static const struct flag_type a_number = {number_store, "a number from 0 to 2^64-1"};
static const struct flag_type a_port = {port_store, "a port, from 0 to 65535"};
static const struct flag_type a_day_count = {days_store, "a number of days, from 1 to 36500"};
static const struct flag_type a_time = {time_store, "a time such as 30s or 5m"};
static const struct flag_type an_age = {age_store, "a time such as 30d, or 0"};
static const struct flag_type a_size = {size_store, "a size such as 64MiB"};
static const struct flag_type a_point = {point_store, POINT_FORMS};
static const struct flag_type on_or_off = {on_off_store, "on or off"};
static const struct flag_type a_prefix = {
    policy_store, "one of up to 64 non-empty prefixes or patterns in UTF-8"};
static const struct flag_type a_signal = {signal_store,
                                          "one of HUP, INT, QUIT, TERM, USR1, USR2 and WINCH"};
static const struct flag_type a_list = {list_store,
                                        "accepted: the flag can be given at most 64 times"};

#define FIELD(type, field) &(type), offsetof(struct args, field)
#define NO_VALUE           NULL, 0

static const struct args_flag_row flags[] = {
    {"cas", "N", ARGS_CAS, FIELD(a_number, cas),
     "Make the change only if the key's modify index is N. With 0, the key must not exist."},
    {"flags", "N", ARGS_FLAGS, FIELD(a_number, flags),
     "Store the unsigned 64-bit integer N with the value, for use by applications."},
    {"recurse", NULL, ARGS_RECURSE, NO_VALUE,
     "Treat KEY as a prefix and include every key that starts with it. For `kv log`, `diff`, "
     "`revert` and `forget`, KEY is a folder: `app` means `app/`."},
    {"at", "POINT", ARGS_AT, FIELD(a_point, at),
     "Read from the history, as of POINT: an index, an RFC 3339 time, or an age such as 1h."},
    {"since", "POINT", ARGS_SINCE, FIELD(a_point, since),
     "Show the changes after POINT: an index, an RFC 3339 time, or an age such as 1h."},
    {"to", "POINT", ARGS_TO, FIELD(a_point, to),
     "State to revert to, or to compare with: an index, an RFC 3339 time, or an age such as 1h."},
    {"max-size", "SIZE", ARGS_MAX_SIZE, FIELD(a_size, max_size),
     "Memory that the history may use, such as 64MiB."},
    {"max-versions", "N", ARGS_MAX_VERSIONS, FIELD(a_number, max_versions),
     "Versions to keep of each key. With 0, there is no limit."},
    {"max-age", "TIME", ARGS_MAX_AGE, FIELD(an_age, max_age_ms),
     "How long to keep old versions, such as 30d. With 0, there is no limit."},
    {"exclude", "KEYS", ARGS_EXCLUDE, FIELD(a_prefix, excludes),
     "For `kv sync`, neither write nor delete the keys that match this pattern. For `history "
     "configure`, erase and stop recording the history of the keys with this prefix; the list "
     "replaces the previous one. May be repeated."},
    {"no-exclude", NULL, ARGS_NO_EXCLUDE, NO_VALUE, "Clear the list of excluded prefixes."},
    {"include-locks", "SWITCH", ARGS_INCLUDE_LOCKS, FIELD(on_or_off, include_locks),
     "Whether to record locks: `on` or `off`."},
    {"include-ttl", "SWITCH", ARGS_INCLUDE_TTL, FIELD(on_or_off, include_ttl),
     "Whether to record keys with a TTL: `on` or `off`."},
    {"message", "TEXT", ARGS_MESSAGE, FIELD(a_message, message),
     "Record TEXT in the history as the reason for the change. The short form is `-m`."},
    {"yes", NULL, ARGS_YES, NO_VALUE, "Do not ask for confirmation."},
    {"batches", NULL, ARGS_BATCHES, NO_VALUE,
     "If the change is too large to apply atomically, apply it in several steps."},
    {"stale", NULL, ARGS_STALE, NO_VALUE,
     "Read the contacted node's local state, which may be out of date. Stale reads work even when "
     "the cluster has no leader."},
    {"consistent", NULL, ARGS_CONSISTENT, NO_VALUE,
     "Make the leader confirm its leadership with a quorum before the read, even if lease reads "
     "are enabled. Default reads are also linearizable."},
    {"learner", NULL, ARGS_LEARNER, NO_VALUE,
     "Add the node as a non-voting member and return immediately."},
    {"timeout", "TIME", ARGS_TIMEOUT, FIELD(a_time, timeout_ms),
     "Maximum time to wait. The default is 5m for `member add` and `member replace`, and 1h for "
     "`snapshot restore`. For `env`, `kv watch` and `service watch`, TIME limits the first read, "
     "which is retried until then (default: no retry)."},
    {"ttl", "TIME", ARGS_TTL, FIELD(a_time, ttl_ms),
     "Time to live of the key (`kv put`), the session (`lock`) or the TTL check (`service run`). "
     "The default for `lock` and `service run` is 15s. If a lock holder dies, its lock stays held "
     "for up to twice the TTL."},
    {"fence-env", "VARIABLE", ARGS_FENCE_ENV, FIELD(a_variable, fence_env),
     "Environment variable that passes the fencing token to the command (default: "
     "`RAFTKV_FENCE`)."},
    {"limit", "N", ARGS_LIMIT, FIELD(a_number, limit),
     "List at most N keys. For `kv log`, list at most N versions (default: 100; 0 lists all)."},
    {"start-after", "KEY", ARGS_START_AFTER, FIELD(a_text, start_after),
     "List only the keys that sort after KEY."},
    {"try", NULL, ARGS_TRY, NO_VALUE,
     "Exit with status 75 instead of waiting if another client holds the lock."},
    {"wait", "TIME", ARGS_WAIT, FIELD(a_time, wait_ms),
     "Exit with status 75 if the lock is not acquired within TIME (default: no limit)."},
    {"check", NULL, ARGS_CHECK, NO_VALUE,
     "Only test: for `status`, whether the contacted node is ready to serve requests; for `kv "
     "sync`, whether the keys match the files."},
    {"port", "N", ARGS_PORT, FIELD(a_port, port), "Port on which the service instance listens."},
    {"address", "HOST", ARGS_ADDRESS, FIELD(a_text, address),
     "Address at which clients reach the service instance (default: the address of its catalog "
     "node)."},
    {"tag", "TAG", ARGS_TAG, FIELD(a_list, tag),
     "Tag of the instance. Commands that list or watch instances use the tag as a filter. May be "
     "repeated."},
    {"tags", "TAG,...", ARGS_TAGS, FIELD(a_text, tags),
     "Comma-separated list of tags, as an alternative to repeating `--tag`."},
    {"check", "CHECK", ARGS_HEALTH_CHECK, FIELD(a_list, checks),
     "Health check that the cluster runs for the instance, such as `http:/PATH`, `tcp`, `grpc` "
     "or a URL. May be repeated."},
    {"interval", "TIME", ARGS_INTERVAL, FIELD(a_time, interval_ms),
     "Interval between runs of each health check (default: 5s)."},
    {"id", "ID", ARGS_ID, FIELD(an_id, id),
     "Instance ID, which must be unique on its catalog node (default: NAME, or NAME-PORT for "
     "`service run`)."},
    {"node", "NODE", ARGS_NODE, FIELD(a_node, node),
     "Catalog node that the instance belongs to (default: the local host name)."},
    {"file", "PATH", ARGS_FILE, FIELD(a_list, files),
     "Consul service definition file in JSON or HCL, a directory of such files, or `-` for "
     "standard input. May be repeated."},
    {"passing", NULL, ARGS_PASSING, NO_VALUE,
     "Include only instances whose health checks are all passing."},
    {"host", NULL, ARGS_HOST, NO_VALUE,
     "Change maintenance mode for all instances on the local host, or on the catalog node given by "
     "`--node`."},
    {"all", NULL, ARGS_ALL, NO_VALUE,
     "Change maintenance mode for all instances of the service NAME, on every host."},
    {"for", "TIME", ARGS_FOR, FIELD(a_time, for_ms),
     "End maintenance mode automatically after TIME."},
    {"once", NULL, ARGS_ONCE, NO_VALUE, "Read the keys once instead of watching them for changes."},
    {"upcase", NULL, ARGS_UPCASE, NO_VALUE, "Convert variable names to upper case."},
    {"sanitize", NULL, ARGS_SANITIZE, NO_VALUE,
     "In variable names, replace everything except letters and digits with underscores."},
    {"pristine", NULL, ARGS_PRISTINE, NO_VALUE,
     "Do not pass the existing environment variables to the command."},
    {"signal", "SIGNAL", ARGS_SIGNAL, FIELD(a_signal, signal),
     "When the keys change, send SIGNAL to the command instead of restarting it. SIGNAL is one "
     "of HUP, INT, QUIT, TERM, USR1, USR2 and WINCH."},
    {"debounce", "TIME", ARGS_DEBOUNCE, FIELD(a_time, debounce_ms),
     "After a change, wait until nothing has changed for TIME (default: 500ms). The "
     "total wait is limited to ten times TIME."},
    {"splay", "TIME", ARGS_SPLAY, FIELD(a_time, splay_ms),
     "After a change, wait for a random time of up to TIME, so that the copies of a program do not "
     "restart at once."},
    {"validate", "COMMAND", ARGS_VALIDATE, FIELD(a_shell_command, validate),
     "Shell command that checks new settings, which it receives as its environment. The settings "
     "are used only if it exits with status 0."},
    {"validate-timeout", "TIME", ARGS_VALIDATE_TIMEOUT, FIELD(a_time, validate_timeout_ms),
     "Reject the settings if their validation takes longer than TIME (default: 30s)."},
    {"cache", "FILE", ARGS_CACHE, FIELD(a_cache_file, cache),
     "Save the accepted settings in FILE, and start with them if the cluster is unavailable or "
     "not yet restored."},
    {"require-keys", NULL, ARGS_REQUIRE_KEYS, NO_VALUE,
     "Treat a prefix without keys as an error: do not start or restart the command."},
    {"command-timeout", "TIME", ARGS_COMMAND_TIMEOUT, FIELD(a_time, command_timeout_ms),
     "Stop a run of the command that takes longer than TIME, and retry it (default: no limit)."},
    {"kill-timeout", "TIME", ARGS_KILL_TIMEOUT, FIELD(a_time, kill_timeout_ms),
     "Time between SIGTERM and SIGKILL when raftkv stops the command (default: 30s)."},
    {"from", "SOURCE", ARGS_FROM, FIELD(a_source, from),
     "For `migrate consul`, the URL of a Consul agent or a file written by `consul snapshot save`. "
     "For `kv diff`, the same as `--since`."},
    {"from-token-file", "FILE", ARGS_FROM_TOKEN_FILE, FIELD(a_text, from_token_file),
     "File that contains a management token of the source (default: the token in "
     "`CONSUL_HTTP_TOKEN`, otherwise `CONSUL_HTTP_TOKEN_FILE`)."},
    {"from-ca", "FILE", ARGS_FROM_CA, FIELD(a_text, from_ca),
     "CAs to trust for the source (default: `CONSUL_CACERT`)."},
    {"from-cert", "FILE", ARGS_FROM_CERT, FIELD(a_text, from_cert),
     "Client certificate to present to the source (default: `CONSUL_CLIENT_CERT`)."},
    {"from-key", "FILE", ARGS_FROM_KEY, FIELD(a_text, from_key),
     "Private key of that certificate (default: `CONSUL_CLIENT_KEY`)."},
    {"from-snapshot", "FILE", ARGS_FROM_SNAPSHOT, FIELD(a_text, from_snapshot),
     "Read the keys from a backup file instead of the cluster. Use `-` for standard input."},
    {"delete", NULL, ARGS_DELETE, NO_VALUE, "Also delete the keys under PREFIX that have no file."},
    {"expand", NULL, ARGS_EXPAND, NO_VALUE,
     "Turn YAML, JSON, `.env` and `.properties` files into one key per leaf."},
    {"keep-rollbacks", NULL, ARGS_KEEP_ROLLBACKS, NO_VALUE,
     "Leave a key that `kv revert` rolled back alone until its file changes, apply the rest, and "
     "exit with status 3."},
    {"ignore-case", NULL, ARGS_IGNORE_CASE, NO_VALUE,
     "Match ASCII letters in either case. The short form is `-i`."},
    {"keys-only", NULL, ARGS_KEYS_ONLY, NO_VALUE,
     "Print only the keys whose values match. The short form is `-l`."},
    {"format", "FORMAT", ARGS_FORMAT, FIELD(a_format, format),
     "Format of the values: `json` (default) or `yaml`. The schema may be written in either."},
    {"dry-run", NULL, ARGS_DRY_RUN, NO_VALUE, "Report what would be done, and write nothing."},
    {"overwrite", NULL, ARGS_OVERWRITE, NO_VALUE,
     "Replace data in the target that differs from the source. With `--follow`, this applies only "
     "to the initial copy."},
    {"allow-weaker-acls", NULL, ARGS_ALLOW_WEAKER_ACLS, NO_VALUE,
     "Copy even if the target's ACLs are not known to be as strict as the source's. Anyone who can "
     "reach the target may then be able to read and change the data."},
    {"follow", NULL, ARGS_FOLLOW, NO_VALUE,
     "After the copy, keep applying changes and deletions of keys. On SIGINT or SIGTERM, make a "
     "final pass and exit."},
    {"data-dir", "DIR", ARGS_DATA_DIR, FIELD(a_directory, data_dir),
     "Data directory of the stopped node."},
    {"cluster-id", "ID", ARGS_CLUSTER_ID, FIELD(a_cluster_id, cluster_id),
     "Current cluster ID (32 hexadecimal digits). As a safeguard, it must match the ID in the "
     "data directory."},
    {"dir", "DIR", ARGS_DIR, FIELD(a_directory, dir),
     "For `kv export`, the directory that receives one file per key. For `tls`, the directory that "
     "holds the CA and the certificates (default: the current directory)."},
    {"days", "N", ARGS_DAYS, FIELD(a_day_count, days),
     "Validity period in days, from 1 to 36500 (default: 3650 for a CA, 730 for other "
     "certificates)."},
    {"client", NULL, ARGS_CLIENT, NO_VALUE,
     "Create a client certificate. Its holder cannot act as a cluster member."},
    {"watch", NULL, ARGS_WATCH, NO_VALUE,
     "Refresh the output every second until you press q or Ctrl-C."},
    {"policy", "NAME", ARGS_POLICY, FIELD(a_policy, policies),
     "Name or ID of an ACL policy to attach. May be repeated."},
    {"no-policies", NULL, ARGS_NO_POLICIES, NO_VALUE, "Detach all policies."},
    {"role", "NAME", ARGS_ROLE, FIELD(a_role, roles),
     "Name or ID of an ACL role to attach. May be repeated."},
    {"no-roles", NULL, ARGS_NO_ROLES, NO_VALUE, "Detach all roles."},
    {"service-identity", "NAME", ARGS_SERVICE_IDENTITY, FIELD(an_identity, service_identities),
     "Grant the permissions that the service NAME needs. Append `:DC1,DC2` to limit them to "
     "datacenters. May be repeated."},
    {"node-identity", "NAME:DC", ARGS_NODE_IDENTITY, FIELD(an_identity, node_identities),
     "Grant the permissions that the catalog node NAME needs in datacenter DC. May be repeated."},
    {"no-identities", NULL, ARGS_NO_IDENTITIES, NO_VALUE,
     "Remove all existing service and node identities."},
    {"description", "TEXT", ARGS_DESCRIPTION, FIELD(a_description, description),
     "Free-form description of the ACL object."},
    {"expires-in", "TIME", ARGS_EXPIRES_IN, FIELD(a_time, expires_in_ms),
     "Make the token expire after TIME, such as 8h (default: never)."},
    {"max-token-ttl", "TIME", ARGS_MAX_TOKEN_TTL, FIELD(a_description, max_token_ttl),
     "Lifetime of the tokens that logins create, such as 1h. With 0, the default, they do not "
     "expire."},
    {"selector", "EXPRESSION", ARGS_SELECTOR, FIELD(a_description, selector),
     "Apply the rule only to logins whose attributes match EXPRESSION (default: all logins)."},
    {"meta", "KEY=VALUE", ARGS_META, FIELD(a_list, meta),
     "Metadata to include in the token's description. May be repeated."},
    {"insecure-peers", NULL, ARGS_INSECURE_PEERS, NO_VALUE,
     "Allow the bootstrap without `peer-tls = require`. Anyone who can reach a peer port can "
     "then bypass ACLs."},
    {"keep-tokens", NULL, ARGS_KEEP_TOKENS, NO_VALUE,
     "Keep the cluster's current tokens and other ACL objects instead of restoring those in the "
     "backup."},
    {"addr", "URL", ARGS_NONE, FIELD(a_text, addr),
     "Node to contact, or a comma-separated list of nodes to try in order (default: "
     "`RAFTKV_ADDR`, otherwise 127.0.0.1:8500)."},
    {"ca", "FILE", ARGS_NONE, FIELD(a_text, ca),
     "Use TLS and trust the CAs in this PEM file instead of the system's CAs (default: "
     "`RAFTKV_CA`)."},
    {"cert", "FILE", ARGS_NONE, FIELD(a_text, cert),
     "Client certificate to present to nodes (default: `RAFTKV_CERT`)."},
    {"key", "FILE", ARGS_NONE, FIELD(a_text, key),
     "Private key of the client certificate (default: `RAFTKV_KEY`)."},
    {"token", "SECRET", ARGS_NONE, FIELD(a_text, token),
     "ACL token to send (default: `RAFTKV_TOKEN`). Prefer `--token-file`, because other users "
     "can see the command line."},
    {"token-file", "FILE", ARGS_NONE, FIELD(a_text, token_file),
     "File that contains the ACL token (default: `RAFTKV_TOKEN_FILE`)."},
    {"json", NULL, ARGS_NONE, FIELD(a_switch, json), "Print the response as JSON."},
    {"help", NULL, ARGS_NONE, FIELD(a_switch, want_help),
     "Show the usage and flags of a command. The short form is `-h`."},
    {"version", NULL, ARGS_NONE, FIELD(a_switch, want_version), "Print the version."},
};

const struct args_flag_row *args_flag_rows(uint32_t *ret_count)
{
    *ret_count = sizeof(flags) / sizeof(flags[0]);
    return flags;
}

const char *args_flag_name(enum args_flag id)
{
    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
        if (flags[i].id == id) {
            return flags[i].name;
        }
    }
    RK_ASSERT(id != id);
    return "";
}
