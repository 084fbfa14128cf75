#include "cli/setup/invitation.h"

#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/heap.h"
#include "base/limits.h"
#include "base/text/slice.h"
#include "cli/input.h"
#include "cli/reply.h"
#include "cli/security/certificate.h"
#include "statemachine/apps/apps.h"

enum { SIZE_MAX_BYTES = 1 << 20, HEAD_SIZE = 64 };

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define MAGIC        "raftkv-invitation "
#define VERSION_1    MAGIC "1 "
#define VERSION_2    MAGIC "2 "
#define VERSION_3    MAGIC "3 "
#define VERSION_4    MAGIC "4 "

static bool consists_of(const char *text, const char *allowed)
{
    return text[0] != '\0' && text[strspn(text, allowed)] == '\0';
}

bool invitation_is_name(const char *text)
{
    return consists_of(text, ALPHANUMERIC "._-") && text[0] != '.' &&
           strlen(text) <= RK_NODE_NAME_SIZE_MAX;
}

bool invitation_is_host(const char *text)
{
    uint8_t address[RK_IP_SIZE];

    if (rk_ip_parse(text, strlen(text), address)) {
        return !consists_of(text, "0.:"); /* nobody can connect to a wildcard address */
    }
    return certificate_is_host(text) && text[0] != '*' && !consists_of(text, "0123456789.");
}

/* Machines without a name go by their addresses, which the prefix must not cover. */
bool invitation_is_host_prefix(const char *text)
{
    return invitation_is_name(text) && !consists_of(text, "0123456789.");
}

/* The name becomes a path below apps/, and must not name a hidden folder. */
bool invitation_is_app(const char *text)
{
    return sm_app_name_is_valid(rk_bytes_of(text)) && text[0] != '.' && strstr(text, "/.") == NULL;
}

static bool is_address(const char *text)
{
    return consists_of(text, ALPHANUMERIC "._-[]:") && strlen(text) < INVITATION_ADDRESS_SIZE;
}

static bool is_address_list(const char *text)
{
    struct nodes nodes;

    return consists_of(text, ALPHANUMERIC "._-[]:,") && nodes_parse(text, true, &nodes) == RK_OK;
}

static bool is_grants(const char *text)
{
    return consists_of(text, ALPHANUMERIC "_-/= ") && strlen(text) < INVITATION_GRANTS_SIZE;
}

static bool is_token(const char *text)
{
    return credentials_is_token(rk_bytes_of(text));
}

static bool is_certificates(const char *text)
{
    return certificate_is_trusted(rk_bytes_of(text), rk_bytes_of(text));
}

enum {
    MEMBER = 1 << INVITATION_FOR_MEMBER,
    RENEWAL = 1 << INVITATION_FOR_RENEWAL,
    APP = 1 << INVITATION_FOR_APP,
    SERVICES = 1 << INVITATION_FOR_SERVICES,
    BOTH = SERVICES << 1, /* services and an app */
};

static const struct {
    const char *name;
    unsigned required_for;
    bool (*is_valid)(const char *text); /* NULL: checked below, or by raftkvd --check-config */
} fields[INVITATION_FIELDS_COUNT] = {
    [INVITATION_APP_TOKEN] = {"AppToken", BOTH, is_token},
    [INVITATION_LOCAL_CHECKS] = {"LocalChecks", 0, NULL},
    [INVITATION_HOST_PREFIX] = {"HostPrefix", 0, invitation_is_host_prefix},
    [INVITATION_CA] = {"CA", MEMBER | RENEWAL | APP | SERVICES, is_certificates},
    [INVITATION_ADDRESSES] = {"Addresses", MEMBER | APP | SERVICES, is_address_list},
    [INVITATION_NAME] = {"Name", MEMBER | RENEWAL, invitation_is_name},
    [INVITATION_HOST] = {"Host", MEMBER | RENEWAL, invitation_is_host},
    [INVITATION_CERTIFICATE] = {"Certificate", MEMBER | RENEWAL, NULL},
    [INVITATION_JOIN] = {"Join", MEMBER, is_address},
    [INVITATION_ENCRYPTION_KEYS] = {"EncryptionKeys", MEMBER, NULL},
    [INVITATION_SETTINGS] = {"Settings", MEMBER, NULL},
    [INVITATION_DNS_TOKEN] = {"DNSToken", 0, is_token},
    [INVITATION_TOKEN] = {"Token", MEMBER | APP | SERVICES, is_token},
    [INVITATION_APP] = {"App", APP, invitation_is_app},
    [INVITATION_GRANTS] = {"Grants", SERVICES, is_grants},
    [INVITATION_APP_DIGEST] = {"AppDigest", 0, NULL},
    [INVITATION_SERVICES_DIGEST] = {"ServicesDigest", 0, NULL},
};

enum invitation_kind invitation_kind(const struct invitation *invitation)
{
    if (invitation->fields[INVITATION_GRANTS] != NULL) {
        return INVITATION_FOR_SERVICES;
    }
    if (invitation->fields[INVITATION_APP] != NULL) {
        return INVITATION_FOR_APP;
    }
    return invitation->fields[INVITATION_TOKEN] != NULL ? INVITATION_FOR_MEMBER
                                                        : INVITATION_FOR_RENEWAL;
}

