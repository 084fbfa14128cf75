/* flag_table.h -- the flags of raftkv. Each row defines a flag's ARGS_ constant, its field in struct args, its parsing
 * and its help. After changing a row, run `make update-cli-docs`.
 *
 *   SWITCH(ID, name, help, options...)                           a flag that is tested with args_has()
 *   VALUE(ID, name, placeholder, type, field, help, options...)  a flag that is stored in args->field
 *
 * The options are `.letter` for a short form, `.conflicts` for flags that cannot be combined with this one, and
 * USES(IN(commands, help), ...) for help that is specific to some commands. If the row's own help is NULL, every command
 * that accepts the flag needs such an entry.
 *
 * A row or an IN() entry can also have these options, written as a user would type them. The help prints both.
 *
 *   .default_value  is stored in the field if the flag is absent. Use args_has() to test whether the flag was given. A
 *                   default that is computed, or that the server applies, belongs in the help text instead.
 *   .minimum        is the lowest valid value of a uint64_t field. For a TIME, it is 1ms unless specified.
 *
 * With `.ignores_zero`, the value 0 selects the default. It keeps the released meaning of `login --port 0`.
 */
#ifndef RK_CLI_FLAG_TABLE_H
#define RK_CLI_FLAG_TABLE_H

/* X(type, C type of the field, parser in flags.c, end of the error message "VALUE is not ..."). */
#define FLAG_TYPES(X)                                                                            \
    X(AGE, uint64_t, age_store, "a time such as 30d, or 0")                                      \
    X(APP_FORMAT, enum app_format, app_format_store, "json, yaml, env or properties")            \
    X(BOOL, bool, switch_store, "")                                                              \
    X(CLUSTER_ID, const char *, cluster_id_store,                                                \
      "32 hexadecimal digits, as in `raftkv snapshot inspect` or /v1/status/node")               \
    X(DAY_COUNT, uint64_t, days_store, "a number of days, from 1 to 36500")                      \
    X(DIRECTORY, const char *, name_store, "a directory")                                        \
    X(FILE_NAME, const char *, name_store, "a file name")                                        \
    X(FORMAT, const char *, format_store, "json, jsonc, yaml, properties or env")                \
    X(ID, const char *, name_store, "the id of an instance")                                     \
    X(IDENTITIES, struct args_list, name_list_store, "one of up to 64 identities")               \
    X(LAYERS, struct args_list, name_list_store, "a key or folder in UTF-8")                     \
    X(LIST, struct args_list, list_store, "accepted: the flag can be given at most 64 times")    \
    X(LISTEN, struct rk_ip_port, listen_store,                                                   \
      "an address such as :8081, 127.0.0.1:8081 or [::1]:8081")                                  \
    X(MESSAGE, const char *, message_store, "UTF-8 text of at most 1024 bytes")                  \
    X(NAME, const char *, utf8_name_store, "non-empty text in UTF-8")                            \
    X(NODE, const char *, name_store, "the name of a node")                                      \
    X(NUMBER, uint64_t, number_store, "a number from 0 to 2^64-1")                               \
    X(ON_OFF, bool, on_off_store, "on or off")                                                   \
    X(POINT, struct point, point_store, POINT_FORMS)                                             \
    X(POLICIES, struct args_list, name_list_store, "the name or id of one of up to 64 policies") \
    X(PORT, uint64_t, port_store, "a port, from 0 to 65535")                                     \
    X(PREFIXES, struct args_list, name_list_store,                                               \
      "one of up to 64 non-empty prefixes or patterns in UTF-8")                                 \
    X(NAMES, struct args_list, name_list_store, "non-empty text in UTF-8")                       \
    X(ROLES, struct args_list, name_list_store, "the name or id of one of up to 64 roles")       \
    X(SEPARATOR, const char *, separator_store, "1 to 4 underscores")                            \
    X(SHELL_COMMAND, const char *, name_store, "a shell command")                                \
    X(SIGNAL, int, signal_store, "one of HUP, INT, QUIT, TERM, USR1, USR2 and WINCH")            \
    X(SIZE, uint64_t, size_store, "a size such as 64MiB")                                        \
    X(SOURCE, const char *, name_store, "a URL, a file or a point in the history")               \
    X(TEXT, const char *, text_store, "")                                                        \
    X(TIME, uint64_t, time_store, "a time such as 30s or 5m")                                    \
    X(UTF8, const char *, utf8_store, "text in UTF-8")                                           \
    X(VARIABLE, const char *, variable_store, "the name of a variable")

