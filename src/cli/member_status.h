/* member_status.h -- gets the member list from one node, and then each member's own status.
 *
 * Members are queried in parallel, so dead nodes cost one second in total. Without permission to list
 * members, the survey covers the nodes in --addr. A member that is unreachable at its advertised address
 * may be reached through --addr, as with a forwarded port. All strings are safe to print on a terminal.
 *
 * Thread: the main one. */
#ifndef RK_CLI_MEMBER_STATUS_H
#define RK_CLI_MEMBER_STATUS_H

#include "base/limits.h"
#include "cli/cli.h"
#include "tls/issuers.h"

enum { SURVEY_SILENT_MS = 2000 }; /* a member that is silent for longer counts as down */
enum {
    SURVEY_ROWS_MAX = CLIENT_FETCHES_MAX - NODES_MAX - 1,
    SURVEY_URL_SIZE = NODES_URL_SIZE + 64
};

#define SURVEY_DENIED \
    "Only the nodes of --addr are shown, since listing members needs operator:read; "
#define SURVEY_INCOMPLETE                                                            \
    "members may have been missed, because they cannot be listed: use a token with " \
    "operator:read, "                                                                \
    "or name every member in --addr"

struct survey_tls {
    char client[16]; /* values of the node's TLS options; "" if not reported */
    char client_certs[16];
    char peer[16];
    char expires[32];   /* certificate expiry, in RFC 3339 format */
    uint64_t expires_s; /* the same as Unix time; 0 without a certificate */
    uint64_t renew_s;   /* when warnings begin */
    bool has_issuers;   /* false without a certificate */
    struct tls_issuers issuers;
};

struct survey_encryption {
    uint64_t key; /* for new data; 0: plaintext */
    char fingerprint[17];
    char remaining[256]; /* names what the files may also contain; "" if nothing */
    bool has_file;
    bool is_file_unusable;
    bool is_file_world_readable;
    uint64_t missing_key; /* in use, but not in the file; 0: none */
    uint64_t pending_key; /* the file's last key, unless new data already uses it */
    uint64_t file_age_ms; /* since the member last read the file */
};

static inline bool survey_key_is_missing(const struct survey_encryption *encryption)
{
    return encryption->is_file_unusable || encryption->missing_key != 0;
}

/* From least to most restrictive. */
enum survey_acl { SURVEY_ACL_OFF, SURVEY_ACL_ALLOW, SURVEY_ACL_DENY };

struct survey_row {
    uint64_t id;
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    char peer_address[RK_ADDRESS_SIZE_MAX + 1];
    char client_address[NODES_URL_SIZE];
    const char *scheme;
    const char *route;   /* the URL in --addr that is used instead of client_address; NULL: none */
    const char *chosen;  /* a URL in --addr at which the member responded; NULL: none */
    char membership[16]; /* voter, learner or leaving; "" if unknown or not a member */
    char role[32];       /* if the member did not respond, this may be what the leader reports */
    char listed_encryption[16]; /* "on", "off" or "key-missing" according to the leader, or "" */
    char why[256];              /* why the query failed; if "", the fields below are valid */
    char version[32];
    char cluster_id[40]; /* "" until it has committed an entry */
    uint64_t term;
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t lag; /* entries behind the highest reported commit index */
    uint64_t differs_at;
    char not_ready[1024]; /* the reason, or "" if the node is ready */
    char not_alive[96];
    bool is_disk_nearly_full;
    uint64_t state_size;
    uint64_t max_state_size; /* 0: the node does not report one */
    char max_state_size_member[RK_NODE_NAME_SIZE_MAX + 1];
    double clock_offset_ms; /* measured by the leader for clock_offset_member; 0: clocks agree */
    char clock_offset_member[RK_NODE_NAME_SIZE_MAX + 1];
    enum survey_acl acl;
    struct survey_tls tls;
    struct survey_encryption encryption;
};

/* A node that has not responded may be known only by its address. */
static inline const char *survey_row_name(const struct survey_row *row)
{
    return row->name[0] != '\0' ? row->name : row->client_address;
}

struct survey {
    struct survey_row rows[SURVEY_ROWS_MAX]; /* sorted by name */
    uint32_t rows_count;
    char leader[RK_NODE_NAME_SIZE_MAX + 1]; /* as reported by a member reached via --addr, or "" */
    char stranger[512];  /* why a node in --addr is not part of this cluster, or "" */
    uint64_t taken_ms;   /* monotonic time of the survey */
    uint32_t timeout_ms; /* for each round of requests */
    const char *denial;  /* static advice if listing the members was denied, else NULL */
};

/* Takes the first survey. If no node responds, prints an error and returns CLI_REFUSED. */
enum cli_exit survey_begin(const struct cli *cli, struct survey *ret);

/* Like survey_begin(), for a command that must reach every member. It waits longer for responses, and takes the
 * member list from the leader if there is one, because the list of a lagging node can lack members. */
enum cli_exit survey_begin_thorough(const struct cli *cli, struct survey *ret);

/* Like survey_begin_thorough(), but surveys the nodes in --addr if the members cannot be listed, and reports no error. Later
 * requests wait as long as the first. */
void survey_begin_regardless(const struct cli *cli, struct survey *ret);

/* Whether the rows are the members. Otherwise they are the nodes in --addr, or there are none. */
bool survey_has_members(const struct survey *survey);

/* Whether every member has a row. Without the member list, it sends a request to count the members. */
bool survey_is_complete(const struct cli *cli, const struct survey *survey);

/* Like survey_begin(), from an existing /v1/cluster/members response. Returns false if that is unusable. */
bool survey_begin_from(const struct cli *cli, const struct client_response *members,
                       struct survey *ret);

/* Repeats the survey, using the known members if the node in --addr is down. Returns false, leaving
 * `survey` unchanged, if one of `interrupts` is readable. */
bool survey_refresh(const struct cli *cli, const int interrupts[CLIENT_INTERRUPTS_MAX],
                    struct survey *survey);

/* Through a forwarded port, the other members are usually out of reach although they are healthy. Gives them the
 * roles that the leader reports. Does nothing unless a member was reached only through --addr. */
void survey_ask_leader(struct survey *survey, const int interrupts[CLIENT_INTERRUPTS_MAX]);

/* Builds the URL for `path` on one member, or on the nodes in --addr if `row` is NULL. */
void survey_row_url(const struct survey_row *row, const char *path, char ret[SURVEY_URL_SIZE]);

/* Builds the URL for `path`, preferring the leader, then any node that responded, then --addr. */
void survey_url(const struct survey *survey, const char *path, char ret[SURVEY_URL_SIZE]);

#endif
