/* value.c -- one value of the configuration: how people write it, and what may be in it. */
#include "options/table.h"

#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "base/net/origin.h"
#include "base/text/parse.h"
#include "base/text/typed.h"

static bool is_name_byte(char byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9') || byte == '.' || byte == '_' || byte == '-';
}

bool options_is_name(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (!is_name_byte(text[i])) {
            return false;
        }
    }
    return size >= 1 && size <= RK_NODE_NAME_SIZE_MAX;
}

bool options_is_secret(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (text[i] <= ' ' || text[i] > '~') {
            return false;
        }
    }
    return size >= 1 && size < OPTIONS_SECRET_SIZE;
}

static const char *skip_blanks(const char *at)
{
    for (size_t size = rk_blank_size(at); size > 0; size = rk_blank_size(at)) {
        at += size;
    }
    return at;
}

/* Copies `size` bytes of `text`, which may be `ret`, less the blanks around them. False: no room. */
static bool copy_trimmed(const char *text, size_t size, char *ret, size_t ret_size)
{
    const char *end = text + size;
    const char *at = text;
    const char *last = text; /* behind the last byte that is no blank */

    while (at < end && rk_blank_size(at) > 0) {
        at += rk_blank_size(at);
    }
    const char *first = at;
    for (last = first; at < end;) {
        const size_t blank = rk_blank_size(at);
        at += blank > 0 ? blank : 1;
        last = blank > 0 ? last : at;
    }
    const size_t left = (size_t)(last - first);
    if (left >= ret_size) {
        return false;
    }
    memmove(ret, first, left);
    ret[left] = '\0';
    return true;
}

/* Files of variables and lists of arguments keep the quotes that a shell would take away. */
static bool quotes_take_off(char *text)
{
    const size_t size = strlen(text);

    if (*text != '"' && *text != '\'') {
        return true;
    }
    if (size < 2 || text[size - 1] != *text) {
        return false;
    }
    memmove(text, text + 1, size - 2);
    text[size - 2] = '\0';
    return true;
}

void options_trim(char *text)
{
    const bool fits = copy_trimmed(text, strlen(text), text, strlen(text) + 1);
    RK_ASSERT(fits);
}

void options_cut_comment(char *text)
{
    while (*text != '\0') {
        const size_t blank = rk_blank_size(text);
        if (blank > 0 && text[blank] == '#') {
            *text = '\0';
            return;
        }
        text += blank > 0 ? blank : 1;
    }
}

static bool is_port(const char *text)
{
    uint64_t port = 0;

    return strlen(text) <= 5 && rk_parse_u64(text, &port) == RK_OK && port >= 1 && port <= 65535;
}

/* A name or an IPv4 address; or an IPv6 address in brackets, whose digits the socket calls will
 * judge. */
static bool is_host(const char *text, size_t size)
{
    static const char in_brackets[] = "0123456789abcdefABCDEF:.%";

    if (size >= 4 && text[0] == '[') {
        return text[size - 1] == ']' && strspn(text + 1, in_brackets) == size - 2;
    }
    for (size_t i = 0; i < size; i++) {
        if (!is_name_byte(text[i])) {
            return false;
        }
    }
    return size >= 1;
}

static bool is_address(const char *text)
{
    const char *colon = strrchr(text, ':');

    return strlen(text) <= RK_ADDRESS_SIZE_MAX && colon != NULL && is_port(colon + 1) &&
           is_host(text, (size_t)(colon - text));
}

static enum rk_status set_text(const struct options_row *row, const char *text,
                               struct options *options)
{
    const size_t size = strlen(text);
    const bool is_valid = row->kind == OPTIONS_NAME      ? options_is_name(text, size)
                          : row->kind == OPTIONS_SECRET  ? options_is_secret(text, size)
                          : row->kind == OPTIONS_ADDRESS ? is_address(text)
                                                         : size >= 1 && size < OPTIONS_PATH_SIZE;

    if (!is_valid) {
        return RK_INVALID;
    }
    memcpy((char *)options + row->offset, text, size + 1);
    return RK_OK;
}

