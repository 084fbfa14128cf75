#include "backup/consul_record.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/buf.h"
#include "base/equal.h"
#include "base/heap.h"
#include "base/text/parse.h"
#include "base/time_units.h"
#include "base/utf8.h"

/* How the API's form of a member differs from the stored form. */
enum form {
    PLAIN,
    HIDDEN,
    OPTIONAL, /* omitted if empty */
    LIST,     /* [] instead of null */
    BASE64,
    TIME,     /* omitted if nil */
    DURATION, /* nanoseconds as text; omitted if 0 */
};

/* A list of rules ends with a rule without a name, which applies to all other members. */
struct rule {
    const char *name;
    enum form form;
    const struct rule *members; /* rules for this object, or for the objects in this list */
};

/* clang-format off */
static const struct rule plain[] = {{NULL, PLAIN, plain}};
static const struct rule optional[] = {{NULL, OPTIONAL, plain}};
static const struct rule node[] = {
    {"Service", HIDDEN, plain}, {"Check", HIDDEN, plain}, {"Checks", HIDDEN, plain},
    {"SkipNodeUpdate", HIDDEN, plain}, {"Token", HIDDEN, plain}, {"PeerName", OPTIONAL, plain},
    {"Locality", OPTIONAL, plain}, {NULL, PLAIN, plain}};
static const struct rule proxy[] = {
    {"MeshGateway", PLAIN, optional}, {"Expose", PLAIN, optional}, {NULL, OPTIONAL, plain}};
static const struct rule service[] = {
    {"Kind", OPTIONAL, plain}, {"Tags", LIST, plain}, {"TaggedAddresses", OPTIONAL, plain},
    {"Proxy", PLAIN, proxy}, {"Connect", PLAIN, optional}, {"SocketPath", OPTIONAL, plain},
    {"Locality", OPTIONAL, plain}, {"LocallyRegisteredAsSidecar", HIDDEN, plain}, {NULL, PLAIN, plain}};
static const struct rule definition[] = {
    {"Interval", DURATION, plain}, {"Timeout", DURATION, plain},
    {"DeregisterCriticalServiceAfter", DURATION, plain}, {NULL, OPTIONAL, plain}};
static const struct rule check[] = {
    {"ServiceTags", LIST, plain}, {"Definition", PLAIN, definition}, {"PeerName", OPTIONAL, plain},
    {NULL, PLAIN, plain}};
static const struct rule session[] = {{"Checks", OPTIONAL, plain}, {NULL, PLAIN, plain}};
static const struct rule acl[] = {
    {"Hash", BASE64, plain}, {"CreateTime", TIME, plain}, {"ExpirationTime", TIME, plain},
    {"ExpirationTTL", DURATION, plain}, {"Type", HIDDEN, plain}, {"Rules", OPTIONAL, plain},
    {"Policies", OPTIONAL, plain}, {"Roles", OPTIONAL, plain}, {"AuthMethod", OPTIONAL, plain},
    {"ServiceIdentities", OPTIONAL, optional}, {"NodeIdentities", OPTIONAL, plain},
    {"TemplatedPolicies", OPTIONAL, optional}, {NULL, PLAIN, plain}};
static const struct rule policy[] = {
    {"Hash", BASE64, plain}, {"Syntax", HIDDEN, plain}, {"Datacenters", OPTIONAL, plain},
    {NULL, PLAIN, plain}};
static const struct rule binding_rule[] = {{"BindVars", OPTIONAL, plain}, {NULL, PLAIN, plain}};
static const struct rule auth_method[] = {
    {"MaxTokenTTL", DURATION, plain}, {"DisplayName", OPTIONAL, plain},
    {"TokenLocality", OPTIONAL, plain}, {NULL, PLAIN, plain}};
/* clang-format on */

enum { TEXT_SIZE = 64 };

static const int64_t year_1_s = -62135596800;     /* the epoch of Go's time.Time */
static const int64_t year_10000_s = 253402300800; /* first time that RFC 3339 cannot express */

