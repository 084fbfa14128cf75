/* store_json.h -- converts the store to and from the JSON of its file.
 *
 * docs/internals/proxy.md describes the fields. No function here does I/O. Thread: the main one. */
#ifndef RK_CLI_PROXY_STORE_JSON_H
#define RK_CLI_PROXY_STORE_JSON_H

#include <jansson.h>

#include "base/bytes.h"
#include "cli/proxy/store.h"

/* Returns a new entry for a client's registration of an instance or a check. Its ID is "" if the body has none. */
struct proxy_entry *proxy_entry_of_registration(enum proxy_kind kind, const char *target,
                                                struct rk_bytes body);

/* `boot` identifies this boot of this machine. Returns a new object. */
json_t *proxy_store_to_json(const struct proxy_store *store, const char *name, const char *boot);
/* Fills an empty store. Returns false if `json` is not a list of registrations. */
bool proxy_store_from_json(struct proxy_store *store, json_t *json, const char *boot,
                           uint64_t now_ms);

#endif
