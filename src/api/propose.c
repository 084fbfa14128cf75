#include "api/propose.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/access.h"
#include "api/attribution.h"
#include "api/conditions.h"
#include "api/extra.h"
#include "api/head.h"
#include "api/idempotency_key.h"
#include "api/machine_rights.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/frame.h"
#include "base/hash.h"
#include "base/le.h"
#include "base/net/ledger_id.h"
#include "base/net/local_proxy.h"
#include "statemachine/apps/apps.h"
#include "statemachine/once.h"

/* Of a frame beside key and value, and what a token adds to that: no more, for the log keeps it. */
enum { FRAME_FIXED_SIZE = 88, ONCE_FIXED_SIZE = SM_ONCE_FIXED_SIZE + SM_ONCE_CLIENT_SIZE };

/* It is to tell one request of a client from another, and to hold off nobody: no cryptographic
 * hash. */
static uint64_t hash_bytes(uint64_t state, const void *data, size_t size)
{
    const uint8_t *at = data;

    for (size_t i = 0; i < size; i++) {
        state = (state ^ at[i]) * UINT64_C(0x9fb21c651e98df25);
        state ^= state >> 32;
    }
    return (state ^ size) * UINT64_C(0xd6e8feb86659fd93);
}

static uint64_t hash_request(uint64_t state, const struct http_request *request)
{
    state = hash_bytes(state, request->method_name, strlen(request->method_name));
    state = hash_bytes(state, request->target, strlen(request->target));
    return hash_bytes(state, request->body.data, request->body.size);
}

/* Each ACL token has Idempotency-Keys of its own, which begin with a 0 as no client's does. And the
 * fingerprint must not give away a ?token= that went into it. */
static void once_confine(const struct api_access *access, struct sm_command_once *once,
                         uint8_t key[1 + ACL_DIGEST_SIZE])
{
    uint8_t both[RK_UUID_SIZE + SM_TOKEN_SIZE_MAX];

    memcpy(both, access->token.rights.accessor.bytes, RK_UUID_SIZE);
    rk_bytes_copy(both + RK_UUID_SIZE, once->token);
    access->guard->sha256(
        (struct rk_bytes){.data = once->fingerprint, .size = sizeof(once->fingerprint)}, key);
    memcpy(once->fingerprint, key, sizeof(once->fingerprint));
    key[0] = 0;
    access->guard->sha256((struct rk_bytes){.data = both, .size = RK_UUID_SIZE + once->token.size},
                          key + 1);
    once->token = (struct rk_bytes){.data = key, .size = 1 + ACL_DIGEST_SIZE};
}

/* The state machine also records that a derived write lost a race, and would answer each further attempt with that
 * result. So an attempt that follows a recorded conflict gets a token that is computed from the previous one. Every copy
 * of the request follows the same chain of tokens, and only the last token of a chain can have taken effect. These
 * tokens begin with a 1, as no other does. */
static void once_skip_conflicts(const struct sm_root *root, struct sm_command_once *once,
                                uint8_t key[1 + ACL_DIGEST_SIZE])
{
    while (sm_once_is_conflict(root, once->token, once->fingerprint)) {
        const uint64_t halves[] = {rk_hash(1, once->token), rk_hash(2, once->token)};
        key[0] = 1;
        rk_le_put_u64(&key[1], halves[0]);
        rk_le_put_u64(&key[1 + sizeof(halves[0])], halves[1]);
        once->token = (struct rk_bytes){.data = key, .size = 1 + sizeof(halves)};
    }
}

/* The result may point into `key`. */
static struct sm_command_once once_of(const struct api_call *call, uint8_t key[1 + ACL_DIGEST_SIZE])
{
    struct sm_command_once once = {
        .token = {.data = (const uint8_t *)call->token, .size = (uint32_t)strlen(call->token)},
        .window_ms = call->options->idempotency_window_ms,
    };

