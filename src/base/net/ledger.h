/* ledger.h -- counts how much of one resource each client holds, and applies the rule of base/share.h.
 *
 * A client takes memory only while it holds something.
 *
 * Thread: any for a ledger; one at a time for a hold. */
#ifndef RK_BASE_NET_LEDGER_H
#define RK_BASE_NET_LEDGER_H

#include "base/net/network.h"
#include "base/share.h"
#include "base/status.h"
#include "base/uuid.h"

enum { LEDGER_SHORTAGE_MS = 60000 };

/* Each lane of a client is counted separately, so that its leaked watches do not cost it its locks or checks. */
enum ledger_lane { LEDGER_ORDINARY, LEDGER_ESSENTIAL, LEDGER_HEARTBEAT };

struct ledger_client {
    uint8_t address[RK_IP_SIZE]; /* identifies the client only if it has no token */
    struct rk_uuid accessor;
    bool has_token;
    enum ledger_lane lane;
};

/* What one connection or request holds. Zero-initialize it. */
struct ledger_hold {
    struct ledger_holder *holder; /* NULL if the amount is 0 */
    uint64_t amount;
};

struct ledger_shortage {
    const char *resource;
    struct ledger_client client; /* the one that held the most */
    struct share share;
};

struct ledger;

/* `resource` is a static name for reports. */
struct ledger *ledger_new(const char *resource, uint64_t capacity);
void ledger_free(struct ledger *ledger); /* nothing may be held */

/* Nothing is taken from those who then hold too much. */
void ledger_resize(struct ledger *ledger, uint64_t capacity);

/* Raises *hold to `amount`, or records a shortage and returns false. `client` matters only if the hold is empty. A client's
 * only hold may take all that is free, because it could otherwise be refused on an idle node. */
RK_MUST_USE bool ledger_raise(struct ledger *ledger, struct ledger_hold *hold,
                              const struct ledger_client *client, uint64_t amount);
/* The same without a check, for something that is already in use. */
void ledger_force(struct ledger *ledger, struct ledger_hold *hold,
                  const struct ledger_client *client, uint64_t amount);
void ledger_lower(struct ledger *ledger, struct ledger_hold *hold, uint64_t amount);
/* Whether a new hold could be raised to `amount` now. If not, it records a shortage. */
bool ledger_has_room(struct ledger *ledger, const struct ledger_client *client, uint64_t amount);

/* These three take no lock. The hold must not be empty. */
uint64_t ledger_used(const struct ledger *ledger);
uint64_t ledger_held_by_owner(const struct ledger_hold *hold);
bool ledger_is_owner(const struct ledger_hold *hold, const struct ledger_client *client);

void ledger_record_shortage(struct ledger *ledger);
/* Gets the latest shortage. Returns false if there was none, or if it is LEDGER_SHORTAGE_MS old at `now_ms` (rk_monotonic_ms)
 * and its client could get more again. */
bool ledger_shortage(struct ledger *ledger, uint64_t now_ms, struct ledger_shortage *ret);

#endif
