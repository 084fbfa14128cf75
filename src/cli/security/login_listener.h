/* login_listener.h -- the loopback HTTP server to which an identity provider redirects the browser of `raftkv login`.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SECURITY_LOGIN_LISTENER_H
#define RK_CLI_SECURITY_LOGIN_LISTENER_H

#include <jansson.h>
#include <stdint.h>

#define LOGIN_CALLBACK_PATH "/oidc/callback"

struct login_listener;

/* Listens on 127.0.0.1. Returns NULL on failure, with the cause in errno. */
struct login_listener *login_listener_open(uint16_t port);

/* Waits for a redirect whose `state` is that of `auth_url`, and returns its query as an object of strings, which the
 * caller owns. Other requests get status 404. Returns NULL after the timeout. */
json_t *login_listener_wait(struct login_listener *listener, const char *auth_url,
                            uint64_t timeout_ms);

/* Shows `text` in the browser if the redirect has arrived, and frees the listener. */
void login_listener_close(struct login_listener *listener, const char *text);

#endif
