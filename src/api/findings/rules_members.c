/* The rules for the leader's findings about the other members. */
#include <stdlib.h>

#include "api/findings/rules.h"
#include "base/feature_levels.h"
#include "base/min.h"
#include "base/net/peer_refusal.h"
#include "encryption/keyring.h"

enum {
    SILENT_MS = 2000,
    LAG_ENTRIES = 1000,
    VOTER_ROUND_TRIPS = 10, /* that must fit in an election timeout */
    LEARNER_ROUND_TRIPS = 4,
};

bool rules_is_unreachable(const struct node_view *leader, const struct node_view_member *member)
{
    return member->id != leader->node_id &&
           (!member->has_progress ||
            member->contact_age_ms > rk_max_u64(SILENT_MS, leader->vitals.election_timeout_ms));
}

struct votes {
    uint32_t voters;
    uint32_t able;
    uint32_t coming; /* learners that will be additional voters */
};

static struct votes votes_count(const struct node_view *leader)
{
    struct votes votes = {.voters = 0};

    for (uint32_t i = 0; i < leader->members_count; i++) {
        const struct node_view_member *member = &leader->members[i];
        votes.voters += member->is_voter;
        votes.coming += member->is_learner && member->wants_vote && member->replaces == 0;
        votes.able += member->is_voter && !rules_is_unreachable(leader, member) &&
                      member->differs == 0 && !member->is_recovering;
    }
    return votes;
}

uint32_t rules_spare_voters(const struct node_view *leader)
{
    const struct votes votes = votes_count(leader);
    const uint32_t quorum = votes.voters / 2 + 1;

    return votes.able > quorum ? votes.able - quorum : 0;
}

static void check_tolerance(const struct node_view *leader, struct findings *findings)
{
    const struct votes votes = votes_count(leader);

    if (votes.voters == 0 || rules_spare_voters(leader) > 0) {
        return;
    }
    struct finding finding =
        finding_of(FINDING_NO_TOLERANCE, "", "%u of %u voters can vote", votes.able, votes.voters);
    if (votes.able < votes.voters) {
        FINDING_SET(finding.remedy, "Bring the other voters back before you stop any member.");
    } else if (votes.voters + votes.coming >= 3) {
        FINDING_SET(finding.remedy, "Start the members that are still learners. Each becomes a "
                                    "voter when it has caught up.");
    } else {
        FINDING_SET(finding.quorum_remedy,
                    "Grow it to three voters with `raftkv member add NAME PEER_ADDR`, or with "
                    "`raftkv cluster invite NAME=ADDRESS` if raftkv cluster init made it.");
    }
    /* Nobody runs a single node by mistake. */
    finding.severity = votes.voters == 1 ? FINDING_NOTICE : finding.severity;
    findings_add(findings, finding);
}

static void add_unreachable(const struct node_view_member *member, struct findings *findings)
{
    const char *separator = member->failure[0] != '\0' ? "; " : "";
    char time[FINDING_DURATION_SIZE];
    struct finding finding =
        member->has_progress ? finding_of(FINDING_UNREACHABLE, member->name,
                                          "no response at %s for %s%s%s", member->peer_address,
                                          finding_duration(member->contact_age_ms / 1000, time),
                                          separator, member->failure)
                             : finding_of(FINDING_UNREACHABLE, member->name, "%s at %s%s%s",
                                          member->is_seen ? "no response" : "it has never come up",
                                          member->peer_address, separator, member->failure);

    if (peer_refusal_of(member->failure) == PEER_REFUSAL_TIMEOUT_DIFFERS) {
        FINDING_SET(finding.remedy, "Restart it with the election-timeout of the other members.");
    } else if (member->is_seen) {
        FINDING_SET(finding.quorum_remedy,
                    "If its data is lost, invite it again, or start it with a new data-dir and run "
                    "`raftkv member replace %s %s %s`.",
                    member->name, member->name, member->peer_address);
    } else {
        FINDING_SET(
            finding.quorum_remedy,
            "If it may have data that the other members lack, see \"An empty cluster has formed\" "
            "in the manual. If it was added by mistake, run `raftkv member remove %s`.",
            member->name);
    }
    findings_add(findings, finding);
}

static void check_progress(const struct node_view *leader, const struct node_view_member *member,
                           struct findings *findings)
{
    if (member->snapshot_size > 0) {
        findings_add(findings, finding_of(FINDING_CATCHING_UP, member->name,
                                          "it has received %llu of the %llu bytes of a snapshot",
                                          (unsigned long long)member->snapshot_sent,
                                          (unsigned long long)member->snapshot_size));
    } else if (leader->last_index > member->match_index + LAG_ENTRIES) {
        findings_add(findings, finding_of(FINDING_CATCHING_UP, member->name,
                                          "it has stored %llu of %llu log entries",
                                          (unsigned long long)member->match_index,
                                          (unsigned long long)leader->last_index));
    }
}

