/* The rules for a node's findings about itself. */
#include <string.h>

#include "api/findings/rules.h"
#include "base/clock.h"
#include "base/text/typed.h"
#include "encryption/keyring.h"

enum {
    OVERLOADED_MS = 1000,
    SYNC_NOTICE_US = 5000, /* the disk limits the rate of writes */
    SYNC_WARNING_US = 50000,
    SYNCS_PER_VOTE = 3,
    DISK_FILLING_LIMITS = 4, /* multiples of the soft limit */
    STATE_FILLING_PERCENT = 80,
    CERTIFICATE_EXPIRING_S = 14 * 24 * 3600, /* if its lifetime is unknown */
    BACKUP_STUCK_MS = 3600 * 1000,
};

struct finding rules_diverged(const char *member, raft_index index)
{
    struct finding finding = finding_of(FINDING_DIVERGED, member, "its state differs at entry %llu",
                                        (unsigned long long)index);

    FINDING_SET(finding.quorum_remedy, "Run `raftkv member repair %s`.", member);
    return finding;
}

static void check_service(const struct node_view *node, struct findings *findings)
{
    const char *name = node->node_name;

    if (node->not_alive_reason[0] != '\0') {
        findings_add(findings, finding_of(FINDING_STALLED, name, "%s", node->not_alive_reason));
    }
    if (node->differs > 0) {
        findings_add(findings, rules_diverged(name, node->differs));
    } else if (node->not_ready_reason[0] != '\0') {
        findings_add(findings, finding_of(FINDING_NOT_READY, name, "%s", node->not_ready_reason));
    }
    if (node->vitals.delay_ms >= OVERLOADED_MS) {
        findings_add(findings, finding_of(FINDING_OVERLOADED, name, "requests wait for %llu ms",
                                          (unsigned long long)node->vitals.delay_ms));
    }
}

static void check_disk_space(const struct node_view *node, struct findings *findings)
{
    const struct node_vitals *vitals = &node->vitals;
    const uint64_t wanted = DISK_FILLING_LIMITS * vitals->disk_limit + node->state_size;
    char sizes[2][RK_SIZE_TEXT_SIZE];

    if (node->is_disk_nearly_full && vitals->disk_limit == 0) {
        findings_add(findings, finding_of(FINDING_DISK_FULL, node->node_name,
                                          "its free space is below the soft limit"));
    } else if (node->is_disk_nearly_full) {
        findings_add(findings, finding_of(FINDING_DISK_FULL, node->node_name,
                                          "%s is free, and the soft limit is %s plus a snapshot",
                                          rk_size_text(vitals->disk_free, sizes[0]),
                                          rk_size_text(vitals->disk_limit, sizes[1])));
    } else if (vitals->disk_limit > 0 && vitals->disk_free < wanted) {
        findings_add(findings, finding_of(FINDING_DISK_FILLING, node->node_name,
                                          "%s is free, and a snapshot and a margin need %s",
                                          rk_size_text(vitals->disk_free, sizes[0]),
                                          rk_size_text(wanted, sizes[1])));
    }
}

/* The checks behind is_cut_off do not wait for a disk, so they distinguish it from a network fault or a dead member. */
static bool is_disk_the_cause(const struct node_view *node)
{
    const uint64_t vote_ms = SYNCS_PER_VOTE * node->vitals.sync_us / 1000;

    for (uint32_t i = 0; i < node->members_count; i++) {
        if (node->members[i].is_voter && node->members[i].is_cut_off) {
            return false;
        }
    }
    return !node->is_current && vote_ms >= node->vitals.election_timeout_ms;
}

static void check_disk_speed(const struct node_view *node, struct findings *findings)
{
    const struct node_vitals *vitals = &node->vitals;

    if (vitals->sync_us >= SYNC_NOTICE_US) {
        struct finding finding = finding_of(
            FINDING_SLOW_DISK, node->node_name,
            "the median of its latest %llu syncs is %llu ms, and a good disk takes less than 1 ms",
            (unsigned long long)vitals->syncs_count, (unsigned long long)(vitals->sync_us / 1000));
        if (vitals->syncs_count == 1) {
            FINDING_SET(finding.evidence, "a sync during an election took %llu ms",
                        (unsigned long long)(vitals->sync_us / 1000));
        }
        finding.severity = vitals->sync_us >= SYNC_WARNING_US ? FINDING_WARNING : FINDING_NOTICE;
        if (finding.severity == FINDING_WARNING && is_disk_the_cause(node)) {
            finding.severity = FINDING_CRITICAL;
        }
        findings_add(findings, finding);
    }
}

