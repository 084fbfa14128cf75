/* acl_model.h -- shared state and helpers of the model-based ACL test (test_acl_model.c).
 *
 * An operation declares the permissions that docs/reference/acl.md requires with need(), and calls request(). That sends the
 * request through the real API and state machine, and fails the test unless the response is 403 exactly when the
 * reference authorizer denies it. The operation then updates its model of the data, or compares a listing with it.
 */
#ifndef RK_TESTS_UNIT_API_ACL_ACL_MODEL_H
#define RK_TESTS_UNIT_API_ACL_ACL_MODEL_H

#include <jansson.h>

#include "api/access.h"
#include "base/prng.h"
#include "statemachine/sm.h"
#include "unit/api/acl/acl_reference.h"

enum { ANONYMOUS, MANAGEMENT, FIRST_ORDINARY_TOKEN }; /* indexes of tokens */
enum { ID_SIZE = 37, TEXT_SIZE = 2048 };
enum { KEYS = 1092, NODES = 4, SERVICES = 4, INSTANCES_PER_NODE = 3 };

struct model {
    uint64_t seed;
    uint32_t step;
    struct rk_prng prng;

    /* The expected state. */
    struct ref_acls acls;
    char secrets[REF_TOKENS][ID_SIZE];
    /* Counts changes of the token, its roles and its policies. */
    uint32_t token_changes[REF_TOKENS];
    uint32_t key_flags[KEYS];                         /* 0: the key does not exist */
    const char *instances[NODES][INSTANCES_PER_NODE]; /* the service's name, or NULL */

    /* The system under test. */
    struct sm *sm;
    raft_index index;
    struct api_guard guard;
    struct node_view node;

    /* The latest response. */
    uint32_t status;
    struct rk_buf body;    /* with a final NUL */
    json_t *json;          /* NULL: the body is not JSON */
    struct rk_buf audited; /* the secrets that the audit log would name */
};

extern struct model model;
extern char key_names[KEYS][REF_NAME_SIZE];
extern const char *const node_names[NODES];
extern const char *const service_names[SERVICES];

/* --- acl_model.c: requests and comparisons --- */

/* A request that stays at one address from exchange_begin() to exchange_end(). */
struct exchange {
    char target[TEXT_SIZE];
    char credential[TEXT_SIZE];
    struct http_field header;
    struct http_request request;
    struct sm_root root;
    struct api_access access;
    struct api_call call;
    struct http_response response;
};

void model_open(uint64_t seed);
void model_close(void);

/* Fails the test with the seed, the step and the latest request. Much cheaper than ck_assert(), which reports
 * every success to the parent process. */
__attribute__((format(printf, 2, 3))) void require(bool condition, const char *format, ...);
uint32_t pick(uint32_t count);
bool chance(uint32_t percent);
/* The result is valid for the next 15 calls. */
__attribute__((format(printf, 1, 2))) const char *text(const char *format, ...);
/* Appends to a string in a buffer of TEXT_SIZE. */
void append(char *buffer, const char *more);

void exchange_begin(struct exchange *exchange, uint32_t token, const char *line, const char *body);
void exchange_finish(struct exchange *exchange); /* sets the model's latest response */
void exchange_end(struct exchange *exchange);

/* Adds a permission that the next request() requires. `name` must stay valid until then. */
void need(enum ref_resource resource, enum ref_level level, enum ref_scope scope, const char *name);
/* Sets an alternative permission that authorizes the next request() by itself. */
void need_or(enum ref_resource resource, enum ref_level level, const char *name);
/* Sends `line` ("METHOD /path") and returns whether it was authorized. Sometimes changes a token or a policy
 * between the request's admission and its execution. */
bool request(uint32_t token, const char *line, const char *body);
/* The same for a request that must succeed if it is authorized. */
bool request_ok(uint32_t token, const char *line, const char *body);
/* Sends a request that must succeed with the management token. */
void manage(const char *line, const char *body);

bool may_read(uint32_t token, enum ref_resource resource, const char *name);

/* Returns a string or number at a path such as "Node.Address", or "". */
const char *field(const json_t *object, const char *path);
/* Adds an item to the listing that the next compare_items() expects. */
void expect_item(const char *first, const char *second);
/* Compares two fields of each element of an array, or the keys of an object, with the expected items, in any order.
 * A NULL path stands for "", except that a string element or a key is its own first field. */
void compare_items(json_t *listing, const char *first_path, const char *second_path);
void discard_items(void);

/* --- acl_model_tokens.c --- */

void tokens_open(void);
void change_acls(uint32_t token); /* changes something, often what concerns this token */
/* Removes the secret prefix in this place of the model, or adds one if the place is empty. */
void change_secret_prefix(char prefix[REF_NAME_SIZE], const char *added);
void op_list_tokens(uint32_t token);
void op_purge(uint32_t token);
void op_administration(uint32_t token);

/* --- acl_model_kv.c --- */

void kv_open(void);
const char *random_prefix(uint32_t size_max); /* valid for the next 15 calls */
uint32_t key_index(const char *name);
void list_keys(uint32_t token, const char *prefix);
void op_key(uint32_t token);
void op_tree(uint32_t token);
void op_transaction(uint32_t token);
void op_locks(uint32_t token);
void op_shared_response(uint32_t token);

/* --- acl_model_catalog.c --- */

void catalog_open(void);
bool instance_is_visible(uint32_t token, uint32_t node, uint32_t instance);
void op_instance(uint32_t token);
void op_node(uint32_t token);
void op_discovery(uint32_t token);
void op_session(uint32_t token);

/* --- acl_model_apps.c --- */

void apps_open(void);
void op_app_change(uint32_t token);
void op_app_document(uint32_t token);
void op_app_partial(uint32_t token);
void op_app_hidden_write(uint32_t token);
void op_app_secret_prefix(uint32_t token);
void op_app_report(uint32_t token);
void op_app_heartbeat(uint32_t token);
void op_app_status(uint32_t token);
void op_app_list(uint32_t token);
void op_app_layer(uint32_t token);

/* --- acl_model_streams.c --- */

void op_open_stream(uint32_t token);
void streams_advance(void);
void streams_close(void);

#endif
