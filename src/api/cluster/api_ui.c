/* Serves the root page, openapi.yaml and the web UI's static files. They need no token: the UI fetches all data through the API. */
#include <string.h>

#include "api/answer.h"
#include "api/conditions.h"
#include "api/request.h"
#include "api/router.h"
#include "base/net/http_status.h"
#include "ui/files.h"

/* With Trusted Types and no policy, the browser refuses to parse any string as markup. */
static const char content_policy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

static const struct ui_file *file_find(struct rk_bytes name)
{
    static const uint8_t index[] = "index.html";

    if (name.size == 0) {
        name = (struct rk_bytes){.data = index, .size = sizeof(index) - 1};
    }
    for (const struct ui_file *file = ui_files; file->name != NULL; file++) {
        if (strlen(file->name) == name.size && memcmp(file->name, name.data, name.size) == 0) {
            return file;
        }
    }
    return NULL;
}

static enum api_action file_respond(const struct api_call *call, const struct ui_file *file,
                                    struct http_response *response)
{
    http_response_header_static(response, "Content-Type", file->type);
    http_response_header_static(response, "ETag", file->etag);
    http_response_header_static(response, "Cache-Control", "no-cache");
    http_response_header_static(response, "Content-Security-Policy", content_policy);
    http_response_header_static(response, "X-Content-Type-Options", "nosniff");
    http_response_header_static(response, "Referrer-Policy", "no-referrer");
    http_response_header_static(response, "Cross-Origin-Resource-Policy", "same-origin");
    rk_buf_append(&response->body, file->data, file->size);
    (void)conditions_hold(call, file->etag, response);
    return API_RESPOND;
}

static bool lacks_slash(const struct api_call *call)
{
    struct request_target target;

    return request_split(call->request->target, &target) == REQUEST_OK &&
           target.path.size < strlen(call->route->path);
}

static enum api_action ui_begin(struct api_call *call, const struct node_view *node,
                                struct http_response *response)
{
    const struct rk_bytes name = request_key(call);
    const struct rk_bytes callback = rk_bytes_of("oidc/callback");
    const bool is_callback = name.size == callback.size && rk_bytes_has_prefix(name, callback);
    const struct ui_file *file = file_find(is_callback ? rk_bytes_of("callback.html") : name);

    (void)node;
    if (is_callback) {
        rk_buf_reset(&call->warnings); /* the parameters are for the page */
    }
    if (lacks_slash(call)) {
        answer_text(response, 301, "The page is at /ui/\n");
        /* A relative URL also works behind a proxy that adds a path prefix. */
        http_response_header_static(response, "Location", "ui/");
        return API_RESPOND;
    }
    if (file == NULL) {
        return answer_text(response, 404, "No such file; the page is at /ui/\n");
    }
    return file_respond(call, file, response);
}

static enum api_action openapi_begin(struct api_call *call, const struct node_view *node,
                                     struct http_response *response)
{
    (void)node;
    return file_respond(call, &openapi_files[0], response);
}

/* The test suites of some Consul clients poll the root, and expect status 200. */
static enum api_action root_begin(struct api_call *call, const struct node_view *node,
                                  struct http_response *response)
{
    static const char links[] = "RaftKV " PACKAGE_VERSION "\n"
                                "\n"
                                "/v1/kv/?keys          list the keys\n"
                                "/v1/kv/KEY?raw        read a value; PUT stores one\n"
                                "/v1/catalog/services  list the services\n"
                                "/healthz, /readyz     liveness and readiness\n"
                                "/openapi.yaml         the whole API\n"
                                "/ui/                  the web UI\n";
    const char *accept = http_request_header(call->request, "Accept");

    (void)node;
    http_response_header_static(response, "Vary", "Accept");
    if (accept == NULL || strstr(accept, "text/html") == NULL) {
        return answer_text(response, HTTP_STATUS_OK, links);
    }
    http_response_header_static(response, "Location", "ui/"); /* relative, as in ui_begin() */
    return answer_text(response, HTTP_STATUS_FOUND, links);
}

const struct api_route ui_routes[] = {
    {.method = HTTP_GET,
     .path = "/ui/",
     .needs = NEEDS_NOTHING,
     .rest = "path",
     .rest_is_name = true,
     .takes_conditions = true,
     .begin = ui_begin},
    {.method = HTTP_GET,
     .path = "/openapi.yaml",
     .needs = NEEDS_NOTHING,
     .takes_conditions = true,
     .begin = openapi_begin},
    {.method = HTTP_GET, .path = "/", .needs = NEEDS_NOTHING, .begin = root_begin},
    {.path = NULL},
};
