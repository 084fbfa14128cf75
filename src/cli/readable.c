#include "cli/readable.h"

#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/net/http_status.h"
#include "base/text/parse.h"
#include "cli/advice.h"
#include "cli/output.h"
#include "cli/reply.h"

enum { PROBE_MS = 10 * 1000, SHOWN_SIZE_MAX = 160 };

static void deny(const struct cli *cli, const char *part, const char *name,
                 struct client_response *response)
{
    const size_t size = strlen(name);
    struct rk_buf shown;

    rk_buf_init(&shown, OUTPUT_ESCAPE_SIZE * SHOWN_SIZE_MAX + 1);
    output_append_safe(
        &shown, (struct rk_bytes){.data = (const uint8_t *)name,
                                  .size = size < SHOWN_SIZE_MAX ? (uint32_t)size : SHOWN_SIZE_MAX});
    rk_buf_append_byte(&shown, '\0');
    (void)snprintf(response->error, sizeof(response->error),
                   "the token lacks permission '%s:read' on %s%s%s%s", response->readable.resource,
                   part, size > 0 ? "\"" : "", (const char *)shown.data, size > 0 ? "\"" : "");
    rk_buf_done(&shown);
    response->status = 0;
    advice_missing_right(response, &cli->credentials);
}

void readable_deny(const struct cli *cli, const char *name, struct client_response *response)
{
    const char *resource = response->readable.resource;
    const bool is_named =
        name[0] != '\0' && (strcmp(resource, "key") == 0 || strcmp(resource, "service") == 0);

    if (response->readable.extent == CLIENT_READS_SOME) {
        deny(cli, is_named ? "part of " : "some names", is_named ? name : "", response);
    } else {
        deny(cli, is_named ? "" : "any name", is_named ? name : "", response);
    }
}

bool readable_require(const struct cli *cli, const char *name, struct client_response *response)
{
    if (response->readable.extent != CLIENT_READS_NONE) {
        return true;
    }
    readable_deny(cli, name, response);
    return false;
}

void readable_name_take(struct rk_buf *name, const json_t *object, const char *member)
{
    char exact_member[32];
    struct rk_buf exact;

    (void)snprintf(exact_member, sizeof(exact_member), "%sBytes", member);
    const json_t *base64 = json_object_get(object, exact_member);
    rk_buf_init(&exact, RK_KEY_SIZE_MAX);
    const bool is_exact = json_is_string(base64) &&
                          rk_base64_decode(reply_bytes(object, exact_member), &exact) == RK_OK;
    struct rk_bytes bytes = is_exact ? rk_buf_bytes(&exact) : reply_bytes(object, member);
    bytes.size = bytes.size < RK_KEY_SIZE_MAX ? bytes.size : RK_KEY_SIZE_MAX;
    rk_buf_init(name, 3 * RK_KEY_SIZE_MAX + 1);
    rk_percent_encode(bytes, "/", name);
    rk_buf_append_byte(name, '\0');
    RK_ASSERT(rk_buf_status(name) == RK_OK);
    rk_buf_done(&exact);
}

bool readable_probe(const struct cli *cli, bool is_node, const char *name,
                    const int interrupts[CLIENT_INTERRUPTS_MAX], struct client_response *response)
{
    char url[CLIENT_URL_SIZE_MAX];
    struct client_request request = {.method = "GET", .url = url, .timeout_ms = PROBE_MS};

    (void)snprintf(url, sizeof(url), "%s%s", is_node ? "/v1/catalog/node/" : "/v1/kv/", name);
    memcpy(request.interrupts, interrupts, sizeof(request.interrupts));
    client_call(&request, response);
    if (response->readable.extent == CLIENT_READS_NONE) {
        deny(cli, "", name, response);
    }
    return response->status == HTTP_STATUS_OK ||
           (response->status == HTTP_STATUS_NOT_FOUND && response->index != 0);
}
