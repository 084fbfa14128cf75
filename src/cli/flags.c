#include "cli/flags.h"

#include <string.h>

#include "base/assert.h"
#include "base/parse.h"
#include "base/typed.h"
#include "cli/input.h"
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
    return input_is_text(output_text(value)) && text_store(value, field);
}

static bool policy_store(const char *value, void *field)
{
    return *value != '\0' && input_is_text(output_text(value)) && list_store(value, field);
}

static const struct flag_type a_description = {utf8_store, "text in UTF-8"};
static const struct flag_type a_policy = {policy_store,
                                          "the name or id of one of up to 64 policies"};
static const struct flag_type a_switch = {switch_store, ""};
static const struct flag_type a_text = {text_store, ""};
static const struct flag_type an_id = {name_store, "the id of an instance"};
static const struct flag_type a_node = {name_store, "the name of a node"};
static const struct flag_type a_directory = {name_store, "a directory"};
static const struct flag_type a_variable = {variable_store, "the name of a variable"};
static const struct flag_type a_cluster_id = {
    cluster_id_store, "32 hexadecimal digits, as in `raftkv snapshot inspect` or /v1/status/node"};
static const struct flag_type a_number = {number_store, "a number from 0 to 2^64-1"};
static const struct flag_type a_port = {port_store, "a port, from 0 to 65535"};
static const struct flag_type a_day_count = {days_store, "a number of days, from 1 to 36500"};
static const struct flag_type a_time = {time_store, "a time such as 30s or 5m"};
static const struct flag_type a_signal = {signal_store,
                                          "one of HUP, INT, QUIT, TERM, USR1, USR2 and WINCH"};
static const struct flag_type a_list = {list_store, "taken: the flag may be given 64 times"};

#define FIELD(type, field) &(type), offsetof(struct args, field)
#define BIT_ONLY           NULL, 0

