#include "checks/probe_grpc.h"

enum { PREFIX_SIZE = 5 }; /* u8 compressed, u32 size, big-endian */
enum { WIRE_VARINT = 0, WIRE_64 = 1, WIRE_SIZED = 2, WIRE_32 = 5, WIRE_MASK = 7, FIELD_1 = 1 << 3 };
enum { VARINT_MORE = 0x80 };

void probe_grpc_request(const char *service, struct rk_buf *buf)
{
    const size_t size = strlen(service);
    const bool is_long = size >= VARINT_MORE;
    const uint8_t field[] = {FIELD_1 | WIRE_SIZED, (uint8_t)(is_long ? size | VARINT_MORE : size),
                             (uint8_t)(size >> 7)};
    const size_t field_size = is_long ? 3 : 2;
    const uint8_t prefix[PREFIX_SIZE] = {[3] = (uint8_t)((field_size + size) >> 8),
                                         [4] = (uint8_t)(field_size + size)};

    rk_buf_append(buf, prefix, sizeof prefix);
    rk_buf_append(buf, field, field_size);
    rk_buf_append_text(buf, service);
}

static bool skip(struct rk_bytes *rest, uint64_t size)
{
    if (size > rest->size) {
        return false;
    }
    rest->data += size;
    rest->size -= (uint32_t)size;
    return true;
}

static bool varint_take(struct rk_bytes *rest, uint64_t *ret)
{
    *ret = 0;
    for (uint32_t i = 0; i < rest->size && 7 * i < 64; i++) {
        *ret |= (uint64_t)(rest->data[i] % VARINT_MORE) << (7 * i);
        if (rest->data[i] < VARINT_MORE) {
            return skip(rest, i + 1);
        }
    }
    return false;
}

/* Fields that a later version of the protocol may add are skipped. */
static bool field_take(struct rk_bytes *rest, uint64_t key, uint64_t *status)
{
    uint64_t value = 0;

    switch (key & WIRE_MASK) {
    case WIRE_VARINT:
        return varint_take(rest, key == FIELD_1 ? status : &value);
    case WIRE_SIZED:
        return varint_take(rest, &value) && skip(rest, value);
    case WIRE_64:
        return skip(rest, sizeof(uint64_t));
    case WIRE_32:
        return skip(rest, sizeof(uint32_t));
    default:
        return false;
    }
}

bool probe_grpc_response(struct rk_bytes body, uint64_t *ret)
{
    const uint8_t *prefix = body.data;
    uint64_t key = 0;
    bool is_valid = skip(&body, PREFIX_SIZE) && (prefix[0] | prefix[1] | prefix[2]) == 0 &&
                    prefix[3] * 256U + prefix[4] == body.size;

    *ret = 0;
    while (is_valid && body.size > 0) {
        is_valid = varint_take(&body, &key) && field_take(&body, key, ret);
    }
    return is_valid;
}

const char *probe_grpc_serving_name(uint64_t status)
{
    static const char *const names[] = {"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};

    return status < sizeof names / sizeof names[0] ? names[status] : "UNKNOWN";
}

const char *probe_grpc_code_name(uint64_t code)
{
    static const char *const names[] = {
        "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
        "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
        "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
        "DataLoss", "Unauthenticated"};

    return code < sizeof names / sizeof names[0] ? names[code] : "Unknown";
}
