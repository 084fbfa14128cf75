/* secured_api.h -- sends requests to the API of api_harness.h with ACLs enforced and a simulated wall clock.
 *
 * In request bodies and expected responses, ' stands for " and ` for \".
 */
#ifndef RK_TESTS_UNIT_API_ACL_SECURED_API_H
#define RK_TESTS_UNIT_API_ACL_SECURED_API_H

#include "api/access.h"
#include "unit/api/api_harness.h"

#define ROOT_SECRET   "5ec2e75e-0000-4000-8000-000000000000"
#define MANAGEMENT_ID "00000000-0000-0000-0000-000000000001"
#define ANONYMOUS_ID  "00000000-0000-0000-0000-000000000002"

struct secured {
    struct api_guard guard;
    uint64_t wall_ms;       /* starts at 2030-01-01T00:00:00Z */
    uint32_t digests_count; /* calls of the guard's hash function */

    /* The last response. */
    uint32_t status;
    const char *body;
    bool is_filtered;
    struct rk_buf headers;  /* a line "name: value" for each */
    struct rk_buf frame;    /* the proposed entry, if any */
    struct rk_buf identity; /* equal for reads that may share a response */
};

struct uuid {
    char text[RK_UUID_TEXT_SIZE];
};

extern struct secured secured;

/* A Check fixture: a bootstrapped cluster that denies by default. */
void secured_open(void);
void secured_close(void);

/* `request` is a method and a target below /v1/, such as "GET kv/a". `secret` may be NULL. Returns the status. */
uint32_t secured_send(const char *secret, const char *request, const char *body);
/* Also verifies the status, and that the response body contains `part`. */
void secured_expect(const char *secret, const char *request, const char *body, uint32_t status,
                    const char *part);
/* Sends a request with the management token, which must succeed. */
void secured_do(const char *request, const char *body);
bool secured_body_has(const char *part);
/* The value of the first JSON field with that name in the last response. */
struct uuid secured_uuid(const char *field);
/* Creates a token with one policy, and returns its secret. */
struct uuid secured_token(const char *rules);

/* printf() into one of several static buffers, which are reused in turn. */
__attribute__((format(printf, 1, 2))) const char *formatted(const char *format, ...);

#endif
