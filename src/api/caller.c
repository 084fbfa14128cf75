#include "api/caller.h"

#include <string.h>

#include "base/net/origin.h"

static bool is_forwarded_for(const char *name)
{
    static const char wanted[] = "x-forwarded-for";
    size_t i = 0;

    while (name[i] != '\0' && wanted[i] != '\0' && (name[i] | 0x20) == (wanted[i] | 0x20)) {
        i++;
    }
    return name[i] == '\0' && wanted[i] == '\0';
}

/* Removes and returns the last element, trimmed, of the comma-separated list in the first *size bytes. */
static struct rk_bytes last_take(const char *list, size_t *size)
{
    size_t end = *size;
    size_t begin = end;

    while (begin > 0 && list[begin - 1] != ',') {
        begin--;
    }
    *size = begin > 0 ? begin - 1 : 0;
    while (begin < end && (list[begin] == ' ' || list[begin] == '\t')) {
        begin++;
    }
    while (end > begin && (list[end - 1] == ' ' || list[end - 1] == '\t')) {
        end--;
    }
    return (struct rk_bytes){.data = (const uint8_t *)list + begin,
                             .size = (uint32_t)(end - begin)};
}

/* Some proxies add the client's port: 192.0.2.1:51234, [2001:db8::1]:51234. */
static bool entry_parse(struct rk_bytes entry, uint8_t ret[RK_IP_SIZE])
{
    struct rk_authority authority;

    if (rk_authority_parse(entry, &authority)) {
        entry = authority.host;
    }
    return rk_ip_parse((const char *)entry.data, entry.size, ret);
}

/* Walks `list` backwards while `address` is a trusted proxy, updating `address`. Returns false if earlier
 * entries cannot be trusted, because it reached an untrusted address or a malformed entry. */
static bool go_back(const struct rk_networks *proxies, const char *list,
                    uint8_t address[RK_IP_SIZE])
{
    size_t size = strlen(list);

    while (size > 0 && rk_networks_have(proxies, address)) {
        uint8_t found[RK_IP_SIZE];
        if (!entry_parse(last_take(list, &size), found)) {
            return false;
        }
        memcpy(address, found, sizeof(found));
    }
    return rk_networks_have(proxies, address);
}

void caller_address(const struct api_call *call, uint8_t address[RK_IP_SIZE])
{
    const struct rk_networks *proxies = &call->options->trusted_proxies;
    const struct http_request *request = call->request;

    memcpy(address, request->peer, RK_IP_SIZE);
    bool goes_on = rk_networks_have(proxies, address);
    for (uint32_t i = request->headers_count; i > 0 && goes_on; i--) {
        const struct http_field *field = &request->headers[i - 1];
        goes_on = !is_forwarded_for(field->name) || go_back(proxies, field->value, address);
    }
}

/* A proxy that names its own address or a loopback address has the client on its machine. */
bool caller_is_behind_unlisted_proxy(const struct api_call *call)
{
    const struct http_request *request = call->request;
    const char *list = NULL;
    uint8_t client[RK_IP_SIZE];
    char text[RK_IP_TEXT_SIZE];

    if (rk_networks_have(&call->options->trusted_proxies, request->peer)) {
        return false;
    }
    for (uint32_t i = 0; i < request->headers_count; i++) {
        list = is_forwarded_for(request->headers[i].name) ? request->headers[i].value : list;
    }
    size_t size = list != NULL ? strlen(list) : 0;
    if (list == NULL || !entry_parse(last_take(list, &size), client)) {
        return list != NULL || http_request_header(request, "Forwarded") != NULL;
    }
    rk_ip_write(client, text);
    return size > 0 || (memcmp(client, request->peer, RK_IP_SIZE) != 0 &&
                        !rk_host_is_loopback(rk_bytes_of(text)));
}

void caller_text(const struct api_call *call, char ret[RK_IP_TEXT_SIZE])
{
    uint8_t address[RK_IP_SIZE];

    caller_address(call, address);
    rk_ip_write(address, ret);
}

const char *caller_id_write(bool is_token, const uint8_t id[RK_IP_SIZE], char ret[RK_IP_TEXT_SIZE])
{
    struct rk_uuid accessor;

    _Static_assert((int)RK_UUID_TEXT_SIZE <= (int)RK_IP_TEXT_SIZE, "either kind of ID fits");
    if (!is_token) {
        rk_ip_write(id, ret);
        return "";
    }
    memcpy(accessor.bytes, id, RK_UUID_SIZE);
    rk_uuid_format(&accessor, ret);
    return "the token with the accessor ID ";
}
