/* cli_process.h -- runs raftkv as a process of its own, while the test plays its node step by step.
 *
 * There is no thread, so that raftkv may fork under any sanitizer. Every wait has a deadline.
 */
#ifndef RK_TESTS_UNIT_CLI_CLI_PROCESS_H
#define RK_TESTS_UNIT_CLI_CLI_PROCESS_H

#include <signal.h>

#include "unit/cli/cli_run.h"

#define ANSWER(status) "HTTP/1.1 " status " X\r\nConnection: close\r\n\r\n"

extern uint64_t fixed_random; /* the result of rk_random_u64(); 0: use the real generator */
extern bool has_two_nodes;    /* the test plays both */
/* Otherwise the request for the cluster time before a write gets no time, and the test does not see it. */
extern bool expects_time_requests;

/* `words` ends with NULL. */
void process_start(const char *const *words);
#define START(...) process_start((const char *const[]){"raftkv", __VA_ARGS__, NULL})

uint32_t process_random_draws(void); /* its calls of rk_random_u64() so far */
void process_signal(int signal);
/* Writes to its standard input. */
void process_type(const char *text);
/* Asserts that the next standard output is exactly `text`. */
void process_prints(const char *text);
/* Waits for the process and its descendants to exit without further output. Returns the shell-style exit
 * status and stores standard error in err_text. */
int process_end(void);

/* Asserts that the next request begins with `start`, without answering. The returned request is valid
 * until the next call. */
const char *node_expect(const char *start);
/* The same, while requests that begin with `skipped` get an empty 200. */
const char *node_expect_after(const char *skipped, const char *start);
/* Fails if a request arrives within `time_ms`. */
void node_expect_silence(int time_ms);
/* Sends part of a response and keeps the connection open. */
void node_send(const char *text);
/* Sends the response. "" closes the connection without one. */
void node_answer(const char *answer);
/* Refuses all further connections. */
void node_close(void);
/* node_expect() and node_answer(). */
void node_serve(const char *start, const char *answer);

#endif