/* The flags that a command accepts only if command_table.h lists them, in alphabetical order. */
#define COMMAND_FLAGS(SWITCH, VALUE)                                                               \
    VALUE(ADDRESS, "address", "HOST", TEXT, address,                                               \
          "Address at which clients reach the service instance (default: the address of its "      \
          "catalog node).")                                                                        \
    VALUE(AFTER, "after", "APP", NAME, after,                                                      \
          "Let changes of shared layers wait until they are stable in APP, or `none`.")            \
    SWITCH(                                                                                        \
        ALL, "all", NULL,                                                                          \
        USES(IN("service maintenance",                                                             \
                "Apply to all instances of the service NAME, on every host."),                     \
             IN("app promote", "Skip the remaining steps, and make the candidate stable."),        \
             IN("kv sync", "Confirm that `--delete` may delete throughout the store."),            \
             IN("kv revert", "Confirm the revert of the whole store."),                            \
             IN("kv delete, kv forget, txn",                                                       \
                "Confirm that the command may delete throughout the store."),                      \
             IN("env, kv watch", "Let an empty PREFIX give the command every key of the store."),  \
             IN("reload", "Reload every member, even if `--addr` names a single node."),           \
             IN("help", "List every command, the global flags and the exit statuses.")))           \
    SWITCH(ALLOW_WEAKER_ACLS, "allow-weaker-acls",                                                 \
           "Copy even if the target's ACLs are not known to be as strict as the source's. Anyone " \
           "who can reach the target may then be able to read and change the data.")               \
    VALUE(APP, "app", "NAME", IDENTITIES, app_identities,                                          \
          "Grant the permissions that the instances of the app NAME need. May be repeated.",       \
          USES(IN("cluster invite",                                                                \
                  "Invite a machine that runs the app NAME, with a token of its own.")))           \
    VALUE(AT, "at", "POINT", POINT, at,                                                            \
          "Read from the history, as of POINT: an index, an RFC 3339 time, or an age such as 1h.") \
    VALUE(                                                                                         \
        AT_LEAST, "at-least", "TIME", TIME, at_least_ms,                                           \
        "Keep the lock until TIME after the command's start, even if the command exits earlier.",  \
        .minimum = "0s")                                                                           \
    VALUE(AUTHOR, "author", "TEXT", NAME, author,                                                  \
          "Show only the events of one author: a part of the token's description, the first "      \
          "eight or more characters of its accessor ID, or the client's address.")                 \
    VALUE(BAKE, "bake", "TIME", NAME, bake,                                                        \
          "How long the instances of a step must stay healthy (default: 30s).")                    \
    SWITCH(BATCHES, "batches",                                                                     \
           "If the change is too large to apply atomically, apply it in several steps.")           \
    VALUE(BUNDLE, "bundle", "FILE", FILE_NAME, bundle,                                             \
          "Also write versions, settings, metrics and recent logs to FILE, for a bug report.")     \
    VALUE(CACHE, "cache", "FILE", FILE_NAME, cache,                                                \
          "Save the accepted settings in FILE, and start with them if the cluster is unavailable " \
          "or not yet restored.",                                                                  \
          USES(IN("app run", "Save the last version that worked in FILE, and start with it if "    \
                             "the cluster is unavailable or not yet restored.")))                  \
    VALUE(CAS, "cas", "N", NUMBER, cas,                                                            \
          "Make the change only if the key's modify index is N. With 0, the key must not exist.",  \
          .conflicts = ARGS_LIST(ARGS_RECURSE))                                                    \
    SWITCH(CHECK, "check", NULL, .conflicts = ARGS_LIST(ARGS_WATCH),                               \
           USES(IN("app apply",                                                                    \
                   "Write nothing, and exit with status 3 if the apps differ from the file."),     \
                IN("status", "Only test whether the contacted node is ready to serve requests."),  \
                IN("kv diff", "Exit with status 3 if FIRST and SECOND differ."),                   \
                IN("kv sync",                                                                      \
                   "Write nothing, and exit with status 3 if the keys differ from the files.")))   \
    VALUE(HEALTH_CHECK, "check", "CHECK", LIST, checks,                                            \
          "Health check that the cluster runs for the instance, such as `http:/PATH`, `tcp`, "     \
          "`grpc` or a URL. May be repeated.",                                                     \
          USES(IN("app run", "Health check, such as `http:/PATH`, `tcp`, `grpc`, a URL, or "       \
                             "`cmd:COMMAND`, which raftkv runs itself. May be repeated.")))        \
    VALUE(CHECK_TARGETS, "check-targets", "LIST", NAME, check_targets,                             \
          "Addresses and networks, separated by commas, that local checks may reach besides this " \
          "machine and its containers.")                                                           \
    SWITCH(CLIENT, "client",                                                                       \
           "Create a client certificate. Its holder cannot act as a cluster member.")              \
    VALUE(CLUSTER_ID, "cluster-id", "ID", CLUSTER_ID, cluster_id,                                  \
          "Current cluster ID (32 hexadecimal digits). As a safeguard, it must match the ID in "   \
          "the data directory.")                                                                   \
    VALUE(COMMAND_TIMEOUT, "command-timeout", "TIME", TIME, command_timeout_ms,                    \
          "Stop a run of the command that takes longer than TIME, and retry it (default: no "      \
          "limit).")                                                                               \
    SWITCH(CONSISTENT, "consistent",                                                               \
           "Make the leader confirm its leadership with a quorum before the read, even if lease "  \
           "reads are enabled. Default reads are also linearizable.")                              \
    VALUE(DATA_DIR, "data-dir", "DIR", DIRECTORY, data_dir, "Data directory of the stopped node.") \
    VALUE(DAYS, "days", "N", DAY_COUNT, days,                                                      \
          "Validity period in days, which ends with the CA's at the latest.",                      \
          .default_value = "36500",                                                                \
          USES(IN("tls init", "Validity period in days, from 1 to 36500.",                         \
                  .default_value = "3650")))                                                       \
    VALUE(DEBOUNCE, "debounce", "TIME", TIME, debounce_ms,                                         \
          "After a change, wait until nothing has changed for TIME. The total wait is limited to " \
          "ten times TIME.",                                                                       \
          .default_value = "500ms", .minimum = "0s")                                               \
    VALUE(DECLINE_MARGIN, "decline-margin", "PERCENT", NAME, decline_margin,                       \
          "Percentage points by which a candidate's share of redirects and client errors may be "  \
          "higher (default: 10%). With 100%, they never fail a change.")                           \
    VALUE(DEFAULT_TOKEN_FILE, "default-token-file", "FILE", FILE_NAME, default_token_file,         \
          "File with the token for requests that have none. All local users get its rights.")      \
    SWITCH(DELETE, "delete",                                                                       \
           "Also delete the keys under PREFIX that have no file. Even without this flag, "         \
           "`--expand` deletes the items that a list has lost.",                                   \
           USES(IN("kv copy", "Also delete the keys that only TARGET has.")))                      \
    VALUE(DESCRIPTION, "description", "TEXT", UTF8, description,                                   \
          "Free-form description of the ACL object.")                                              \
    VALUE(DIR, "dir", "DIR", DIRECTORY, dir, NULL,                                                 \
          USES(IN("cluster",                                                                       \
                  "Keep all files of this machine in DIR, and use neither root nor systemd."),     \
               IN("kv export", "Write one file per key into DIR."),                                \
               IN("tls", "Directory that holds the CA and the certificates (default: the current " \
                         "directory).")))                                                          \
    VALUE(DISPLAY_NAME, "display-name", "TEXT", UTF8, display_name,                                \
          "Name on the sign-in button of the web UI.")                                             \
    SWITCH(DNS, "dns",                                                                             \
           "Serve DNS on port 8600 of this and all later members, and create its token.")          \
    VALUE(DOCUMENT, "document", "N", NUMBER, document,                                             \
          "In a file with several documents, use number N, counted from 1.")                       \
    VALUE(DRAIN, "drain", "TIME", TIME, drain_ms,                                                  \
          "Time for which the command keeps running after the instance has left discovery.",       \
          .default_value = "250ms", .minimum = "0s",                                               \
          USES(IN("service run",                                                                   \
                  "Time for which the command keeps running after the instance is deregistered.",  \
                  .default_value = "0s")))                                                         \
    VALUE(DNS_LISTEN, "dns-listen", "ADDRESS", NAME, dns_listen,                                   \
          "Loopback address and port on which to answer DNS queries, such as 127.0.0.1:8600.")     \
    SWITCH(DRY_RUN, "dry-run", "Report what would be done, and write nothing.",                    \
           .conflicts = ARGS_LIST(ARGS_FOLLOW),                                                    \
           USES(IN("proxy", "Only check the settings, which is safe while a proxy is running. "    \
                            "With a token and no CA, each address must have a scheme.")))          \
    VALUE(ENCRYPTION_KEY_FILE, "encryption-key-file", "FILE", FILE_NAME, encryption_key_file,      \
          "Keys for reading an encrypted backup or data directory.")                               \
    VALUE(ENV_SEPARATOR, "env-separator", "TEXT", SEPARATOR, env_separator,                        \
          "Join nested names in variables with TEXT instead of `_`. Use `__` for .NET and "        \
          "pydantic.")                                                                             \
    VALUE(ERROR_MARGIN, "error-margin", "PERCENT", NAME, error_margin,                             \
          "Percentage points by which a candidate's error rate may be higher (default: 5%).")      \
    VALUE(EXCLUDE, "exclude", "PREFIX", PREFIXES, excludes, NULL,                                  \
          .conflicts = ARGS_LIST(ARGS_NO_EXCLUDE),                                                 \
          USES(IN("kv sync",                                                                       \
                  "Neither write nor delete the keys that match PATTERN. May be repeated.",        \
                  .placeholder = "PATTERN"),                                                       \
               IN("kv diff, kv copy",                                                              \
                  "Leave out the keys that match PATTERN, such as `db/` or `*.url`. May be "       \
                  "repeated.",                                                                     \
                  .placeholder = "PATTERN"),                                                       \
               IN("history configure",                                                             \
                  "Erase and stop recording the history of the keys with this prefix. May be "     \
                  "repeated; the list replaces the previous one.")))                               \
    SWITCH(EXPAND, "expand",                                                                       \
           "Turn YAML, JSON, `.env` and `.properties` files into one key per leaf.")               \
    VALUE(EXPIRES_IN, "expires-in", "TIME", TIME, expires_in_ms,                                   \
          "Make the token expire after TIME, such as 8h (default: never).")                        \
    SWITCH(EXPLAIN, "explain", "List each setting with its key and the values that it overrides.", \
           .conflicts = ARGS_LIST(ARGS_APP_FORMAT))                                                \
    SWITCH(EXPOSE_SECRETS, "expose-secrets",                                                       \
           "Allow a secret value to get a name that is not secret.")                               \
    VALUE(FENCE_ENV, "fence-env", "VARIABLE", VARIABLE, fence_env,                                 \
          "Environment variable that passes the fencing token to the command.",                    \
          .default_value = "RAFTKV_FENCE")                                                         \
    VALUE(FILE, "file", "PATH", LIST, files,                                                       \
          "Consul service definition file in JSON or HCL, a directory of such files, or `-` for "  \
          "standard input. May be repeated.")                                                      \
    VALUE(APP_FILE, "file", "FILE", FILE_NAME, app_file,                                           \
          "Write the settings to FILE instead of passing them as environment variables.")          \
    VALUE(FLAGS, "flags", "N", NUMBER, flags,                                                      \
          "Store the unsigned 64-bit integer N with the value, for use by applications.")          \
    SWITCH(FOLLOW, "follow",                                                                       \
           "After the copy, keep applying changes and deletions of keys. On SIGINT or SIGTERM, "   \
           "make a final pass and exit.",                                                          \
           USES(IN("log", "List the events oldest first, and keep printing new ones. With "        \
                          "`--json`, print one object per line.")))                                \
    VALUE(FOR, "for", "TIME", TIME, for_ms, "End maintenance mode automatically after TIME.",      \
          USES(IN("app freeze", "Lift the freeze automatically after TIME.")))                     \
    VALUE(FORMAT, "format", "FORMAT", FORMAT, format,                                              \
          "Format of the values: `json`, `jsonc` (with comments), `yaml`, `properties` or `env`.", \
          .default_value = "json")                                                                 \
    VALUE(APP_FORMAT, "format", "FORMAT", APP_FORMAT, app_format,                                  \
          "Format of the document: `json` (default), `yaml`, `env` or `properties`.",              \
          .conflicts = ARGS_LIST(ARGS_JSON),                                                       \
          USES(IN("app run", "Format of the file: `json`, `yaml`, `env` or `properties` "          \
                             "(default: by its extension, otherwise `json`).")))                   \
    VALUE(FROM, "from", "SOURCE", SOURCE, from, NULL, .conflicts = ARGS_LIST(ARGS_SINCE),          \
          USES(IN("migrate consul",                                                                \
                  "URL of a Consul agent, or a file written by `consul snapshot save`."),          \
               IN("kv diff", "The same as `--since`.", .placeholder = "POINT")))                   \
    VALUE(FROM_CA, "from-ca", "FILE", TEXT, from_ca,                                               \
          "CAs to trust for the source (default: `CONSUL_CACERT`).")                               \
    VALUE(FROM_CERT, "from-cert", "FILE", TEXT, from_cert,                                         \
          "Client certificate to present to the source (default: `CONSUL_CLIENT_CERT`).")          \
    VALUE(FROM_KEY, "from-key", "FILE", TEXT, from_key,                                            \
          "Private key of that certificate (default: `CONSUL_CLIENT_KEY`).")                       \
    VALUE(FROM_SNAPSHOT, "from-snapshot", "FILE", TEXT, from_snapshot,                             \
          "Read the keys from a backup file instead of the cluster. Use `-` for standard input.",  \
          USES(IN("recover", "Build the data directory from this backup file. The directory must " \
                             "be missing or have no data.")),                                      \
          .conflicts = ARGS_LIST(ARGS_STALE, ARGS_CONSISTENT, ARGS_CLUSTER_ID))                    \
    VALUE(FROM_TOKEN_FILE, "from-token-file", "FILE", TEXT, from_token_file,                       \
          "File that contains a management token of the source (default: the token in "            \
          "`CONSUL_HTTP_TOKEN`, otherwise `CONSUL_HTTP_TOKEN_FILE`).")                             \
    SWITCH(HOST, "host",                                                                           \
           "Apply to all instances on the local host, or on the catalog node given by `--node`.",  \
           .conflicts = ARGS_LIST(ARGS_ALL))                                                       \
    VALUE(HOST_PREFIX, "host-prefix", "PREFIX", NAME, host_prefix,                                 \
          "With `--service`, invite all machines from one image whose host names begin with "      \
          "PREFIX.")                                                                               \
    VALUE(ID, "id", "ID", ID, id, NULL,                                                            \
          USES(IN("service register", "Instance ID, unique on its catalog node (default: NAME)."), \
               IN("service run", "Instance ID, unique on its catalog node (default: NAME-PORT)."), \
               IN("app run", "Instance ID, unique on its catalog node (default: SERVICE-PORT)."))) \
    SWITCH(IGNORE_CASE, "ignore-case", "Match ASCII letters in either case.", .letter = 'i')       \
    VALUE(INCLUDE_LOCKS, "include-locks", "SWITCH", ON_OFF, include_locks,                         \
          "Whether to record locks: `on` or `off`.")                                               \
    VALUE(INCLUDE_TTL, "include-ttl", "SWITCH", ON_OFF, include_ttl,                               \
          "Whether to record keys with a TTL: `on` or `off`.")                                     \
    VALUE(INITIAL_CLUSTER, "initial-cluster", "LIST", TEXT, initial_cluster,                       \
          "With `--from-snapshot`, the names and peer addresses of all members, as in the "        \
          "setting `initial-cluster`.")                                                            \
    SWITCH(INSECURE_PEERS, "insecure-peers",                                                       \
           "Allow the bootstrap without `peer-tls = require`. Anyone who can reach a peer port "   \
           "can then bypass ACLs.")                                                                \
    VALUE(INTERVAL, "interval", "TIME", TIME, interval_ms,                                         \
          "Interval between runs of each health check.", .default_value = "5s")                    \
    SWITCH(JOB, "job",                                                                             \
           "Run the command once, and exit with its status. No change interrupts it. If the app "  \
           "has only jobs, one run tries the candidate. It needs no --port.")                      \
    SWITCH(KEEP_DATA, "keep-data", "Take over the data of this machine's single node.",            \
           .conflicts = ARGS_LIST(ARGS_RESTORE))                                                   \
    SWITCH(KEEP_ORDER, "keep-order",                                                               \
           "Keep settings in the order of the layers instead of sorting them.",                    \
           .conflicts = ARGS_LIST(ARGS_NO_KEEP_ORDER))                                             \
    SWITCH(KEEP_ROLLBACKS, "keep-rollbacks",                                                       \
           "Leave a key that `kv revert` rolled back alone until its file changes, apply the "     \
           "rest, and exit with status 3. This is the default. The flag also makes the sync fail " \
           "if the history is off.")                                                               \
    SWITCH(KEEP_SERVICES, "keep-services",                                                         \
           "Keep the instances that registered through `/v1/agent`, even if the backup is from "   \
           "another cluster.")                                                                     \
    SWITCH(KEEP_TOKENS, "keep-tokens",                                                             \
           "Keep the tokens and other ACL objects, even if the backup is from another cluster.")   \
    SWITCH(KEYS_ONLY, "keys-only", "Print only the keys whose values match.", .letter = 'l')       \
    VALUE(KILL_TIMEOUT, "kill-timeout", "TIME", TIME, kill_timeout_ms,                             \
          "Time between SIGTERM and SIGKILL when raftkv stops the command. With 0s, SIGKILL "      \
          "follows at once.",                                                                      \
          .default_value = "30s", .minimum = "0s")                                                 \
    VALUE(LATENCY_MARGIN, "latency-margin", "PERCENT", NAME, latency_margin,                       \
          "How much higher a candidate's mean latency may be (default: 50%).")                     \
    VALUE(                                                                                         \
        KIND, "kind", "LIST", NAME, kind,                                                          \
        "Show only these kinds of events, separated by commas: key, app, rollout, service, "       \
        "machine, drain, lock, acl, schema, secret, quota, history, restore, member and leader.")  \
    VALUE(LAYER, "layer", "KEY", LAYERS, layers,                                                   \
          "Key that holds a settings file, or a folder that ends with a slash. May be repeated; "  \
          "later layers override earlier ones, and the list replaces the previous one. Give a "    \
          "key without an extension a format, as in `config/shop/data:yaml`.")                     \
    SWITCH(LEARNER, "learner", "Add the node as a non-voting member and return immediately.")      \
    VALUE(LISTEN, "listen", "ADDRESS", NAME, listen, "Loopback address and port to listen on.",    \
          .default_value = "127.0.0.1:8500")                                                       \
    SWITCH(LOCAL_CHECKS, "local-checks",                                                           \
           "Run this machine's HTTP, TCP and gRPC checks in the proxy, and not on the members.",   \
           USES(IN("cluster invite",                                                               \
                   "With `--service`, let the machine's proxy run its health checks.")))           \
    VALUE(LIMIT, "limit", "N", NUMBER, limit, NULL,                                                \
          USES(IN("kv list", "List at most N keys."),                                              \
               IN("kv du", "List the N largest subfolders. N is at most 10000.",                   \
                  .default_value = "100", .minimum = "1"),                                         \
               IN("kv log", "List at most N versions, or all if N is 0.", .default_value = "100"), \
               IN("log", "List at most N events, or all if N is 0.", .default_value = "100"),      \
               IN("lock", "Let up to N commands hold NAME at once. N is at most 1000.",            \
                  .default_value = "1", .minimum = "1")))                                          \
    VALUE(MACHINE, "machine", "NAME", NAME, machine,                                               \
          "With `--app` or `--service`, name the machine in the description of its token.")        \
    VALUE(MAX_AGE, "max-age", "TIME", AGE, max_age_ms,                                             \
          "How long to keep old versions, such as 30d. With 0, there is no limit.")                \
    VALUE(MAX_FAILURES, "max-failures", "N", NAME, max_failures,                                   \
          "Number or percentage of the chosen instances that may fail after the first step "       \
          "(default: 5%).")                                                                        \
    VALUE(MAX_KEYS, "max-keys", "N", NUMBER, max_keys,                                             \
          "Number of keys that the folder may have. With 0, there is no limit.")                   \
    VALUE(MAX_SIZE, "max-size", "SIZE", SIZE, max_size,                                            \
          "Memory that the history may use, such as 64MiB.",                                       \
          USES(IN("quota set",                                                                     \
                  "Size that the folder may have, such as 50MiB. With 0, there is no limit.")))    \
    VALUE(MAX_TOKEN_TTL, "max-token-ttl", "TIME", UTF8, max_token_ttl,                             \
          "Lifetime of the tokens that logins create, such as 1h. With 0, the default, they do "   \
          "not expire.")                                                                           \
    VALUE(MAX_UNAVAILABLE, "max-unavailable", "N", NAME, max_unavailable,                          \
          "Number or percentage of the healthy instances that may restart at once (default: 25%, " \
          "at least 1).")                                                                          \
    VALUE(MAX_VERSIONS, "max-versions", "N", NUMBER, max_versions,                                 \
          "Versions to keep of each key. With 0, there is no limit.")                              \
    VALUE(MEMBERS_FILE, "members-file", "FILE", FILE_NAME, members_file,                           \
          "File in which the proxy keeps the members that it has learned, for its next start.")    \
    VALUE(MERGE, "merge", "RULES", NAME, merge,                                                    \
          "Merge the layers by these rules: `patch` (the default) or `spring`.")                   \
    VALUE(MESSAGE, "message", "TEXT", MESSAGE, message,                                            \
          "Record TEXT as the reason for the change, which `raftkv log` shows.", .letter = 'm',    \
          USES(IN("app freeze", "The reason for the freeze. Required.")))                          \
    VALUE(META, "meta", "KEY=VALUE", LIST, meta,                                                   \
          "Metadata to include in the token's description. May be repeated.")                      \
    VALUE(METRICS, "metrics", "TARGET", NAME, metrics,                                             \
          "Prometheus endpoint from which to read request counts for rollouts: `http:/PATH` or a " \
          "URL.")                                                                                  \
    VALUE(METRICS_ERRORS, "metrics-errors", "SELECTOR", NAME, metrics_errors,                      \
          "Series that count failed requests, instead of those with a 5xx status.")                \
    VALUE(METRICS_SELECT, "metrics-select", "SELECTOR", NAME, metrics_select,                      \
          "Series that count requests, instead of those of a known library.")                      \
    VALUE(MIN_REQUESTS, "min-requests", "N", NAME, min_requests,                                   \
          "Requests that a candidate must serve in the first step (default: 0).")                  \
    VALUE(MIN_UPTIME, "min-uptime", "TIME", TIME, min_uptime_ms,                                   \
          "Time for which the command must run with a version before that version counts as "      \
          "working.",                                                                              \
          .default_value = "10s")                                                                  \
    VALUE(NAME, "name", "PREFIX", NAME, name,                                                      \
          "Show only the events of objects whose names begin with PREFIX.")                        \
    SWITCH(NEW_TOKEN, "new-token",                                                                 \
           "Take the invitation's tokens, even if the machine has tokens with the same rights.")   \
    SWITCH(NO_EXCLUDE, "no-exclude", "Clear the list of excluded prefixes.")                       \
    SWITCH(NO_IDENTITIES, "no-identities",                                                         \
           "Remove all existing service, node and app identities.")                                \
    SWITCH(NO_KEEP_ORDER, "no-keep-order", "Sort settings by name, which is the default.")         \
    SWITCH(NO_KEEP_ROLLBACKS, "no-keep-rollbacks",                                                 \
           "Also overwrite the keys whose last write was a revert.",                               \
           .conflicts = ARGS_LIST(ARGS_KEEP_ROLLBACKS))                                            \
    SWITCH(NO_KEEP_SERVICES, "no-keep-services",                                                   \
           "Replace all instances with those in the backup.",                                      \
           .conflicts = ARGS_LIST(ARGS_KEEP_SERVICES))                                             \
    SWITCH(NO_KEEP_TOKENS, "no-keep-tokens",                                                       \
           "Replace the tokens and other ACL objects with those in the backup.",                   \
           .conflicts = ARGS_LIST(ARGS_KEEP_TOKENS))                                               \
    SWITCH(NO_POLICIES, "no-policies", "Detach all policies.")                                     \
    SWITCH(NO_PROTECT_HOTFIXES, "no-protect-hotfixes",                                             \
           "Also overwrite or delete the keys that were written outside a sync.",                  \
           .conflicts = ARGS_LIST(ARGS_PROTECT_HOTFIXES))                                          \
    SWITCH(NO_REQUIRE_KEYS, "no-require-keys",                                                     \
           "Run the command even if the prefixes have no keys, or if the token may read only "     \
           "part of one.",                                                                         \
           .conflicts = ARGS_LIST(ARGS_REQUIRE_KEYS),                                              \
           USES(IN("kv watch",                                                                     \
                   "Run the command even if the token may read only part of the prefix.")))        \
    SWITCH(NO_RESTART, "no-restart",                                                               \
           "If the command exits by itself, exit with its status instead of restarting it.")       \
    SWITCH(NO_ROLES, "no-roles", "Detach all roles.")                                              \
    SWITCH(NO_STRICT, "no-strict", "Make the change even if it breaks an app.",                    \
           .conflicts = ARGS_LIST(ARGS_STRICT),                                                    \
           USES(IN("kv copy",                                                                      \
                   "Copy even if that breaks an app, or if an `--exclude` matches nothing.")))     \
    SWITCH(NO_UNDO, "no-undo",                                                                     \
           "Do not save the present state first, so that the restore cannot be undone.")           \
    VALUE(                                                                                         \
        NODE, "node", "NODE", NODE, node,                                                          \
        "Catalog node that the instance belongs to (default: this machine's name).",               \
        USES(IN("proxy",                                                                           \
                "Name of this machine in the catalog (default: `RAFTKV_PROXY_NODE`, or none)."),   \
             IN("recover",                                                                         \
                "With `--from-snapshot`, the `node-id` of the node that will use the directory."), \
             IN("cluster join", "Name for the proxy of this machine (default: its current "        \
                                "name, unless another live machine has that; otherwise its "       \
                                "host name).")),                                                   \
        .conflicts = ARGS_LIST(ARGS_ALL))                                                          \
    VALUE(NODE_IDENTITY, "node-identity", "NAME:DC", IDENTITIES, node_identities,                  \
          "Grant the permissions that the catalog node NAME needs in datacenter DC. May be "       \
          "repeated.")                                                                             \
    SWITCH(NOW, "now", "Switch all instances at once, regardless of `--max-unavailable`.",         \
           .conflicts = ARGS_LIST(ARGS_DRY_RUN),                                                   \
           USES(IN("kv patch", "Make exactly these settings stable in the apps that use them, on " \
                               "all instances at once."),                                          \
                IN("kv put", "Make the value of a key in a folder layer stable in the apps that "  \
                             "use it, on all instances at once.")))                                \
    SWITCH(ONCE, "once", "Read the keys once instead of watching them for changes.",               \
           .conflicts = ARGS_LIST(ARGS_SPLAY, ARGS_SIGNAL, ARGS_DEBOUNCE))                         \
    VALUE(OPTIONAL_LAYER, "optional-layer", "KEY", LAYERS, optional_layers,                        \
          "Like `--layer`, but the layer may be missing.")                                         \
    SWITCH(OVERWRITE, "overwrite",                                                                 \
           "Replace data in the target that differs from the source. With `--follow`, this "       \
           "applies only to the initial copy.",                                                    \
           USES(IN("app freeze", "Replace another caller's freeze even if it would last longer."), \
                IN("app set",                                                                      \
                   "Replace the layers even if the new list lacks some of the present ones.")))    \
    SWITCH(OVERWRITE_SECRETS, "overwrite-secrets",                                                 \
           "Allow the copy of a folder to change or delete secret keys of TARGET.")                \
    SWITCH(PASSING, "passing", "Include only instances whose health checks are all passing.")      \
    VALUE(POINTER, "pointer", "POINTER", UTF8, pointer,                                            \
          "Print one setting of a settings file. POINTER is a JSON pointer, such as "              \
          "`/db/pool`.",                                                                           \
          .conflicts = ARGS_LIST(ARGS_RECURSE))                                                    \
    VALUE(POLICY, "policy", "NAME", POLICIES, policies,                                            \
          "Name or ID of an ACL policy to attach. May be repeated.",                               \
          .conflicts = ARGS_LIST(ARGS_NO_POLICIES))                                                \
    VALUE(                                                                                         \
        PORT, "port", "N", PORT, port, "Port on which the service instance listens.",              \
        USES(IN("cluster join", "Port of the local proxy (default: its previous port, or 8500)."), \
             IN("login", "Local port to which the browser returns.", .default_value = "8550",      \
                .ignores_zero = true)))                                                            \
    SWITCH(PREFIX, "prefix",                                                                       \
           "Include every key that starts with the name, so that `app` also matches `apple`.",     \
           .conflicts = ARGS_LIST(ARGS_CAS, ARGS_DIR))                                             \
    SWITCH(PRISTINE, "pristine", "Do not pass the existing environment variables to the command.") \
    VALUE(PRIVATE, "private", "DIR", DIRECTORY, private_folder,                                    \
          "Copy of the cluster's private folder (default: this machine's own).")                   \
    VALUE(PROBE_LISTEN, "probe-listen", "ADDRESS", LISTEN, probe_listen,                           \
          "Serve `/livez` and `/readyz` at ADDRESS, such as `:8081` or `127.0.0.1:8081`.")         \
    VALUE(PROFILE, "profile", "NAME", NAMES, profiles,                                             \
          "Spring profile whose documents are merged too, or `none`. With `--merge spring`, "      \
          "it may be repeated or be a comma-separated list.")                                      \
    SWITCH(PROTECT_HOTFIXES, "protect-hotfixes",                                                   \
           "Fail before the first write if a key that would change was written outside a sync "    \
           "since the folder's first sync. This is the default. The flag also makes the sync "     \
           "fail if the history is off.")                                                          \
    VALUE(READ, "read", "FOLDER", LIST, reads,                                                     \
          "Let the token read the keys in FOLDER: `shop` means `shop/`. May be repeated.")         \
    VALUE(READY_TIMEOUT, "ready-timeout", "TIME", NAME, ready_timeout,                             \
          "Time in which an instance must become healthy with a new version (default: 60s).")      \
    SWITCH(RECURSE, "recurse", "Treat KEY as a prefix and include every key that starts with it.", \
           USES(IN("kv copy",                                                                      \
                   "Treat both names as folders, even if SOURCE does not end with a slash."),      \
                IN("kv log, kv diff, kv delete, kv revert, kv forget",                             \
                   "Treat KEY as a folder and include every key in it: `app` means `app/`.")))     \
    VALUE(RELOAD_COMMAND, "reload-command", "COMMAND", SHELL_COMMAND, reload_command,              \
          "Shell command that makes the program reload its files, instead of a restart. The "      \
          "version is rejected if it fails or exceeds `--validate-timeout`.",                      \
          .conflicts = ARGS_LIST(ARGS_SIGNAL, ARGS_JOB))                                           \
    SWITCH(RENEW, "renew", "Only renew the certificate, without a working cluster.",               \
           .conflicts = ARGS_LIST(ARGS_APP))                                                       \
    SWITCH(REQUIRE_KEYS, "require-keys",                                                           \
           "Do not start or restart the command if the prefixes have no keys, or if the token "    \
           "may read only part of one. This is the default.")                                      \
    VALUE(RESTORE, "restore", "FILE", FILE_NAME, restore,                                          \
          "Start the new cluster with the data of this backup.")                                   \
    SWITCH(RESTART_CANARY, "restart-canary",                                                       \
           "Restart the first canary instead of reloading it, to prove that the program can "      \
           "start with the new version.")                                                          \
    VALUE(ROLE, "role", "NAME", ROLES, roles,                                                      \
          "Name or ID of an ACL role to attach. May be repeated.",                                 \
          .conflicts = ARGS_LIST(ARGS_NO_ROLES))                                                   \
    SWITCH(SANITIZE, "sanitize",                                                                   \
           "In variable names, replace everything except letters and digits with underscores.")    \
    VALUE(SCHEMA, "schema", "FILE", FILE_NAME, schema,                                             \
          "JSON Schema for the merged document, or `none`.")                                       \
    VALUE(                                                                                         \
        SELECTOR, "selector", "EXPRESSION", UTF8, selector,                                        \
        "Apply the rule only to logins whose attributes match EXPRESSION (default: all logins).")  \
    VALUE(                                                                                         \
        SERVICE, "service", "NAME", NAMES, services,                                               \
        "Service whose instances run the app (default: the app's name with dashes for slashes).",  \
        USES(IN("cluster invite", "Invite a machine that runs the service NAME through a local "   \
                                  "proxy. May be repeated.")))                                     \
    VALUE(SECRETS, "secrets", "CHOICE", TEXT, secrets_choice,                                      \
          "`keep` the current values of all secrets, or `restore` the old ones. By default, only " \
          "secrets that were rotated on their own are kept.")                                      \
    VALUE(SERVICE_IDENTITY, "service-identity", "NAME", IDENTITIES, service_identities,            \
          "Grant the permissions that the service NAME needs. Append `:DC1,DC2` to limit them to " \
          "datacenters. May be repeated.")                                                         \
    SWITCH(SHOW_SECRETS, "show-secrets",                                                           \
           "Print secret values, and text that may quote them, instead of masking them.")          \
    SWITCH(SHOW_VALUES, "show-values",                                                             \
           "With `--json`, include the old and new values of the apps' settings.")                 \
    VALUE(SIGNAL, "signal", "SIGNAL", SIGNAL, signal,                                              \
          "When the keys change, send SIGNAL to the command instead of restarting it. SIGNAL is "  \
          "one of HUP, INT, QUIT, TERM, USR1, USR2 and WINCH.")                                    \
    VALUE(SINCE, "since", "POINT", POINT, since,                                                   \
          "Show the changes after POINT: an index, an RFC 3339 time, or an age such as 1h.")       \
    VALUE(SPLAY, "splay", "TIME", TIME, splay_ms,                                                  \
          "After a change, wait for a random time of up to TIME, so that the copies of a program " \
          "do not restart at once.",                                                               \
          .default_value = "0s", .minimum = "0s")                                                  \
    SWITCH(STALE, "stale",                                                                         \
           "Read the contacted node's local state, which may be out of date. Stale reads work "    \
           "even when the cluster has no leader.",                                                 \
           .conflicts = ARGS_LIST(ARGS_CONSISTENT))                                                \
    VALUE(START_AFTER, "start-after", "KEY", TEXT, start_after,                                    \
          "List only the keys that sort after KEY.")                                               \
    VALUE(STEPS, "steps", "STEP,...", NAME, steps,                                                 \
          "Roll out each change in these steps, such as `1,25%,pause,100%`. A step such as "       \
          "`25%:10m` has its own bake time. With `none`, changes reach all instances at once.")    \
    VALUE(STOP_SIGNAL, "stop-signal", "SIGNAL", SIGNAL, stop_signal,                               \
          "Stop the command with SIGNAL, and its descendants only after it has exited. By "        \
          "default, all of them receive SIGTERM at once.")                                         \
    SWITCH(STRICT, "strict", "Reject a schema with a keyword or format that has no effect.",       \
           USES(IN("kv sync, kv copy, kv revert",                                                  \
                   "Fail before the first write if the changes "                                   \
                   "would break an app. This is the default. The flag also fails for an app "      \
                   "whose definer cannot write the keys, and if the check is impossible.")))       \
    VALUE(TAG, "tag", "TAG", LIST, tag, "Tag of the instance. May be repeated.",                   \
          USES(IN("service instances, service watch",                                              \
                  "Include only instances with this tag. May be repeated.")))                      \
    VALUE(TAGS, "tags", "TAG,...", TEXT, tags,                                                     \
          "Comma-separated list of tags, as an alternative to repeating `--tag`.")                 \
    VALUE(TIMEOUT, "timeout", "TIME", TIME, timeout_ms, NULL,                                      \
          USES(IN("cluster init, cluster join, member", "Maximum time to wait.",                   \
                  .default_value = "5m"),                                                          \
               IN("cluster invite", "Maximum time to wait for the cluster.",                       \
                  .default_value = "15s"),                                                         \
               IN("app status, kv sync", "With `--wait`, fail after TIME (default: no limit)."),   \
               IN("login", "Maximum time to wait for the browser.", .default_value = "10m"),       \
               IN("snapshot restore", "Maximum time to wait.", .default_value = "1h"),             \
               IN("app run, app watch, env, kv watch, service watch",                              \
                  "Retry the first read for up to TIME. With 0s, do not retry.",                   \
                  .default_value = "0s", .minimum = "0s")))                                        \
    VALUE(TO, "to", "POINT", POINT, to, NULL,                                                      \
          USES(IN("kv diff",                                                                       \
                  "State to compare with: an index, an RFC 3339 time, or an age such as 1h."),     \
               IN("kv revert",                                                                     \
                  "State to revert to: an index, an RFC 3339 time, or an age such as 1h "          \
                  "(default: the state before the last change).")))                                \
    VALUE(TO_VERSION, "to", "VERSION", NUMBER, to_version,                                         \
          "Number of the version to restore (default: the previous stable version).")              \
    VALUE(TRAFFIC_INTERVAL, "traffic-interval", "TIME", NAME, traffic_interval,                    \
          "Length of the intervals in which requests are compared (default: 5s).")                 \
    SWITCH(TRY, "try", "Exit with status 75 instead of waiting if another client holds the lock.", \
           .conflicts = ARGS_LIST(ARGS_WAIT))                                                      \
    VALUE(TTL, "ttl", "TIME", TIME, ttl_ms, NULL,                                                  \
          USES(IN("kv put", "Delete the key after TIME, unless it is written again first."),       \
               IN("lock",                                                                          \
                  "TTL of the session. If the holder dies, the lock stays held for up to twice "   \
                  "the TTL.",                                                                      \
                  .default_value = "15s"),                                                         \
               IN("app run, service run", "TTL of the instance's TTL check.",                      \
                  .default_value = "15s", .minimum = "1s")))                                       \
    VALUE(UNTIL, "until", "POINT", POINT, until,                                                   \
          "Show the events up to POINT, which has the same forms as with `--since`.",              \
          .conflicts = ARGS_LIST(ARGS_FOLLOW))                                                     \
    SWITCH(UNTIL_RESTART, "until-restart",                                                         \
           "End the maintenance when the instance deregisters, as it does for a restart.",         \
           .conflicts = ARGS_LIST(ARGS_HOST, ARGS_ALL))                                            \
    SWITCH(UPCASE, "upcase", "Convert variable names to upper case.")                              \
    VALUE(VALIDATE, "validate", "COMMAND", SHELL_COMMAND, validate,                                \
          "Shell command that checks new settings, which it receives as its environment. The "     \
          "settings are used only if it exits with status 0.")                                     \
    VALUE(VALIDATE_TIMEOUT, "validate-timeout", "TIME", TIME, validate_timeout_ms,                 \
          "Reject the settings if their validation takes longer than TIME.",                       \
          .default_value = "30s")                                                                  \
    VALUE(LOCK_VALUE, "value", "TEXT", NAME, lock_value,                                           \
          "Store TEXT in the lock's key for as long as the lock is held.")                         \
    VALUE(WAIT, "wait", "TIME", TIME, wait_ms,                                                     \
          "Instead of waiting indefinitely, exit with status 75 if the lock is not acquired "      \
          "within TIME. With 0s, try only once.",                                                  \
          .minimum = "0s")                                                                         \
    SWITCH(WAIT_ROLLOUT, "wait", NULL,                                                             \
           .conflicts = ARGS_LIST(ARGS_DRY_RUN, ARGS_CHECK, ARGS_STALE),                           \
           USES(IN("app status",                                                                   \
                   "Wait until the settings in the keys are in effect, or exit with status 3."),   \
                IN("kv sync", "Wait until the settings are in effect in the apps that use "        \
                              "PREFIX, or exit with status 3.")))                                  \
    VALUE(WARM_UP, "warm-up", "TIME", NAME, warm_up,                                               \
          "How long to ignore an instance's requests after a switch (default: 30s).")              \
    SWITCH(WATCH, "watch", "Refresh the output every second until you press q or Ctrl-C.")         \
    VALUE(WRITE, "write", "SETTING=PATH", LIST, writes,                                            \
          "Write the text of one setting to PATH, and pass no settings as variables. SETTING is "  \
          "a top-level name or a JSON pointer. May be repeated.",                                  \
          USES(IN("acl token", "Let the token read and write in FOLDER. May be repeated.",         \
                  .placeholder = "FOLDER")))                                                       \
    SWITCH(YES, "yes", "Do not ask for confirmation.")

