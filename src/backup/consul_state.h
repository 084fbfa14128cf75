/* consul_state.h -- reads state.bin, the file of a Consul snapshot that contains the records.
 *
 * The file begins with the MessagePack map {"LastIndex": N}. Each record after that map consists of a
 * type byte and one MessagePack value.
 *
 * Thread: any.
 */
#ifndef RK_BACKUP_CONSUL_STATE_H
#define RK_BACKUP_CONSUL_STATE_H

#include "backup/consul_snapshot.h"
#include "backup/msgpack_reader.h"

/* Works like consul_snapshot_read(). `message` is also empty if `read` failed. */
RK_MUST_USE enum rk_status consul_state_read(msgpack_source *read, void *context,
                                             const struct consul_snapshot_visitor *visitor,
                                             struct consul_snapshot_summary *ret,
                                             char message[CONSUL_SNAPSHOT_MESSAGE_SIZE]);

#endif
