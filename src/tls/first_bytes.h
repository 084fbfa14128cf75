/* first_bytes.h -- whether a new connection speaks TLS. Thread: any. */
#ifndef RK_TLS_FIRST_BYTES_H
#define RK_TLS_FIRST_BYTES_H

#include "base/bytes.h"

enum {
    TLS_HANDSHAKE_BYTE = 0x16,
    TLS_RECORD_HEAD_SIZE = 5,
    TLS_RECORD_SIZE_MAX = TLS_RECORD_HEAD_SIZE + 16384
};

enum tls_first_bytes {
    TLS_FIRST_NONE, /* nothing has come */
    TLS_FIRST_PLAIN,
    TLS_FIRST_PARTIAL, /* TLS, but not yet worth the memory of a session */
    TLS_FIRST_RECORD,  /* a whole handshake record, or one that GnuTLS refuses at once */
};

enum tls_first_bytes tls_first_bytes_parse(struct rk_bytes bytes);

/* Leaves them unread and never waits. A connection that has ended without a byte is plain. */
enum tls_first_bytes tls_first_bytes_peek(int socket);

#endif
