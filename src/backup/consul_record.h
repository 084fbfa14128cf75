/* consul_record.h -- converts a decoded record of a Consul snapshot to what Consul's HTTP API returns.
 *
 * Thread: any; no state.
 */
#ifndef RK_BACKUP_CONSUL_RECORD_H
#define RK_BACKUP_CONSUL_RECORD_H

#include <msgpack.h>

#include "backup/consul_snapshot.h"

/* Returns the member, or NULL if `map` is not a map or if the member is missing or nil. */
const msgpack_object *consul_record_member(const msgpack_object *map, const char *name);

/* *ret points into the record. Returns false if the record is not a valid key. */
bool consul_record_key(const msgpack_object *record, struct consul_key *ret);

/* Returns a new object, or NULL if the record is not valid for the kind. The record of a node, a
 * service instance or a check is a registration. */
json_t *consul_record_object(const msgpack_object *record, enum consul_object_kind kind);

#endif
