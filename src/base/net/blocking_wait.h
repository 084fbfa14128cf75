/* blocking_wait.h -- the default and the maximum of a blocking query's ?wait, as in Consul. */
#ifndef RK_BASE_NET_BLOCKING_WAIT_H
#define RK_BASE_NET_BLOCKING_WAIT_H

enum { BLOCKING_WAIT_DEFAULT_MS = 5 * 60 * 1000, BLOCKING_WAIT_MAX_MS = 10 * 60 * 1000 };

/* The maximum of an acquire's ?queue. */
enum { BLOCKING_QUEUE_MAX_MS = 60 * 60 * 1000 };

/* A long wait for a lock is a series of overlapping requests, so that no load balancer sees 15 s of silence. */
enum { BLOCKING_QUEUE_SLICE_MS = 12000, BLOCKING_QUEUE_REPEAT_MS = 7000 };

#endif
