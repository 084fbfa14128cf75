/* members.h -- the nodes that the proxy knows, how well each can serve, and which one gets the requests.
 *
 * A waiting query says nothing about its node, so the proxy probes /v1/status/node, which needs no token. The same
 * response lists the cluster's members. No request goes to an address before a probe has found the right cluster there.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_MEMBERS_H
#define RK_CLI_PROXY_MEMBERS_H

#include "cli/cli.h"
#include "cli/proxy/fetch.h"
#include "cli/proxy/saver.h"

enum { PROXY_MEMBERS_MAX = 64 }; /* a set of members fits in a uint64_t */

/* From worst to best. */
enum proxy_health {
    PROXY_DOWN,
    PROXY_LATE,    /* its probe is overdue */
    PROXY_UNREADY, /* it responds, but has no leader, lags or is stopping */
    PROXY_READY,
};

struct proxy_member {
    struct proxy_members *members;
    char url[NODES_URL_SIZE]; /* "" in a free slot */
    struct nodes_addresses position;
    uint64_t bit; /* stands for it in a set */
    enum proxy_health health;
    bool is_seed;                               /* from --addr; it is never forgotten */
    bool is_listed;                             /* the cluster names it as a member */
    bool has_failed;                            /* its last probe did; false before the first */
    char other_cluster[CLIENT_CLUSTER_ID_SIZE]; /* the ID for which it was refused, or "" */
    bool is_stranger; /* our cluster has been ready since then, so that one is not its successor */
    bool has_time;    /* it reports the cluster time, and so understands this version's proxy */
    uint64_t time_offset_ms; /* from the monotonic time to that, modulo 2^64 */
    uint32_t requests_count;
    uint64_t heard_ms;
    uint64_t resolved_ms;
    uint64_t probed_ms; /* 0 asks for a probe now */
    struct proxy_fetch probe;
};

struct proxy_members {
    const struct cli *cli;
    struct proxy_fetcher *fetcher;
    const char *file;          /* or NULL */
    struct proxy_saver *saver; /* of that file */
    char cluster[CLIENT_CLUSTER_ID_SIZE];
    bool has_switched; /* for proxy_members_take_switch() */
    struct proxy_member at[PROXY_MEMBERS_MAX];
    struct proxy_member *current;         /* no other is in better health */
    const struct proxy_member *announced; /* the ready member that the log names, or NULL */
    char failure[NODES_URL_SIZE + (2 * CURL_ERROR_SIZE) + 2]; /* the latest, for error messages */
};

/* Starts from cli->nodes and from `file`, in which the members are kept for the next start. */
void proxy_members_init(struct proxy_members *members, const struct cli *cli,
                        struct proxy_fetcher *fetcher, const char *file);
void proxy_members_done(struct proxy_members *members);
void proxy_members_tick(struct proxy_members *members, uint64_t now_ms);

/* Returns true once after a probe has replaced the known cluster with another. */
bool proxy_members_take_switch(struct proxy_members *members);

/* Returns the best member that is neither down nor in the set `excluded`, or NULL. */
struct proxy_member *proxy_members_choose(struct proxy_members *members, uint64_t excluded);

/* Whether the last probe of each member has failed. `except` may be NULL. */
bool proxy_members_have_failed(const struct proxy_members *members,
                               const struct proxy_member *except);

/* Records that a request to the member has failed, and has it probed at once. */
void proxy_member_suspect(struct proxy_member *member, const char *error);

#endif
