#include "backup/consul_state.h"

#include <inttypes.h>
#include <stdio.h>

#include "backup/consul_record.h"

enum treatment { LISTED, INTERNAL, KEY, OBJECT };

struct record_type {
    const char *name;
    enum treatment treatment;
    enum consul_object_kind kind;
    bool is_of_acls; /* only for LISTED and INTERNAL */
};

/* Consul's MessageType. Consul only adds numbers, and never changes one. */
static const struct record_type types[UINT8_MAX + 1] = {
    [0] = {.name = "registration", .treatment = OBJECT, .kind = CONSUL_NODE},
    [2] = {.name = "key", .treatment = KEY},
    [3] = {.name = "session", .treatment = OBJECT, .kind = CONSUL_SESSION},
    [4] = {.name = "legacy ACL token", .is_of_acls = true},
    [5] = {.name = "tombstone", .treatment = INTERNAL},
    [6] = {.name = "network coordinate", .treatment = INTERNAL},
    [7] = {.name = "prepared query", .treatment = OBJECT, .kind = CONSUL_QUERY},
    [9] = {.name = "autopilot configuration"},
    [10] = {.name = "network area"},
    [11] = {.name = "ACL bootstrap state", .treatment = INTERNAL, .is_of_acls = true},
    [12] = {.name = "intention"},
    [13] = {.name = "service mesh CA root"},
    [14] = {.name = "service mesh CA provider state"},
    [15] = {.name = "service mesh CA configuration"},
    [16] = {.name = "table index", .treatment = INTERNAL},
    [17] = {.name = "token", .treatment = OBJECT, .kind = CONSUL_TOKEN},
    [19] = {.name = "policy", .treatment = OBJECT, .kind = CONSUL_POLICY},
    [22] = {.name = "config entry"},
    [23] = {.name = "role", .treatment = OBJECT, .kind = CONSUL_ROLE},
    [25] = {.name = "binding rule", .treatment = OBJECT, .kind = CONSUL_BINDING_RULE},
    [27] = {.name = "auth method", .treatment = OBJECT, .kind = CONSUL_AUTH_METHOD},
    [29] = {.name = "chunking state", .treatment = INTERNAL},
    [30] = {.name = "federation state"},
    [31] = {.name = "system metadata", .treatment = INTERNAL},
    [32] = {.name = "service virtual IP"},
    [33] = {.name = "free virtual IP", .treatment = INTERNAL},
    [34] = {.name = "service name index", .treatment = INTERNAL},
    [35] = {.name = "cluster peering"},
    [38] = {.name = "peering trust bundle"},
    [40] = {.name = "peering secret"},
    [42] = {.name = "resource"},
};

struct state_reader {
    struct msgpack_reader stream; /* its `why` also describes errors that this file finds */
    msgpack_unpacked record;
    const struct consul_snapshot_visitor *visitor;
    struct consul_snapshot_summary summary;
};

static const char *type_name(uint8_t type)
{
    return types[type].name != NULL ? types[type].name : "unknown record";
}

static enum rk_status invalid(struct state_reader *reader)
{
    reader->stream.why = "a member is missing or has an invalid value";
    return RK_CORRUPT;
}

static enum rk_status decode(struct state_reader *reader, struct rk_bytes value)
{
    size_t offset = 0;

    /* The value is complete and well-formed, which leaves only the library's depth limit. */
    if (msgpack_unpack_next(&reader->record, (const char *)value.data, value.size, &offset) !=
        MSGPACK_UNPACK_SUCCESS) {
        reader->stream.why = "it is nested too deeply";
        return RK_TOO_LARGE;
    }
    return RK_OK;
}

static enum rk_status visit_key(struct state_reader *reader)
{
    const struct consul_snapshot_visitor *visitor = reader->visitor;
    struct consul_key key;

    if (!consul_record_key(&reader->record.data, &key)) {
        return invalid(reader);
    }
    reader->summary.keys_count++;
    return visitor->on_key != NULL ? visitor->on_key(visitor->context, &key) : RK_OK;
}