/* Consul writes text and bytes alike as strings. Newer encoders can also write the bin type. */
static bool bytes_of(const msgpack_object *value, struct rk_bytes *ret)
{
    if (value->type == MSGPACK_OBJECT_STR) {
        *ret = (struct rk_bytes){(const uint8_t *)value->via.str.ptr, value->via.str.size};
    } else if (value->type == MSGPACK_OBJECT_BIN) {
        *ret = (struct rk_bytes){(const uint8_t *)value->via.bin.ptr, value->via.bin.size};
    }
    return value->type == MSGPACK_OBJECT_STR || value->type == MSGPACK_OBJECT_BIN;
}

static bool string_equals(const msgpack_object *value, const char *text)
{
    struct rk_bytes bytes;

    return bytes_of(value, &bytes) && rk_bytes_equal_text(bytes, text);
}

const msgpack_object *consul_record_member(const msgpack_object *map, const char *name)
{
    for (uint32_t i = 0; map->type == MSGPACK_OBJECT_MAP && i < map->via.map.size; i++) {
        const msgpack_object_kv *member = &map->via.map.ptr[i];
        if (string_equals(&member->key, name)) {
            return member->val.type == MSGPACK_OBJECT_NIL ? NULL : &member->val;
        }
    }
    return NULL;
}

bool consul_record_key(const msgpack_object *record, struct consul_key *ret)
{
    const msgpack_object *key = consul_record_member(record, "Key");
    const msgpack_object *value = consul_record_member(record, "Value");
    const msgpack_object *flags = consul_record_member(record, "Flags");
    const msgpack_object *holder = consul_record_member(record, "Session");
    const msgpack_object *namespace = consul_record_member(record, "Namespace");
    const msgpack_object *partition = consul_record_member(record, "Partition");
    struct rk_bytes holder_id = {.size = 0};

    *ret = (struct consul_key){.flags = 0};
    if (key == NULL || !bytes_of(key, &ret->key) ||
        (value != NULL && !bytes_of(value, &ret->value)) ||
        (flags != NULL && flags->type != MSGPACK_OBJECT_POSITIVE_INTEGER) ||
        (namespace != NULL && !bytes_of(namespace, &ret->namespace)) ||
        (partition != NULL && !bytes_of(partition, &ret->partition)) ||
        (holder != NULL && !bytes_of(holder, &holder_id))) {
        return false;
    }
    ret->flags = flags != NULL ? flags->via.u64 : 0;
    ret->is_locked = holder_id.size > 0;
    return true;
}

/* ---- values ---- */

static json_t *created(json_t *value)
{
    if (value == NULL) {
        rk_heap_exhausted("JSON");
    }
    return value;
}

/* Converts the buffer to a string and frees it. */
static json_t *string_take(struct rk_buf *buf)
{
    json_t *string = created(json_stringn(buf->size > 0 ? (const char *)buf->data : "", buf->size));

    rk_buf_done(buf);
    return string;
}

static json_t *text_convert(struct rk_bytes bytes)
{
    struct rk_buf text;

    rk_buf_init(&text, SIZE_MAX);
    for (uint32_t i = 0; i < bytes.size;) {
        const uint32_t size = rk_utf8_size(bytes.data + i, bytes.size - i);
        if (size > 0) {
            rk_buf_append(&text, bytes.data + i, size);
        } else {
            rk_buf_append_text(&text, "\xef\xbf\xbd");
        }
        i += size > 0 ? size : 1;
    }
    return string_take(&text);
}

static json_t *base64_convert(const msgpack_object *value)
{
    struct rk_bytes bytes;
    struct rk_buf text;

    if (!bytes_of(value, &bytes)) {
        return json_null();
    }
    rk_buf_init(&text, SIZE_MAX);
    rk_base64_encode(bytes, &text);
    return string_take(&text);
}

static json_t *duration_convert(uint64_t duration_ns)
{
    struct rk_buf text;

    rk_buf_init(&text, TEXT_SIZE);
    rk_duration_append_ns(duration_ns, &text);
    return string_take(&text);
}

static uint64_t big_endian(const uint8_t *data, size_t size)
{
    uint64_t number = 0;

    for (size_t i = 0; i < size; i++) {
        number = number << 8 | data[i];
    }
    return number;
}

/* Consul writes Go's binary form of a time, which has 15 bytes, or 16 in its version 2. Newer
 * encoders write a MessagePack timestamp of 4, 8 or 12 bytes, as an extension or as a string. */
