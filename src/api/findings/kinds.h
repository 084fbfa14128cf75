/* kinds.h -- the kinds of findings. docs/operations/doctor.md describes each of them.
 *
 * The names are an interface. The position of a row is its bit in heartbeat responses, so only append rows.
 * The bits are used up, so a further row cannot have the scope MEMBER.
 * `problem` follows the name of the member or app, if the finding has one. */
#ifndef RK_API_FINDINGS_KINDS_H
#define RK_API_FINDINGS_KINDS_H

/* clang-format off */
/* X(ID, name, severity, scope, problem, remedy that works without a quorum) */
#define FINDING_KINDS(X) \
    X(NOT_READY, "not-ready", CRITICAL, MEMBER, "is not ready", \
      "See \"Readiness failures\" on the Monitoring page of the manual.") \
    X(STALLED, "stalled", CRITICAL, MEMBER, "is stalled", \
      "Check the machine's disk and memory, and restart the node if the stall lasts.") \
    X(DIVERGED, "diverged", CRITICAL, MEMBER, "has diverged from the other members", "") \
    X(OVERLOADED, "overloaded", WARNING, MEMBER, "is overloaded", \
      "Reduce the load of the clients that `raftkv top` lists, or add CPUs.") \
    X(DISK_FULL, "disk-full", CRITICAL, MEMBER, "has a disk that is nearly full", \
      "Free up space on the file system of data-dir, or enlarge it.") \
    X(DISK_FILLING, "disk-filling", WARNING, MEMBER, "has little room on its disk", \
      "Free up space on the file system of data-dir, or enlarge it.") \
    X(SLOW_DISK, "slow-disk", WARNING, MEMBER, "has a slow disk", \
      "Move data-dir to a faster disk, or stop the other programs that write to this one.") \
    X(CERTIFICATE_EXPIRED, "certificate-expired", CRITICAL, MEMBER, "has a certificate that has expired", "") \
    X(CERTIFICATE_EXPIRING, "certificate-expiring", WARNING, MEMBER, "has a certificate that expires soon", "") \
    X(KEY_MISSING, "key-missing", CRITICAL, MEMBER, "cannot restart", \
      "Keep it running, and restore the key file. `raftkv encryption status` names the key.") \
    X(KEY_READABLE, "key-readable", CRITICAL, MEMBER, "has a world-readable encryption key file", \
      "Restrict the file with chmod o-r.") \
    X(NO_CLIENT_TLS, "no-client-tls", WARNING, MEMBER, "accepts clients without TLS", \
      "Set client-tls = require and run `raftkv reload --all`; first see \"Enabling TLS on a running cluster\".") \
    X(NO_PEER_TLS, "no-peer-tls", WARNING, MEMBER, "accepts peers without TLS", \
      "Set peer-tls = require and run `raftkv reload --all`; first see \"Enabling TLS on a running cluster\".") \
    X(NO_ACLS, "no-acls", WARNING, MEMBER, "does not enforce tokens", "") \
    X(ACLS_ALLOW, "acls-allow", WARNING, MEMBER, "allows by default what no ACL rule denies", \
      "Restart it with acl-default-policy = deny.") \
    X(DNS_NO_TOKEN, "dns-no-token", WARNING, MEMBER, "serves DNS without a token", \
      "Restart it with dns-token-file. The token needs read on service_prefix \"\" and node_prefix \"\".") \
    X(NO_ENCRYPTION, "no-encryption", NOTICE, MEMBER, "does not encrypt its files", \
      "Create a key with `raftkv encryption init FILE`, and restart each member with encryption-key-file.") \
    X(PLAINTEXT, "plaintext", CRITICAL, MEMBER, "stores in plaintext what other members encrypt", \
      "Restart it with their encryption-key-file and encryption-mode.") \
    X(UNREACHABLE, "unreachable", CRITICAL, MEMBER, "does not answer the leader", \
      "If it is stopped, start it (with systemd, `sudo systemctl start raftkvd` on its machine). " \
      "Otherwise check the network and read its log (`sudo journalctl -u raftkvd`). If it exits, keep its data directory.") \
    X(CATCHING_UP, "catching-up", WARNING, MEMBER, "is catching up", \
      "Wait. If `raftkv member list` shows no progress, check its disk and its network.") \
    X(SLOW_LINK, "slow-link", WARNING, MEMBER, "has a slow link to the leader", "") \
    X(CLOCK, "clock", WARNING, MEMBER, "has a clock that differs", \
      "Synchronize the members' clocks, for example with `timedatectl set-ntp true`.") \
    X(NO_TOLERANCE, "no-tolerance", WARNING, CLUSTER, "If one more voter fails, the cluster stops", "") \
    X(NO_LEADER, "no-leader", CRITICAL, CLUSTER, "There is no leader, so nothing can be written", \
      "Start a majority of the voters with their data, and repair the network between them. If they are lost for " \
      "good, do not empty any data directory, and see \"Disaster recovery\" in the manual.") \
    X(STATE_FULL, "state-full", CRITICAL, CLUSTER, "The data has reached max-state-size", \
      "Restart the voters with a higher max-state-size.") \
    X(STATE_FILLING, "state-filling", WARNING, CLUSTER, "The data is close to max-state-size", \
      "Restart the voters with a higher max-state-size.") \
    X(APP_BROKEN, "app-broken", WARNING, APP, "is broken, so changes do not reach it", "") \
    X(APP_STALLED, "app-stalled", WARNING, APP, "has switched instances that do not recover", "") \
    X(APP_FAILED, "app-failed", WARNING, APP, "has a failed rollout", "") \
    X(APP_STUCK, "app-stuck", WARNING, APP, "has a rollout that is stuck", "") \
    X(APPS_UNNAMED, "apps-unnamed", WARNING, CLUSTER, "Further apps need attention", \
      "Run `raftkv app list` with a token that may read all apps.") \
    X(APP_NO_POLICY, "app-no-policy", NOTICE, APP, "has instances but no rollout policy", "") \
    X(CHECKS_FAILING, "checks-failing", WARNING, CLUSTER, "Health checks are failing", \
      "Repair the instances, or deregister those that are gone.") \
    X(NO_ANSWER, "no-answer", CRITICAL, MEMBER, "cannot be queried from this host", \
      "If it is stopped, start it (with systemd, `sudo systemctl start raftkvd` on its machine). " \
      "Otherwise check its client-advertise, its TLS settings and the network to it.") \
    X(VERSIONS_DIFFER, "versions-differ", WARNING, CLUSTER, "The members run different versions", \
      "Finish the upgrade; see \"Rolling upgrade\" in the manual.") \
    X(SETTINGS_DIFFER, "settings-differ", WARNING, CLUSTER, "A setting differs between the members", "") \
    X(DNS_DENIED, "dns-denied", WARNING, MEMBER, "denies DNS queries", \
      "Its log names the missing permission.") \
    X(NO_BACKUP, "no-backup", WARNING, CLUSTER, "There is no recent backup", "") \
    X(HEAVY_CLIENT, "heavy-client", NOTICE, MEMBER, "has a heavy client", \
      "If it polls, make it use blocking queries or `raftkv kv watch`. max-requests-per-client limits its rate.") \
    X(UNCHECKED, "unchecked", UNKNOWN, MEMBER, "was not fully checked", "") \
    X(STRANGER, "stranger", CRITICAL, CLUSTER, "Nodes that clients use do not share their data", \
      "Keep all data directories, and see \"Cloned machines\" and \"An empty cluster has formed\" in the manual.") \
    X(KEYS_DIFFER, "keys-differ", WARNING, CLUSTER, "The members encrypt with different keys", \
      "Append the newest key to every member's key file, keep the older ones, and run `raftkv reload --all`.") \
    X(SHORTAGE, "shortage", WARNING, MEMBER, "is short of a resource that clients share", \
      "Repair or restart that client. If it needs so much, raise max-connections or add memory; " \
      "see \"When a resource runs short\" in the manual.") \
    X(IDEMPOTENCY_KEYS, "idempotency-keys", WARNING, CLUSTER, "Idempotency keys are running short", \
      "Make that client send fewer keys, for example in transactions, or shorten idempotency-window.") \
    X(CUT_OFF, "cut-off", WARNING, MEMBER, "cannot reach another member", \
      "Open the peer port between all members, in both directions. Otherwise they may be unable to elect the next leader.") \
    X(BACKUP_FAILED, "backup-failed", WARNING, MEMBER, "cannot store its backups", \
      "Make its backup-dir writable, or free up space there. The node keeps trying.") \
    X(AUDIT_LOST, "audit-lost", WARNING, MEMBER, "has lost audit records", \
      "Free up space for its audit-log, or move that to a faster disk. This ends 10 minutes after the last loss.") \
    X(DNS_TOKEN_INVALID, "dns-token-invalid", CRITICAL, MEMBER, "fails all DNS queries", \
      "Put a valid token into its dns-token-file.") \
    X(PRIVATE_KEYS, "private-keys", WARNING, CLUSTER, "The private folder cannot open new backups", "") \
    X(ALL_IN_MAINTENANCE, "all-in-maintenance", NOTICE, CLUSTER, "A service has no instance to offer", \
      "Unless that is intended, run `raftkv service maintenance ID off` on each host. To drain an instance for a " \
      "restart, use --until-restart.") \
    X(SESSIONS, "sessions", WARNING, CLUSTER, "Sessions are running short", \
      "Make their client destroy the sessions that it no longer needs, or shorten their TTL. `raftkv session list` shows them.") \
    X(POLICIES, "policies", WARNING, CLUSTER, "ACL policies are running short", \
      "Delete the raftkv-machine policies of former machines, which `raftkv acl policy list` shows. For machines that " \
      "come and go, use one invitation with `raftkv cluster invite --host-prefix`.") \
    X(REMOVALS_SUSPENDED, "removals-suspended", NOTICE, CLUSTER, "Automatic deregistration is suspended", \
      "Repair the network. If those instances are gone for good, deregister them with `raftkv service deregister`.") \
    X(OLD_LEVEL, "old-feature-level", NOTICE, CLUSTER, "The features that are new in this release are off", \
      "The level rises once every member responds and runs this release without feature-level-max.") \
    X(QUOTA_FILLING, "quota-filling", WARNING, CLUSTER, "A folder has used most of its quota", "")
/* clang-format on */

#endif
