/* lookup_nodes.c -- the records of catalog nodes, of reverse names and of the zone's name servers. */
#include "base/ascii.h"
#include "dns/lookup.h"

enum {
    NAME_SERVERS_MAX = 3,
    TEXT_SIZE_MAX = 2048, /* TXT record data; the largest metadata fits, with all escapes */
};

/* ---- metadata ---- */

/* The data of a TXT record: strings of at most 255 bytes, each after its size. */
struct text {
    uint8_t bytes[TEXT_SIZE_MAX];
    uint32_t size;
    uint32_t last; /* the offset of the last string's size */
    bool is_too_long;
};

static void text_put(struct text *text, uint8_t byte)
{
    if (text->size + 2 > sizeof(text->bytes)) {
        text->is_too_long = true;
        return;
    }
    if (text->bytes[text->last] == UINT8_MAX) {
        text->last = text->size++;
    }
    text->bytes[text->last]++;
    text->bytes[text->size++] = byte;
}

/* Puts a backquote before each of the `special` characters (RFC 1464). */
static void text_put_quoted(struct text *text, struct rk_bytes bytes, const char *special)
{
    for (uint32_t i = 0; i < bytes.size; i++) {
        if (bytes.data[i] != 0 && strchr(special, bytes.data[i]) != NULL) {
            text_put(text, '`');
        }
        text_put(text, bytes.data[i]);
    }
}

/* Consul's convention: the value of such a key is the complete text. */
static bool is_verbatim(struct rk_bytes key)
{
    const struct rk_bytes prefix = DNS_TEXT("rfc1035-");
    uint32_t i = 0;

    while (i < key.size && i < prefix.size && rk_ascii_lower(key.data[i]) == prefix.data[i]) {
        i++;
    }
    return i == prefix.size;
}

static void add_meta(struct dns_lookup *lookup, enum dns_section section, struct rk_bytes meta)
{
    const struct dns_catalog *catalog = lookup->resolver->catalog;
    struct rk_bytes key;
    struct rk_bytes value;

    while (!lookup->answer.is_full && catalog->next_text(&meta, &key) &&
           catalog->next_text(&meta, &value)) {
        struct text text = {.size = 1};
        if (!is_verbatim(key)) {
            text_put_quoted(&text, key, "`=");
            text_put(&text, '=');
        }
        text_put_quoted(&text, value, is_verbatim(key) ? "" : "`");
        if (!text.is_too_long) {
            (void)dns_answer_add_bytes(&lookup->answer, section, lookup->owner, DNS_TXT,
                                       lookup->ttl_s,
                                       (struct rk_bytes){.data = text.bytes, .size = text.size});
        }
    }
}

/* ---- nodes ---- */

/* Returns the name in the response, or nothing if it is invalid or did not fit. */
static struct rk_bytes add_name(struct dns_lookup *lookup, enum dns_type type,
                                const struct dns_data *name)
{
    if (name->is_bad || name->size > DNS_NAME_SIZE_MAX) {
        return (struct rk_bytes){.data = NULL, .size = 0};
    }
    return dns_lookup_add(lookup, type, (struct rk_bytes){.data = name->bytes, .size = name->size});
}

/* Returns whether the node has a requested address of this type. */
static bool add_address(struct dns_lookup *lookup, const struct dns_node *node,
                        const struct dns_address *primary, enum dns_type type)
{
    const struct dns_address address = dns_address_choose(primary, node->tagged, type);

    if (address.type != type || !dns_lookup_wants(lookup, type)) {
        return false;
    }
    (void)dns_lookup_add(lookup, type, dns_address_data(&address));
    return true;
}

enum dns_code dns_lookup_node(struct dns_lookup *lookup, const char *name)
{
    const struct dns_catalog *catalog = lookup->resolver->catalog;
    struct dns_node node;

    if (!catalog->node(catalog->context, rk_bytes_of(name), &node)) {
        return DNS_NO_NAME;
    }
    if (lookup->type == DNS_TXT) {
        add_meta(lookup, DNS_ANSWERS, node.meta);
        return DNS_NO_ERROR;
    }
    const struct dns_address primary = dns_address_parse(node.address);
    const bool has_ipv4 = add_address(lookup, &node, &primary, DNS_A);
    const bool has_address = add_address(lookup, &node, &primary, DNS_AAAA) || has_ipv4;
    if (!has_address && primary.type == DNS_CNAME) {
        struct dns_data alias = {.size = 0};
        dns_data_name(&alias, node.address);
        lookup->alias = add_name(lookup, DNS_CNAME, &alias);
    } else if (dns_lookup_wants(lookup, DNS_TXT)) {
        add_meta(lookup, DNS_ANSWERS, node.meta);
    } else if (has_address && lookup->section == DNS_ANSWERS) {
        add_meta(lookup, DNS_ADDITIONAL, node.meta);
    }
    return DNS_NO_ERROR;
}

/* Adds a record that points to NAME.KEYWORD.DATACENTER.consul. */
static struct rk_bytes add_zone_name(struct dns_lookup *lookup, enum dns_type type,
                                     struct rk_bytes name, const char *keyword)
{
    struct dns_data data = {.size = 0};

    dns_data_name(&data, name);
    data.size--; /* drop the root label, since more labels follow */
    dns_data_label(&data, rk_bytes_of(keyword));
    dns_data_label(&data, rk_bytes_of(lookup->resolver->catalog->datacenter));
    dns_data_name(&data, DNS_TEXT("consul"));
    return add_name(lookup, type, &data);
}

enum dns_code dns_lookup_reverse(struct dns_lookup *lookup, const char *address)
{
    const struct dns_catalog *catalog = lookup->resolver->catalog;
    const struct dns_owner owner = catalog->owner_of(catalog->context, rk_bytes_of(address));

    if (owner.kind == DNS_OWNER_NONE || owner.kind == DNS_OWNER_UNKNOWN) {
        return owner.kind == DNS_OWNER_NONE ? DNS_NO_NAME : DNS_FAILED;
    }
    if (dns_lookup_wants(lookup, DNS_PTR)) {
        (void)add_zone_name(lookup, DNS_PTR, owner.name,
                            owner.kind == DNS_OWNER_NODE ? "node" : "service");
    }
    return DNS_NO_ERROR;
}

void dns_lookup_name_servers(struct dns_lookup *lookup)
{
    const struct dns_catalog *catalog = lookup->resolver->catalog;
    struct dns_node member = {.name = {.size = 0}};
    uint32_t count = 0;

    while (count < NAME_SERVERS_MAX &&
           catalog->member_after(catalog->context, member.name, &member)) {
        const struct rk_bytes name = add_zone_name(lookup, DNS_NS, member.name, "node");
        dns_lookup_note_target(lookup, name);
        count += name.size > 0;
    }
    /* A zone needs an NS record, even if the DNS token may not see the members. */
    if (count == 0) {
        (void)dns_lookup_add(lookup, DNS_NS, DNS_TEXT("\2ns\6consul\0"));
    }
}