static bool time_decode(const msgpack_object *value, int64_t *ret_s, uint64_t *ret_ns)
{
    struct rk_bytes bytes = {.size = 0};

    if (!bytes_of(value, &bytes) && value->type == MSGPACK_OBJECT_EXT &&
        value->via.ext.type == -1) {
        bytes = (struct rk_bytes){(const uint8_t *)value->via.ext.ptr, value->via.ext.size};
    }
    if (bytes.size == 4 || bytes.size == 8) {
        const uint64_t both = big_endian(bytes.data, bytes.size);
        *ret_s = (int64_t)(both & ((UINT64_C(1) << 34) - 1));
        *ret_ns = both >> 34;
    } else if (bytes.size == 12) {
        *ret_ns = big_endian(bytes.data, 4);
        *ret_s = (int64_t)big_endian(bytes.data + 4, 8);
    } else if ((bytes.size == 15 || bytes.size == 16) && bytes.data[0] == bytes.size - 14) {
        *ret_s = (int64_t)(big_endian(bytes.data + 1, 8) + (uint64_t)year_1_s);
        *ret_ns = big_endian(bytes.data + 9, 4);
    } else {
        return false;
    }
    return *ret_s >= year_1_s && *ret_s < year_10000_s && *ret_ns < NS_PER_S;
}

/* Returns NULL if the value is not a time. */
static json_t *time_convert(const msgpack_object *value)
{
    int64_t seconds = 0;
    uint64_t nanoseconds = 0;
    struct tm utc;
    char fraction[TEXT_SIZE];

    if (!time_decode(value, &seconds, &nanoseconds) ||
        gmtime_r(&(time_t){(time_t)seconds}, &utc) == NULL) {
        return NULL;
    }
    int size = snprintf(fraction, sizeof(fraction), ".%09" PRIu64, nanoseconds);
    while (size > 0 && (fraction[size - 1] == '0' || fraction[size - 1] == '.')) {
        size--;
    }
    return created(json_sprintf("%04d-%02d-%02dT%02d:%02d:%02d%.*sZ", utc.tm_year + 1900,
                                utc.tm_mon + 1, utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec,
                                size, fraction));
}

static bool is_empty(const msgpack_object *value)
{
    struct rk_bytes bytes;

    return value->type == MSGPACK_OBJECT_NIL || (bytes_of(value, &bytes) && bytes.size == 0) ||
           (value->type == MSGPACK_OBJECT_BOOLEAN && !value->via.boolean) ||
           (value->type == MSGPACK_OBJECT_POSITIVE_INTEGER && value->via.u64 == 0) ||
           (value->type == MSGPACK_OBJECT_ARRAY && value->via.array.size == 0) ||
           (value->type == MSGPACK_OBJECT_MAP && value->via.map.size == 0);
}

/* ---- objects ---- */

/* The msgpack library limits the depth of a value, and therefore of this recursion, to 32. */
/* NOLINTBEGIN(misc-no-recursion) */
static json_t *convert(const msgpack_object *value, const struct rule *rules);

static json_t *member_convert(const msgpack_object *value, const struct rule *rule)
{
    if (rule->form == TIME) {
        return time_convert(value);
    }
    if (rule->form == BASE64) {
        return base64_convert(value);
    }
    if (rule->form == DURATION && value->type == MSGPACK_OBJECT_POSITIVE_INTEGER) {
        return duration_convert(value->via.u64);
    }
    if (rule->form == LIST && value->type == MSGPACK_OBJECT_NIL) {
        return created(json_array());
    }
    return convert(value, rule->members);
}

static bool member_add(json_t *object, const msgpack_object_kv *member, const struct rule *rule)
{
    struct rk_bytes name_bytes;

    while (rule->name != NULL && !string_equals(&member->key, rule->name)) {
        rule++;
    }
    if (!bytes_of(&member->key, &name_bytes) || rule->form == HIDDEN ||
        (rule->form == TIME && member->val.type == MSGPACK_OBJECT_NIL) ||
        ((rule->form == OPTIONAL || rule->form == DURATION) && is_empty(&member->val))) {
        return true;
    }
    json_t *name = text_convert(name_bytes);
    const int failed =
        json_object_set_new(object, json_string_value(name), member_convert(&member->val, rule));
    json_decref(name);
    return failed == 0;
}

