#include "network/wire_line.h"

void wire_encode_monitor(const struct wire_envelope *envelope, struct rk_buf *buf)
{
    struct rk_json json;

    wire_line_begin(&json, buf, "monitor");
    wire_put_envelope(&json, envelope);
    wire_line_end(&json);
}

enum rk_status wire_decode_monitor(struct rk_bytes body, struct wire_envelope *ret,
                                   const char **reason)
{
    struct wire_line line;

    wire_line_open(&line, body, ret);
    wire_line_expect(&line, "monitor");
    wire_line_expect_nodes(&line, ret);
    wire_line_expect_end(&line);
    *reason = line.reason;
    return line.reason == NULL ? RK_OK : RK_INVALID;
}