/* Cuts "name=host:port" of `size` bytes into *ret. */
static bool peer_parse(const char *text, size_t size, struct options_peer *ret)
{
    const char *equals = memchr(text, '=', size);

    if (equals == NULL) {
        return false;
    }
    const size_t name_size = (size_t)(equals - text);
    return copy_trimmed(text, name_size, ret->name, sizeof(ret->name)) &&
           copy_trimmed(equals + 1, size - name_size - 1, ret->address, sizeof(ret->address)) &&
           options_is_name(ret->name, strlen(ret->name)) && is_address(ret->address);
}

static const char *peer_conflict(const struct options_peer *peers, uint32_t count,
                                 const struct options_peer *added)
{
    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(peers[i].name, added->name) == 0) {
            return "a node is named twice";
        }
        if (strcmp(peers[i].address, added->address) == 0) {
            return "two nodes have the same address";
        }
    }
    return NULL;
}

static enum rk_status set_cluster(const char *text, struct options *options, char *why,
                                  size_t why_size)
{
    struct options_peer peers[OPTIONS_CLUSTER_MAX];
    uint32_t count = 0;

    for (const char *at = text; at != NULL; count++) {
        const size_t size = strcspn(at, ",");
        if (count > 0 && *skip_blanks(at) == '\0') {
            break; /* a comma at the end */
        }
        if (count == OPTIONS_CLUSTER_MAX) {
            snprintf(why, why_size, "more than %d nodes", (int)OPTIONS_CLUSTER_MAX);
            return RK_INVALID;
        }
        if (!peer_parse(at, size, &peers[count])) {
            snprintf(why, why_size,
                     "not a list of node names and peer addresses; "
                     "allowed: n1=host:port,n2=host:port,...");
            return RK_INVALID;
        }
        const char *conflict = peer_conflict(peers, count, &peers[count]);
        if (conflict != NULL) {
            snprintf(why, why_size, "%s (%s=%s)", conflict, peers[count].name,
                     peers[count].address);
            return RK_INVALID;
        }
        at = at[size] == ',' ? at + size + 1 : NULL;
    }
    memcpy(options->initial_cluster, peers, count * sizeof(peers[0]));
    options->initial_cluster_count = count;
    return RK_OK;
}

static enum rk_status set_networks(const struct options_row *row, const char *text,
                                   struct options *options)
{
    struct rk_networks networks = {0}; /* a reload compares the unused entries too */

    if (!rk_networks_parse(text, &networks)) {
        return RK_INVALID;
    }
    memcpy((char *)options + row->offset, &networks, sizeof(networks));
    return RK_OK;
}

/* An IPv6 address needs brackets only if it has a port. */
static bool dns_server_parse(struct rk_bytes text, struct rk_ip_port *ret)
{
    enum { DNS_PORT = 53 };
    struct rk_authority authority;

    ret->port = DNS_PORT;
    if (rk_ip_parse((const char *)text.data, text.size, ret->address)) {
        return true;
    }
    if (!rk_authority_parse(text, &authority)) {
        return false;
    }
    ret->port = authority.port != 0 ? authority.port : DNS_PORT;
    return rk_ip_parse((const char *)authority.host.data, authority.host.size, ret->address);
}

static enum rk_status set_dns_servers(const struct options_row *row, const char *text,
                                      struct options *options)
{
    struct rk_ip_ports servers = {.count = 0};
    struct rk_bytes item;

    for (const char *rest = text; rk_setting_list_next(&rest, &item); servers.count++) {
        if (servers.count == RK_IP_PORTS_MAX ||
            !dns_server_parse(item, &servers.items[servers.count])) {
            return RK_INVALID;
        }
    }
    memcpy((char *)options + row->offset, &servers, sizeof(servers));
    return RK_OK;
}

static enum rk_status set_origins_or_hosts(const struct options_row *row, const char *text,
                                           struct options *options)
{
    const size_t size = strlen(text);
    struct rk_origin origin;
    struct rk_authority host;
    struct rk_bytes item;