/* The flags that every command accepts. The first row must be ARGS_FIRST_GLOBAL. */
#define GLOBAL_FLAGS(SWITCH, VALUE)                                                            \
    VALUE(ADDR, "addr", "URL", TEXT, addr,                                                     \
          "Node to contact, or a comma-separated list of nodes to try in order (default: "     \
          "`RAFTKV_ADDR`, otherwise 127.0.0.1:8500).")                                         \
    VALUE(CA, "ca", "FILE", TEXT, ca,                                                          \
          "Use TLS and trust the CAs in this PEM file instead of the system's CAs (default: "  \
          "`RAFTKV_CA`).")                                                                     \
    VALUE(CERT, "cert", "FILE", TEXT, cert,                                                    \
          "Client certificate to present to nodes (default: `RAFTKV_CERT`).")                  \
    VALUE(KEY, "key", "FILE", TEXT, key,                                                       \
          "Private key of the client certificate (default: `RAFTKV_KEY`).")                    \
    VALUE(TOKEN, "token", "SECRET", TEXT, token,                                               \
          "ACL token to send (default: `RAFTKV_TOKEN`). Prefer `--token-file`, because other " \
          "users can see the command line.")                                                   \
    VALUE(TOKEN_FILE, "token-file", "FILE", TEXT, token_file,                                  \
          "File that contains the ACL token (default: `RAFTKV_TOKEN_FILE`).")                  \
    VALUE(JSON, "json", NULL, BOOL, json, "Print the response as JSON.")                       \
    SWITCH(HELP, "help", "Show the usage and flags of a command.", .letter = 'h')              \
    SWITCH(VERSION, "version", "Print the version.")

#endif
