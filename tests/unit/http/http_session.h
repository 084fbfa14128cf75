/* http_session.h -- what the tests of the HTTP server share: one server, and one client of it. */
#ifndef RK_TESTS_UNIT_HTTP_HTTP_SESSION_H
#define RK_TESTS_UNIT_HTTP_HTTP_SESSION_H

#include "unit/http/http_fixture.h"

extern struct fixture fixture;
extern struct raw_client *client; /* NULL: none */

/* The checked fixture of every test: its options may be changed before open_all(). */
void session_init(void);
void session_end(void);

void open_all(void);
void hang_up(void);

/* Options callback that adds a marker header to the server's own rejections. */
void add_refusal_header(enum http_method method, struct http_response *response);

bool is_suspended(struct fixture *f);
bool has_no_connection(struct fixture *f);
bool has_a_connection(struct fixture *f);
bool has_reaped_one(struct fixture *f);

void send_repeated(const char *text, size_t count);
/* Sends the head of a PUT that announces a body of `size` bytes. */
void send_put_of(size_t size);

/* Opens the fixture and leaves one PUT with a body suspended. Later requests are echoed. */
void suspend_one(void);
/* Like suspend_one(), but with FIXTURE_HOLD. */
void hold_one(void);
/* Responds to the suspended request. `context` is the fixture. Usable as a thread function. */
void *complete_suspended(void *context);

#endif
