/* options.h -- the node's configuration.
 *
 * One table (table.c) defines every setting for flags, `RAFTKV_*` variables, the configuration file and
 * --help. `make update-cli-docs` copies the help into etc/raftkv.conf and the manual. The order of
 * precedence is flags, environment, file, defaults. An invalid value is rejected even if it is overridden,
 * since it would otherwise cause an outage when the override is removed.
 *
 * A setting for a feature that this version lacks accepts only its default.
 *
 * Thread: main, before other threads start. Memory: struct options stores its values inline. */
#ifndef RK_OPTIONS_OPTIONS_H
#define RK_OPTIONS_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "acl/secret.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/net/network.h"
#include "base/net/tls_modes.h"
#include "base/status.h"

enum {
    OPTIONS_NAME_SIZE = RK_NODE_NAME_SIZE_MAX + 1,  /* with its NUL */
    OPTIONS_SECRET_SIZE = ACL_SECRET_SIZE_MAX + 1,  /* with its NUL */
    OPTIONS_ADDRESS_SIZE = RK_ADDRESS_SIZE_MAX + 1, /* with its NUL */
    OPTIONS_PATH_SIZE = 4096,                       /* with its NUL */
    OPTIONS_LIST_SIZE = 2048,                       /* origins or hosts, with the NUL */
    OPTIONS_CLUSTER_MAX = 9,                        /* nodes in initial-cluster */
    OPTIONS_FILE_SIZE_MAX = 1 << 20,                /* a configuration file */
    OPTIONS_LINE_SIZE_MAX = 8192,                   /* length of a line, and of a value anywhere */
    OPTIONS_MESSAGE_SIZE = 1024,                    /* large enough for any error message */
};

enum options_acl {
    OPTIONS_ACL_OFF,
    OPTIONS_ACL_ON,
    OPTIONS_ACL_AUTO, /* on if the cluster has tokens */
};

struct options_peer {
    char name[OPTIONS_NAME_SIZE];
    char address[OPTIONS_ADDRESS_SIZE];
};

enum options_backup_format { OPTIONS_BACKUP_AUTO, OPTIONS_BACKUP_RAFTKV, OPTIONS_BACKUP_CONSUL };

