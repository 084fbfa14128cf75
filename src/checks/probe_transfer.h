/* probe_transfer.h -- one connection of a probe to one judged address, as a libcurl handle.
 *
 * libcurl resolves nothing, follows no redirect, uses no proxy and keeps no connection.
 * Thread: the prober's.
 */
#ifndef RK_CHECKS_PROBE_TRANSFER_H
#define RK_CHECKS_PROBE_TRANSFER_H

#include "checks/probe.h"
#include "checks/probe_answer.h"

struct probe_transfer {
    CURL *easy;
    CURLU *url;
    struct curl_slist *route;
    struct target_address address;
    uint16_t port;
    int socket;       /* libcurl's; -1: none was opened */
    int open_errno;   /* why not */
    CURLcode refusal; /* not CURLE_OK: this libcurl cannot do it, and it must not be started */
    char error[CURL_ERROR_SIZE];
    struct probe_answer answer;
};

/* `plan` is borrowed; `owner` becomes the handle's CURLINFO_PRIVATE. */
struct probe_transfer *probe_transfer_new(const struct probe_plan *plan,
                                          const struct target_address *address,
                                          struct tls_state *tls, void *owner);
void probe_transfer_free(struct probe_transfer *transfer); /* it is in no multi handle */

/* Of one that has ended with `code`. Texts are lent until it is freed. */
enum probe_connection probe_transfer_connection(const struct probe_transfer *transfer,
                                                CURLcode code);
const char *probe_transfer_fault(struct probe_transfer *transfer, CURLcode code);
const char *probe_transfer_location(const struct probe_transfer *transfer); /* NULL: no redirect */

#endif
