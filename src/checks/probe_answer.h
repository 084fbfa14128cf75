/* probe_answer.h -- collects a target's response, within size limits, and derives the check status from
 * it.
 *
 * Thread: the owner's. Memory: initialize with zeros; nothing is allocated. */
#ifndef RK_CHECKS_PROBE_ANSWER_H
#define RK_CHECKS_PROBE_ANSWER_H

#include "checks/probe_plan.h"

enum { PROBE_HEAD_SIZE_MAX = 64 * 1024 };

struct probe_answer {
    uint32_t status;
    char status_text[128]; /* "200 OK" */
    bool has_head;         /* the final (not 1xx) headers are complete */
    char grpc_status[8];
    char grpc_message[256];
    size_t head_size;     /* header bytes, including 1xx responses and trailers */
    size_t received_size; /* body bytes received */
    uint32_t body_size;   /* body bytes stored */
    uint8_t body[REGISTRY_TEXT_SIZE_MAX];
};

/* libcurl callbacks, with a probe_answer as context. They abort a transfer that exceeds the limits. */
size_t probe_answer_on_header(char *data, size_t size, size_t count, void *context);
size_t probe_answer_on_body(char *data, size_t size, size_t count, void *context);

/* Returns the check's status, and appends the part of the output that follows probe_plan.title. */
enum registry_status probe_answer_evaluate(const struct probe_answer *answer, enum probe_kind kind,
                                           struct rk_buf *output);

/* Appends as many whole characters as fit, replacing invalid UTF-8 and NUL with '?'. */
void probe_output_append(struct rk_buf *output, const char *text);

#endif
