/* command_table.h -- the table of raftkv commands, used for dispatch, argument checks, help and shell
 * completion. After changing a row, run `make update-cli-docs`.
 */
#ifndef RK_CLI_COMMAND_TABLE_H
#define RK_CLI_COMMAND_TABLE_H

/* Flags shared by the commands that register an instance, and by those that run a command on changes. */
#define ARGS_OF_INSTANCE                                                                     \
    ARGS_PORT, ARGS_ADDRESS, ARGS_TAG, ARGS_TAGS, ARGS_HEALTH_CHECK, ARGS_INTERVAL, ARGS_ID, \
        ARGS_NODE
#define ARGS_OF_WATCH_COMMAND ARGS_DEBOUNCE, ARGS_COMMAND_TIMEOUT, ARGS_KILL_TIMEOUT

#define ARGS_OF_SOURCE ARGS_FROM_TOKEN_FILE, ARGS_FROM_CA, ARGS_FROM_CERT, ARGS_FROM_KEY
#define ARGS_OF_GRANTS \
    ARGS_POLICY, ARGS_APP, ARGS_SERVICE_IDENTITY, ARGS_NODE_IDENTITY, ARGS_DESCRIPTION
#define ARGS_OF_NEW_GRANTS ARGS_OF_GRANTS, ARGS_NO_POLICIES, ARGS_NO_IDENTITIES

#define ARGS_OF_DRY_RUN ARGS_DRY_RUN, ARGS_SHOW_SECRETS, ARGS_SHOW_VALUES

#define NO_FLAGS ARGS_LIST(ARGS_NONE)

/* Used as the second word of a command whose name has three words. */
#define WORDS(second, third) second, third

/* X(first word, second word or NULL, minimum operands, maximum operands, accepted flags, function,
 * synopsis, summary). */