    for (const char *rest = text; rk_setting_list_next(&rest, &item);) {
        const bool is_valid = row->kind == OPTIONS_ORIGINS
                                  ? rk_origin_parse(item, &origin)
                                  : rk_authority_parse(item, &host) && host.port == 0;
        if (!is_valid) {
            return RK_INVALID;
        }
    }
    if (size >= OPTIONS_LIST_SIZE) {
        return RK_INVALID;
    }
    memcpy((char *)options + row->offset, text, size + 1);
    return RK_OK;
}

static enum rk_status parse_duration_ms(const char *text, uint64_t *ret)
{
    enum { NS_PER_MS = 1000000 };
    int64_t ns = 0;
    const enum rk_status status = rk_typed_duration(text, &ns);

    if (status != RK_OK || ns < 0 || ns % NS_PER_MS != 0) {
        return RK_INVALID;
    }
    *ret = (uint64_t)ns / NS_PER_MS;
    return RK_OK;
}

static enum rk_status parse_percent(const char *text, uint64_t *ret)
{
    char number[8];
    const size_t size = strlen(text);

    if (size < 2 || text[size - 1] != '%' ||
        !copy_trimmed(text, size - 1, number, sizeof(number))) {
        return RK_INVALID;
    }
    return rk_parse_u64(number, ret);
}

static enum rk_status parse_word(const char *words, const char *text, uint64_t *ret)
{
    const size_t size = strlen(text);
    uint64_t position = 0;

    for (const char *at = words; at != NULL; position++) {
        const size_t word_size = strcspn(at, "|");
        if (word_size == size && strncasecmp(at, text, size) == 0) {
            *ret = position;
            return RK_OK;
        }
        at = at[word_size] == '|' ? at + word_size + 1 : NULL;
    }
    return RK_INVALID;
}

static enum rk_status number_parse(const struct options_row *row, const char *text, uint64_t *ret)
{
    switch (row->kind) {
    case OPTIONS_DURATION:
    case OPTIONS_TIME:
        return parse_duration_ms(text, ret);
    case OPTIONS_SIZE:
        return rk_typed_size(text, ret);
    case OPTIONS_PERCENT:
        return parse_percent(text, ret);
    case OPTIONS_CHOICE:
    case OPTIONS_SWITCH:
        return parse_word(row->words, text, ret);
    case OPTIONS_COUNT:
    case OPTIONS_NAME:
    case OPTIONS_SECRET:
    case OPTIONS_PATH:
    case OPTIONS_ADDRESS:
    case OPTIONS_CLUSTER:
    case OPTIONS_NETWORKS:
    case OPTIONS_DNS_SERVERS:
    case OPTIONS_ORIGINS:
    case OPTIONS_HOSTS:
        break;
    }
    return rk_parse_u64(text, ret);
}

static enum rk_status set_number(const struct options_row *row, const char *text,
                                 struct options *options)
{
    uint64_t value = 0;

    if (number_parse(row, text, &value) != RK_OK) {
        return RK_INVALID;
    }
    if (row->words == NULL && (value < row->min || value > row->max)) {
        return RK_INVALID;
    }
    if (row->kind == OPTIONS_SWITCH) {
        const bool is_on = value != 0;
        memcpy((char *)options + row->offset, &is_on, sizeof(is_on));
    } else if (row->max > UINT32_MAX) {
        memcpy((char *)options + row->offset, &value, sizeof(value));
    } else {
        const uint32_t narrow = (uint32_t)value;
        memcpy((char *)options + row->offset, &narrow, sizeof(narrow));
    }
    return RK_OK;
}

