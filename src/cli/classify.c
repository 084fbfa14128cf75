#include "cli/classify.h"

#include <string.h>

#include "base/array.h"
#include "base/net/http_status.h"

enum error_code classify_error(const struct client_response *response)
{
    if (response->status < HTTP_STATUS_BAD_REQUEST) {
        return ERROR_NONE;
    }
    if (response->stated_code != ERROR_NONE) {
        return response->stated_code;
    }
    /* A 404 without X-Consul-Index may come from a proxy. */
    if (response->status == HTTP_STATUS_NOT_FOUND && response->body.size == 0 &&
        response->index != 0) {
        return ERROR_KEY_NOT_FOUND;
    }
    const enum error_code code =
        error_code_of_text(response->status, rk_buf_bytes(&response->body));
    return code != ERROR_NONE ? code : error_code_of_status(response->status);
}

/* The text is part of Consul's API. */
bool classify_is_too_large(const struct client_response *response)
{
    return response->status == HTTP_STATUS_CONTENT_TOO_LARGE &&
           classify_error(response) != ERROR_QUOTA_EXCEEDED;
}

bool classify_is_stale_index(const char *what)
{
    return strstr(what, "index is stale") != NULL;
}

/* A Consul agent that forwards a request puts text before the server's error, and may change its status. */
enum consul_error classify_consul_error(const struct client_response *response)
{
    static const struct {
        uint32_t status_min;
        enum consul_error error;
        const char *infix;
    } texts[] = {
        {500, CONSUL_ERROR_BUSY, "No cluster leader"},
        {500, CONSUL_ERROR_BUSY, "No known Consul servers"},
        {500, CONSUL_ERROR_BUSY, "node is not the leader"},
        {500, CONSUL_ERROR_BUSY, "Not ready to serve consistent reads"},
        {500, CONSUL_ERROR_BUSY, "rate limit exceeded"},
        {500, CONSUL_ERROR_LEADERSHIP_LOST, "leadership lost"},
        {400, CONSUL_ERROR_NO_FEATURE, "must be enabled"},
        {400, CONSUL_ERROR_NO_FEATURE, "unlicensed"},
        {400, CONSUL_ERROR_NO_FEATURE, "invalid config entry kind"},
    };
    const struct rk_buf *body = &response->body;

    for (size_t i = 0; i < RK_COUNT_OF(texts) && body->size > 0; i++) {
        if (response->status >= texts[i].status_min &&
            memmem(body->data, body->size, texts[i].infix, strlen(texts[i].infix)) != NULL) {
            return texts[i].error;
        }
    }
    return CONSUL_ERROR_NONE;
}