    rk_le_put_u64(once.fingerprint, hash_request(conditions_hash(call, 1), call->request));
    rk_le_put_u64(once.fingerprint + 8, hash_request(conditions_hash(call, 2), call->request));
    if (call->has_proxy_key) { /* the hash moves to the token, to make room for the deadline */
        key[0] = 2;
        memcpy(key + 1, once.fingerprint, sizeof(once.fingerprint));
        rk_le_put_u64(key + 17, rk_hash(1, call->proxy_key.id));
        rk_le_put_u64(key + 25, rk_hash(2, call->proxy_key.id));
        once.token = (struct rk_bytes){.data = key, .size = 1 + ACL_DIGEST_SIZE};
    }
    if (call->access != NULL && call->access->secret != NULL) {
        once_confine(call->access, &once, key);
    }
    if (call->has_proxy_key) {
        once.window_ms = PROXY_KEY_WINDOW_MS;
        rk_bytes_copy(once.fingerprint, extra_bytes(PROXY_KEY_MARK));
        rk_le_put_u64(once.fingerprint + 8, call->proxy_key.deadline_ms);
    }
    if (call->is_derived) {
        once_skip_conflicts(call->root, &once, key);
    }
    return once;
}

static struct rk_bytes once_client(const struct api_call *call, uint8_t client[SM_ONCE_CLIENT_SIZE])
{
    const struct ledger_client sender = head_client(call);

    client[0] = sender.has_token ? SM_ONCE_CLIENT_TOKEN : SM_ONCE_CLIENT_ADDRESS;
    memcpy(client + 1, ledger_id_of(&sender).data, SM_ONCE_CLIENT_SIZE - 1);
    return (struct rk_bytes){.data = client, .size = SM_ONCE_CLIENT_SIZE};
}

/* The command inside another one that makes it happen once. */
static void once_encode(const struct api_call *call, const struct sm_command *command,
                        struct rk_buf *buf)
{
    struct sm_command outer = {.type = SM_COMMAND_ONCE};
    uint8_t key[1 + ACL_DIGEST_SIZE];
    uint8_t client[SM_ONCE_CLIENT_SIZE];
    struct rk_buf inner;

    rk_buf_init(&inner, RK_COMMAND_SIZE_MAX);
    sm_command_encode(command, &inner);
    outer.once = once_of(call, key);
    /* proxy_key_admit() limits a proxy's first copies, so they do not use up the client's share. */
    if (!proxy_key_is_first(call)) {
        outer.once.client = once_client(call, client);
    }
    outer.once.command = rk_buf_bytes(&inner);
    sm_command_encode(&outer, buf);
    rk_buf_done(&inner);
}

bool propose_is_authorized(const struct api_call *call, const struct sm_command *command)
{
    if (access_may_do(call->access, call->root, command)) {
        return true;
    }
    rk_buf_reset(&call->access->why);
    return false;
}

bool propose_is_retry(const struct api_call *call)
{
    uint8_t key[1 + ACL_DIGEST_SIZE];

    return call->token != NULL && sm_once_is_recorded(call->root, once_of(call, key).token);
}

/* What is refused is framed all the same, for the audit line, and goes no further. */
static void guard_encode(struct api_call *call, const struct sm_command *command)
{
    const struct acl_rights *rights = &call->access->token.rights;
    struct sm_command outer;

    outer.type = SM_COMMAND_GUARDED;
    outer.guarded = (struct sm_command_guarded){.accessor = rights->accessor,
                                                .allows_by_default = rights->allows_by_default,
                                                .is_strict = true};
    (void)access_may_do(call->access, call->access->root, command);
    sm_command_encode(&outer, &call->frame);
}

/* A sync writes only with transactions, so no other command needs the mark. */
static bool is_outside_sync(const struct api_call *call, const struct sm_command *command)
{
    if (command->type != SM_COMMAND_TXN) {
        return false;
    }
    const char *header = http_request_header(call->request, "X-Raftkv-Sync");
    return header == NULL || strcmp(header, "true") != 0;
}