static void check_link(const struct node_view *leader, const struct node_view_member *member,
                       struct findings *findings)
{
    const uint64_t wanted_ms =
        member->round_trip_ms * (member->is_learner ? LEARNER_ROUND_TRIPS : VOTER_ROUND_TRIPS);

    if (wanted_ms > leader->vitals.election_timeout_ms) {
        struct finding finding =
            finding_of(FINDING_SLOW_LINK, member->name,
                       "a round trip from %s takes at least %llu ms, and election-timeout is %u ms",
                       leader->node_name, (unsigned long long)member->round_trip_ms,
                       leader->vitals.election_timeout_ms);
        FINDING_SET(finding.remedy,
                    "Repair the network, or stop all nodes and set election-timeout = %llums or "
                    "more.",
                    (unsigned long long)wanted_ms);
        findings_add(findings, finding);
    }
}

void rules_check_clock(const char *member, const char *leader, int64_t offset_ms,
                       struct findings *findings)
{
    if (offset_ms != 0) {
        findings_add(findings, finding_of(FINDING_CLOCK, member,
                                          "it is %lld s %s the clock of the leader, %s",
                                          (llabs(offset_ms) + 500) / 1000,
                                          offset_ms > 0 ? "ahead of" : "behind", leader));
    }
}

static void check_plaintext(const struct node_view *leader, struct findings *findings)
{
    const char *encrypting = NULL;

    for (uint32_t i = 0; i < leader->members_count; i++) {
        const struct node_view_member *member = &leader->members[i];
        if (member->encryption > ENCRYPTION_OFF && !rules_is_unreachable(leader, member)) {
            encrypting = member->name;
        }
    }
    for (uint32_t i = 0; i < leader->members_count && encrypting != NULL; i++) {
        const struct node_view_member *member = &leader->members[i];
        if (member->encryption == ENCRYPTION_OFF && !rules_is_unreachable(leader, member)) {
            struct finding finding = finding_of(FINDING_PLAINTEXT, member->name,
                                                "it has no active key, unlike %s", encrypting);
            finding.is_secondhand = true;
            findings_add(findings, finding);
        }
    }
}

/* Names the first member that keeps the leader from raising the level (node/leader/level_raise.c). */
static void check_level(const struct node_view *leader, struct findings *findings)
{
    const uint32_t level = leader->feature_level;

    for (uint32_t i = 0; level > 0 && level < RK_FEATURE_LEVEL_MAX && i < leader->members_count;
         i++) {
        const struct node_view_member *member = &leader->members[i];
        const bool is_older =
            member->feature_level > 0 && member->feature_level < RK_FEATURE_LEVEL_MAX;
        if (is_older || rules_is_unreachable(leader, member)) {
            findings_add(
                findings,
                finding_of(FINDING_OLD_LEVEL, "",
                           "the cluster stays at feature level %u instead of %u, because %s %s",
                           level, RK_FEATURE_LEVEL_MAX, member->name,
                           is_older ? "runs an earlier release or has feature-level-max"
                                    : "does not respond"));
            return;
        }
    }
}

void rules_check_members(const struct node_view *leader, struct findings *findings)
{
    uint64_t explained = 0; /* nobody reaches a member that is down */

    for (uint32_t i = 0; i < leader->members_count; i++) {
        explained |=
            rules_is_unreachable(leader, &leader->members[i]) ? UINT64_C(2) << FINDING_CUT_OFF : 0;
    }
    for (uint32_t i = 0; i < leader->members_count; i++) {
        const struct node_view_member *member = &leader->members[i];
        if (member->id == leader->node_id) {
            continue;
        }
        if (member->differs > 0) {
            findings_add(findings, rules_diverged(member->name, member->differs));
        }
        if (rules_is_unreachable(leader, member)) {
            add_unreachable(member, findings);
            continue;
        }
        check_progress(leader, member, findings);
        check_link(leader, member, findings);
        rules_check_clock(member->name, leader->node_name, member->clock_offset_ms, findings);
        findings_add_summary(findings, member->name, member->findings_summary & ~explained);
    }
    check_plaintext(leader, findings);
    check_tolerance(leader, findings);
    check_level(leader, findings);
    if (leader->vitals.unreachable_count > 0) {
        findings_add(findings,
                     finding_of(FINDING_REMOVALS_SUSPENDED, "",
                                "%llu instances are unreachable, which suggests a network failure",
                                (unsigned long long)leader->vitals.unreachable_count));
    }
}