static enum rk_status visit_object(struct state_reader *reader, enum consul_object_kind kind)
{
    const struct consul_snapshot_visitor *visitor = reader->visitor;
    const msgpack_object *record = &reader->record.data;

    /* Consul repeats the node's registration with each of its instances and checks. */
    if (kind == CONSUL_NODE && consul_record_member(record, "Check") != NULL) {
        kind = CONSUL_CHECK;
    } else if (kind == CONSUL_NODE && consul_record_member(record, "Service") != NULL) {
        kind = CONSUL_SERVICE;
    }
    json_t *object = consul_record_object(record, kind);
    if (object == NULL) {
        return invalid(reader);
    }
    reader->summary.objects_counts[kind]++;
    const enum rk_status status =
        visitor->on_object != NULL ? visitor->on_object(visitor->context, kind, object) : RK_OK;
    json_decref(object);
    return status;
}

static enum rk_status visit_other(struct state_reader *reader, uint8_t type)
{
    const struct consul_snapshot_visitor *visitor = reader->visitor;
    const struct consul_other other = {.type = type,
                                       .name = type_name(type),
                                       .is_internal = types[type].treatment == INTERNAL,
                                       .is_of_acls = types[type].is_of_acls};

    reader->summary.others_count++;
    return visitor->on_other != NULL ? visitor->on_other(visitor->context, &other) : RK_OK;
}

static enum rk_status read_record(struct state_reader *reader, uint8_t type)
{
    const enum treatment treatment = types[type].treatment;
    struct rk_bytes value;
    enum rk_status status = msgpack_reader_value(&reader->stream, &value);

    if (status != RK_OK) {
        return status;
    }
    if (treatment == LISTED || treatment == INTERNAL) {
        return visit_other(reader, type);
    }
    status = decode(reader, value);
    if (status != RK_OK) {
        return status;
    }
    return treatment == KEY ? visit_key(reader) : visit_object(reader, types[type].kind);
}

static enum rk_status read_header(struct state_reader *reader)
{
    struct rk_bytes value;
    enum rk_status status = msgpack_reader_value(&reader->stream, &value);

    if (status == RK_OK) {
        status = decode(reader, value);
    }
    if (status != RK_OK) {
        return status;
    }
    const msgpack_object *index = consul_record_member(&reader->record.data, "LastIndex");
    if (index == NULL || index->type != MSGPACK_OBJECT_POSITIVE_INTEGER) {
        return invalid(reader);
    }
    reader->summary.index = index->via.u64;
    return RK_OK;
}

static enum rk_status read_all(struct state_reader *reader, char *message)
{
    enum rk_status status = read_header(reader);

    if (reader->stream.why != NULL) {
        (void)snprintf(message, CONSUL_SNAPSHOT_MESSAGE_SIZE,
                       "cannot read the header of state.bin: %s", reader->stream.why);
    }
    for (uint64_t number = 1; status == RK_OK; number++) {
        uint8_t type = 0;
        status = msgpack_reader_byte(&reader->stream, &type);
        if (status != RK_OK) {
            return status == RK_NOT_FOUND ? RK_OK : status;
        }
        status = read_record(reader, type);
        if (reader->stream.why != NULL) {
            (void)snprintf(message, CONSUL_SNAPSHOT_MESSAGE_SIZE,
                           "cannot read record %" PRIu64 " of state.bin (type %u, %s): %s", number,
                           type, type_name(type), reader->stream.why);
        }
    }
    return status;
}

enum rk_status consul_state_read(msgpack_source *read, void *context,
                                 const struct consul_snapshot_visitor *visitor,
                                 struct consul_snapshot_summary *ret,
                                 char message[CONSUL_SNAPSHOT_MESSAGE_SIZE])
{
    struct state_reader reader = {.visitor = visitor};

    message[0] = '\0';
    msgpack_reader_init(&reader.stream, read, context);
    msgpack_unpacked_init(&reader.record);
    const enum rk_status status = read_all(&reader, message);
    if (status == RK_OK) {
        *ret = reader.summary;
    }
    msgpack_unpacked_destroy(&reader.record);
    msgpack_reader_done(&reader.stream);
    return status;
}
