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

/* The server does not tell anonymous clients whether ACLs filtered the results. */
static void omission_take(const char *data, size_t size, struct client_response *response)
{
    if (header_value(data, size, PROXY_TOKEN_HEADER ": true") != NULL) {
        response->had_proxy_token = true;
    } else if (header_value(data, size, "X-Consul-Results-Filtered-By-ACLs: true") != NULL) {
        response->omission = "results that the token may not read are omitted";
    } else if (transfer_credentials()->token[0] == '\0' && !response->had_proxy_token &&
               header_value(data, size, "X-Consul-Default-ACL-Policy: deny") != NULL) {
        response->omission = "no token was sent, so results that require one are omitted";
    }
}

static void readable_take(const char *data, size_t size, struct client_readable *readable)
{
    static const char *const extents[] = {
        [CLIENT_READS_ALL] = "all", [CLIENT_READS_SOME] = "some", [CLIENT_READS_NONE] = "none"};
    char line[128];
    char extent[8];

    (void)snprintf(line, sizeof(line), "%.*s", (int)size, data);
    const char *value = header_value(line, strlen(line), "X-Raftkv-Readable:");
    if (value == NULL || sscanf(value, "%7s %15[a-z] %23[0-9a-f]", extent, readable->resource,
                                readable->rules) < 1) {
        return;
    }
    for (uint32_t i = CLIENT_READS_ALL; i <= CLIENT_READS_NONE; i++) {
        if (strcmp(extent, extents[i]) == 0) {
            readable->extent = (enum client_extent)i;
        }
    }
}

static void source_take(const char *data, size_t size, struct client_response *response)
{
    const char *value = header_value(data, size, "X-Raftkv-Source:");
    const char *end = data + size;
    uint8_t address[RK_IP_SIZE];

    if (value == NULL) {
        return;
    }
    while (end > value && (end[-1] == '\r' || end[-1] == '\n')) {
        end--;
    }
    if (rk_ip_parse(value, (size_t)(end - value), address)) {
        rk_ip_write(address, response->source);
    }
}

static void cluster_take(const char *data, size_t size, struct client_response *response)
{
    char line[128];

    (void)snprintf(line, sizeof(line), "%.*s", (int)size, data);
    const char *value = header_value(line, strlen(line), "X-Raftkv-Cluster:");
    if (value != NULL) {
        (void)snprintf(response->cluster, sizeof(response->cluster), "%.*s",
                       (int)strspn(value, "0123456789abcdef"), value);
    }
}

static void code_take(const char *data, size_t size, struct client_response *response)
{
    char line[128];

    (void)snprintf(line, sizeof(line), "%.*s", (int)size, data);
    const char *value = header_value(line, strlen(line), ERROR_CODE_HEADER ":");
    if (value != NULL) {
        response->stated_code = error_code_of_name(
            (struct rk_bytes){(const uint8_t *)value, (uint32_t)strcspn(value, " \t\r\n")});
    }
}

static void position_take(const char *data, size_t size, struct client_response *response)
{
    const char *cursor = header_value(data, size, "X-Raftkv-Continue-After:");
    const char *at = header_value(data, size, "X-Raftkv-At:");

    response->has_more = response->has_more || cursor != NULL;
    while (cursor != NULL && response->cursor != NULL && (cursor < data + size) && *cursor > ' ') {
        rk_buf_append_byte(response->cursor, (uint8_t)*cursor++);
    }
    if (at != NULL && *at >= '0' && *at <= '9') {
        response->at_index = strtoull(at, NULL, 10);
    }
}

size_t transfer_header_take(char *data, size_t size, size_t count, void *context)
{
    struct client_response *response = context;
    const size_t header_size = size * count;
    const char *outcome = header_value(data, header_size, "X-Raftkv-Outcome:");
    const char *index = header_value(data, header_size, "X-Consul-Index:");
    const char *warning = header_value(data, header_size, "X-Raftkv-Warning:");

    if (outcome != NULL) {
        response->outcome =
            strncmp(outcome, "not-done", 8) == 0 ? CLIENT_OUTCOME_NOT_DONE : CLIENT_OUTCOME_UNKNOWN;
    }
    /* The line has no NUL, and strtoull() would skip the line break after an empty value. */
    if (index != NULL && *index >= '0' && *index <= '9') {
        response->index = strtoull(index, NULL, 10);
    }
    if (warning != NULL && !response->hides_warnings) {
        warning_print_header((struct rk_bytes){.data = (const uint8_t *)warning,
                                               .size = (uint32_t)(data + header_size - warning)});
    }
    if (header_value(data, header_size, "X-Cache: HIT") != NULL) {
        warning_print(rk_bytes_of("this answer is from a cache, and may be out of date"));
    }
    if (response->headers != NULL) {
        rk_buf_append(response->headers, data, header_size);
    }
    omission_take(data, header_size, response);
    readable_take(data, header_size, &response->readable);
    source_take(data, header_size, response);
    cluster_take(data, header_size, response);
    code_take(data, header_size, response);
    position_take(data, header_size, response);
    return header_size;
}
