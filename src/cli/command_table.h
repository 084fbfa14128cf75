/* command_table.h -- every command of raftkv: what runs it, and all that parsing, help and the completion
 * of shells need to know of it.
 */
#ifndef RK_CLI_COMMAND_TABLE_H
#define RK_CLI_COMMAND_TABLE_H

/* The flags that describe an instance, and those of all that follow keys for a command. */
#define ARGS_OF_INSTANCE                                                                   \
    (ARGS_PORT | ARGS_ADDRESS | ARGS_TAG | ARGS_TAGS | ARGS_HEALTH_CHECK | ARGS_INTERVAL | \
     ARGS_ID | ARGS_NODE)
#define ARGS_OF_KEY_WATCH (ARGS_DEBOUNCE | ARGS_KILL_TIMEOUT | ARGS_TIMEOUT)

/* In the place of the second word, where three name a command. */
#define WORDS(second, third) second, third

/* X(word, second word or NULL, fewest operands, most, flags that it takes, function, operands and flags for
 * people, what it does). */
#define COMMANDS(X)                                                                                \
    X("acl", "bootstrap", 0, 0, ARGS_NO_TOKEN | ARGS_INSECURE_PEERS, cmd_acl_bootstrap,            \
      "[--insecure-peers]", "make the first token, which may do everything, and print its secret") \
    X("acl", WORDS("policy", "create"), 2, 2, ARGS_DESCRIPTION, cmd_acl_policy_create,             \
      "NAME {FILE | -} [--description TEXT]", "make a policy of the rules in a file, HCL or JSON") \
    X("acl", WORDS("policy", "delete"), 1, 1, 0, cmd_acl_policy_delete, "NAME",                    \
      "remove it; tokens lose what it granted")                                                    \
    X("acl", WORDS("policy", "list"), 0, 0, 0, cmd_acl_policy_list, "", "print all policies")      \
    X("acl", WORDS("policy", "read"), 1, 1, 0, cmd_acl_policy_read, "NAME", "print its rules")     \
    X("acl", WORDS("policy", "update"), 1, 2, ARGS_DESCRIPTION, cmd_acl_policy_update,             \
      "NAME [FILE | -] [--description TEXT]", "replace its rules, its description or both")        \
    X("acl", WORDS("token", "create"), 0, 0, ARGS_POLICY | ARGS_DESCRIPTION | ARGS_EXPIRES_IN,     \
      cmd_acl_token_create, "[--policy NAME]... [--description TEXT] [--expires-in TIME]",         \
      "make a token and print its secret, which cannot be read again")                             \
    X("acl", WORDS("token", "delete"), 1, 1, 0, cmd_acl_token_delete, "ACCESSOR", "revoke it")     \
    X("acl", WORDS("token", "list"), 0, 0, 0, cmd_acl_token_list, "",                              \
      "print all tokens, without their secrets")                                                   \
    X("acl", WORDS("token", "read"), 0, 1, 0, cmd_acl_token_read, "[ACCESSOR | anonymous]",        \
      "print that token, else the one in use")                                                     \
    X("acl", WORDS("token", "update"), 1, 1, ARGS_POLICY | ARGS_NO_POLICIES | ARGS_DESCRIPTION,    \
      cmd_acl_token_update,                                                                        \
      "{ACCESSOR | anonymous} [--policy NAME]... [--no-policies] [--description TEXT]",            \
      "replace its policies, its description or both")                                             \
    X("completion", NULL, 1, 1, ARGS_OFFLINE, cmd_completion, "bash | zsh | fish",                 \
      "print what makes that shell complete commands and flags")                                   \
    X("env", NULL, 2, ARGS_WORDS_MAX,                                                              \
      ARGS_OF_KEY_WATCH | ARGS_ONCE | ARGS_SIGNAL | ARGS_UPCASE | ARGS_SANITIZE | ARGS_PRISTINE,   \
      cmd_env,                                                                                     \
      "PREFIX [--once | --signal SIGNAL] [--upcase] [--sanitize] -- COMMAND [ARGUMENT]...",        \
      "run the command with the keys below PREFIX as variables; restart it when they change")      \
    X("help", NULL, 0, 3, ARGS_OFFLINE, cmd_help, "[COMMAND]",                                     \
      "say what a command does and takes")                                                         \
    X("kv", "get", 1, 1, ARGS_RECURSE | ARGS_STALE | ARGS_CONSISTENT, cmd_kv_get,                  \
      "KEY [--recurse] [--stale | --consistent]",                                                  \
      "print the bare value; with --recurse all keys that begin so, a line each with the value")   \
    X("kv", "put", 1, 2, ARGS_CAS | ARGS_FLAGS | ARGS_TTL, cmd_kv_put,                             \
      "KEY [VALUE | - | @FILE] [--cas N] [--flags N] [--ttl TIME]",                                \
      "set it; - reads the value from standard input")                                             \
    X("kv", "delete", 1, 1, ARGS_CAS | ARGS_RECURSE, cmd_kv_delete, "KEY [--cas N | --recurse]",   \
      "remove it, or all keys that begin with it")                                                 \
    X("kv", "rename", 2, 2, ARGS_CAS, cmd_kv_rename, "KEY NEW_KEY [--cas N]",                      \
      "give it another name, in one step; refused where that one exists")                          \
    X("kv", "list", 0, 1, ARGS_STALE | ARGS_CONSISTENT | ARGS_LIMIT | ARGS_START_AFTER,            \
      cmd_kv_list, "[PREFIX] [--limit N] [--start-after KEY] [--stale | --consistent]",            \
      "print the keys that begin so, a line each")                                                 \
    X("kv", "export", 0, 1, ARGS_STALE | ARGS_CONSISTENT, cmd_kv_export,                           \
      "[PREFIX] [--stale | --consistent]",                                                         \
      "print the keys that begin so with their values, as a file for kv import")                   \
    X("kv", "import", 0, 1, 0, cmd_kv_import, "[FILE | -]",                                        \
      "write the keys of such a file, checked whole before")                                       \
    X("kv", "watch", 0, ARGS_WORDS_MAX, ARGS_OF_KEY_WATCH, cmd_kv_watch,                           \
      "[PREFIX [[--debounce TIME] -- COMMAND [ARGUMENT]...]]",                                     \
      "print every change of keys that begin so, or run the command with them as its input")       \
    X("inspect", NULL, 0, 0, ARGS_DATA_DIR | ARGS_OFFLINE, cmd_inspect, "--data-dir DIR",          \
      "print the log, hard state and snapshots of a stopped node as JSON")                         \
    X("leader", "transfer", 0, 1, 0, cmd_leader_transfer, "[NODE_ID]",                             \
      "hand leadership to that voter, else to the one that is furthest")                           \
    X("lock", NULL, 1, ARGS_WORDS_MAX, ARGS_TTL | ARGS_FENCE_ENV | ARGS_TRY | ARGS_WAIT, cmd_lock, \
      "NAME [--try | --wait TIME] [--ttl TIME] [--fence-env VARIABLE] -- COMMAND [ARGUMENT]...",   \
      "run the command while holding the lock; end all it started when the lock is lost")          \
    X("member", "add", 2, 2, ARGS_LEARNER | ARGS_TIMEOUT, cmd_member_add,                          \
      "NODE_ID PEER_ADDR [--learner] [--timeout TIME]",                                            \
      "add it, show how it catches up, return when it votes")                                      \
    X("member", "list", 0, 0, ARGS_STALE, cmd_member_list, "[--stale]",                            \
      "print the members as the leader sees them")                                                 \
    X("member", "promote", 1, 1, 0, cmd_member_promote, "NODE_ID", "give a learner its vote")      \
    X("member", "repair", 1, 1, 0, cmd_member_repair, "NODE_ID",                                   \
      "make a replica that differs anew")                                                          \
    X("member", "remove", 1, 1, 0, cmd_member_remove, "NODE_ID", "remove it, the leader too")      \
    X("member", "replace", 3, 3, ARGS_TIMEOUT, cmd_member_replace,                                 \
      "OLD NEW PEER_ADDR [--timeout TIME]",                                                        \
      "put NEW in the place of OLD; return when it votes and OLD is out")                          \
    X("member", "update", 2, 2, 0, cmd_member_update, "NODE_ID PEER_ADDR",                         \
      "it has moved: tell the others its new address")                                             \
    X("recover", NULL, 0, 0, ARGS_DATA_DIR | ARGS_CLUSTER_ID | ARGS_OFFLINE, cmd_recover,          \
      "--data-dir DIR --cluster-id ID",                                                            \
      "make a stopped node's directory a cluster of its own, when the quorum is gone for good")    \
    X("reload", NULL, 0, 0, 0, cmd_reload, "",                                                     \
      "make each node of --addr read its certificate, key and CA again")                           \
    X("service", "deregister", 1, 1, ARGS_NODE, cmd_service_deregister, "ID [--node NODE]",        \
      "take an instance out")                                                                      \
    X("service", "instances", 1, 1,                                                                \
      ARGS_PASSING | ARGS_TAG | ARGS_TAGS | ARGS_STALE | ARGS_CONSISTENT, cmd_service_instances,   \
      "NAME [--passing] [--tag TAG]... [--stale | --consistent]",                                  \
      "print where a service runs, and how it is")                                                 \
    X("service", "list", 0, 0, ARGS_STALE | ARGS_CONSISTENT, cmd_service_list,                     \
      "[--stale | --consistent]", "print all services and their tags")                             \
    X("service", "maintenance", 1, 3, ARGS_NODE | ARGS_HOST | ARGS_ALL | ARGS_FOR,                 \
      cmd_service_maintenance,                                                                     \
      "{ID | --host | --all NAME} {on [REASON] [--for TIME] | off} [--node NODE]",                 \
      "keep others away from an instance, a host or a whole service, or no longer")                \
    X("service", "register", 1, 1, ARGS_OF_INSTANCE, cmd_service_register,                         \
      "NAME [--port N] [--address HOST] [--tag TAG]... [--check CHECK]... [--id ID]",              \
      "tell others where it runs")                                                                 \
    X("service", "run", 2, ARGS_WORDS_MAX, ARGS_OF_INSTANCE | ARGS_TTL | ARGS_KILL_TIMEOUT,        \
      cmd_service_run, "NAME --port N [--tag TAG]... [--check CHECK]... -- COMMAND [ARGUMENT]...", \
      "run the command, registered as an instance for as long as it runs")                         \
    X("service", "watch", 1, 1, ARGS_PASSING | ARGS_TAG | ARGS_TAGS, cmd_service_watch,            \
      "NAME [--passing] [--tag TAG]...",                                                           \
      "print its instances, then each that comes, changes or goes, until interrupted")             \
    X("session", "destroy", 1, 1, 0, cmd_session_destroy, "ID", "end it; its keys are let go")     \
    X("session", "info", 1, 1, 0, cmd_session_info, "ID", "print one session")                     \
    X("session", "list", 0, 0, 0, cmd_session_list, "", "print all sessions")                      \
    X("snapshot", "inspect", 1, 1, ARGS_OFFLINE, cmd_snapshot_inspect, "FILE | -",                 \
      "check a backup and print what is in it; no node is asked")                                  \
    X("snapshot", "restore", 1, 1, ARGS_TIMEOUT | ARGS_KEEP_TOKENS, cmd_snapshot_restore,          \
      "FILE | - [--keep-tokens] [--timeout TIME]",                                                 \
      "replace the whole state of the cluster by a backup")                                        \
    X("snapshot", "save", 1, 1, ARGS_STALE | ARGS_CONSISTENT, cmd_snapshot_save,                   \
      "FILE | - [--stale | --consistent]",                                                         \
      "take a backup of the whole state, checked before it has its name")                          \
    X("snapshot", "verify", 1, 1, ARGS_OFFLINE, cmd_snapshot_verify, "FILE | -",                   \
      "check a backup whole; no node is asked")                                                    \
    X("stages", NULL, 0, 0, 0, cmd_stages, "", "print where the time of a node's requests goes")   \
    X("status", NULL, 0, 0, ARGS_CHECK | ARGS_WATCH, cmd_status, "[--check | --watch]",            \
      "print the nodes of the cluster and how they are")                                           \
    X("tls", "cert", 1, ARGS_WORDS_MAX, ARGS_OFFLINE | ARGS_DIR | ARGS_DAYS | ARGS_CLIENT,         \
      cmd_tls_cert, "NAME[=HOST,...]... [--client] [--dir DIR] [--days N]",                        \
      "make NAME.pem and NAME-key.pem for each node or client, signed by the CA")                  \
    X("tls", "init", 0, 0, ARGS_OFFLINE | ARGS_DIR | ARGS_DAYS, cmd_tls_init,                      \
      "[--dir DIR] [--days N]", "make a CA for a cluster: ca.pem and ca-key.pem")                  \
    X("tls", "renew", 1, ARGS_WORDS_MAX, ARGS_OFFLINE | ARGS_DIR | ARGS_DAYS, cmd_tls_renew,       \
      "NAME... [--dir DIR] [--days N]",                                                            \
      "replace NAME.pem with a new certificate for the same names and key")                        \
    X("top", NULL, 0, 0, 0, cmd_top, "",                                                           \
      "show what is wrong, the members and their rates, live; q quits")                            \
    X("txn", NULL, 1, 1, 0, cmd_txn, "FILE | -",                                                   \
      "do all operations of a file, or none; print what they answer")                              \
    X("version", NULL, 0, 0, ARGS_OFFLINE, cmd_version, "", "print the version")

#endif
