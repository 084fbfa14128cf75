/* gateway_acl.c -- decides whether ACLs are enforced, and gives requests the root at which they are authorized. */
#include <gnutls/crypto.h>

#include "api/access.h"
#include "api/head.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/heap.h"
#include "server/gateway_internal.h"

static void sha256(struct rk_bytes bytes, uint8_t digest[ACL_DIGEST_SIZE])
{
    const int failed = gnutls_hash_fast(GNUTLS_DIG_SHA256, bytes.data, bytes.size, digest);

    RK_ASSERT(failed == 0);
}

struct api_guard *gateway_guard_new(const struct options *options)
{
    if (options->acl == OPTIONS_ACL_OFF) {
        return NULL;
    }
    struct api_guard *guard = rk_heap_zalloc(1, sizeof(*guard));
    guard->sha256 = sha256;
    guard->allows_by_default = options->acl_default_allow;
    return guard;
}

/* Whether ACLs are enforced. Read `has_caught_up` before acquiring `root`, or a root from before the
 * catch-up could be mistaken for a current one. */
static bool enforces(const struct gateway *gateway, bool has_caught_up, const struct sm_root *root)
{
    return gateway->options->acl == OPTIONS_ACL_ON || root->acl_index > 0 ||
           (!has_caught_up && node_started_with_tokens(gateway->node));
}

static struct api_access *access_of(struct call *call, const struct sm_root *root)
{
    if (call->access == NULL) {
        call->access = rk_heap_alloc(sizeof(*call->access));
    }
    call->access->guard = call->loop->guard;
    call->access->root = root;
    call->access->fetches = call->fetches;
    return call->access;
}

static void note_enforced(struct gateway_loop *loop, bool is_enforced)
{
    loop->denies_by_default = is_enforced && !loop->guard->allows_by_default;
}

enum api_action gateway_acl_begin(struct call *call, const struct http_request *request,
                                  const struct node_view *view, struct http_response *response)
{
    struct gateway_loop *loop = call->loop;
    const struct gateway *gateway = loop->gateway;
    const struct api_options *options =
        call->may_defer ? &gateway->deferring_options : &gateway->api_options;

    const bool has_caught_up = call->is_fresh || node_has_caught_up(gateway->node);
    const bool knows_tokens = has_caught_up || node_has_applied_committed(gateway->node);
    const struct sm_root *root = root_acquire(gateway->board, loop->slots_first);
    const bool is_enforced = loop->guard != NULL && enforces(gateway, has_caught_up, root);
    note_enforced(loop, is_enforced);
    if (is_enforced) {
        (void)api_begin_as(&call->api, access_of(call, root), call->is_fresh, options, request,
                           view, response);
        call->access->root = NULL;
        /* Only the data found at startup indicates tokens. Get a fresh root before filtering a read. */
        if (!enforces(gateway, true, root)) {
            api_refresh_before_reading(&call->api);
        }
    } else {
        (void)api_begin_at(&call->api, root, call->is_fresh, options, request, view, response);
    }
    root_release(gateway->board, loop->slots_first);
    /* A new or wiped member knows nothing of the cluster's tokens yet, and the leader trusts what it forwards.
     * Nor does it know whether the history or the journal needs the author of a write. */
    const bool has_author = call->api.action != API_RESPOND && call->api.route->takes_message;
    if (!is_enforced && !knows_tokens && (loop->guard != NULL || has_author)) {
        api_refresh_before_forwarding(&call->api);
    }
    return call->api.action;
}

void gateway_acl_identify(void *context, const struct http_request *request,
                          struct http_sender *sender)
{
    struct gateway_loop *loop = context;
    const struct gateway *gateway = loop->gateway;
    const bool has_caught_up = node_has_caught_up(gateway->node);
    struct api_access access;
    struct api_call call;

    access.guard = loop->guard;
    access.root = root_acquire(gateway->board, loop->slots_first);
    const bool is_enforced = loop->guard != NULL && enforces(gateway, has_caught_up, access.root);
    api_begin_head(&call, is_enforced ? &access : NULL, &gateway->api_options, request,
                   &loop->view);
    *sender =
        (struct http_sender){.client = head_client(&call), .is_denied = head_is_denied(&call)};
    root_release(gateway->board, loop->slots_first);
    api_end(&call);
}

bool gateway_acl_adopt(struct call *call, const struct sm_root *root)
{
    if (root->acl_index == 0 || call->api.access != NULL || call->loop->guard == NULL) {
        return false;
    }
    note_enforced(call->loop, true);
    api_authorize_late(&call->api, access_of(call, root), &call->loop->view);
    call->access->root = NULL;
    return true;
}

void gateway_stop_logins(struct gateway *gateway)
{
    jwks_cache_stop(gateway->jwks);
}

void gateway_acl_say_default(const struct gateway_loop *loop, struct http_response *response)
{
    if (loop->denies_by_default) {
        api_say_default_deny(response);
    }
}

enum error_code gateway_acl_refusal(struct gateway_loop *loop, const struct http_request *request)
{
    struct call call = {.loop = loop, .is_fresh = true};
    struct http_response response;

    (void)gateway_acl_begin(&call, request, &loop->view, &response);
    const struct api_access *access = call.api.access;
    enum error_code code = ERROR_NONE;
    if (access != NULL && access->why.size > 0) {
        code = access->code;
    } else if (access != NULL && !access->token.exists) {
        code = ERROR_FORBIDDEN; /* the request failed before its token was looked up */
    }
    http_response_done(&response);
    api_end(&call.api);
    rk_heap_free(call.access);
    return code;
}
