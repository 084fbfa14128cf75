#include "cli/proxy/errand.h"

#include "base/heap.h"
#include "cli/proxy/relay_internal.h"

static const char *text_keep(struct proxy_errand *errand, const char *text)
{
    return errand->texts[errand->texts_count++] = rk_heap_text(text != NULL ? text : "");
}

static void header_add(struct proxy_errand *errand, const char *name, const char *value)
{
    errand->headers[errand->http.headers_count++] =
        (struct http_field){name, text_keep(errand, value)};
}

void proxy_errand_start(struct proxy *proxy, struct proxy_errand *errand,
                        const struct proxy_errand_plan *plan)
{
    *errand = (struct proxy_errand){.http = {.method = plan->body != NULL ? HTTP_PUT : HTTP_GET,
                                             .method_name = plan->body != NULL ? "PUT" : "GET",
                                             .headers = errand->headers}};
    errand->http.target = text_keep(errand, plan->target);
    const char *text = plan->body != NULL ? plan->body : "";
    const struct rk_bytes body = {(const uint8_t *)text,
                                  plan->body_size > 0 ? plan->body_size : (uint32_t)strlen(text)};
    char *copy = errand->texts[errand->texts_count++] = rk_heap_zalloc((size_t)body.size + 1, 1);
    rk_bytes_copy(copy, body);
    errand->http.body = (struct rk_bytes){(const uint8_t *)copy, body.size};
    header_add(errand, "X-Consul-Token", plan->token);
    for (uint32_t i = 0; i < PROXY_ERRAND_HEADERS_MAX; i++) {
        if (plan->headers[i].name != NULL) {
            header_add(errand, plan->headers[i].name, plan->headers[i].value);
        }
    }
    errand->relay = relay_new(proxy, NULL, &errand->http);
    struct proxy_request *request = &errand->relay->request;
    request->machine = plan->host == PROXY_ERRAND_MACHINE ? proxy->name : NULL;
    request->own_host = plan->host == PROXY_ERRAND_ADDRESS ? "" : proxy->name;
    request->local_checks =
        plan->local_checks == NULL && proxy->runs_checks ? PROXY_LOCAL_ON : plan->local_checks;
    errand->relay->is_ordered = plan->is_ordered;
    if (plan->is_ordered) {
        TAILQ_INSERT_TAIL(&proxy->writes, errand->relay, order);
    }
    proxy->tick_ms = 0;
}

struct proxy_answer *proxy_errand_take(struct proxy_errand *errand)
{
    if (errand->relay == NULL || !errand->relay->is_answered) {
        return NULL;
    }
    struct proxy_answer *kept = errand->relay->result;
    struct proxy_answer *answer = kept != NULL ? proxy_answer_retain(kept) : proxy_answer_new();
    proxy_errand_cancel(errand);
    return answer;
}

void proxy_errand_cancel(struct proxy_errand *errand)
{
    if (errand->relay != NULL) {
        relay_end(errand->relay);
        while (errand->texts_count > 0) {
            rk_heap_free(errand->texts[--errand->texts_count]);
        }
        errand->relay = NULL;
    }
}