/* Starts the frame with the outermost wrapper. An idempotent retry still matches, because the fingerprint is inside. */
static size_t annotated_frame_begin(struct api_call *call, const struct sm_command *command,
                                    size_t bytes_size, size_t frame_size)
{
    char address[RK_IP_TEXT_SIZE];
    struct sm_command outer;

    outer.type = SM_COMMAND_ANNOTATED;
    outer.annotated = (struct sm_command_annotated){
        .author = attribution_author(call, SM_TXN_SIZE_MAX - bytes_size, address),
        .wall_ms = rk_wall_ms(),
        .validated_index = call->validated_index,
    };
    struct sm_author *author = &outer.annotated.author;
    author->is_outside_sync = is_outside_sync(call, command);
    rk_buf_reserve(&call->frame, frame_size + SM_ANNOTATED_FIXED_SIZE + author->address.size +
                                     author->description.size + author->message.size);
    const size_t offset = rk_frame_begin(&call->frame, RAFT_ENTRY_COMMAND);
    sm_command_encode(&outer, &call->frame);
    return offset;
}

static size_t plain_frame_begin(struct api_call *call, size_t frame_size)
{
    rk_buf_reserve(&call->frame, frame_size);
    return rk_frame_begin(&call->frame, RAFT_ENTRY_COMMAND);
}

static enum api_action frame_make(struct api_call *call, const struct sm_command *command,
                                  size_t bytes_size, bool is_guarded)
{
    const size_t token_size = call->token == NULL ? 0 : strlen(call->token) + ONCE_FIXED_SIZE;
    const size_t frame_size =
        bytes_size + FRAME_FIXED_SIZE + token_size + (is_guarded ? SM_GUARDED_FIXED_SIZE : 0);
    const size_t offset = attribution_is_needed(call, command)
                              ? annotated_frame_begin(call, command, bytes_size, frame_size)
                              : plain_frame_begin(call, frame_size);

    if (is_guarded) {
        guard_encode(call, command);
    }
    if (call->token == NULL) {
        sm_command_encode(command, &call->frame);
    } else {
        once_encode(call, command, &call->frame);
    }
    rk_frame_end(&call->frame, offset);
    RK_ASSERT(rk_buf_status(&call->frame) == RK_OK);
    call->is_proposal = true;
    return API_PROPOSE;
}

enum api_action propose(struct api_call *call, const struct sm_command *command, size_t bytes_size)
{
    return frame_make(call, command, bytes_size,
                      call->access != NULL && command->type != SM_COMMAND_ACL_BOOTSTRAP &&
                          command->type != SM_COMMAND_ACL_LOGIN &&
                          !machine_rights_exceed_policy(call->access, command));
}

enum api_action propose_unguarded(struct api_call *call, const struct sm_command *command,
                                  size_t bytes_size)
{
    return frame_make(call, command, bytes_size, false);
}

/* The refusal of the preferred command is recorded under the request's key, so every copy derives the same second one. */
void propose_fallback(struct api_call *call, const struct sm_command *command, size_t bytes_size,
                      const char *warning)
{
    const char *token = call->token;
    char derived[SM_TOKEN_SIZE_MAX];
    const struct proxy_key key =
        call->has_proxy_key ? call->proxy_key : (struct proxy_key){.id = extra_bytes(token)};

    if (token != NULL) {
        (void)snprintf(derived, sizeof(derived), "%s%" PRIx64 "-%" PRIx64 " %" PRIu64,
                       call->has_proxy_key ? PROXY_KEY_AGAIN : "", rk_hash(1, key.id),
                       rk_hash(2, key.id), key.deadline_ms);
        call->token = derived;
        (void)proxy_key_parse(derived, &call->proxy_key);
    }
    (void)propose(call, command, bytes_size);
    call->token = token;
    call->proxy_key = key;
    call->fallback_frame = call->frame;
    call->fallback_warning = warning;
    rk_buf_init(&call->frame, RK_FRAME_SIZE_MAX);
}
