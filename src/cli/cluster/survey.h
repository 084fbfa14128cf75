/* survey.h -- the members as one node knows them, and what each says of itself.
 *
 * All are asked at once with a short timeout, so that dead nodes cost a second and not one for each. Who may
 * not list the members still gets the nodes that --addr names. A member that is not at its advertised address may be
 * at an address of --addr, as with a published or forwarded port. Texts are safe to show.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_CLUSTER_SURVEY_H
#define RK_CLI_CLUSTER_SURVEY_H

#include "base/limits.h"
#include "cli/cli.h"

enum { SURVEY_SILENT_MS = 2000 }; /* after which the leader has lost contact, as on the web page */
enum {
    SURVEY_ROWS_MAX = CLIENT_FETCHES_MAX - NODES_MAX - 1,
    SURVEY_URL_SIZE = NODES_URL_SIZE + 64
};

#define SURVEY_DENIED \
    "Only the nodes of --addr are shown, since listing members needs operator:read; "

struct survey_tls {
    char client[16]; /* as the settings; "": the node does not say */
    char client_certs[16];
    char peer[16];
    char expires[32];   /* its certificate, as RFC 3339 */
    uint64_t expires_s; /* the same since 1970; 0: it has none */
};

/* From open to closed. A node too old to say knows no tokens. */
enum survey_acl { SURVEY_ACL_OFF, SURVEY_ACL_ALLOW, SURVEY_ACL_DENY };

struct survey_row {
    uint64_t id;
    char name[RK_NODE_NAME_SIZE_MAX + 1];
    char peer_address[RK_ADDRESS_SIZE_MAX + 1];
    char client_address[NODES_URL_SIZE];
    const char *scheme;
    const char *route;   /* the URL in --addr that is used instead of client_address; NULL: none */
    char membership[16]; /* voter, learner, leaving; "": no member yet, or not known */
    char role[32];       /* if the member did not respond, this may be what the leader reports */
    char why[256];       /* why nothing is known; "": the following are set */
    uint64_t term;
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t lag; /* behind the greatest commit index that any of them told */
    uint64_t differs_at;
    char not_ready[256]; /* why; "": it is */
    char not_alive[256];
    bool is_disk_nearly_full;
    uint64_t state_size;
    uint64_t max_state_size; /* 0: the node does not report one */
    char max_state_size_member[RK_NODE_NAME_SIZE_MAX + 1];
    double clock_offset_ms; /* of the next member, as measured by the leader; 0: all agree */
    char clock_offset_member[RK_NODE_NAME_SIZE_MAX + 1];
    enum survey_acl acl;
    struct survey_tls tls;
};

struct survey {
    struct survey_row rows[SURVEY_ROWS_MAX]; /* by name */
    uint32_t rows_count;
    char leader[RK_NODE_NAME_SIZE_MAX + 1]; /* according to a member with a route; "": none */
    uint64_t taken_ms;                      /* monotonic: when they were asked */
    const char
        *denial; /* static: what to do, since the list of members was refused; NULL: it was not */
};

/* The first survey. CLI_REFUSED: no node answered; cli->err says so for the command `what`. */
enum cli_exit survey_begin(const struct cli *cli, const char *what, struct survey *ret);

/* The same from an answer to /v1/cluster/members that is at hand. False: it names nobody to ask. */
bool survey_begin_from(const struct cli *cli, const struct client_response *members,
                       struct survey *ret);

/* The next one. It goes on with the members that it knows when the node of --addr is gone. False: one of
 * `interrupts` can be read, and nothing has changed. */
bool survey_refresh(const struct cli *cli, const int interrupts[CLIENT_INTERRUPTS_MAX],
                    struct survey *survey);

/* Through a forwarded port, the other members are usually out of reach although they are healthy. Gives them the
 * roles that the leader reports. Does nothing unless a member was reached only through --addr. */
void survey_ask_leader(struct survey *survey, const int interrupts[CLIENT_INTERRUPTS_MAX]);

/* Where `path` is best asked: at the leader, else at any node that answered, else as --addr says. */
void survey_url(const struct survey *survey, const char *path, char ret[SURVEY_URL_SIZE]);

#endif