#define COMMANDS(X)                                                                                \
    X("acl", WORDS("auth-method", "create"), 2, 2,                                                 \
      ARGS_LIST(ARGS_DESCRIPTION, ARGS_DISPLAY_NAME, ARGS_MAX_TOKEN_TTL, ARGS_MESSAGE),            \
      cmd_acl_auth_method_create,                                                                  \
      "NAME {FILE | -} [--description TEXT] [--display-name TEXT] [--max-token-ttl TIME] [-m "     \
      "TEXT]",                                                                                     \
      "Create an auth method from a JSON file. Its type is `oidc` if the file has an "             \
      "`OIDCClientID`, and otherwise `jwt`.")                                                      \
    X("acl", WORDS("auth-method", "delete"), 1, 1, ARGS_LIST(ARGS_MESSAGE),                        \
      cmd_acl_auth_method_delete, "NAME [-m TEXT]",                                                \
      "Delete an auth method, its binding rules and the tokens that it created.")                  \
    X("acl", WORDS("auth-method", "list"), 0, 0, NO_FLAGS, cmd_acl_auth_method_list, "",           \
      "List all auth methods.")                                                                    \
    X("acl", WORDS("auth-method", "read"), 1, 1, NO_FLAGS, cmd_acl_auth_method_read, "NAME",       \
      "Print the configuration of an auth method.")                                                \
    X("acl", WORDS("auth-method", "update"), 1, 2,                                                 \
      ARGS_LIST(ARGS_DESCRIPTION, ARGS_DISPLAY_NAME, ARGS_MAX_TOKEN_TTL, ARGS_MESSAGE),            \
      cmd_acl_auth_method_update,                                                                  \
      "NAME [FILE | -] [--description TEXT] [--display-name TEXT] [--max-token-ttl TIME] [-m "     \
      "TEXT]",                                                                                     \
      "Replace the configuration, description or token lifetime of an auth method.")               \
    X("acl", WORDS("binding-rule", "create"), 3, 3,                                                \
      ARGS_LIST(ARGS_DESCRIPTION, ARGS_SELECTOR, ARGS_MESSAGE), cmd_acl_binding_rule_create,       \
      "METHOD TYPE NAME [--selector EXPRESSION] [--description TEXT] [-m TEXT]",                   \
      "Create a binding rule and print its ID. TYPE is service, node, app, role or policy.")       \
    X("acl", WORDS("binding-rule", "delete"), 1, 1, ARGS_LIST(ARGS_MESSAGE),                       \
      cmd_acl_binding_rule_delete, "ID [-m TEXT]", "Delete a binding rule.")                       \
    X("acl", WORDS("binding-rule", "list"), 0, 1, NO_FLAGS, cmd_acl_binding_rule_list, "[METHOD]", \
      "List all binding rules, or those of one auth method.")                                      \
    X("acl", WORDS("binding-rule", "read"), 1, 1, NO_FLAGS, cmd_acl_binding_rule_read, "ID",       \
      "Show a binding rule.")                                                                      \
    X("acl", WORDS("binding-rule", "update"), 1, 3,                                                \
      ARGS_LIST(ARGS_DESCRIPTION, ARGS_SELECTOR, ARGS_MESSAGE), cmd_acl_binding_rule_update,       \
      "ID [TYPE NAME] [--selector EXPRESSION] [--description TEXT] [-m TEXT]",                     \
      "Change a binding rule. Existing tokens keep their permissions.")                            \
    X("acl", "bootstrap", 0, 0, ARGS_LIST(ARGS_NO_TOKEN, ARGS_INSECURE_PEERS), cmd_acl_bootstrap,  \
      "[--insecure-peers]",                                                                        \
      "Create the first ACL token, which has full privileges, and print its secret.")              \
    X("acl", WORDS("policy", "create"), 2, 2, ARGS_LIST(ARGS_DESCRIPTION, ARGS_MESSAGE),           \
      cmd_acl_policy_create, "NAME {FILE | -} [--description TEXT] [-m TEXT]",                     \
      "Create an ACL policy from a file of HCL or JSON rules.")                                    \
    X("acl", WORDS("policy", "delete"), 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_acl_policy_delete,      \
      "NAME [-m TEXT]",                                                                            \
      "Delete an ACL policy. Tokens lose the permissions that the policy granted.")                \
    X("acl", WORDS("policy", "list"), 0, 0, NO_FLAGS, cmd_acl_policy_list, "",                     \
      "List all ACL policies.")                                                                    \
    X("acl", WORDS("policy", "read"), 1, 1, NO_FLAGS, cmd_acl_policy_read, "NAME",                 \
      "Print the rules of an ACL policy.")                                                         \
    X("acl", WORDS("policy", "update"), 1, 2, ARGS_LIST(ARGS_DESCRIPTION, ARGS_MESSAGE),           \
      cmd_acl_policy_update, "NAME [FILE | -] [--description TEXT] [-m TEXT]",                     \
      "Replace the rules or the description of an ACL policy.")                                    \
    X("acl", "readable-secrets", 0, 1, ARGS_LIST(ARGS_MESSAGE), cmd_acl_readable_secrets,          \
      "[on | off] [-m TEXT]",                                                                      \
      "Show or set whether the secrets of new tokens can be read back with `acl:write`.")          \
    X("acl", WORDS("role", "create"), 1, 1, ARGS_LIST(ARGS_OF_GRANTS, ARGS_MESSAGE),               \
      cmd_acl_role_create,                                                                         \
      "NAME [--policy NAME]... [--service-identity NAME]... [--node-identity NAME:DC]... "         \
      "[--app NAME]... [--description TEXT] [-m TEXT]",                                            \
      "Create an ACL role, which is a named set of policies and identities.")                      \
    X("acl", WORDS("role", "delete"), 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_acl_role_delete,          \
      "NAME [-m TEXT]", "Delete an ACL role. Tokens lose the permissions that the role granted.")  \
    X("acl", WORDS("role", "list"), 0, 0, NO_FLAGS, cmd_acl_role_list, "", "List all ACL roles.")  \
    X("acl", WORDS("role", "read"), 1, 1, NO_FLAGS, cmd_acl_role_read, "NAME",                     \
      "Show an ACL role.")                                                                         \
    X("acl", WORDS("role", "update"), 1, 1, ARGS_LIST(ARGS_OF_NEW_GRANTS, ARGS_MESSAGE),           \
      cmd_acl_role_update,                                                                         \
      "NAME [--policy NAME]... [--no-policies] [--service-identity NAME]... [--node-identity "     \
      "NAME:DC]... [--app NAME]... [--no-identities] [--description TEXT] [-m TEXT]",              \
      "Replace the policies, identities or description of an ACL role.")                           \
    X("acl", WORDS("token", "clone"), 1, 1, ARGS_LIST(ARGS_DESCRIPTION, ARGS_MESSAGE),             \
      cmd_acl_token_clone, "ACCESSOR [--description TEXT] [-m TEXT]",                              \
      "Create a copy of an ACL token and print its new secret.")                                   \
    X("acl", WORDS("token", "create"), 0, 0,                                                       \
      ARGS_LIST(ARGS_READ, ARGS_WRITE, ARGS_OF_GRANTS, ARGS_ROLE, ARGS_EXPIRES_IN, ARGS_MESSAGE),  \
      cmd_acl_token_create,                                                                        \
      "[--read FOLDER]... [--write FOLDER]... "                                                    \
      "[--policy NAME]... [--role NAME]... [--service-identity NAME]... [--node-identity "         \
      "NAME:DC]... [--app NAME]... [--description TEXT] [--expires-in TIME] [-m TEXT]",            \
      "Create an ACL token and print its secret, which cannot be retrieved later.")                \
    X("acl", WORDS("token", "delete"), 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_acl_token_delete,        \
      "ACCESSOR [-m TEXT]", "Delete an ACL token.")                                                \
    X("acl", WORDS("token", "list"), 0, 0, NO_FLAGS, cmd_acl_token_list, "",                       \
      "List all ACL tokens, without their secrets.")                                               \
    X("acl", WORDS("token", "read"), 0, 1, NO_FLAGS, cmd_acl_token_read, "[ACCESSOR | anonymous]", \
      "Show an ACL token. Without an argument, show your own token.")                              \
    X("acl", WORDS("token", "update"), 1, 1,                                                       \
      ARGS_LIST(ARGS_READ, ARGS_WRITE, ARGS_OF_NEW_GRANTS, ARGS_ROLE, ARGS_NO_ROLES,               \
                ARGS_MESSAGE),                                                                     \
      cmd_acl_token_update,                                                                        \
      "{ACCESSOR | anonymous} [--read FOLDER]... [--write FOLDER]... "                             \
      "[--policy NAME]... [--no-policies] [--role NAME]... [--no-roles] "                          \
      "[--service-identity NAME]... [--node-identity NAME:DC]... [--app NAME]... "                 \
      "[--no-identities] "                                                                         \
      "[--description TEXT] [-m TEXT]",                                                            \
      "Replace the folders, policies, roles, identities or description of an ACL token.")          \
    X("app", "abort", 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_app_abort, "NAME [-m TEXT]",              \
      "Stop a rollout, and return its instances to the stable version.")                           \
    X("app", "apply", 1, 1,                                                                        \
      ARGS_LIST(ARGS_DRY_RUN, ARGS_CHECK, ARGS_YES, ARGS_MESSAGE, ARGS_SHOW_SECRETS),              \
      cmd_app_apply, "{FILE | -} [--dry-run | --check | --yes] [-m TEXT]",                         \
      "Define many apps from one YAML file. Show a diff, and write the differences.")              \
    X("app", "delete", 1, 1, ARGS_LIST(ARGS_YES, ARGS_MESSAGE), cmd_app_delete,                    \
      "NAME [--yes] [-m TEXT]",                                                                    \
      "Delete an app and its versions. Its keys and running programs are not affected.")           \
    X("app", "diff", 1, 2, ARGS_LIST(ARGS_SHOW_SECRETS), cmd_app_diff,                             \
      "NAME[@VERSION] [NAME[@VERSION]] [--show-secrets]",                                          \
      "Compare the settings of two apps or versions, or show the latest change of one.")           \
    X("app", "export-cache", 1, 2, ARGS_LIST(ARGS_ENV_SEPARATOR, ARGS_STALE),                      \
      cmd_app_export_cache, "NAME [FILE] [--stale]",                                               \
      "Write the stable version as a cache file, from which programs can start without a quorum.") \
    X("app", "freeze", 0, 1, ARGS_LIST(ARGS_MESSAGE, ARGS_FOR, ARGS_OVERWRITE), cmd_app_freeze,    \
      "[PREFIX] -m TEXT [--for TIME] [--overwrite]",                                               \
      "Keep all apps, or those whose names begin with PREFIX, from changing.")                     \
    X("app", "freezes", 0, 0, ARGS_LIST(ARGS_STALE), cmd_app_freezes, "[--stale]",                 \
      "List the freezes with their authors and reasons.")                                          \
    X("app", "get", 1, 1,                                                                          \
      ARGS_LIST(ARGS_APP_FORMAT, ARGS_ENV_SEPARATOR, ARGS_EXPLAIN, ARGS_STALE, ARGS_CONSISTENT,    \
                ARGS_SHOW_SECRETS),                                                                \
      cmd_app_get,                                                                                 \
      "NAME[@VERSION] [--format FORMAT | --explain] [--stale | --consistent] [--show-secrets]",    \
      "Print the merged settings of an app.")                                                      \
    X("app", "list", 0, 0, ARGS_LIST(ARGS_STALE, ARGS_SHOW_SECRETS), cmd_app_list, "[--stale]",    \
      "List the apps with their versions and health.")                                             \
    X("app", "log", 1, 1, NO_FLAGS, cmd_app_log, "NAME",                                           \
      "List the versions of an app, newest first.")                                                \
    X("app", "promote", 1, 1,                                                                      \
      ARGS_LIST(ARGS_ALL, ARGS_NOW, ARGS_YES, ARGS_SHOW_SECRETS, ARGS_MESSAGE), cmd_app_promote,   \
      "NAME [--all [--now] [--yes] [--show-secrets]] [-m TEXT]",                                   \
      "Continue a rollout that is inconclusive, frozen or at a `pause` step, or write off the "    \
      "instances that stall it.")                                                                  \
    X("app", "retry", 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_app_retry, "NAME [-m TEXT]",              \
      "Roll out the settings that are held back again.")                                           \
    X("app", "rollback", 1, 1,                                                                     \
      ARGS_LIST(ARGS_TO_VERSION, ARGS_SECRETS, ARGS_NOW, ARGS_YES, ARGS_SHOW_SECRETS,              \
                ARGS_MESSAGE),                                                                     \
      cmd_app_rollback,                                                                            \
      "NAME [--to VERSION] [--secrets CHOICE] [--now] [--yes] [--show-secrets] [-m TEXT]",         \
      "Make an earlier version stable again, without changing any key.")                           \
    X("app", "run", 2, ARGS_WORDS_MAX,                                                             \
      ARGS_LIST(ARGS_OF_INSTANCE, ARGS_TTL, ARGS_KILL_TIMEOUT, ARGS_DEBOUNCE, ARGS_SPLAY,          \
                ARGS_TIMEOUT, ARGS_SIGNAL, ARGS_PRISTINE, ARGS_VALIDATE, ARGS_VALIDATE_TIMEOUT,    \
                ARGS_CACHE, ARGS_APP_FILE, ARGS_APP_FORMAT, ARGS_ENV_SEPARATOR, ARGS_MIN_UPTIME,   \
                ARGS_NO_RESTART, ARGS_STOP_SIGNAL, ARGS_DRAIN, ARGS_PROBE_LISTEN, ARGS_JOB,        \
                ARGS_WRITE, ARGS_RELOAD_COMMAND, ARGS_METRICS, ARGS_METRICS_SELECT,                \
                ARGS_METRICS_ERRORS, ARGS_RESTART_CANARY),                                         \
      cmd_app_run,                                                                                 \
      "NAME --port N [--check CHECK]... [--file FILE] [--write SETTING=PATH]... "                  \
      "[--signal SIGNAL | --reload-command COMMAND] [--restart-canary] [--validate COMMAND] "      \
      "[--cache FILE] [--no-restart] -- COMMAND [ARGUMENT]...",                                    \
      "Run a command as an instance of an app, and restart or signal it for each new version.")    \
    X("app", "set", 1, 1,                                                                          \
      ARGS_LIST(ARGS_LAYER, ARGS_OPTIONAL_LAYER, ARGS_SERVICE, ARGS_SCHEMA, ARGS_PROFILE,          \
                ARGS_MERGE, ARGS_KEEP_ORDER, ARGS_NO_KEEP_ORDER, ARGS_AFTER, ARGS_STEPS,           \
                ARGS_BAKE, ARGS_READY_TIMEOUT, ARGS_MAX_FAILURES, ARGS_MAX_UNAVAILABLE,            \
                ARGS_MIN_REQUESTS, ARGS_ERROR_MARGIN, ARGS_LATENCY_MARGIN, ARGS_WARM_UP,           \
                ARGS_TRAFFIC_INTERVAL, ARGS_DECLINE_MARGIN, ARGS_OVERWRITE, ARGS_MESSAGE,          \
                ARGS_SHOW_SECRETS),                                                                \
      cmd_app_set,                                                                                 \
      "NAME [--layer KEY]... [--optional-layer KEY]... [--overwrite] [--service NAME] [--schema "  \
      "FILE] [--steps "                                                                            \
      "STEP,...] [--bake TIME] [--after APP] [-m TEXT]",                                           \
      "Create an app, or change the given parts of its definition.")                               \
    X("app", "show", 1, 1, NO_FLAGS, cmd_app_show, "NAME", "Print the definition of an app.")      \
    X("app", "status", 1, 1,                                                                       \
      ARGS_LIST(ARGS_WAIT_ROLLOUT, ARGS_TIMEOUT, ARGS_STALE, ARGS_SHOW_SECRETS), cmd_app_status,   \
      "NAME [--wait [--timeout TIME] | --stale] [--show-secrets]",                                 \
      "Show the rollout of an app, and the version and health of each instance.")                  \
    X("app", "unfreeze", 0, 1, ARGS_LIST(ARGS_MESSAGE), cmd_app_unfreeze, "[PREFIX] [-m TEXT]",    \
      "Lift the freeze that has exactly this prefix.")                                             \
    X("app", "watch", 0, ARGS_WORDS_MAX,                                                           \
      ARGS_LIST(ARGS_COMMAND_TIMEOUT, ARGS_KILL_TIMEOUT, ARGS_TIMEOUT), cmd_app_watch,             \
      "[PREFIX] [-- COMMAND [ARGUMENT]...]",                                                       \
      "Print a JSON line or run a command when a rollout starts, waits for a person, or ends.")    \
    X("cluster", "init", 1, 1,                                                                     \
      ARGS_LIST(ARGS_OFFLINE, ARGS_DIR, ARGS_DNS, ARGS_KEEP_DATA, ARGS_RESTORE, ARGS_PRIVATE,      \
                ARGS_DAYS, ARGS_TIMEOUT),                                                          \
      cmd_cluster_init,                                                                            \
      "NAME=HOST[,HOST]... [--dns] [--keep-data | --restore FILE] [--private DIR] [--dir DIR]",    \
      "Make this machine the first member of a new cluster, with TLS, ACLs, encryption, an audit " \
      "log and backups.")                                                                          \
    X("cluster", "invite", 0, 1,                                                                   \
      ARGS_LIST(ARGS_OFFLINE, ARGS_DIR, ARGS_PRIVATE, ARGS_APP, ARGS_SERVICE, ARGS_POLICY,         \
                ARGS_MACHINE, ARGS_HOST_PREFIX, ARGS_LOCAL_CHECKS, ARGS_RENEW, ARGS_DAYS,          \
                ARGS_TIMEOUT, ARGS_MESSAGE),                                                       \
      cmd_cluster_invite,                                                                          \
      "{NAME=HOST[,HOST]... [--renew] | --app NAME | --service NAME... [--host-prefix PREFIX] "    \
      "[--local-checks] [--app NAME]} "                                                            \
      "[--policy NAME]... [--machine NAME] [--private DIR] [--dir DIR] [-m TEXT]",                 \
      "Write an invitation that adds a member, replaces a dead one, renews a certificate, or "     \
      "lets a machine run an app, services or both.")                                              \
    X("cluster", "join", 0, 0,                                                                     \
      ARGS_LIST(ARGS_OFFLINE, ARGS_DIR, ARGS_NODE, ARGS_PORT, ARGS_NEW_TOKEN, ARGS_TIMEOUT),       \
      cmd_cluster_join, "[--dir DIR] [--node NODE] [--port N] [--new-token] [--timeout TIME]",     \
      "Set this machine up from the invitation on standard input, and wait until it is ready.")    \
    X("completion", NULL, 1, 1, ARGS_LIST(ARGS_OFFLINE), cmd_completion, "bash | zsh | fish",      \
      "Print a shell completion script for raftkv.")                                               \
    X("doctor", NULL, 0, 0, ARGS_LIST(ARGS_BUNDLE), cmd_doctor, "[--bundle FILE]",                 \
      "Check every member, and print each problem with its evidence and its remedy.")              \
    X("encryption", "init", 1, 1, ARGS_LIST(ARGS_OFFLINE), cmd_encryption_init, "FILE",            \
      "Create a key file for encryption at rest. An existing file is never overwritten.")          \
    X("encryption", "reencrypt", 0, 0, NO_FLAGS, cmd_encryption_reencrypt, "",                     \
      "Make every member switch to the last key of its key file, even if the file lacks a key in " \
      "use.")                                                                                      \
    X("encryption", "rotate", 1, 1, ARGS_LIST(ARGS_OFFLINE), cmd_encryption_rotate, "FILE",        \
      "Append a new key to a key file.")                                                           \
    X("encryption", "status", 0, 0, NO_FLAGS, cmd_encryption_status, "",                           \
      "Show the key of each member, and whether plaintext or an older key remains in its files.")  \
    X("env", NULL, 2, ARGS_WORDS_MAX,                                                              \
      ARGS_LIST(ARGS_DEBOUNCE, ARGS_KILL_TIMEOUT, ARGS_TIMEOUT, ARGS_REQUIRE_KEYS,                 \
                ARGS_NO_REQUIRE_KEYS, ARGS_ALL, ARGS_ONCE, ARGS_SIGNAL, ARGS_UPCASE,               \
                ARGS_SANITIZE, ARGS_PRISTINE, ARGS_SPLAY, ARGS_VALIDATE, ARGS_VALIDATE_TIMEOUT,    \
                ARGS_CACHE),                                                                       \
      cmd_env,                                                                                     \
      "PREFIX... [--once | --signal SIGNAL] [--upcase] [--sanitize] [--splay TIME] [--validate "   \
      "COMMAND] [--cache FILE] [--no-require-keys] -- COMMAND [ARGUMENT]...",                      \
      "Run a command with the keys under PREFIX as environment variables, and restart the "        \
      "command when the keys change. A later PREFIX overrides an earlier one.")                    \
    X("help", NULL, 0, 3, ARGS_LIST(ARGS_OFFLINE, ARGS_ALL), cmd_help, "[COMMAND | --all]",        \
      "Show the usage and flags of a command.")                                                    \
    X("history", "configure", 0, 0,                                                                \
      ARGS_LIST(ARGS_MAX_SIZE, ARGS_MAX_VERSIONS, ARGS_MAX_AGE, ARGS_EXCLUDE, ARGS_NO_EXCLUDE,     \
                ARGS_INCLUDE_LOCKS, ARGS_INCLUDE_TTL, ARGS_YES, ARGS_MESSAGE),                     \
      cmd_history_configure,                                                                       \
      "[--max-size SIZE] [--max-versions N] [--max-age TIME] [--exclude PREFIX]... [--yes] [-m "   \
      "TEXT]",                                                                                     \
      "Change how much key history the cluster retains, and of which keys.")                       \
    X("history", "disable", 0, 0, ARGS_LIST(ARGS_YES, ARGS_MESSAGE), cmd_history_disable,          \
      "[--yes] [-m TEXT]", "Stop recording the history of keys, and erase all of it.")             \
    X("history", "enable", 0, 0, ARGS_LIST(ARGS_MESSAGE), cmd_history_enable, "[-m TEXT]",         \
      "Start recording the history of keys.")                                                      \
    X("history", "status", 0, 0, NO_FLAGS, cmd_history_status, "",                                 \
      "Show the settings and the size of the key history.")                                        \
    X("kv", "get", 1, 1,                                                                           \
      ARGS_LIST(ARGS_RECURSE, ARGS_POINTER, ARGS_DOCUMENT, ARGS_AT, ARGS_STALE, ARGS_CONSISTENT),  \
      cmd_kv_get,                                                                                  \
      "KEY [--recurse | --pointer POINTER [--document N]] [--at POINT] [--stale | --consistent]",  \
      "Print the value of a key.")                                                                 \
    X("kv", "put", 1, 2,                                                                           \
      ARGS_LIST(ARGS_CAS, ARGS_FLAGS, ARGS_TTL, ARGS_NOW, ARGS_MESSAGE, ARGS_OF_DRY_RUN),          \
      cmd_kv_put,                                                                                  \
      "KEY {VALUE | - | @FILE} [--cas N] [--flags N] [--ttl TIME] [--now | --dry-run] [-m TEXT]",  \
      "Set the value of a key. Use `-` to read the value from standard input, or `@FILE` to read " \
      "it from a file.")                                                                           \
    X("kv", "patch", 2, ARGS_WORDS_MAX,                                                            \
      ARGS_LIST(ARGS_DOCUMENT, ARGS_CAS, ARGS_NOW, ARGS_MESSAGE, ARGS_OF_DRY_RUN), cmd_kv_patch,   \
      "KEY {NAME=VALUE... | PATCH | - | @FILE} [--document N] [--cas N] [--now | --dry-run] [-m "  \
      "TEXT]",                                                                                     \
      "Change settings in a JSON, YAML, .properties or .env value, and keep the rest of its "      \
      "text.")                                                                                     \
    X("kv", "delete", 0, 1,                                                                        \
      ARGS_LIST(ARGS_CAS, ARGS_RECURSE, ARGS_PREFIX, ARGS_ALL, ARGS_NO_STRICT, ARGS_YES,           \
                ARGS_MESSAGE, ARGS_OF_DRY_RUN),                                                    \
      cmd_kv_delete,                                                                               \
      "{KEY [--cas N | --recurse | --prefix] | --all} [--yes] [--no-strict] [--dry-run] [-m "      \
      "TEXT]",                                                                                     \
      "Delete a key, a folder, or all keys with a given prefix.")                                  \
    X("kv", "rename", 2, 2,                                                                        \
      ARGS_LIST(ARGS_CAS, ARGS_EXPOSE_SECRETS, ARGS_NO_STRICT, ARGS_MESSAGE), cmd_kv_rename,       \
      "KEY NEW_KEY [--cas N] [--expose-secrets] [--no-strict] [-m TEXT]",                          \
      "Rename a key atomically. The command fails if NEW_KEY already exists.")                     \
    X("kv", "list", 0, 1,                                                                          \
      ARGS_LIST(ARGS_AT, ARGS_STALE, ARGS_CONSISTENT, ARGS_LIMIT, ARGS_START_AFTER), cmd_kv_list,  \
      "[PREFIX] [--at POINT] [--limit N] [--start-after KEY] [--stale | --consistent]",            \
      "List the keys that start with PREFIX, one per line.")                                       \
    X("kv", "du", 0, 1, ARGS_LIST(ARGS_LIMIT, ARGS_STALE), cmd_kv_du,                              \
      "[PREFIX] [--limit N] [--stale]",                                                            \
      "List the subfolders of a folder by size, with their numbers of keys.")                      \
    X("kv", "log", 0, 1, ARGS_LIST(ARGS_RECURSE, ARGS_LIMIT, ARGS_SINCE, ARGS_SHOW_SECRETS),       \
      cmd_kv_log, "KEY [--recurse] [--since POINT] [--limit N] [--show-secrets]",                  \
      "Show who changed a key or folder, when and why, newest first.")                             \
    X("kv", "diff", 0, 2,                                                                          \
      ARGS_LIST(ARGS_RECURSE, ARGS_SINCE, ARGS_FROM, ARGS_TO, ARGS_EXCLUDE, ARGS_CHECK,            \
                ARGS_SHOW_SECRETS),                                                                \
      cmd_kv_compare,                                                                              \
      "{FIRST SECOND [--exclude PATTERN]... [--check] | KEY [--since POINT | --from POINT] [--to " \
      "POINT]} [--recurse] [--show-secrets]",                                                      \
      "Compare two keys or two folders, such as `config/shop-staging/` and `config/shop-prod/`. "  \
      "With one name, show its last change, or its changes between two points.")                   \
    X("kv", "copy", 2, 2,                                                                          \
      ARGS_LIST(ARGS_RECURSE, ARGS_DELETE, ARGS_EXCLUDE, ARGS_YES, ARGS_BATCHES, ARGS_STRICT,      \
                ARGS_NO_STRICT, ARGS_OVERWRITE_SECRETS, ARGS_EXPOSE_SECRETS, ARGS_MESSAGE,         \
                ARGS_OF_DRY_RUN),                                                                  \
      cmd_kv_copy,                                                                                 \
      "SOURCE TARGET [--delete] [--exclude PATTERN]... [--no-strict] [--dry-run | --yes] "         \
      "[--batches] [--expose-secrets] [--overwrite-secrets] [-m TEXT]",                            \
      "Copy a key or a folder, such as `config/shop-staging/` to `config/shop-prod/`. Show a "     \
      "diff, and write the differences atomically.")                                               \
    X("kv", "revert", 1, 1,                                                                        \
      ARGS_LIST(ARGS_RECURSE, ARGS_TO, ARGS_YES, ARGS_DRY_RUN, ARGS_BATCHES, ARGS_MESSAGE,         \
                ARGS_STRICT, ARGS_NO_STRICT, ARGS_ALL, ARGS_SHOW_SECRETS),                         \
      cmd_kv_revert,                                                                               \
      "KEY [--recurse] [--to POINT] [--yes | --dry-run] [--no-strict] [--batches] [-m TEXT]",      \
      "Undo the last change of a key or folder, or roll it back to an earlier state.")             \
    X("kv", "forget", 1, 1, ARGS_LIST(ARGS_RECURSE, ARGS_ALL, ARGS_YES, ARGS_MESSAGE),             \
      cmd_kv_forget, "KEY [--recurse] [--yes] [-m TEXT]",                                          \
      "Permanently erase the history of a key or folder. Current values are kept.")                \
    X("kv", "grep", 1, 2,                                                                          \
      ARGS_LIST(ARGS_ENCRYPTION_KEY_FILE, ARGS_IGNORE_CASE, ARGS_KEYS_ONLY, ARGS_FROM_SNAPSHOT,    \
                ARGS_STALE, ARGS_CONSISTENT, ARGS_SHOW_SECRETS),                                   \
      cmd_kv_grep,                                                                                 \
      "PATTERN [PREFIX] [--ignore-case] [--keys-only] [--from-snapshot FILE | --stale | "          \
      "--consistent] [--show-secrets]",                                                            \
      "Search values for a regular expression, and print the matching lines.")                     \
    X("kv", "sync", 2, 2,                                                                          \
      ARGS_LIST(ARGS_DELETE, ARGS_EXPAND, ARGS_DRY_RUN, ARGS_CHECK, ARGS_YES, ARGS_BATCHES,        \
                ARGS_EXCLUDE, ARGS_KEEP_ROLLBACKS, ARGS_PROTECT_HOTFIXES, ARGS_STRICT,             \
                ARGS_NO_KEEP_ROLLBACKS, ARGS_NO_PROTECT_HOTFIXES, ARGS_NO_STRICT, ARGS_ALL,        \
                ARGS_SHOW_VALUES, ARGS_WAIT_ROLLOUT, ARGS_TIMEOUT, ARGS_MESSAGE,                   \
                ARGS_SHOW_SECRETS),                                                                \
      cmd_kv_sync,                                                                                 \
      "DIR PREFIX [--delete] [--expand] [--exclude PATTERN]... [--no-keep-rollbacks] "             \
      "[--no-protect-hotfixes] [--no-strict] "                                                     \
      "[--dry-run | --check | --yes] [--batches] [--wait [--timeout TIME]] [-m TEXT] "             \
      "[--show-secrets] [--show-values]",                                                          \
      "Make the keys under PREFIX match the files in DIR. Show a diff, and write the differences " \
      "atomically.")                                                                               \
    X("kv", "export", 0, 1,                                                                        \
      ARGS_LIST(ARGS_ENCRYPTION_KEY_FILE, ARGS_DIR, ARGS_PREFIX, ARGS_FROM_SNAPSHOT, ARGS_STALE,   \
                ARGS_CONSISTENT),                                                                  \
      cmd_kv_export,                                                                               \
      "[FOLDER] [--prefix | --dir DIR] [--from-snapshot FILE | --stale | --consistent]",           \
      "Export the keys of a folder, or all keys, as JSON that `raftkv kv import` can read, or as " \
      "files. Exit with status 3 if keys are left out.")                                           \
    X("kv", "import", 0, 1, ARGS_LIST(ARGS_MESSAGE, ARGS_OF_DRY_RUN), cmd_kv_import,               \
      "[FILE | -] [--dry-run] [-m TEXT]",                                                          \
      "Import keys from a file created by `raftkv kv export`. Skip the keys whose lock is held, "  \
      "and then exit with status 3.")                                                              \
    X("kv", "watch", 0, ARGS_WORDS_MAX,                                                            \
      ARGS_LIST(ARGS_OF_WATCH_COMMAND, ARGS_ALL, ARGS_NO_REQUIRE_KEYS, ARGS_TIMEOUT),              \
      cmd_kv_watch, "[PREFIX [[--debounce TIME] -- COMMAND [ARGUMENT]...]]",                       \
      "Print each change to the keys that start with PREFIX, or run a command when they "          \
      "change.")                                                                                   \
    X("inspect", NULL, 0, 0, ARGS_LIST(ARGS_ENCRYPTION_KEY_FILE, ARGS_DATA_DIR, ARGS_OFFLINE),     \
      cmd_inspect, "--data-dir DIR",                                                               \
      "Print the Raft log, term, vote and snapshots of a stopped node as JSON.")                   \
    X("leader", "transfer", 0, 1, ARGS_LIST(ARGS_MESSAGE), cmd_leader_transfer,                    \
      "[NODE_ID] [-m TEXT]",                                                                       \
      "Transfer leadership to the given voter (default: the most up-to-date voter).")              \
    X("lock", NULL, 1, ARGS_WORDS_MAX,                                                             \
      ARGS_LIST(ARGS_TTL, ARGS_FENCE_ENV, ARGS_TRY, ARGS_WAIT, ARGS_LIMIT, ARGS_AT_LEAST,          \
                ARGS_LOCK_VALUE),                                                                  \
      cmd_lock,                                                                                    \
      "NAME [--try | --wait TIME] [--limit N] [--at-least TIME] [--value TEXT] [--ttl TIME] "      \
      "[--fence-env VARIABLE] -- COMMAND [ARGUMENT]...",                                           \
      "Run a command while holding a distributed lock, and stop the command if the lock is "       \
      "lost.")                                                                                     \
    X("locks", NULL, 0, 1, NO_FLAGS, cmd_locks, "[PREFIX]",                                        \
      "List the holder, the waiters and the lock delay of each lock.")                             \
    X("log", NULL, 0, 0,                                                                           \
      ARGS_LIST(ARGS_SINCE, ARGS_UNTIL, ARGS_KIND, ARGS_AUTHOR, ARGS_NAME, ARGS_LIMIT,             \
                ARGS_FOLLOW, ARGS_STALE),                                                          \
      cmd_log,                                                                                     \
      "[--since POINT] [--until POINT | --follow] [--kind LIST] [--author TEXT] [--name PREFIX] "  \
      "[--limit N] [--stale]",                                                                     \
      "List what people, pipelines and the cluster have done, newest first.")                      \
    X("login", NULL, 1, 2, ARGS_LIST(ARGS_NO_TOKEN, ARGS_META, ARGS_PORT, ARGS_TIMEOUT),           \
      cmd_login, "METHOD [FILE | - | [--port N] [--timeout TIME]] [--meta KEY=VALUE]...",          \
      "Log in through a browser, or with the JWT in a file, and print the new token's secret.")    \
    X("logout", NULL, 0, 0, NO_FLAGS, cmd_logout, "",                                              \
      "Delete your own ACL token, which a login must have created.")                               \
    X("member", "add", 2, 2, ARGS_LIST(ARGS_LEARNER, ARGS_TIMEOUT, ARGS_MESSAGE), cmd_member_add,  \
      "NODE_ID PEER_ADDR [--learner] [--timeout TIME] [-m TEXT]",                                  \
      "Add a node to the cluster and wait until it has caught up and become a voter.")             \
    X("member", "list", 0, 0, ARGS_LIST(ARGS_STALE), cmd_member_list, "[--stale]",                 \
      "List the cluster members and their replication progress.")                                  \
    X("member", "promote", 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_member_promote, "NODE_ID [-m TEXT]", \
      "Promote a learner (a non-voting member) to a voter.")                                       \
    X("member", "repair", 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_member_repair, "NODE_ID [-m TEXT]",   \
      "Rebuild a diverged member's state from the leader's data.")                                 \
    X("member", "remove", 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_member_remove, "NODE_ID [-m TEXT]",   \
      "Remove a member from the cluster. You can also remove the leader.")                         \
    X("member", "replace", 3, 3, ARGS_LIST(ARGS_TIMEOUT, ARGS_MESSAGE), cmd_member_replace,        \
      "OLD NEW PEER_ADDR [--timeout TIME] [-m TEXT]",                                              \
      "Replace member OLD with node NEW, and wait until NEW is a voter and OLD is removed.")       \
    X("member", "update", 2, 2, ARGS_LIST(ARGS_MESSAGE), cmd_member_update,                        \
      "NODE_ID PEER_ADDR [-m TEXT]", "Change the peer address of a member.")                       \
    X("migrate", "consul", 0, 0,                                                                   \
      ARGS_LIST(ARGS_FROM, ARGS_OF_SOURCE, ARGS_DRY_RUN, ARGS_OVERWRITE, ARGS_FOLLOW,              \
                ARGS_ALLOW_WEAKER_ACLS),                                                           \
      cmd_migrate_consul, "--from {URL | FILE} [--dry-run | --follow] [--overwrite]",              \
      "Copy keys, ACLs, prepared queries and external services from Consul.")                      \
    X("proxy", NULL, 0, 0,                                                                         \
      ARGS_LIST(ARGS_NO_TOKEN, ARGS_NODE, ARGS_LISTEN, ARGS_DEFAULT_TOKEN_FILE, ARGS_MEMBERS_FILE, \
                ARGS_DNS_LISTEN, ARGS_LOCAL_CHECKS, ARGS_CHECK_TARGETS, ARGS_DRY_RUN),             \
      cmd_proxy,                                                                                   \
      "[--node NODE] [--listen ADDRESS] [--default-token-file FILE] [--members-file FILE] "        \
      "[--dns-listen ADDRESS] [--local-checks [--check-targets LIST]] [--dry-run]",                \
      "Serve the API on this machine, with failover between nodes and lookups that outlast an "    \
      "outage.")                                                                                   \
    X("quota", "delete", 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_quota_delete, "PREFIX [-m TEXT]",      \
      "Remove the quota of a folder. No key is deleted.")                                          \
    X("quota", "list", 0, 0, ARGS_LIST(ARGS_STALE), cmd_quota_list, "[--stale]",                   \
      "List the quotas, and how much of each is used.")                                            \
    X("quota", "set", 1, 1, ARGS_LIST(ARGS_MAX_SIZE, ARGS_MAX_KEYS, ARGS_MESSAGE), cmd_quota_set,  \
      "PREFIX [--max-size SIZE] [--max-keys N] [-m TEXT]",                                         \
      "Limit the size of a folder, its number of keys, or both.")                                  \
    X("recover", NULL, 0, 0,                                                                       \
      ARGS_LIST(ARGS_ENCRYPTION_KEY_FILE, ARGS_DATA_DIR, ARGS_CLUSTER_ID, ARGS_FROM_SNAPSHOT,      \
                ARGS_NODE, ARGS_INITIAL_CLUSTER, ARGS_OFFLINE),                                    \
      cmd_recover,                                                                                 \
      "--data-dir DIR {--cluster-id ID | --from-snapshot FILE --node NODE --initial-cluster "      \
      "LIST}",                                                                                     \
      "Found a new cluster on a stopped node's data, or on a backup, after a permanent loss of "   \
      "quorum.")                                                                                   \
    X("reload", NULL, 0, 0, ARGS_LIST(ARGS_ALL), cmd_reload, "[--all]",                            \
      "Make every member reload its TLS configuration, DNS token and encryption keys.")            \
    X("schema", "check", 0, 2, NO_FLAGS, cmd_schema_check, "[PREFIX] | KEY {FILE | -}",            \
      "List the stored keys that violate a schema, or validate a file as the value of KEY.")       \
    X("schema", "delete", 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_schema_delete, "PREFIX [-m TEXT]",    \
      "Stop validating the values under PREFIX.")                                                  \
    X("schema", "get", 1, 1, NO_FLAGS, cmd_schema_get, "PREFIX", "Print the schema of PREFIX.")    \
    X("schema", "list", 0, 0, NO_FLAGS, cmd_schema_list, "",                                       \
      "List the prefixes that have a schema.")                                                     \
    X("schema", "set", 2, 2, ARGS_LIST(ARGS_FORMAT, ARGS_STRICT, ARGS_DRY_RUN, ARGS_MESSAGE),      \
      cmd_schema_set, "PREFIX {FILE | -} [--format FORMAT] [--strict] [--dry-run] [-m TEXT]",      \
      "Require the values under PREFIX to satisfy a JSON Schema, and list the stored keys that "   \
      "do not.")                                                                                   \
    X("secret", "add", 1, 1, ARGS_LIST(ARGS_DRY_RUN, ARGS_YES, ARGS_MESSAGE), cmd_secret_add,      \
      "PREFIX [--dry-run | --yes] [-m TEXT]",                                                      \
      "Make the keys under PREFIX secret, after listing the policies that lose access.")           \
    X("secret", "list", 0, 0, ARGS_LIST(ARGS_STALE), cmd_secret_list, "[--stale]",                 \
      "List the secret prefixes.")                                                                 \
    X("secret", "remove", 1, 1, ARGS_LIST(ARGS_YES, ARGS_MESSAGE), cmd_secret_remove,              \
      "PREFIX [--yes] [-m TEXT]",                                                                  \
      "Stop treating the keys under PREFIX as secret. No key is deleted.")                         \
    X("service", "deregister", 0, 1, ARGS_LIST(ARGS_NODE, ARGS_FILE, ARGS_DRY_RUN),                \
      cmd_service_deregister, "ID [--node NODE] | --file PATH [--dry-run]",                        \
      "Deregister a service instance, or those in Consul definition files.")                       \
    X("service", "instances", 1, 1,                                                                \
      ARGS_LIST(ARGS_PASSING, ARGS_TAG, ARGS_TAGS, ARGS_STALE, ARGS_CONSISTENT),                   \
      cmd_service_instances, "NAME [--passing] [--tag TAG]... [--stale | --consistent]",           \
      "List the instances of a service with their addresses and health.")                          \
    X("service", "list", 0, 0, ARGS_LIST(ARGS_STALE, ARGS_CONSISTENT), cmd_service_list,           \
      "[--stale | --consistent]", "List all services and their tags.")                             \
    X("service", "maintenance", 1, 3,                                                              \
      ARGS_LIST(ARGS_NODE, ARGS_HOST, ARGS_ALL, ARGS_FOR, ARGS_UNTIL_RESTART, ARGS_MESSAGE),       \
      cmd_service_maintenance,                                                                     \
      "{ID | --host | --all NAME} {on [REASON] [--for TIME] | off} [--node NODE] [-m TEXT]",       \
      "Turn maintenance mode on or off for an instance, a host or a whole service.")               \
    X("service", "register", 0, 1, ARGS_LIST(ARGS_OF_INSTANCE, ARGS_FILE, ARGS_DRY_RUN),           \
      cmd_service_register,                                                                        \
      "NAME [--port N] [--tag TAG]... [--check CHECK]... | --file PATH [--dry-run]",               \
      "Register a service instance, or those in Consul definition files.")                         \
    X("service", "run", 2, ARGS_WORDS_MAX,                                                         \
      ARGS_LIST(ARGS_OF_INSTANCE, ARGS_TTL, ARGS_DRAIN, ARGS_KILL_TIMEOUT), cmd_service_run,       \
      "NAME --port N [--tag TAG]... [--check CHECK]... -- COMMAND [ARGUMENT]...",                  \
      "Run a command and keep it registered as a service instance until it exits.")                \
    X("service", "watch", 1, ARGS_WORDS_MAX,                                                       \
      ARGS_LIST(ARGS_PASSING, ARGS_TAG, ARGS_TAGS, ARGS_OF_WATCH_COMMAND, ARGS_TIMEOUT),           \
      cmd_service_watch,                                                                           \
      "NAME [--passing] [--tag TAG]... [[--debounce TIME] -- COMMAND [ARGUMENT]...]",              \
      "Print the instances of a service and each change to them, or run a command when they "      \
      "change.")                                                                                   \
    X("session", "destroy", 1, 1, ARGS_LIST(ARGS_MESSAGE), cmd_session_destroy, "ID [-m TEXT]",    \
      "Destroy a session and release its locks. ID can be its first eight characters.")            \
    X("session", "info", 1, 1, NO_FLAGS, cmd_session_info, "ID", "Show one session.")              \
    X("session", "list", 0, 0, NO_FLAGS, cmd_session_list, "", "List all sessions.")               \
    X("snapshot", "inspect", 1, 1, ARGS_LIST(ARGS_ENCRYPTION_KEY_FILE, ARGS_OFFLINE),              \
      cmd_snapshot_inspect, "FILE | -",                                                            \
      "Verify a backup file and summarize its contents, without contacting a node.")               \
    X("snapshot", "restore", 1, 1,                                                                 \
      ARGS_LIST(ARGS_ENCRYPTION_KEY_FILE, ARGS_TIMEOUT, ARGS_KEEP_TOKENS, ARGS_NO_KEEP_TOKENS,     \
                ARGS_KEEP_SERVICES, ARGS_NO_KEEP_SERVICES, ARGS_NO_UNDO, ARGS_DRY_RUN, ARGS_YES,   \
                ARGS_MESSAGE),                                                                     \
      cmd_snapshot_restore,                                                                        \
      "FILE | - [--keep-tokens | --no-keep-tokens] [--keep-services | --no-keep-services] "        \
      "[--no-undo] [--dry-run | --yes] [--timeout TIME] [-m TEXT]",                                \
      "Replace the cluster's data with a backup.")                                                 \
    X("snapshot", "save", 1, 1, ARGS_LIST(ARGS_ENCRYPTION_KEY_FILE, ARGS_STALE, ARGS_CONSISTENT),  \
      cmd_snapshot_save, "FILE | - [--stale | --consistent]",                                      \
      "Save a backup of the entire state of the cluster.")                                         \
    X("snapshot", "verify", 1, 1, ARGS_LIST(ARGS_ENCRYPTION_KEY_FILE, ARGS_OFFLINE),               \
      cmd_snapshot_verify, "FILE | -",                                                             \
      "Check the integrity of a backup file, without contacting a node.")                          \
    X("stages", NULL, 0, 0, NO_FLAGS, cmd_stages, "",                                              \
      "Show how much time a node spends in each stage of request processing.")                     \
    X("status", NULL, 0, 0, ARGS_LIST(ARGS_CHECK, ARGS_WATCH), cmd_status, "[--check | --watch]",  \
      "Show the role and replication state of each cluster member.")                               \
    X("tls", "cert", 1, ARGS_WORDS_MAX, ARGS_LIST(ARGS_OFFLINE, ARGS_DIR, ARGS_DAYS, ARGS_CLIENT), \
      cmd_tls_cert, "NAME[=HOST,...]... [--client] [--dir DIR] [--days N]",                        \
      "Create a CA-signed certificate (NAME.pem) and key (NAME-key.pem) for each node or "         \
      "client.")                                                                                   \
    X("tls", "init", 0, 0, ARGS_LIST(ARGS_OFFLINE, ARGS_DIR, ARGS_DAYS), cmd_tls_init,             \
      "[--dir DIR] [--days N]",                                                                    \
      "Create a certificate authority (CA) for a cluster: ca.pem and ca-key.pem.")                 \
    X("tls", "renew", 1, ARGS_WORDS_MAX, ARGS_LIST(ARGS_OFFLINE, ARGS_DIR, ARGS_DAYS),             \
      cmd_tls_renew, "NAME... [--dir DIR] [--days N]",                                             \
      "Replace NAME.pem with a new certificate for the same names and key.")                       \
    X("top", NULL, 0, 0, NO_FLAGS, cmd_top, "",                                                    \
      "Show a live dashboard of cluster problems, members and throughput. Press q to quit.")       \
    X("txn", NULL, 1, 1, ARGS_LIST(ARGS_ALL, ARGS_NO_STRICT, ARGS_MESSAGE), cmd_txn,               \
      "{FILE | -} [--all] [--no-strict] [-m TEXT]",                                                \
      "Run the operations in a JSON file as one atomic transaction, and print the results.")       \
    X("version", NULL, 0, 0, ARGS_LIST(ARGS_OFFLINE), cmd_version, "", "Print the version.")

#endif
