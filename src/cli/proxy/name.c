#include "cli/proxy/name.h"

#include <stdio.h>
#include <string.h>

#include "base/net/local_proxy.h"
#include "base/net/origin.h"

/* An election can restart the check's TTL once, and the proxy reads it only every few seconds. */
enum { SUCCESSION_MS = (2 * PROXY_CHECK_TTL_MS) + 4000 };

/* A copy of a running virtual machine has the same boot. It shows by notes that this process has not written. */
static bool is_of_copy(const struct proxy_name *name, const char *notes)
{
    return strcmp(notes, name->seen) != 0 && strcmp(notes, name->sent) != 0;
}

enum proxy_name_step proxy_name_judge(struct proxy_name *name, const char *notes, bool is_fresh,
                                      uint64_t now_ms)
{
    const struct boot_notes holder = boot_notes_parse(notes);
    const bool is_own =
        boot_equal(name->own.boot, holder.boot) && (is_fresh || !is_of_copy(name, notes));

    name->fresh_ms = is_fresh ? now_ms : name->fresh_ms;
    /* A restore can remove the check of a live holder, which needs time to register it again. */
    if (*notes == '\0' && name->taken_ms != 0 && name->taken_ms < name->fresh_ms &&
        now_ms < name->fresh_ms + PROXY_CHECK_TTL_MS) {
        return PROXY_NAME_YIELD;
    }
    if (is_own || *notes == '\0') {
        (void)snprintf(name->seen, sizeof(name->seen), "%s", notes);
        boot_notes_format(&name->own, name->sent);
        return !is_own                          ? PROXY_NAME_CLAIM
               : strcmp(notes, name->sent) == 0 ? PROXY_NAME_RENEW
                                                : PROXY_NAME_REWRITE;
    }
    /* Only a start or a restore explains another boot at this address. Otherwise two machines that look alike would take turns. */
    if (is_fresh && strcmp(holder.local, name->own.local) == 0 &&
        strcmp(holder.source, name->own.source) == 0) {
        name->has_displaced = true;
        return PROXY_NAME_REMOVE;
    }
    name->taken_ms = name->taken_ms != 0 ? name->taken_ms : now_ms;
    name->held_ms = now_ms;
    return PROXY_NAME_YIELD;
}

/* Time without contact shows nothing about the holder, so it does not count. */
bool proxy_name_gain(struct proxy_name *name)
{
    const bool is_successor =
        name->taken_ms != 0 && name->held_ms <= name->taken_ms + SUCCESSION_MS;

    name->taken_ms = 0;
    name->has_displaced = false;
    return is_successor;
}

/* A holder at the stored address is the original, or else this machine before it moved, whose check will expire. */
enum proxy_name_owner proxy_name_owner(const struct proxy_name *name, const char *notes,
                                       const struct proxy_addresses *addresses, uint64_t now_ms)
{
    if (*notes == '\0' || *addresses->stored == '\0') {
        return PROXY_OWNER_UNKNOWN;
    }
    if (strcmp(boot_notes_parse(notes).source, addresses->stored) != 0 ||
        strcmp(addresses->stored, addresses->current) == 0) {
        return PROXY_OWNER_SELF;
    }
    return now_ms > name->taken_ms + (2 * (uint64_t)SUCCESSION_MS) ? PROXY_OWNER_ORIGINAL
                                                                   : PROXY_OWNER_UNKNOWN;
}

bool proxy_name_is_elsewhere(const struct proxy_addresses *addresses)
{
    return *addresses->host != '\0' && strcmp(addresses->host, addresses->current) != 0 &&
           !addresses->is_local(addresses->host);
}

/* Only the stored address tells a machine that has rebooted from a successor with its name and address. Without a file, there is
 * no evidence of a successor. */
const char *proxy_name_claim(const struct proxy_name *name, const struct proxy_addresses *addresses)
{
    const bool was_here = !name->has_file || (*addresses->stored != '\0' &&
                                              (strcmp(addresses->stored, addresses->current) == 0 ||
                                               addresses->is_local(addresses->stored)));

    if (proxy_name_is_elsewhere(addresses) ||
        (!was_here && name->has_displaced && *addresses->host != '\0')) {
        return addresses->host;
    }
    return was_here ? "none" : PROXY_CLAIM_NEW;
}

const char *proxy_name_former_address(const struct proxy_addresses *addresses, bool holds_name)
{
    /* A registration from another machine can move the host, which the holder of the name then moves back.
     * Over loopback, the host has the address that the member advertises, whatever that is. */
    const bool is_moved_away = holds_name && proxy_name_is_elsewhere(addresses) &&
                               !rk_host_is_loopback(rk_bytes_of(addresses->current));
    const char *before =
        *addresses->stored == '\0' || is_moved_away ? addresses->host : addresses->stored;

    /* A machine with several addresses has not moved until another registration has moved its host. */
    return strcmp(addresses->host, addresses->current) == 0 || !addresses->is_local(before) ? before
                                                                                            : NULL;
}