static json_t *container_convert(const msgpack_object *value, const struct rule *rules)
{
    const bool is_map = value->type == MSGPACK_OBJECT_MAP;
    const uint32_t count = is_map ? value->via.map.size : value->via.array.size;
    json_t *container = created(is_map ? json_object() : json_array());

    for (uint32_t i = 0; i < count; i++) {
        const bool is_added =
            is_map
                ? member_add(container, &value->via.map.ptr[i], rules)
                : json_array_append_new(container, convert(&value->via.array.ptr[i], rules)) == 0;
        if (!is_added) {
            json_decref(container);
            return NULL;
        }
    }
    return container;
}

/* Returns NULL if the value contains an invalid time. A value that JSON cannot express becomes null. */
static json_t *convert(const msgpack_object *value, const struct rule *rules)
{
    struct rk_bytes bytes;

    if (bytes_of(value, &bytes)) {
        return text_convert(bytes);
    }
    if (value->type == MSGPACK_OBJECT_MAP || value->type == MSGPACK_OBJECT_ARRAY) {
        return container_convert(value, rules);
    }
    if (value->type == MSGPACK_OBJECT_BOOLEAN) {
        return json_boolean(value->via.boolean);
    }
    if (value->type == MSGPACK_OBJECT_POSITIVE_INTEGER && value->via.u64 > INT64_MAX) {
        return created(json_real((double)value->via.u64));
    }
    if (value->type == MSGPACK_OBJECT_POSITIVE_INTEGER ||
        value->type == MSGPACK_OBJECT_NEGATIVE_INTEGER) {
        return created(json_integer(value->via.i64));
    }
    if ((value->type == MSGPACK_OBJECT_FLOAT32 || value->type == MSGPACK_OBJECT_FLOAT64) &&
        isfinite(value->via.f64)) {
        return created(json_real(value->via.f64));
    }
    return json_null();
}
/* NOLINTEND(misc-no-recursion) */

static const struct {
    const struct rule *rules;
    const char *id_name; /* a string member that every object of the kind has */
} kinds[CONSUL_OBJECT_KINDS_COUNT] = {
    [CONSUL_NODE] = {node, "Node"},
    [CONSUL_SERVICE] = {service, "Service"},
    [CONSUL_CHECK] = {check, "CheckID"},
    [CONSUL_SESSION] = {session, "ID"},
    [CONSUL_QUERY] = {plain, "ID"},
    [CONSUL_TOKEN] = {acl, "SecretID"},
    [CONSUL_POLICY] = {policy, "ID"},
    [CONSUL_ROLE] = {acl, "ID"},
    [CONSUL_BINDING_RULE] = {binding_rule, "ID"},
    [CONSUL_AUTH_METHOD] = {auth_method, "Name"},
};

static json_t *object_convert(const msgpack_object *map, enum consul_object_kind kind)
{
    const msgpack_object *id = map != NULL ? consul_record_member(map, kinds[kind].id_name) : NULL;
    struct rk_bytes bytes;

    return id != NULL && bytes_of(id, &bytes) ? convert(map, kinds[kind].rules) : NULL;
}

static json_t *node_convert(const msgpack_object *registration)
{
    json_t *object = object_convert(registration, CONSUL_NODE);
    json_t *meta = json_object_get(object, "NodeMeta");

    if (meta != NULL) {
        (void)json_object_set(object, "Meta", meta);
        (void)json_object_del(object, "NodeMeta");
    }
    return object;
}

static json_t *instance_convert(const msgpack_object *registration)
{
    json_t *host = node_convert(registration);
    json_t *instance =
        object_convert(consul_record_member(registration, "Service"), CONSUL_SERVICE);
    json_t *both = json_pack("{s:O,s:O}", "Node", host, "Service", instance);

    json_decref(host);
    json_decref(instance);
    return both;
}

json_t *consul_record_object(const msgpack_object *record, enum consul_object_kind kind)
{
    if (kind == CONSUL_NODE) {
        return node_convert(record);
    }
    if (kind == CONSUL_SERVICE) {
        return instance_convert(record);
    }
    return object_convert(kind == CONSUL_CHECK ? consul_record_member(record, "Check") : record,
                          kind);
}
