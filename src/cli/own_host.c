#include "cli/own_host.h"

#include <stdlib.h>

#include "base/min.h"
#include "base/net/http_status.h"
#include "base/net/local_proxy.h"
#include "base/text/parse.h"
#include "cli/defaults.h"
#include "cli/input.h"
#include "cli/own_name.h"
#include "cli/settings_text.h"
#include "cli/transfer.h"

enum { PROXY_ANSWER_MS = 5000, TEXT_SIZE = 128 };

uint16_t own_host_proxy_port_parse(const char *setting)
{
    uint64_t port = 0;

    return rk_parse_u64(setting, &port) == RK_OK && port > 0 && port <= UINT16_MAX ? (uint16_t)port
                                                                                   : NODES_PORT;
}

/* The port is that from `cluster join`, or else the default. */
static uint16_t proxy_port(void)
{
    char path[PATH_MAX];
    char port[sizeof("65535")] = "";
    struct rk_buf text;

    rk_buf_init(&text, SETTINGS_TEXT_SIZE_MAX);
    if (defaults_find_file("", "proxy.env", path) && input_try_text(path, &text)) {
        (void)settings_text_get(rk_buf_bytes(&text), "PROXY_PORT", port, sizeof(port));
    }
    rk_buf_done(&text);
    return own_host_proxy_port_parse(port);
}

static enum own_name_verdict verdict_read(CURL *easy, long status, const char *name)
{
    struct curl_header *header = NULL;

    if (curl_easy_header(easy, PROXY_TAKEN_HEADER, 0, CURLH_HEADER, -1, &header) == CURLHE_OK) {
        return strcmp(header->value, name) == 0 ? OWN_NAME_TAKEN : OWN_NAME_FREE;
    }
    if (curl_easy_header(easy, PROXY_PENDING_HEADER, 0, CURLH_HEADER, -1, &header) == CURLHE_OK) {
        return strcmp(header->value, name) == 0 ? OWN_NAME_PENDING : OWN_NAME_FREE;
    }
    if (status >= HTTP_STATUS_INTERNAL_SERVER_ERROR) {
        return OWN_NAME_PENDING;
    }
    return status == HTTP_STATUS_OK ? OWN_NAME_FREE : OWN_NAME_NO_PROXY;
}

/* The request has no token, because any user can listen on the port of a stopped proxy. */
static enum own_name_verdict proxy_ask(uint16_t port, const char *name, uint32_t timeout_ms,
                                       struct client_response *response)
{
    CURL *easy = curl_easy_init();
    char text[TEXT_SIZE];

    (void)snprintf(text, sizeof(text), "http://127.0.0.1:%u/v1/agent/self", (unsigned)port);
    curl_easy_setopt(easy, CURLOPT_URL, text);
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)rk_min_u64(timeout_ms, PROXY_ANSWER_MS));
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, transfer_body_take);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, &response->body);
    const CURLcode code = curl_easy_perform(easy);
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &response->status);
    const enum own_name_verdict verdict = code == CURLE_OK
                                              ? verdict_read(easy, response->status, name)
                                          : code == CURLE_OPERATION_TIMEDOUT ? OWN_NAME_PENDING
                                                                             : OWN_NAME_NO_PROXY;
    curl_easy_cleanup(easy);
    return verdict;
}

/* A proxy with another name or with none does not object either, so the response must have the name. */
bool own_host_proxy_has_name(uint16_t port, const char *name)
{
    struct client_response response;

    client_response_init(&response);
    const enum own_name_verdict verdict = proxy_ask(port, name, PROXY_ANSWER_MS, &response);
    json_t *self = reply_parse(&response);
    const bool has_name =
        verdict == OWN_NAME_FREE &&
        strcmp(reply_text(json_object_get(self, "Config"), "NodeName"), name) == 0;
    json_decref(self);
    client_response_done(&response);
    return has_name;
}

/* A token that may not read counts as finding nothing. */
static bool read_send(struct call *call)
{
    if (call_send(call) || !client_may_pass(&call->response)) {
        return true;
    }
    call->response.outcome = CLIENT_OUTCOME_NOT_DONE;
    return false;
}

static bool name_check(struct call *call, const char *name, bool *ret_is_taken)
{
    static bool was_taken;
    const char *given = getenv("RAFTKV_PROXY_NODE");

    call_next(call, "GET", "/v1/agent/checks", NULL);
    url_parameter(&call->url, "node", name);
    url_parameter(&call->url, "filter", "CheckID==`" PROXY_CHECK "`");
    if (!read_send(call)) {
        return false;
    }
    const char *notes = reply_text(json_object_get(call_json(call), PROXY_CHECK), "Notes");
    struct own_name_facts facts = {
        .holder = own_name_holder_of(boot_read(), notes, call->response.source),
        .is_given = given != NULL && *given != '\0',
        .was_taken = was_taken};
    if (facts.holder != OWN_NAME_HOLDER_SELF) {
        struct client_response response;
        client_response_init(&response);
        facts.verdict = proxy_ask(proxy_port(), name, call->request.timeout_ms, &response);
        client_response_done(&response);
    }
    *ret_is_taken = was_taken = own_name_is_taken(facts);
    return true;
}

bool own_host_name(struct call *call, const char **ret)
{
    const char *name = defaults_machine_name(NULL);
    bool is_taken = false;
    const bool is_known = name == NULL || name_check(call, name, &is_taken);

    if (is_taken) {
        cli_note(call->cli,
                 "warning: another machine has the name %s, so this one goes by its address", name);
    }
    *ret = is_taken ? NULL : name;
    return is_known;
}

/* If the address has no host, the response describes the host of the name. */
static bool has_item(const json_t *response, const char *address, const char *id)
{
    for (size_t i = 0; i < json_array_size(response); i++) {
        const json_t *check = json_array_get(response, i);
        if (strcmp(reply_text(check, "CheckID"), id) == 0) {
            return strcmp(reply_text(check, "Node"), address) == 0;
        }
    }
    return strcmp(reply_text(json_object_get(response, "Node"), "Node"), address) == 0 &&
           (*id == '\0' || json_object_get(json_object_get(response, "Services"), id) != NULL);
}

/* The address comes first, because an instance with that ID under the name may be the previous holder's. */
struct own_host own_host_choose(struct call *call, const char *name, const char *id, bool is_check)
{
    static char address[RK_IP_TEXT_SIZE];
    static char header[TEXT_SIZE];
    bool uses_address = false;
    bool is_taken = false;

    if (!name_check(call, name, &is_taken)) {
        return (struct own_host){.node = NULL};
    }
    memcpy(address, call->response.source, sizeof(address));
    if (!is_taken && id != NULL && *address != '\0') {
        call_next(call, "GET", is_check ? "/v1/health/node/" : "/v1/catalog/node/", address);
        if (!read_send(call)) {
            return (struct own_host){.node = NULL};
        }
        uses_address = has_item(call_json(call), address, id);
    }
    /* Without the header, members take the address for the name of a proxy there, which behind NAT is another machine's. */
    uses_address = uses_address || is_taken;
    if (uses_address) {
        (void)snprintf(header, sizeof(header), PROXY_NODE_HEADER ": %s", address);
    }
    client_set_header(uses_address ? header : NULL);
    return (struct own_host){.node = uses_address ? address : name, .address = address};
}