static const struct args_flag_row flags[] = {
    {"cas", "N", ARGS_CAS, FIELD(a_number, cas),
     "only if the key's modify index is N (0: only if there is none)"},
    {"flags", "N", ARGS_FLAGS, FIELD(a_number, flags), "a number stored beside the value"},
    {"recurse", NULL, ARGS_RECURSE, BIT_ONLY, "all keys that begin so"},
    {"stale", NULL, ARGS_STALE, BIT_ONLY, "take any node's word, however old"},
    {"consistent", NULL, ARGS_CONSISTENT, BIT_ONLY,
     "confirm with a majority (the default is linearizable too)"},
    {"learner", NULL, ARGS_LEARNER, BIT_ONLY, "add it without a vote, and return at once"},
    {"timeout", "TIME", ARGS_TIMEOUT, FIELD(a_time, timeout_ms),
     "how long to wait until it is done, as 30s or 5m"},
    {"ttl", "TIME", ARGS_TTL, FIELD(a_time, ttl_ms),
     "how long a key lives that is put; a lock outlives a holder that is gone by up to twice that; "
     "a service that is run passes so long after a heartbeat"},
    {"fence-env", "VARIABLE", ARGS_FENCE_ENV, FIELD(a_variable, fence_env),
     "where the command finds its fencing token (default: RAFTKV_FENCE)"},
    {"limit", "N", ARGS_LIMIT, FIELD(a_number, limit), "at most so many keys"},
    {"start-after", "KEY", ARGS_START_AFTER, FIELD(a_text, start_after),
     "only keys that follow it"},
    {"try", NULL, ARGS_TRY, BIT_ONLY,
     "do not wait for the lock: status 75 when somebody else holds it"},
    {"wait", "TIME", ARGS_WAIT, FIELD(a_time, wait_ms),
     "wait so long for the lock at most; then status 75"},
    {"check", NULL, ARGS_CHECK, BIT_ONLY, "say whether the asked node would serve a request now"},
    {"port", "N", ARGS_PORT, FIELD(a_port, port), "where the service listens"},
    {"address", "HOST", ARGS_ADDRESS, FIELD(a_text, address),
     "where others reach it (default: that of its node)"},
    {"tag", "TAG", ARGS_TAG, FIELD(a_list, tag), "what others choose it by; may be repeated"},
    {"tags", "TAG,...", ARGS_TAGS, FIELD(a_text, tags), "several tags at once"},
    {"check", "CHECK", ARGS_HEALTH_CHECK, FIELD(a_list, checks),
     "how the cluster checks a service: http:/PATH, tcp, grpc or a URL; may be repeated"},
    {"interval", "TIME", ARGS_INTERVAL, FIELD(a_time, interval_ms),
     "between two checks (default: 5s)"},
    {"id", "ID", ARGS_ID, FIELD(an_id, id),
     "of this instance, of several on one node (default: NAME; NAME-PORT of one that is run)"},
    {"node", "NODE", ARGS_NODE, FIELD(a_node, node),
     "the node that it runs on (default: this host's name)"},
    {"passing", NULL, ARGS_PASSING, BIT_ONLY, "only instances of which all checks pass"},
    {"host", NULL, ARGS_HOST, BIT_ONLY, "all instances on this host, or on --node"},
    {"all", NULL, ARGS_ALL, BIT_ONLY, "all instances of the service NAME, on every host"},
    {"for", "TIME", ARGS_FOR, FIELD(a_time, for_ms), "maintenance ends by itself after that time"},
    {"once", NULL, ARGS_ONCE, BIT_ONLY, "read the keys once, and do not watch them"},
    {"upcase", NULL, ARGS_UPCASE, BIT_ONLY, "names of variables in capitals"},
    {"sanitize", NULL, ARGS_SANITIZE, BIT_ONLY,
     "_ in names of variables for all but letters and digits"},
    {"pristine", NULL, ARGS_PRISTINE, BIT_ONLY, "the command inherits no other variables"},
    {"signal", "SIGNAL", ARGS_SIGNAL, FIELD(a_signal, signal),
     "on a change send that, such as HUP, and do not restart"},
    {"debounce", "TIME", ARGS_DEBOUNCE, FIELD(a_time, debounce_ms),
     "act when the keys have not changed for so long (default: 500ms)"},
    {"kill-timeout", "TIME", ARGS_KILL_TIMEOUT, FIELD(a_time, kill_timeout_ms),
     "from SIGTERM to SIGKILL when the command is stopped (default: 30s)"},
    {"data-dir", "DIR", ARGS_DATA_DIR, FIELD(a_directory, data_dir), "of a node that does not run"},
    {"cluster-id", "ID", ARGS_CLUSTER_ID, FIELD(a_cluster_id, cluster_id),
     "the id that it must have"},
    {"dir", "DIR", ARGS_DIR, FIELD(a_directory, dir),
     "where the CA and the certificates are (default: .)"},
    {"days", "N", ARGS_DAYS, FIELD(a_day_count, days),
     "how long it is valid (default: 3650 for a CA, else 730)"},
    {"client", NULL, ARGS_CLIENT, BIT_ONLY, "for a client: it cannot act as a node"},
    {"watch", NULL, ARGS_WATCH, BIT_ONLY, "again every second, until q or Ctrl-C"},
    {"policy", "NAME", ARGS_POLICY, FIELD(a_policy, policies),
     "a policy of the token, by name or id; may be repeated"},
    {"no-policies", NULL, ARGS_NO_POLICIES, BIT_ONLY, "take all policies from the token"},
    {"description", "TEXT", ARGS_DESCRIPTION, FIELD(a_description, description), "what it is for"},
    {"expires-in", "TIME", ARGS_EXPIRES_IN, FIELD(a_time, expires_in_ms),
     "the token ends after that time, such as 8h (default: never)"},
    {"insecure-peers", NULL, ARGS_INSECURE_PEERS, BIT_ONLY,
     "without peer-tls = require: whoever reaches a peer port needs no token"},
    {"keep-tokens", NULL, ARGS_KEEP_TOKENS, BIT_ONLY,
     "keep the cluster's tokens and policies, and ignore those of the backup"},
    {"addr", "URL", 0, FIELD(a_text, addr),
     "the node to ask, or several: a,b:8501 (default: RAFTKV_ADDR, else 127.0.0.1:8500)"},
    {"ca", "FILE", 0, FIELD(a_text, ca), "speak TLS, and trust this CA (default: RAFTKV_CA)"},
    {"cert", "FILE", 0, FIELD(a_text, cert),
     "the certificate to show to nodes (default: RAFTKV_CERT)"},
    {"key", "FILE", 0, FIELD(a_text, key), "its private key (default: RAFTKV_KEY)"},
    {"token", "SECRET", 0, FIELD(a_text, token),
     "the token to send; ps shows it to other users (default: RAFTKV_TOKEN)"},
    {"token-file", "FILE", 0, FIELD(a_text, token_file),
     "a file that holds it (default: RAFTKV_TOKEN_FILE)"},
    {"json", NULL, 0, FIELD(a_switch, json), "print what the server answered, as JSON"},
    {"help", NULL, 0, FIELD(a_switch, want_help), "say what a command does and takes; -h too"},
    {"version", NULL, 0, FIELD(a_switch, want_version), "print the version"},
};

const struct args_flag_row *args_flag_rows(uint32_t *ret_count)
{
    *ret_count = sizeof(flags) / sizeof(flags[0]);
    return flags;
}

const char *args_flag_name(uint64_t bit)
{
    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
        if (flags[i].bit == bit) {
            return flags[i].name;
        }
    }
    RK_ASSERT(bit != bit);
    return "";
}
