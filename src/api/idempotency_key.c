#include "api/idempotency_key.h"

#include "api/answer.h"
#include "api/methods.h"
#include "api/router.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/text/parse.h"
#include "statemachine/once.h"
#include "statemachine/txn.h"

enum {
    PREFIX_SIZE = sizeof(PROXY_KEY_FIRST) - 1,
    USED_PERCENT_MAX = 40,
    SET_BACK_MS = 2000,
};

bool proxy_key_parse(const char *text, struct proxy_key *ret)
{
    if (text == NULL) {
        return false;
    }
    struct proxy_key key = {.is_first = strncmp(text, PROXY_KEY_FIRST, PREFIX_SIZE) == 0};
    if ((!key.is_first && strncmp(text, PROXY_KEY_AGAIN, PREFIX_SIZE) != 0) ||
        strlen(text) > SM_TOKEN_SIZE_MAX ||
        rk_parse_u64(strrchr(text, ' ') + 1, &key.deadline_ms) != RK_OK) {
        return false;
    }
    text += PREFIX_SIZE;
    key.id = rk_bytes_of(text);
    *ret = key;
    return true;
}

static void refuse(struct http_response *response)
{
    answer_text(response, HTTP_STATUS_BAD_REQUEST, "The proxy's Idempotency-Key cannot be used");
}

/* The leader checks the deadline again. */
static bool proxy_key_admit(const struct api_call *call, const struct node_view *node,
                            struct http_response *response)
{
    const struct proxy_key key = call->proxy_key;

    if (proxy_deadline_admits(key.deadline_ms, node->cluster_time_ms) &&
        (!key.is_first || sm_once_usage(call->root).used_percent < USED_PERCENT_MAX)) {
        return true;
    }
    refuse(response);
    return false;
}

/* What cannot be done once only is refused: who sends a token relies on it. */
bool idempotency_key_take(struct api_call *call, const struct node_view *node,
                          struct http_response *response)
{
    const bool is_safe = methods_is_safe(call->request->method);
    const char *token = is_safe && !call->route->takes_get
                            ? NULL
                            : http_request_header(call->request, "Idempotency-Key");
    const bool is_of_proxy = proxy_key_parse(token, &call->proxy_key);

    if (token == NULL || (is_safe && !is_of_proxy)) {
        return true;
    }
    if (call->route->finish_write == NULL || call->route->is_of_acl) {
        answer_text(response, 400, "Idempotency-Key is not supported here");
        return false;
    }
    if (is_of_proxy) {
        call->token = token;
        call->has_proxy_key = true;
        return proxy_key_admit(call, node, response);
    }
    size_t size = 0;
    while (token[size] > 0x20 && token[size] < 0x7f && size <= SM_TOKEN_SIZE_MAX) {
        size++;
    }
    if (size == 0 || size > SM_TOKEN_SIZE_MAX || token[size] != '\0') {
        answer_text(response, 400,
                    "Idempotency-Key must be 1 to 128 printable characters without spaces");
        return false;
    }
    call->token = token;
    return true;
}

bool proxy_key_is_first(const struct api_call *call)
{
    return call->has_proxy_key && call->proxy_key.is_first;
}

/* A leader that was frozen can learn the earlier time of its successor before it reads the requests that have waited. */
bool proxy_key_may_have_copy(const struct api_call *call, const struct node_view *node)
{
    return call->has_proxy_key &&
           (!call->proxy_key.is_first || node->time_set_back_age_ms < SET_BACK_MS ||
            node->cluster_time_ms + PROXY_KEY_LIFE_MS >
                call->proxy_key.deadline_ms + PROXY_KEY_PROMPT_MS);
}

/* A recorded result has a lower size limit. */
static bool is_too_large(const struct sm_result *result)
{
    struct rk_bytes rest = rk_buf_bytes(&result->body);
    struct sm_txn_error error;

    while (result->reason == SM_ROLLED_BACK && sm_txn_error_next(&rest, &error)) {
        if (error.reason == SM_RESULT_TOO_LARGE) {
            return true;
        }
    }
    return false;
}

bool proxy_key_finish(const struct api_call *call, enum rk_status status,
                      const struct sm_result *result, struct http_response *response)
{
    const bool is_refused =
        call->has_proxy_key &&
        (status == RK_OK ? result->reason == SM_TOO_MANY_TOKENS || is_too_large(result)
                         : status == RK_BEHIND || status == RK_QUOTA);

    if (is_refused) {
        refuse(response);
    }
    return is_refused;
}
