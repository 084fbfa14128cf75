/* list.h -- an encoded list of byte strings. Each element is a little-endian u16 size followed by that many bytes.
 *
 * Registry and ACL records store their lists in this format, so it cannot change.
 *
 * Thread: any; no state.
 */
#ifndef RK_BASE_LIST_H
#define RK_BASE_LIST_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/bytes.h"

/* Removes the first element from *rest; *ret points into the list. Returns false if no complete element is left. */
bool rk_list_next(struct rk_bytes *rest, struct rk_bytes *ret);
/* Appends an element. An element of more than UINT16_MAX bytes marks the buffer as overflowed. */
void rk_list_put(struct rk_buf *list, struct rk_bytes text);

#endif
