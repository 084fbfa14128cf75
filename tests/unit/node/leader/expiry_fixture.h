/* expiry_fixture.h -- a leader's check timers on the state machine of the API harness. The fixture replaces
 * proposals_add_own() and acts as the log, so that tests can run through hours and thousands of terms. */
#ifndef RK_TESTS_UNIT_NODE_LEADER_EXPIRY_FIXTURE_H
#define RK_TESTS_UNIT_NODE_LEADER_EXPIRY_FIXTURE_H

#include <stdio.h>

#include "base/log.h"
#include "base/min.h"
#include "node/leader/check_expiry.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

#define TTL(time) "\"Status\":\"passing\",\"TTL\":\"" time "\""

extern struct options options;
extern struct node_context context;
extern struct check_expiry expiry;
extern uint32_t entries;       /* proposed reports */
extern uint32_t clock_entries; /* proposed entries that record the leader's clocks */
extern bool is_refusing;       /* the log rejects proposals */
extern bool is_committing;     /* turn() commits proposals; the default */

void setup(void);
void teardown(void);

/* Report an entry as applied without changing the state. note_wrapped() puts the command inside the wrappers
 * of an idempotency key and an ACL token; note_registration() repeats the registration of a check. */
void note_applied(raft_term term, raft_index index, struct rk_bytes command);
void note_wrapped(const struct sm_command *command);
void note_registration(const char *id);

/* Reports the entries that the harness has applied, and begins a new term with an empty entry. */
void catch_up(void);
void apply(const struct sm_command *command);
void commit(void);              /* applies the proposed entry */
void commit_in(raft_term term); /* the same for an entry of an earlier term */

void turn(void);           /* runs iterations until none is due */
void pass_ms(uint32_t ms); /* runs iterations only at the deadlines that the module sets */
void begin_term(void);

/* Registers an instance of "web" on host "h". Its check has the same ID and the JSON fields in `check`. */
void enroll(const char *id, const char *check);
/* Returns true if the TTL update needed a log entry. */
bool update_ttl(const char *id, enum registry_status status, const char *note);
/* Applies a member's result for a check of host "h". */
void check_report(const char *id, enum registry_status status, const char *output);

struct registry_item check_of(const char *id);
bool shows(const char *text);    /* whether the health of "web" contains this text */
void expires_after(uint32_t ms); /* asserts that the first check becomes critical 1 ms later */

#endif
