#include "cli/proxy/errand.h"

#include "cli/proxy/relay_internal.h"
#include "cli/reply.h"

void proxy_errand_start(struct proxy *proxy, struct proxy_errand *errand, json_t *texts,
                        bool is_ordered)
{
    const bool is_put = json_object_get(texts, "body") != NULL;

    *errand = (struct proxy_errand){
        .texts = texts,
        .headers = {{"X-Consul-Token", reply_text(texts, "token")},
                    {PROXY_MAINTENANCE_HEADER, reply_text(texts, "maintenance")}},
        .http = {.method = is_put ? HTTP_PUT : HTTP_GET,
                 .method_name = is_put ? "PUT" : "GET",
                 .target = reply_text(texts, "target"),
                 .headers = errand->headers,
                 .headers_count = json_object_get(texts, "maintenance") != NULL ? 2 : 1,
                 .body = reply_bytes(texts, "body")},
    };
    errand->relay = relay_new(proxy, NULL, &errand->http);
    errand->relay->is_ordered = is_ordered;
    if (is_ordered) {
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
        json_decref(errand->texts);
        errand->relay = NULL;
    }
}