void invitation_set(struct invitation *invitation, enum invitation_field field,
                    struct rk_bytes value)
{
    rk_heap_free(invitation->fields[field]);
    invitation->fields[field] = rk_heap_zalloc((size_t)value.size + 1, 1);
    rk_bytes_copy(invitation->fields[field], value);
}

void invitation_done(struct invitation *invitation)
{
    for (size_t i = 0; i < INVITATION_FIELDS_COUNT; i++) {
        rk_heap_free(invitation->fields[i]);
    }
}

void invitation_address(const char *host, const char *port, char ret[INVITATION_ADDRESS_SIZE])
{
    const bool is_ipv6 = strchr(host, ':') != NULL;

    (void)snprintf(ret, INVITATION_ADDRESS_SIZE, "%s%s%s:%s", is_ipv6 ? "[" : "", host,
                   is_ipv6 ? "]" : "", port);
}

static bool validate(const struct cli *cli, const struct invitation *invitation)
{
    const unsigned kind = 1U << invitation_kind(invitation);
    const unsigned both = kind == SERVICES && invitation->fields[INVITATION_APP] != NULL ? BOTH : 0;
    const char *certificate = invitation->fields[INVITATION_CERTIFICATE];

    for (size_t i = 0; i < INVITATION_FIELDS_COUNT; i++) {
        const char *value = invitation->fields[i];
        if (value == NULL ? (fields[i].required_for & (kind | both)) != 0
                          : fields[i].is_valid != NULL && !fields[i].is_valid(value)) {
            cli_note(cli, "the invitation's field %s is missing or invalid", fields[i].name);
            return false;
        }
    }
    const char *fault = kind == APP || kind == SERVICES
                            ? NULL
                            : certificate_check_node(rk_bytes_of(certificate),
                                                     rk_bytes_of(invitation->fields[INVITATION_CA]),
                                                     invitation->fields[INVITATION_HOST]);
    if (fault != NULL) {
        cli_note(cli, "the invitation's certificate %s", fault);
    }
    return fault == NULL;
}

static bool begins_with(struct rk_bytes text, const char *prefix)
{
    return text.size >= strlen(prefix) && memcmp(text.data, prefix, strlen(prefix)) == 0;
}

/* The format number is the lowest that has all fields of the invitation. */
static const char *version_of(struct rk_bytes body)
{
    if (begins_with(body, "{\"AppToken\"")) {
        return VERSION_4;
    }
    if (begins_with(body, "{\"LocalChecks\"")) {
        return VERSION_3;
    }
    return begins_with(body, "{\"HostPrefix\"") ? VERSION_2 : VERSION_1;
}

static void head_format(struct rk_bytes body, char ret[HEAD_SIZE])
{
    (void)snprintf(ret, HEAD_SIZE, "%s%08x\n", version_of(body),
                   rk_crc32c(0, body.data, body.size));
}

bool invitation_write(const struct cli *cli, const struct invitation *invitation)
{
    char head[HEAD_SIZE];

    if (!validate(cli, invitation)) {
        return false;
    }
    json_t *object = json_object();
    for (size_t i = 0; i < INVITATION_FIELDS_COUNT; i++) {
        if (invitation->fields[i] != NULL) {
            (void)json_object_set_new(object, fields[i].name, json_string(invitation->fields[i]));
        }
    }
    char *body = json_dumps(object, JSON_COMPACT);
    head_format(rk_bytes_of(body), head);
    fprintf(cli->out, "%s%s\n", head, body);
    free(body);
    json_decref(object);
    return true;
}

/* Returns an error message, or NULL. */
static const char *decode(struct rk_bytes text, struct invitation *ret)
{
    const uint32_t head_size = sizeof(VERSION_1 "12345678\n") - 1;
    char head[HEAD_SIZE];

    if (text.size == 0) {
        return "standard input is empty; check the errors of `raftkv cluster invite`";
    }
    if (!begins_with(text, MAGIC)) {
        return "standard input is not an invitation from `raftkv cluster invite`";
    }
    const uint32_t skipped = text.size < head_size ? text.size : head_size;
    const struct rk_bytes body = {.data = text.data + skipped, .size = text.size - skipped};
    if (body.size > 0 && !begins_with(text, version_of(body))) {
        return "the invitation has a newer format; upgrade raftkv on this machine";
    }
    head_format(body, head);
    json_t *object =
        begins_with(text, head) ? json_loadb((const char *)body.data, body.size, 0, NULL) : NULL;
    if (object == NULL) {
        return "the invitation is truncated or corrupt; create a new one";
    }
    for (enum invitation_field i = 0; i < INVITATION_FIELDS_COUNT; i++) {
        if (json_is_string(json_object_get(object, fields[i].name))) {
            invitation_set(ret, i, reply_bytes(object, fields[i].name));
        }
    }
    json_decref(object);
    return NULL;
}

bool invitation_read(const struct cli *cli, struct invitation *ret)
{
    struct rk_buf text;

    rk_buf_init(&text, SIZE_MAX_BYTES);
    const bool is_read = input_read_text(cli, cli->what, "-", &text) == RK_OK;
    const char *fault = is_read ? decode(text_trim(rk_buf_bytes(&text)), ret) : NULL;
    rk_buf_done(&text);
    if (fault != NULL) {
        cli_note(cli, "%s", fault);
    }
    return is_read && fault == NULL && validate(cli, ret);
}
