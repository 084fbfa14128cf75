/* keyed_write.h -- sends a write so that it cannot take effect after the command has given it up.
 *
 * A frozen node can read a request long after its sender has left. The write therefore gets a key with a deadline
 * (write_key.h), and is repeated until it has a result or the deadline has passed.
 *
 * Thread: the main one. */
#ifndef RK_CLI_KEYED_WRITE_H
#define RK_CLI_KEYED_WRITE_H

#include "cli/client.h"

/* Returns false if the caller must send the request without a key. That is so for a read, for a request that cannot wait
 * for the deadline, if the node refuses the key, and if it reports no cluster time, like a proxy, which adds its own key. */
bool keyed_write_send(const struct client_request *request, struct client_response *response);

#endif
