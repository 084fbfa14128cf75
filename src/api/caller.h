/* caller.h -- the IP address of the client that sent a request. Behind trusted proxies, it comes from X-Forwarded-For.
 *
 * Thread: the HTTP loop that owns the request.
 */
#ifndef RK_API_CALLER_H
#define RK_API_CALLER_H

#include "api/api.h"

void caller_address(const struct api_call *call, uint8_t address[RK_IP_SIZE]);
void caller_text(const struct api_call *call, char ret[RK_IP_TEXT_SIZE]);
/* Whether the request has passed a proxy that is not in trusted-proxies, so that the caller's address is the proxy's. */
bool caller_is_behind_unlisted_proxy(const struct api_call *call);

/* Writes a client's ID, which is the accessor of a token or an address. Returns the words that precede it in a message. */
const char *caller_id_write(bool is_token, const uint8_t id[RK_IP_SIZE], char ret[RK_IP_TEXT_SIZE]);

#endif
