/* registrations.h -- what the clients of a named proxy have registered and deregistered, in memory and in a private file.
 *
 * An entry's key is "s/" and the ID of an instance, or "c/" and the ID of a check. It is a JSON object with these fields:
 *
 *   token                    absent for the default token
 *   target, body             the registration
 *   service                  the key of a check's instance
 *   reason, lasts, until, keep   of maintenance; `reason` is percent-encoded, and the times are in milliseconds
 *   gone                     it was removed, and must be removed again if a restore brings it back
 *   shown_by                 X-Raftkv-Readable of the last filtered listing that had it
 *   doubt                    until this Unix time, its absence is blamed on a loss of contact
 *   due                      it must be sent again: 1, or the status of the last refusal
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_REGISTRATIONS_H
#define RK_CLI_PROXY_REGISTRATIONS_H

#include <limits.h>

#include "cli/cli.h"
#include "cli/proxy/answer.h"
#include "cli/proxy/request.h"

#define PROXY_NODE_MAINTENANCE    "c/_node_maintenance"
#define PROXY_SERVICE_MAINTENANCE "c/_service_maintenance:"

struct proxy_registrations {
    const struct cli *cli;
    char file[PATH_MAX]; /* or "" */
    json_t *state;       /* the contents of the file; NULL if the proxy has no name */
    json_t *entries;     /* part of it; the oldest is first */
    json_t *touched;     /* the keys that clients have changed since the reader last cleared this */
    uint64_t contact_ms; /* Unix time of the last comparison with the cluster */
    uint32_t epoch;      /* counts restores and rebuilds */
    bool is_changed;
    int error; /* of the last attempt to write the file */
};

void proxy_registrations_init(struct proxy_registrations *store, const struct cli *cli,
                              const char *name, const char *members_file);
void proxy_registrations_done(struct proxy_registrations *store);
/* Writes the file if is_changed is set. */
void proxy_registrations_save(struct proxy_registrations *store);

/* Whether the last comparison is so old that the cluster may have lost registrations. */
bool proxy_registrations_have_gap(const struct proxy_registrations *store);
/* Call before a client's write is sent. Registering a lost instance hides the loss from the next comparison, so this adds the
 * instance's maintenance to the request, and makes its separate checks due. */
void proxy_registrations_complete(struct proxy_registrations *store, struct proxy_request *request);
/* Learns from a client's finished write to this machine, before the client gets the response. */
void proxy_registrations_record(struct proxy_registrations *store,
                                const struct proxy_request *request, uint32_t status);
/* Makes the entries due if the listing shows a restore, or comes from another cluster. */
void proxy_registrations_follow(struct proxy_registrations *store, const char *cluster,
                                const struct proxy_answer *listing);

bool proxy_is_maintenance(const char *key);
/* Whether the entry exists, and is neither gone nor expired. */
bool proxy_is_live(const json_t *entry);
/* Takes over `entry`, and adds `token` unless that is "". Other entries may be dropped. */
void proxy_registrations_put(struct proxy_registrations *store, const char *key, json_t *entry,
                             const char *token);
/* Sets a number of an entry. 0 removes it. */
void proxy_registrations_set(struct proxy_registrations *store, json_t *entry, const char *field,
                             uint64_t value);
/* Returns a new entry for the maintenance of an instance, or of the machine if `id` is "". */
json_t *proxy_maintenance_new(const char *id, const char *reason, const char *duration,
                              bool is_kept);

#endif