/* The key history shrinks to make room, so it does not count towards the early warning. */
static void check_state_size(const struct node_view *node, struct findings *findings)
{
    const bool is_full = node->state_size >= node->state_limit;
    const uint64_t size = is_full ? node->state_size : node->vitals.data_size;
    char sizes[2][RK_SIZE_TEXT_SIZE];

    if (node->state_limit == 0 || size * 100 < node->state_limit * STATE_FILLING_PERCENT) {
        return;
    }
    struct finding finding =
        finding_of(is_full ? FINDING_STATE_FULL : FINDING_STATE_FILLING, "",
                   "it takes %s, and the limit of %s is %s", rk_size_text(size, sizes[0]),
                   node->state_limit_member[0] != '\0' ? node->state_limit_member : node->node_name,
                   rk_size_text(node->state_limit, sizes[1]));
    FINDING_SET(finding.quorum_remedy,
                "Or delete keys or services. `raftkv kv du` lists the folders by size.");
    findings_add(findings, finding);
}

static void check_certificate(const struct node_view *node, uint64_t now_s,
                              struct findings *findings)
{
    const uint64_t expires_s = node->tls.expires_s > 0 ? (uint64_t)node->tls.expires_s : 0;
    const int64_t renew_s =
        node->tls.renew_s != 0 ? node->tls.renew_s : node->tls.expires_s - CERTIFICATE_EXPIRING_S;
    const bool has_expired = expires_s <= now_s;
    char time[FINDING_DURATION_SIZE];

    if (expires_s == 0 || (int64_t)now_s < renew_s) {
        return;
    }
    struct finding finding = finding_of(
        has_expired ? FINDING_CERTIFICATE_EXPIRED : FINDING_CERTIFICATE_EXPIRING, node->node_name,
        "%s or its CA %s %s%s", node->tls.expiring != NULL ? node->tls.expiring : "tls-cert",
        has_expired ? "expired" : "expires in",
        finding_duration(has_expired ? now_s - expires_s : expires_s - now_s, time),
        has_expired ? " ago" : "");
    if (node->tls.expiring != NULL && strcmp(node->tls.expiring, "tls-ca") == 0) {
        FINDING_SET(finding.subject, "tls-ca");
        FINDING_SET(finding.remedy,
                    "No certificate outlasts its CA; see \"Rotating the CA\" in the manual.");
        findings_add(findings, finding);
        return;
    }
    FINDING_SET(finding.remedy,
                "Run `raftkv tls renew %s` in the directory of the CA, copy the certificate to the "
                "node, and %s.",
                node->node_name, has_expired ? "send it SIGHUP" : "run `raftkv reload --all`");
    FINDING_SET(finding.quorum_remedy, "If raftkv cluster init made the cluster, run `sudo raftkv "
                                       "doctor` on the machine with the private folder instead.");
    findings_add(findings, finding);
}

void rules_check_condition(const struct node_view *node, uint64_t now_s, struct findings *findings)
{
    check_service(node, findings);
    check_disk_space(node, findings);
    check_disk_speed(node, findings);
    check_state_size(node, findings);
    check_certificate(node, now_s, findings);
}

void rules_check_key_file(const char *member, bool prevents_restart, bool is_world_readable,
                          struct findings *findings)
{
    if (prevents_restart) {
        findings_add(findings,
                     finding_of(FINDING_KEY_MISSING, member,
                                "its encryption key file is unusable or lacks a key in use"));
    }
    if (is_world_readable) {
        findings_add(findings, finding_of(FINDING_KEY_READABLE, member,
                                          "every user of its machine can decrypt the data"));
    }
}

/* A port on a loopback address is open only to the machine itself, as in development or behind a local proxy. */
static void add_exposure(struct findings *findings, bool is_on_loopback, struct finding finding)
{
    finding.severity = is_on_loopback ? FINDING_NOTICE : finding.severity;
    findings_add(findings, finding);
}

