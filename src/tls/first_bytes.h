/* first_bytes.h -- detects whether a new connection uses TLS. Thread: any. */
#ifndef RK_TLS_FIRST_BYTES_H
#define RK_TLS_FIRST_BYTES_H

#include <stdbool.h>

#include "base/bytes.h"

enum {
    TLS_HANDSHAKE_BYTE = 0x16,
    TLS_RECORD_HEAD_SIZE = 5,
    TLS_RECORD_SIZE_MAX = TLS_RECORD_HEAD_SIZE + 16384
};

enum tls_first_bytes {
    TLS_FIRST_NONE, /* no data yet */
    TLS_FIRST_PLAIN,
    TLS_FIRST_PARTIAL, /* an incomplete TLS record; do not allocate a session yet */
    TLS_FIRST_RECORD,  /* a whole handshake record, or one that GnuTLS refuses at once */
};

enum tls_first_bytes tls_first_bytes_parse(struct rk_bytes bytes);

/* Neither consumes data nor blocks. A connection that closed without sending data counts as plaintext. */
enum tls_first_bytes tls_first_bytes_peek(int socket);

/* Returns true if the client has closed its side, even if input is still unread. */
bool tls_first_bytes_have_ended(int socket);

#endif