static void say_allowed(const struct options_row *row, const char *text, char *why, size_t why_size)
{
    const unsigned long long min = row->min;
    const unsigned long long max = row->max;

    switch (row->kind) {
    case OPTIONS_NAME:
        snprintf(why, why_size, "not a name; allowed: 1 to %d of A-Z a-z 0-9 . _ -",
                 (int)RK_NODE_NAME_SIZE_MAX);
        break;
    case OPTIONS_SECRET:
        snprintf(why, why_size, "invalid token; allowed: the SecretID of a token");
        break;
    case OPTIONS_PATH:
        snprintf(why, why_size, "not a path; allowed: 1 to %d bytes", (int)OPTIONS_PATH_SIZE - 1);
        break;
    case OPTIONS_ADDRESS:
        snprintf(why, why_size, "not an address; allowed: host:port, port 1 to 65535");
        break;
    case OPTIONS_DURATION:
    case OPTIONS_TIME:
        snprintf(why, why_size,
                 "%s; allowed: %llums to %llums, whole milliseconds, as in 400ms or 10s",
                 rk_typed_lacks_unit(text) ? "a duration without its unit (ms, s, m or h)"
                                           : "not a duration in range",
                 min, max);
        break;
    case OPTIONS_SIZE:
        snprintf(why, why_size,
                 "not a size in range; allowed: %llu to %llu bytes, as in 4096, 4KiB or 8MiB", min,
                 max);
        break;
    case OPTIONS_PERCENT:
        snprintf(why, why_size, "not a percentage in range; allowed: %llu%% to %llu%%", min, max);
        break;
    case OPTIONS_CHOICE:
    case OPTIONS_SWITCH:
        snprintf(why, why_size, "no such choice; allowed: %s", row->words);
        break;
    case OPTIONS_NETWORKS:
        snprintf(why, why_size,
                 "not a list of networks; allowed: up to %d such as 10.0.0.1,10.1.0.0/16,fd00::/8",
                 (int)RK_NETWORKS_MAX);
        break;
    case OPTIONS_DNS_SERVERS:
        snprintf(why, why_size,
                 "not a list of IP addresses; allowed: up to %d such as 10.0.0.2,[fd00::2]:5353",
                 (int)RK_IP_PORTS_MAX);
        break;
    case OPTIONS_ORIGINS:
        snprintf(why, why_size,
                 "not a list of origins; allowed: up to %d bytes such as "
                 "https://a.example,http://b.example:8080",
                 (int)OPTIONS_LIST_SIZE - 1);
        break;
    case OPTIONS_HOSTS:
        snprintf(why, why_size,
                 "not a list of host names without ports; allowed: up to %d bytes such as "
                 "a.example,b.example",
                 (int)OPTIONS_LIST_SIZE - 1);
        break;
    case OPTIONS_COUNT:
    case OPTIONS_CLUSTER:
        snprintf(why, why_size, "not a number in range; allowed: %llu to %llu", min, max);
        break;
    }
}

enum rk_status options_row_set(const struct options_row *row, const char *text,
                               struct options *options, char *why, size_t why_size)
{
    char value[OPTIONS_LINE_SIZE_MAX];
    enum rk_status status = RK_OK;

    if (!copy_trimmed(text, strlen(text), value, sizeof(value))) {
        snprintf(why, why_size, "too long; allowed: %d bytes", (int)sizeof(value) - 1);
        return RK_INVALID;
    }
    if (!quotes_take_off(value)) {
        snprintf(why, why_size, "unmatched quote");
        return RK_INVALID;
    }
    /* No value but a path may hold a '#' behind a blank: it is a comment, which files of variables keep,
     * or which somebody put in quotes with the value. */
    if (row->kind != OPTIONS_PATH) {
        options_cut_comment(value);
        options_trim(value);
    }
    if (row->kind == OPTIONS_CLUSTER) {
        return set_cluster(value, options, why, why_size);
    }
    if (row->kind == OPTIONS_NETWORKS) {
        status = set_networks(row, value, options);
    } else if (row->kind == OPTIONS_DNS_SERVERS) {
        status = set_dns_servers(row, value, options);
    } else if (row->kind == OPTIONS_ORIGINS || row->kind == OPTIONS_HOSTS) {
        status = set_origins_or_hosts(row, value, options);
    } else if (row->kind == OPTIONS_NAME || row->kind == OPTIONS_PATH ||
               row->kind == OPTIONS_SECRET || row->kind == OPTIONS_ADDRESS) {
        status = set_text(row, value, options);
    } else {
        status = set_number(row, value, options);
    }
    if (status == RK_OK) {
        return RK_OK;
    }
    uint64_t count = 0;
    if (row->below_min != NULL && rk_parse_u64(value, &count) == RK_OK && count < row->min) {
        snprintf(why, why_size, "this version needs at least %llu; %s",
                 (unsigned long long)row->min, row->below_min);
    } else {
        say_allowed(row, value, why, why_size);
    }
    return RK_INVALID;
}