static void check_tls(const struct node_view *node, struct findings *findings)
{
    if (node->tls.client != RK_CLIENT_TLS_REQUIRE) {
        add_exposure(findings, node->vitals.is_client_port_local,
                     finding_of(FINDING_NO_CLIENT_TLS, node->node_name, "client-tls is %s",
                                rk_client_tls_name(node->tls.client)));
    }
    if (node->tls.peer != RK_PEER_TLS_REQUIRE) {
        add_exposure(findings, node->vitals.is_peer_port_local,
                     finding_of(FINDING_NO_PEER_TLS, node->node_name, "peer-tls is %s",
                                rk_peer_tls_name(node->tls.peer)));
    }
}

static void check_acls(const struct node_view *node, struct findings *findings)
{
    const enum node_acls acls = node->vitals.acls;
    struct finding finding =
        finding_of(FINDING_NO_ACLS, node->node_name, "%s, so its clients have full access",
                   acls == NODE_ACLS_OFF ? "acl is off" : "the cluster has no tokens");

    if (acls == NODE_ACLS_OFF || acls == NODE_ACLS_UNUSED) {
        FINDING_SET(finding.quorum_remedy,
                    "Restart the members with acl = on, run `raftkv acl bootstrap` unless the "
                    "cluster has tokens, and give every client a token.");
    } else if (acls == NODE_ACLS_ALLOW) {
        finding = finding_of(FINDING_ACLS_ALLOW, node->node_name, "acl-default-policy is allow");
    } else {
        return;
    }
    add_exposure(findings, node->vitals.is_client_port_local, finding);
}

/* The leader reports the members that it cannot reach, but only a follower knows about its own links. */
static void check_links(const struct node_view *node, struct findings *findings)
{
    for (uint32_t i = 0; i < node->members_count && node->leader != node->node_id; i++) {
        const struct node_view_member *member = &node->members[i];
        if (member->is_cut_off && member->is_voter && member->is_seen) {
            struct finding finding =
                finding_of(FINDING_CUT_OFF, node->node_name, "%s does not answer it at %s",
                           member->name, member->peer_address);
            FINDING_SET(finding.subject, "%s", member->name);
            findings_add(findings, finding);
        }
    }
}

static void check_upkeep(const char *name, const struct rk_upkeep *upkeep,
                         struct findings *findings)
{
    const int error = upkeep->backup_error;
    const uint64_t turned_ms = upkeep->backup_turned_ms;
    const uint64_t lost_count = upkeep->audit_lost_count;
    char cause[128];

    if (error != 0) {
        findings_add(findings,
                     finding_of(FINDING_BACKUP_FAILED, name, "the latest attempt failed (%s)",
                                strerror_r(error, cause, sizeof(cause))));
    } else if (turned_ms != 0 && rk_monotonic_ms() > turned_ms + BACKUP_STUCK_MS) {
        findings_add(findings, finding_of(FINDING_BACKUP_FAILED, name,
                                          "an attempt has taken more than an hour"));
    }
    if (lost_count > 0) {
        findings_add(findings, finding_of(FINDING_AUDIT_LOST, name,
                                          "%llu could not be written since it started",
                                          (unsigned long long)lost_count));
    }
    if (upkeep->is_dns_token_invalid) {
        findings_add(findings, finding_of(FINDING_DNS_TOKEN_INVALID, name,
                                          "its DNS token is unknown, deleted or expired"));
    }
}

void rules_check_self(const struct node_view *node, struct findings *findings)
{
    const struct key_file_state key_file = keyring_file_state();

    rules_check_condition(node, rk_wall_ms() / 1000, findings);
    rules_check_key_file(node->node_name, key_file_prevents_restart(key_file),
                         key_file.is_world_readable, findings);
    check_tls(node, findings);
    check_acls(node, findings);
    if (node->is_current) {
        check_links(node, findings);
    }
    if (node->meters != NULL) {
        check_upkeep(node->node_name, &node->meters->upkeep, findings);
    }
    if (node->vitals.dns_lacks_token) {
        findings_add(findings, finding_of(FINDING_DNS_NO_TOKEN, node->node_name,
                                          "dns-token is not set, and the anonymous token may not "
                                          "read all services and nodes"));
    }
    if (keyring_state() == ENCRYPTION_OFF) {
        findings_add(findings,
                     finding_of(FINDING_NO_ENCRYPTION, node->node_name, "it has no active key"));
    }
}