struct options {
    char node_id[OPTIONS_NAME_SIZE];
    char data_dir[OPTIONS_PATH_SIZE];
    char client_listen[OPTIONS_ADDRESS_SIZE];
    char peer_listen[OPTIONS_ADDRESS_SIZE];
    bool insecure; /* the ports may be unprotected */
    char peer_advertise[OPTIONS_ADDRESS_SIZE];
    char client_advertise[OPTIONS_ADDRESS_SIZE];
    struct options_peer initial_cluster[OPTIONS_CLUSTER_MAX]; /* always includes node_id */
    uint32_t initial_cluster_count;                           /* 1 .. OPTIONS_CLUSTER_MAX */
    bool bootstrap_waits_for_all;
    char join[OPTIONS_ADDRESS_SIZE];       /* address to join, or "" */
    char dns_listen[OPTIONS_ADDRESS_SIZE]; /* "": no DNS */
    uint32_t dns_ttl_ms;
    bool dns_only_passing;
    struct rk_ip_ports dns_recursors;
    char datacenter[OPTIONS_NAME_SIZE];
    struct rk_networks trusted_proxies;
    char allowed_origins[OPTIONS_LIST_SIZE]; /* lists for rk_setting_list_next() */
    char allowed_hosts[OPTIONS_LIST_SIZE];
    struct rk_networks check_targets;
    bool check_by_default; /* services registered without a check get a TCP check */
    bool keeps_script_checks;
    bool refuses_get_writes;
    uint32_t reap_critical_after_ms; /* 0: never */
    bool is_reap_default;            /* no flag, variable or file sets reap_critical_after_ms */
    uint32_t heartbeat_interval_ms;  /* less than a third of election_timeout_ms */
    uint32_t election_timeout_ms;
    uint32_t max_inflight;     /* 1 .. RK_INFLIGHT_MAX */
    uint32_t snapshot_rate;    /* bytes per second and peer */
    uint32_t snapshot_entries; /* 0: depends on the size of the snapshots */
    uint32_t trailing_entries;
    uint32_t max_key_size;
    uint32_t max_value_size;
    uint32_t max_request_size;
    uint32_t max_restore_size; /* uncompressed size of a backup */
    enum options_backup_format backup_format;
    char backup_dir[OPTIONS_PATH_SIZE]; /* "": the node stores no backups */
    uint32_t backup_interval_ms;
    uint32_t backup_keep;
    uint64_t log_max_size;       /* 0: no limit */
    uint64_t audit_log_max_size; /* 0: no limit */
    uint64_t max_state_size;     /* this member's; the smallest of all voters is in force */
    uint32_t max_connections;
    uint32_t max_connections_per_client; /* 0: no limit */
    uint32_t max_requests_per_client;    /* per second; 0: no limit */
    char tls_cert[OPTIONS_PATH_SIZE];    /* cert, key and CA are set if the TLS modes need them */
    char tls_key[OPTIONS_PATH_SIZE];
    char tls_ca[OPTIONS_PATH_SIZE];
    char client_tls_cert[OPTIONS_PATH_SIZE];
    char client_tls_key[OPTIONS_PATH_SIZE];
    char check_tls_ca[OPTIONS_PATH_SIZE];
    char check_tls_cert[OPTIONS_PATH_SIZE];
    char check_tls_key[OPTIONS_PATH_SIZE];
    enum rk_client_tls client_tls; /* TLS modes at startup; see `tls` for the current ones */
    enum rk_client_certs client_certs;
    enum rk_peer_tls peer_tls;
    enum options_acl acl;
    bool acl_default_allow;
    bool acl_insecure_peers;
    char acl_initial_token_file[OPTIONS_PATH_SIZE]; /* "": none */
    char dns_token[OPTIONS_SECRET_SIZE];            /* a secret; "": none */
    char dns_token_file[OPTIONS_PATH_SIZE];         /* "": none */
    struct options_dns_secret *dns_secret;          /* NULL before options_dns_token_open() */
    char audit_log[OPTIONS_PATH_SIZE];              /* "": disabled; "-": the server log */
    char encryption_key_file[OPTIONS_PATH_SIZE];    /* "": none */
    bool encrypts;
    uint32_t max_pending_writes;
    uint32_t session_ttl_min_ms;
    uint32_t health_timeout_ms;
    uint32_t idempotency_window_ms;
    uint32_t max_txn_ops;  /* 1 .. RK_TXN_OPS_MAX */
    bool log_store_memory; /* keep the Raft log in memory only */
    enum rk_log_level log_level;
    enum rk_log_format log_format;
    uint32_t http_threads; /* default: the cores this process may use */
    bool busy_poll;
    bool takes_stored_name; /* a single node without node-id keeps the name in its data directory */
    bool dev;               /* data_dir is temporary, and must be removed at shutdown */
    bool lease_reads;
    /* Highest feature level that the node advertises; at most RK_FEATURE_LEVEL_MAX. */
    uint32_t feature_level_max;
    uint32_t lease_drift_percent;
    bool want_help;    /* --help was seen: nothing else is filled in */
    bool want_version; /* --version was seen: nothing else is filled in */
    bool want_check;   /* --check-config: validate without starting the node */
    int argc;
    char **argv;           /* borrowed, for reloads; NULL if there is no file to reload */
    struct tls_state *tls; /* current TLS state; NULL before options_tls_open() */
};

/* Fills *ret from argv[1..], the environment and the --config file. It writes nothing to disk, except that
 * --dev without --check-config creates a temporary data directory under TMPDIR.
 * Errors: RK_INVALID, which leaves *ret unusable. `message` then gives the source (file:line, flag or
 * variable), the key, the value and the allowed values. */
RK_MUST_USE enum rk_status options_load(int argc, char **argv, struct options *ret, char *message,
                                        size_t message_size);

/* Loads the TLS files into options->tls. Reloads reread the configuration, so *options must not move until
 * options_tls_close(). Errors: RK_INVALID; `message` names the file and the cause. */
RK_MUST_USE enum rk_status options_tls_open(struct options *options, char *message,
                                            size_t message_size);
void options_tls_close(struct options *options);

/* Whether the host of a listening address is a loopback address or localhost. */
bool options_is_on_loopback(const char *address);

/* Logs unrecognized RAFTKV_* environment variables. */
void options_log_variables(void);

/* Recursively removes the temporary data directory of --dev. Does nothing without --dev. */
void options_dev_remove(const struct options *options);

/* Parses a configuration file's text and overrides the settings in *ret, which must be initialized. `name`
 * is the file name for error messages. Errors: as options_load(). */
RK_MUST_USE enum rk_status options_apply_text(const char *name, struct rk_bytes text,
                                              struct options *ret, char *message,
                                              size_t message_size);

/* Writes the usage, then every key with its kind, default and meaning. */
void options_help(FILE *file);

#endif
