#include "tls/first_bytes.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>

enum tls_first_bytes tls_first_bytes_parse(struct rk_bytes bytes)
{
    if (bytes.size == 0 || bytes.data[0] != TLS_HANDSHAKE_BYTE) {
        return bytes.size == 0 ? TLS_FIRST_NONE : TLS_FIRST_PLAIN;
    }
    if (bytes.size < TLS_RECORD_HEAD_SIZE) {
        return TLS_FIRST_PARTIAL;
    }
    const uint32_t size = TLS_RECORD_HEAD_SIZE + ((uint32_t)bytes.data[3] << 8 | bytes.data[4]);
    return bytes.size < size && size <= TLS_RECORD_SIZE_MAX ? TLS_FIRST_PARTIAL : TLS_FIRST_RECORD;
}

bool tls_first_bytes_have_ended(int socket)
{
    struct pollfd wanted = {.fd = socket, .events = POLLRDHUP};

    return poll(&wanted, 1, 0) > 0;
}

enum tls_first_bytes tls_first_bytes_peek(int socket)
{
    uint8_t bytes[TLS_RECORD_SIZE_MAX];
    const ssize_t size = recv(socket, bytes, sizeof bytes, MSG_PEEK | MSG_DONTWAIT);

    if (size <= 0) {
        return size < 0 && errno == EAGAIN ? TLS_FIRST_NONE : TLS_FIRST_PLAIN;
    }
    const enum tls_first_bytes first =
        tls_first_bytes_parse((struct rk_bytes){bytes, (uint32_t)size});
    return first == TLS_FIRST_PARTIAL && tls_first_bytes_have_ended(socket) ? TLS_FIRST_RECORD
                                                                            : first;
}
