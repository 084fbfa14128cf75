/* transfer_headers.c -- parses the headers of a response into a client_response. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/net/local_proxy.h"
#include "cli/transfer.h"
#include "cli/warning.h"

/* Returns the value if the header line starts with `name`, or else NULL. */
static const char *header_value(const char *data, size_t size, const char *name)
{
    const size_t name_size = strlen(name);

    if (size < name_size || strncasecmp(data, name, name_size) != 0) {
        return NULL;
    }
    return data + name_size + strspn(data + name_size, " ");
}

void client_header(const struct client_response *response, const char *name, char *ret,
                   size_t ret_size)
{
    const char *line = (const char *)response->headers->data;
    size_t left = response->headers->size;

    *ret = '\0';
    while (left > 0) {
        const char *end = memchr(line, '\n', left);
        if (end == NULL) {
            return;
        }
        const char *value = header_value(line, (size_t)(end - line), name);
        if (value != NULL) {
            const size_t size = (size_t)(end - value) - (end[-1] == '\r');
            if (size < ret_size) {
                memcpy(ret, value, size);
                ret[size] = '\0';
            }
            return;
        }
        left -= (size_t)(end + 1 - line);
        line = end + 1;
    }
}

/* Returns the header's first value, or "". It is valid until the next call. */
static const char *value_of(CURL *easy, const char *name)
{
    struct curl_header *header = NULL;

    return curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value
                                                                                   : "";
}

static bool has_value(CURL *easy, const char *name, const char *value)
{
    return strcasecmp(value_of(easy, name), value) == 0;
}

/* The server does not tell anonymous clients whether ACLs filtered the results. */
static void omission_take(CURL *easy, struct client_response *response)
{
    response->had_proxy_token |= has_value(easy, PROXY_TOKEN_HEADER, "true");
    if (has_value(easy, "X-Consul-Results-Filtered-By-ACLs", "true")) {
        response->omission = "results that the token may not read are omitted";
    } else if (transfer_credentials()->token[0] == '\0' && !response->had_proxy_token &&
               has_value(easy, "X-Consul-Default-ACL-Policy", "deny")) {
        response->omission = "no token was sent, so results that require one are omitted";
    }
}

static void readable_take(const char *value, struct client_readable *readable)
{
    static const char *const extents[] = {
        [CLIENT_READS_ALL] = "all", [CLIENT_READS_SOME] = "some", [CLIENT_READS_NONE] = "none"};
    char extent[8] = "";

    (void)sscanf(value, "%7s %15[a-z] %23[0-9a-f]", extent, readable->resource, readable->rules);
    for (uint32_t i = CLIENT_READS_ALL; i <= CLIENT_READS_NONE; i++) {
        if (strcmp(extent, extents[i]) == 0) {
            readable->extent = (enum client_extent)i;
        }
    }
}

static void head_take(CURL *easy, struct client_response *response)
{
    uint8_t address[RK_IP_SIZE];

    const char *value = value_of(easy, "X-Raftkv-Outcome");
    if (*value != '\0') {
        response->outcome =
            strcmp(value, "not-done") == 0 ? CLIENT_OUTCOME_NOT_DONE : CLIENT_OUTCOME_UNKNOWN;
    }
    value = value_of(easy, "X-Raftkv-Source");
    if (rk_ip_parse(value, strlen(value), address)) {
        rk_ip_write(address, response->source);
    }
    value = value_of(easy, "X-Raftkv-Cluster");
    (void)snprintf(response->cluster, sizeof(response->cluster), "%.*s",
                   (int)strspn(value, "0123456789abcdef"), value);
    value = value_of(easy, ERROR_CODE_HEADER);
    if (*value != '\0') {
        response->stated_code = error_code_of_name(rk_bytes_of(value));
    }
    value = value_of(easy, "X-Raftkv-Continue-After");
    response->has_more = *value != '\0';
    if (response->cursor != NULL) {
        rk_buf_append_text(response->cursor, value);
    }
    response->index = strtoull(value_of(easy, "X-Consul-Index"), NULL, 10);
    response->at_index = strtoull(value_of(easy, "X-Raftkv-At"), NULL, 10);
    if (has_value(easy, "X-Cache", "HIT")) {
        warning_print(rk_bytes_of("this answer is from a cache, and may be out of date"));
    }
    omission_take(easy, response);
    readable_take(value_of(easy, "X-Raftkv-Readable"), &response->readable);
}

size_t transfer_header_take(char *data, size_t size, size_t count, void *context)
{
    const struct transfer *transfer = context;
    struct client_response *response = transfer->response;
    const size_t line_size = size * count;
    const char *warning = header_value(data, line_size, "X-Raftkv-Warning:"); /* it can repeat */

    if (warning != NULL && !response->hides_warnings) {
        warning_print_header((struct rk_bytes){.data = (const uint8_t *)warning,
                                               .size = (uint32_t)(data + line_size - warning)});
    }
    if (response->headers != NULL) { /* client_header() is called after the handle is gone */
        rk_buf_append(response->headers, data, line_size);
    }
    if (line_size > 0 && (*data == '\r' || *data == '\n')) {
        head_take(transfer->easy, response);
    }
    return line_size;
}
