#include "options/table.h"

#include <string.h>

#include "base/array.h"
#include "base/feature_levels.h"
#include "base/limits.h"

enum { SECOND_MS = 1000, MINUTE_MS = 60 * SECOND_MS, DAY_MS = 24 * 60 * MINUTE_MS };

_Static_assert(sizeof(enum rk_log_level) == sizeof(uint32_t), "a choice is stored as 32 bits");
_Static_assert(sizeof(enum rk_log_format) == sizeof(uint32_t), "a choice is stored as 32 bits");
_Static_assert(sizeof(enum options_backup_format) == sizeof(uint32_t),
               "a choice is stored as 32 bits");

#define AT(field)         .offset = offsetof(struct options, field)
#define RANGE(min_, max_) .min = (min_), .max = (max_)

static const struct options_row rows[] = {
    {.section = "Node settings",
     .key = "node-id",
     .kind = OPTIONS_NAME,
     .value = "",
     .derived = "the host name",
     .example = "n1",
     AT(node_id),
     .help = "Name of this node in the cluster: 1 to 64 letters, digits, dots, underscores or "
             "hyphens. The cluster stores the name permanently, so set it explicitly if the host "
             "name can change. Without this setting, `initial-cluster` and `join`, a node keeps "
             "the name in its data directory."},
    {.key = "data-dir",
     .kind = OPTIONS_PATH,
     .value = "./raftkv-data",
     AT(data_dir),
     .help = "Directory for the Raft log, term, vote and snapshots. The node creates it with "
             "mode 0700 if necessary and locks it against other processes. Acknowledged writes "
             "are durable only if the disk honors fsync."},
    {.key = "encryption-key-file",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set",
     .example = "/etc/raftkv/encryption.keys",
     AT(encryption_key_file),
     .help = "File from `raftkv encryption init`, whose last key encrypts the log, snapshots, "
             "temporary files and backups. The node rereads the file on reload. Keep it outside "
             "the data directory."},
    {.key = "encryption-mode",
     .kind = OPTIONS_SWITCH,
     .value = "encrypt",
     .words = "decrypt|encrypt",
     AT(encrypts),
     .help = "With `decrypt`, the node uses `encryption-key-file` only for reading, and rewrites "
             "its files as plaintext."},
    {.key = "datacenter",
     .kind = OPTIONS_NAME,
     .value = "dc1",
     AT(datacenter),
     .help = "Datacenter name that the API reports and that clients may pass as `?dc=`."},
    {.section = "Network settings",
     .key = "client-listen",
     .kind = OPTIONS_ADDRESS,
     .value = "127.0.0.1:8500",
     AT(client_listen),
     .help = "Address on which the node serves the HTTP API. An address other than loopback needs "
             "`acl = on` with `acl-default-policy = deny`, or `client-certs = require`, or "
             "`insecure = yes`."},
    {.key = "peer-listen",
     .kind = OPTIONS_ADDRESS,
     .value = "127.0.0.1:8300",
     AT(peer_listen),
     .help = "Address on which the node accepts Raft traffic from other nodes. An address other "
             "than loopback needs `peer-tls = require` or `insecure = yes`."},
    {.key = "insecure",
     .kind = OPTIONS_SWITCH,
     .value = "no",
     .words = "no|yes",
     AT(insecure),
     .help = "If `yes`, the node starts even if `client-listen` or `peer-listen` is neither on "
             "loopback nor protected. Anyone who can connect to such a port can read and change "
             "all data. The setting turns no protection off. The flag needs no value."},
    {.key = "peer-advertise",
     .kind = OPTIONS_ADDRESS,
     .value = "",
     .derived = "this node's address in `initial-cluster`, otherwise `peer-listen`",
     .example = "n1.example.net:8300",
     AT(peer_advertise),
     .help = "Address that other nodes use to reach this node. A node that listens on all "
             "interfaces defaults to the IPv4 address of its default route, or else to 127.0.0.1. "
             "Set it if that address can change, or if the node is behind NAT."},
    {.key = "client-advertise",
     .kind = OPTIONS_ADDRESS,
     .value = "",
     .derived = "`client-listen`, with the host of `peer-advertise` for a wildcard",
     .example = "n1.example.net:8500",
     AT(client_advertise),
     .help = "HTTP API address that this node announces to other nodes and to `raftkv status`."},
    {.key = "trusted-proxies",
     .kind = OPTIONS_NETWORKS,
     .value = "",
     .derived = "not set",
     .example = "10.0.0.1,10.1.0.0/16",
     AT(trusted_proxies),
     .help = "Up to 32 IP addresses or networks of reverse proxies in front of this node. When a "
             "service is registered through such a proxy, the node takes the client's address from "
             "`X-Forwarded-For`. The node uses the last address in that header that is not a "
             "trusted proxy. If `client-listen` is on `localhost`, a list of up to 31 entries that "
             "covers one of 127.0.0.1 and ::1 also covers the other."},
    {.key = "allowed-origins",
     .kind = OPTIONS_ORIGINS,
     .value = "",
     .derived = "not set",
     .example = "https://admin.example.net",
     AT(allowed_origins),
     .help =
         "Origins whose web pages may read and write through this node (CORS). The node rejects "
         "cross-origin browser writes from all other origins."},
    {.key = "allowed-hosts",
     .kind = OPTIONS_HOSTS,
     .value = "",
     .derived = "not set",
     .example = "kv.example.net",
     AT(allowed_hosts),
     .help =
         "Additional host names that the node's DNS rebinding protection accepts. This protection "
         "is active when `client-listen` is a loopback address. It covers requests that come "
         "directly from a browser and carry no ACL token. The host name in such a request must be "
         "an IP address, `localhost`, a host in `client-advertise` or `allowed-origins`, or a name "
         "in this list."},
    {.section = "Cluster settings",
     .key = "initial-cluster",
     .kind = OPTIONS_CLUSTER,
     .value = "",
     .derived = "a cluster of only this node",
     .example = "n1=n1.example.net:8300,n2=n2.example.net:8300,n3=n3.example.net:8300",
     AT(initial_cluster),
     .help = "Names and peer addresses of the 1 to 9 members that bootstrap a new cluster. The "
             "list must include this node, and every initial member must use the same list. Once "
             "the data directory is initialized, the membership comes from the Raft log instead."},
    {.key = "bootstrap-wait",
     .kind = OPTIONS_SWITCH,
     .value = "all",
     .words = "majority|all",
     AT(bootstrap_waits_for_all),
     .help =
         "How many members of `initial-cluster` must be running with new data directories before "
         "they bootstrap a cluster. With `majority`, members that have lost their data can found "
         "an "
         "empty cluster while the members that have data are down. The setting has no effect once "
         "the cluster exists."},
    {.key = "join",
     .kind = OPTIONS_ADDRESS,
     .value = "",
     .derived = "not set",
     .example = "n1.example.net:8300",
     AT(join),
     .help = "Peer address of any member of an existing cluster. The node starts with an empty "
             "log and waits until you add it with `raftkv member add`. This setting cannot be "
             "combined with `initial-cluster`, and it is ignored once the data directory holds a "
             "cluster configuration."},
    {.key = "heartbeat-interval",
     .kind = OPTIONS_DURATION,
     .value = "50ms",
     RANGE(5, MINUTE_MS),
     AT(heartbeat_interval_ms),
     .help = "Interval between the leader's Raft heartbeats. It must be less than a third of "
             "`election-timeout`, so that one lost packet does not cause an election."},
    {.key = "election-timeout",
     .kind = OPTIONS_DURATION,
     .value = "400ms",
     RANGE(20, 10 * MINUTE_MS),
     AT(election_timeout_ms),
     .help = "Minimum time without a message from the leader before a follower starts an election. "
             "Followers do not wait if a majority sees that the leader's process has exited. "
             "The actual wait is random, between one and two times this value. Choose at least ten "
             "times the round-trip time between nodes, and more than the longest expected disk or "
             "host stall. Use the same value on all nodes, because nodes with different values "
             "reject each other."},
    {.key = "max-inflight",
     .kind = OPTIONS_COUNT,
     .value = "64",
     RANGE(1, RK_INFLIGHT_MAX),
     AT(max_inflight),
     .help = "Maximum number of unacknowledged AppendEntries requests to one follower. A higher "
             "value compensates for network latency but uses more memory per follower. Requests to "
             "a distant follower are merged, so that they need at most eight connections."},
    {.key = "default-read",
     .kind = OPTIONS_SWITCH,
     .value = "readindex",
     .words = "readindex|lease",
     AT(lease_reads),
     .help =
         "How the leader serves a linearizable read when the request specifies no consistency "
         "mode. With `readindex`, the leader confirms its leadership with a round of Raft "
         "heartbeats. With `lease`, the leader skips the heartbeat round. Lease reads are faster "
         "but can return stale data if clocks drift by more than `lease-drift`. Never use `lease` "
         "in a virtual machine that may be paused, snapshotted or migrated, because the leader "
         "cannot detect that its clock stopped. A crashed leader that uses `lease` is replaced "
         "only after the election timeout. Nodes may use different values."},
    {.key = "lease-drift",
     .kind = OPTIONS_PERCENT,
     .value = "1%",
     RANGE(0, 50),
     AT(lease_drift_percent),
     .help = "Maximum percentage by which the leader's clock may run slower than a voter's clock "
             "when `default-read` is `lease`. The leader's lease is shorter than "
             "`election-timeout` by this percentage."},
    {.key = "feature-level-max",
     .kind = OPTIONS_COUNT,
     .value = "",
     .derived = "the highest level that this version supports",
     .example = "15",
     RANGE(RK_FEATURE_LEVEL_MIN, RK_FEATURE_LEVEL_MAX),
     .below_min = "remove this setting from all members, and restart them one at a time on the "
                  "previous release",
     AT(feature_level_max),
     .help = "Highest feature level that this node reports as supported. The value 15 on any "
             "member holds the cluster at that level, which keeps the way back to 0.10.0 open. "
             "Remove the setting once you no longer need that. A node does not start with a lower "
             "value."},
    {.section = "Service discovery settings",
     .key = "dns-listen",
     .kind = OPTIONS_ADDRESS,
     .value = "",
     .derived = "not set, which disables DNS",
     .example = "127.0.0.1:8600",
     AT(dns_listen),
     .help = "Address on which the node answers DNS queries for the `.consul` domain, over UDP "
             "and TCP."},
    {.key = "dns-ttl",
     .kind = OPTIONS_TIME,
     .value = "0s",
     RANGE(0, DAY_MS),
     AT(dns_ttl_ms),
     .help = "Time for which resolvers may cache the node's DNS answers."},
    {.key = "dns-only-passing",
     .kind = OPTIONS_SWITCH,
     .value = "no",
     .words = "no|yes",
     AT(dns_only_passing),
     .help = "If `yes`, DNS answers omit service instances in the `warning` state. Instances in "
             "the `critical` state are always omitted."},
    {.key = "dns-recursors",
     .kind = OPTIONS_DNS_SERVERS,
     .value = "",
     .derived = "not set",
     .example = "10.0.0.2,10.0.0.3:5353",
     AT(dns_recursors),
     .help = "Up to 8 recursive DNS servers that resolve the host names of service instances and "
             "catalog nodes. Without this setting, the response for such an instance has only a "
             "CNAME record, which dnsmasq and glibc do not follow. The node still refuses queries "
             "for other domains."},
    {.key = "check-targets",
     .kind = OPTIONS_NETWORKS,
     .value = "",
     .derived = "not set",
     .example = "10.1.0.0/16",
     AT(check_targets),
     .help = "Up to 32 additional IP addresses or networks that health checks may connect to. By "
             "default, a check may connect only to the address from which it was registered. "
             "Link-local and cloud metadata addresses are blocked even if they are listed. Use the "
             "same value on all nodes."},
    {.key = "check-by-default",
     .kind = OPTIONS_SWITCH,
     .value = "none",
     .words = "none|tcp",
     AT(check_by_default),
     .help = "Default health check for service instances that are registered through this node "
             "without a check. With `none`, the instance always counts as passing. With `tcp`, the "
             "cluster tests a TCP connection to the instance's address and port every 10 seconds."},
    {.key = "script-checks",
     .kind = OPTIONS_SWITCH,
     .value = "refuse",
     .words = "refuse|keep",
     AT(keeps_script_checks),
     .help =
         "Whether to accept registrations that contain script or Docker checks. RaftKV never runs "
         "these checks, because running them would let any client execute programs on the node. "
         "With `keep`, the node accepts the checks, but they stay in the `critical` state."},
    {.key = "get-writes",
     .kind = OPTIONS_SWITCH,
     .value = "allow",
     .words = "allow|refuse",
     AT(refuses_get_writes),
     .help = "Whether to accept TTL updates and deregistrations sent with the GET method. Clients "
             "written for Consul versions before 1.0, such as Debian's python3-consul, use GET for "
             "these requests. The node always rejects such a request if its headers show that it "
             "comes from a web page."},
    {.key = "reap-critical-after",
     .kind = OPTIONS_TIME,
     .value = "72h",
     RANGE(0, UINT64_C(30) * DAY_MS),
     AT(reap_critical_after_ms),
     .help = "Time that a service instance may stay critical before the cluster deregisters it. A "
             "check can override this time with `DeregisterCriticalServiceAfter`. A value of `0s` "
             "disables this cleanup. Unless you set this option, it applies only to the instances "
             "of a machine that has been dead for that long. The cluster uses the leader's value."},
    {.key = "health-timeout",
     .kind = OPTIONS_TIME,
     .value = "15s",
     RANGE(SECOND_MS, DAY_MS),
     AT(health_timeout_ms),
     .help = "Time for which a member may be unreachable before the leader marks that member's "
             "`serfHealth` check as critical. Sessions tied to that check are then invalidated and "
             "lose their locks. Choose a value longer than the time needed to restart a node. The "
             "cluster uses the leader's value."},
    {.section = "Limit settings",
     .key = "max-key-size",
     .kind = OPTIONS_SIZE,
     .value = "4KiB",
     RANGE(16, RK_KEY_SIZE_MAX),
     AT(max_key_size),
     .help = "Maximum length of a key. Requests with a longer key fail with HTTP 400."},
    {.key = "max-value-size",
     .kind = OPTIONS_SIZE,
     .value = "512KiB",
     RANGE(16, RK_VALUE_SIZE_MAX),
     AT(max_value_size),
     .help = "Maximum size of a value. Requests with a larger value fail with HTTP 413."},
    {.key = "max-request-size",
     .kind = OPTIONS_SIZE,
     .value = "8MiB",
     RANGE(1024, RK_REQUEST_SIZE_MAX),
     AT(max_request_size),
     .help = "Maximum size of a request body. Requests with a larger body fail with HTTP 413. This "
             "limit must be at least `max-value-size`. A request fails with HTTP 408 if its body "
             "takes more than 30 seconds to arrive. If the body arrives at less than 1 KiB/s, the "
             "request fails after 5 seconds."},
    {.key = "max-state-size",
     .kind = OPTIONS_SIZE,
     .value = "",
     .derived = "(memory - 64MiB) / 3",
     .example = "1GiB",
     RANGE(1 << 16, UINT64_C(1) << 50),
     AT(max_state_size),
     .help = "Size limit for the replicated state, including the key history. Above this limit, "
             "the cluster rejects writes "
             "that add data. Reads, deletes, renewals, backups and membership changes keep "
             "working. The cluster uses the smallest value among its voters. The default is "
             "computed from the available memory, which is the smallest of the RAM size, the "
             "cgroup limit and the process's resource limits."},
    {.key = "max-restore-size",
     .kind = OPTIONS_SIZE,
     .value = "1GiB",
     RANGE(1 << 20, UINT32_MAX),
     AT(max_restore_size),
     .help = "Maximum size of another cluster's backup that can be restored, both compressed and "
             "uncompressed. Restoring a larger backup fails with HTTP 413. The cluster's own "
             "backups are limited only by `max-state-size`. A restore needs disk space in "
             "`data-dir`, and memory for both the current and the restored state."},
    {.key = "max-connections",
     .kind = OPTIONS_COUNT,
     .value = "16384",
     RANGE(8, 1 << 20),
     AT(max_connections),
     .help = "Maximum number of open client connections. Near the limit, the client that holds the "
             "most receives HTTP 429, although probes, session renewals and TTL updates are "
             "still served. Each "
             "connection, including one that waits in a blocking query, needs a file descriptor. "
             "If `ulimit -n` is too low, the node lowers this limit and logs the new value. "
             "It also allows only as many as fit in the memory that the data leaves."},
    {.key = "max-connections-per-client",
     .kind = OPTIONS_COUNT,
     .value = "0",
     RANGE(0, 1 << 20),
     AT(max_connections_per_client),
     .help = "Maximum number of open connections from one IP address, or 0 for no limit. Further "
             "connections receive HTTP 429 or are closed."},
    {.key = "max-requests-per-client",
     .kind = OPTIONS_COUNT,
     .value = "0",
     RANGE(0, 1 << 20),
     AT(max_requests_per_client),
     .help = "Maximum number of requests per second from one IP address, or 0 for no limit. "
             "Further requests fail with HTTP 429."},
    {.key = "max-pending-writes",
     .kind = OPTIONS_COUNT,
     .value = "8192",
     RANGE(1, 1 << 16),
     AT(max_pending_writes),
     .help = "Maximum number of writes that may be waiting to commit. Further writes fail with "
             "HTTP 429 and a `Retry-After` header. With a lower limit, an overloaded node rejects "
             "more writes but responds faster."},
    {.key = "max-txn-ops",
     .kind = OPTIONS_COUNT,
     .value = "1024",
     RANGE(1, RK_TXN_OPS_MAX),
     AT(max_txn_ops),
     .help = "Maximum number of operations in one transaction. Larger transactions fail with "
             "HTTP 413."},
    {.key = "idempotency-window",
     .kind = OPTIONS_TIME,
     .value = "10m",
     RANGE(SECOND_MS, DAY_MS),
     AT(idempotency_window_ms),
     .help = "Time for which the cluster remembers the `Idempotency-Key` of a write, so that a "
             "retry is not applied twice."},
    {.key = "session-ttl-min",
     .kind = OPTIONS_TIME,
     .value = "10s",
     RANGE(100, DAY_MS),
     AT(session_ttl_min_ms),
     .help = "Shortest TTL that a client may request for a session."},
    {.section = "TLS settings",
     .key = "tls-cert",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set",
     .example = "/etc/raftkv/node.pem",
     AT(tls_cert),
     .help = "PEM file with this node's certificate, followed by any intermediate CA certificates. "
             "To be used for `peer-tls`, the certificate must include the name `server.raftkv`. "
             "Requires `client-tls` or `peer-tls`."},
    {.key = "tls-key",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set",
     .example = "/etc/raftkv/node-key.pem",
     AT(tls_key),
     .help = "PEM file with the unencrypted private key for `tls-cert`."},
    {.key = "tls-ca",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set",
     .example = "/etc/raftkv/ca.pem",
     AT(tls_ca),
     .help = "PEM file with the CA certificates used to verify peers and clients. During a CA "
             "rotation, include both the old and the new CA."},
    {.key = "client-tls",
     .kind = OPTIONS_CHOICE,
     .value = "off",
     .words = "off|accept|require",
     AT(client_tls),
     .help = "Whether the client port uses TLS. With `accept`, the port serves both HTTPS and "
             "plain HTTP. With `require`, it serves plain HTTP only for `/healthz` and "
             "`/readyz`."},
    {.key = "client-certs",
     .kind = OPTIONS_CHOICE,
     .value = "off",
     .words = "off|want|require",
     AT(client_certs),
     .help = "Whether clients must present a certificate signed by a CA in `tls-ca`. With "
             "`want`, a certificate is optional, but the node verifies it if one is presented. "
             "The value `require` is valid only if `client-tls` is also `require`."},
    {.key = "peer-tls",
     .kind = OPTIONS_CHOICE,
     .value = "off",
     .words = "off|accept|send|require",
     AT(peer_tls),
     .help = "Whether nodes use mutual TLS with each other. With `accept`, the node accepts both "
             "TLS and plaintext connections but uses plaintext for outgoing connections. With "
             "`send`, the node accepts both kinds and uses TLS for outgoing connections. With "
             "`require`, the node uses only TLS. To enable TLS in a running cluster, set all nodes "
             "to `accept`, then all to `send`, and then all to `require`."},
    {.key = "client-tls-cert",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "the value of `tls-cert`",
     .example = "/etc/raftkv/public.pem",
     AT(client_tls_cert),
     .help = "PEM file with a separate certificate for the client port, followed by any "
             "intermediate CA certificates. This certificate may come from any CA and does not "
             "need the name `server.raftkv`. Requires `client-tls`."},
    {.key = "client-tls-key",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "the value of `tls-key`",
     .example = "/etc/raftkv/public-key.pem",
     AT(client_tls_key),
     .help = "PEM file with the unencrypted private key for `client-tls-cert`."},
    {.key = "check-tls-ca",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "the file named by `SSL_CERT_FILE`, otherwise the system's CAs",
     .example = "/etc/raftkv/services-ca.pem",
     AT(check_tls_ca),
     .help = "PEM file with the CA certificates that HTTPS, TCP and gRPC health checks trust. "
             "Use the same CAs on all nodes."},
    {.key = "check-tls-cert",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set",
     .example = "/etc/raftkv/checks.pem",
     AT(check_tls_cert),
     .help = "PEM file with the client certificate that health checks present, followed by any "
             "intermediate CA certificates. This certificate must not include the name "
             "`server.raftkv`."},
    {.key = "check-tls-key",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set",
     .example = "/etc/raftkv/checks-key.pem",
     AT(check_tls_key),
     .help = "PEM file with the unencrypted private key for `check-tls-cert`."},
    {.section = "Access control settings",
     .key = "acl",
     .kind = OPTIONS_CHOICE,
     .value = "auto",
     .words = "off|on|auto",
     AT(acl),
     .help = "Whether this node enforces ACLs. With `auto`, the node enforces ACLs once the "
             "cluster has ACL tokens. `raftkv acl bootstrap`, which creates the first token, works "
             "only on a node where this setting is `on`."},
    {.key = "acl-default-policy",
     .kind = OPTIONS_SWITCH,
     .value = "deny",
     .words = "deny|allow",
     AT(acl_default_allow),
     .help = "Whether to allow or deny a request that matches no rule in its ACL token's "
             "policies. Use the same value on all nodes."},
    {.key = "acl-initial-token-file",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set",
     .example = "/etc/raftkv/management.token",
     AT(acl_initial_token_file),
     .help =
         "File that contains the secret of the first management token. If ACLs have never been "
         "bootstrapped, the leader bootstraps them with this secret. Use the same secret on all "
         "nodes. Requires `acl = on`, and `peer-tls = require`, `acl-insecure-peers = yes` or "
         "`insecure = yes`."},
    {.key = "acl-insecure-peers",
     .kind = OPTIONS_SWITCH,
     .value = "no",
     .words = "no|yes",
     AT(acl_insecure_peers),
     .help = "If `yes`, `acl-initial-token-file` is allowed without `peer-tls = require`. Unlike "
             "`insecure`, it does not allow an unprotected port on a network."},
    {.key = "dns-token",
     .kind = OPTIONS_SECRET,
     .value = "",
     .derived = "not set, so DNS queries use the anonymous token",
     .example = "00000000-1111-2222-3333-444444444444",
     AT(dns_token),
     .help = "Secret of the ACL token that authorizes DNS queries. Avoid passing it as a flag, "
             "because other users of the host can see the command line. While the token is "
             "unknown, deleted or expired, DNS queries fail with SERVFAIL."},
    {.key = "dns-token-file",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set",
     .example = "/etc/raftkv/dns.token",
     AT(dns_token_file),
     .help = "File that contains the ACL token secret for DNS queries, as an alternative to "
             "`dns-token`. The node rereads the file every second and on reload, and keeps the "
             "previous secret if the file cannot be read."},
    {.key = "audit-log",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set, which disables the audit log",
     .example = "/var/log/raftkv/audit.log",
     AT(audit_log),
     .help = "File to which the node appends a line for each write request that it receives. The "
             "value `-` sends these lines to the node's regular log."},
    {.key = "audit-log-max-size",
     .kind = OPTIONS_SIZE,
     .value = "128MiB",
     RANGE(0, UINT64_C(1) << 40),
     AT(audit_log_max_size),
     .help = "Size at which the node renames the audit log to `FILE.old`, which replaces the "
             "previous such file. Files of another origin are kept as `FILE.kept-N`. A value of "
             "`0` leaves the rotation to another program."},
    {.section = "Storage settings",
     .key = "log-store",
     .kind = OPTIONS_SWITCH,
     .value = "sqlite",
     .words = "sqlite|memory",
     AT(log_store_memory),
     .help = "Storage backend for the Raft log. Use `memory` only for tests: the node loses its "
             "log and vote when it exits, which can violate Raft's safety guarantees."},
    {.key = "snapshot-entries",
     .kind = OPTIONS_COUNT,
     .value = "",
     .derived = "100000 to 400000, depending on the size of the state",
     .example = "100000",
     RANGE(1, 1U << 31),
     AT(snapshot_entries),
     .help = "Number of new Raft log entries after which the node takes a snapshot. By default, "
             "the node waits until the new entries are four times as large as the previous "
             "snapshot, but for at least 100,000 and at most 400,000 entries. With any setting, "
             "the node also takes a snapshot when the new entries are larger than both 256 MiB "
             "(at most a quarter of the file system) "
             "and the previous snapshot. A lower value shortens a restart, which replays the "
             "entries since the last snapshot, but makes the node write its whole state more "
             "often."},
    {.key = "trailing-entries",
     .kind = OPTIONS_COUNT,
     .value = "10000",
     RANGE(0, 1U << 31),
     AT(trailing_entries),
     .help =
         "Number of Raft log entries to keep when the log is compacted after a snapshot. These "
         "entries let a slow follower catch up without a snapshot transfer. If the newest "
         "snapshot is corrupt, the node can start from the previous snapshot, provided that "
         "the log still holds all later entries. The node keeps at most 64 MiB of them (or 1/16 "
         "of a file system below 1 GiB), and none while it is short of disk space."},
    {.key = "snapshot-rate",
     .kind = OPTIONS_SIZE,
     .value = "64MiB",
     RANGE(1 << 16, 1U << 31),
     AT(snapshot_rate),
     .help = "Maximum number of bytes per second at which the leader sends a snapshot to one "
             "follower."},
    {.key = "backup-dir",
     .kind = OPTIONS_PATH,
     .value = "",
     .derived = "not set, so the node stores no backups",
     .example = "/var/lib/raftkv-backups",
     AT(backup_dir),
     .help = "Directory in which the node writes, verifies and prunes its own backups."},
    {.key = "backup-interval",
     .kind = OPTIONS_TIME,
     .value = "12h",
     RANGE(SECOND_MS, DAY_MS),
     AT(backup_interval_ms),
     .help = "Time between two backups in `backup-dir`."},
    {.key = "backup-keep",
     .kind = OPTIONS_COUNT,
     .value = "28",
     RANGE(1, 10000),
     AT(backup_keep),
     .help = "Number of backups to keep in `backup-dir`. A node keeps fewer if space is short, and "
             "more after a restore."},
    {.key = "backup-format",
     .kind = OPTIONS_CHOICE,
     .value = "auto",
     .words = "auto|raftkv|consul",
     AT(backup_format),
     .help = "Format of the backups that this node writes. `consul` wraps the backup in the "
             "archive that `consul snapshot save` requires, which takes longer. `auto` does so "
             "only for downloads by Go's HTTP client, which that command uses. A node restores "
             "both formats, regardless of this setting."},
    {.section = "Process settings",
     .key = "http-threads",
     .kind = OPTIONS_COUNT,
     .value = "",
     .derived = "the number of usable CPU cores minus one, but at least 1",
     .example = "2",
     RANGE(1, 64),
     AT(http_threads),
     .help = "Number of threads that serve client requests. Each caches up to 32 MiB of responses. "
             "Raft, disk writes and snapshots have "
             "their own threads. The default depends on the number of usable cores, which is "
             "limited by CPU affinity and by the cgroup CPU quota (rounded up)."},
    {.key = "busy-poll",
     .kind = OPTIONS_SWITCH,
     .value = "auto",
     .words = "off|auto",
     AT(busy_poll),
     .help = "Whether idle threads poll for work for up to 1 ms before they sleep. With `auto`, "
             "threads poll only while the node measures a throughput gain of at least 10%. Threads "
             "never poll on a single core or under a CPU quota."},
    {.key = "log-level",
     .kind = OPTIONS_CHOICE,
     .value = "info",
     .words = "debug|info|warn|error",
     AT(log_level),
     .help = "Lowest severity of the messages that the node logs to standard error."},
    {.key = "log-max-size",
     .kind = OPTIONS_SIZE,
     .value = "16MiB",
     RANGE(0, UINT64_C(1) << 40),
     AT(log_max_size),
     .help = "Size at which the node rotates standard error, if that is a file named "
             "`raftkvd.log`. A value of `0` leaves the rotation to another program."},
    {.key = "log-format",
     .kind = OPTIONS_CHOICE,
     .value = "logfmt",
     .words = "logfmt|json",
     AT(log_format),
     .help = "Format of log messages: `key=value` pairs (`logfmt`) or one JSON object per line "
             "(`json`)."},
};

const struct options_row *options_rows(uint32_t *ret_count)
{
    *ret_count = RK_COUNT_OF(rows);
    return rows;
}

const struct options_row *options_row_find(const char *key, size_t key_size)
{
    for (size_t i = 0; i < RK_COUNT_OF(rows); i++) {
        if (strlen(rows[i].key) == key_size && memcmp(rows[i].key, key, key_size) == 0) {
            return &rows[i];
        }
    }
    return NULL;
}
