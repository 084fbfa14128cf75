/* command_guarded.c -- an ACL-checked write, applied only if the token permits it at that log index. It
 * carries the receiving node's default policy, because applying must not depend on local settings.
 *
 *     2 u16 options; bit 0: allows_by_default; bit 1, from feature level 5: is_strict
 *     4 accessor          20 the inner command */
#include "statemachine/command/command_guarded.h"
#include "base/heap.h"
#include "statemachine/access/authorize.h"
#include "statemachine/command_kind.h"
#include "statemachine/sm_internal.h"

enum { OPTION_ALLOWS = 1, KNOWN_COUNT = 256, PLACES_TRIED = 8 };

/* A cache entry that avoids looking up a token and its policies on every write. */
struct sm_known_rights {
    raft_index acl_index; /* the ACL index when it was cached; 0 if unused */
    struct acl_rights rights;
};

static void encode(const struct sm_command *command, struct rk_buf *buf)
{
    const struct sm_command_guarded *it = &command->guarded;
    uint8_t fixed[SM_GUARDED_FIXED_SIZE];

    sm_command_head(fixed, command->type,
                    (uint16_t)((it->allows_by_default ? OPTION_ALLOWS : 0) |
                               (it->is_strict ? SM_GUARDED_OPTION_STRICT : 0)));
    memcpy(&fixed[SM_COMMAND_HEAD_SIZE], it->accessor.bytes, RK_UUID_SIZE);
    rk_buf_append(buf, fixed, sizeof(fixed));
    rk_buf_append(buf, it->command.data, it->command.size);
}

static enum rk_status decode(struct rk_bytes bytes, struct sm_command *ret)
{
    struct sm_command inner;

    if (bytes.size <= SM_GUARDED_FIXED_SIZE) {
        return RK_CORRUPT;
    }
    const struct rk_bytes command = sm_command_unguarded(bytes);
    if (*command.data == SM_COMMAND_GUARDED || *command.data == SM_COMMAND_ANNOTATED ||
        sm_command_decode(command, &inner) != RK_OK) {
        return RK_CORRUPT;
    }
    ret->type = SM_COMMAND_GUARDED;
    ret->guarded =
        (struct sm_command_guarded){.allows_by_default = (bytes.data[2] & OPTION_ALLOWS) != 0,
                                    .is_strict = (bytes.data[2] & SM_GUARDED_OPTION_STRICT) != 0,
                                    .command = command};
    memcpy(ret->guarded.accessor.bytes, &bytes.data[SM_COMMAND_HEAD_SIZE], RK_UUID_SIZE);
    return RK_OK;
}

static const struct sm_command *inner_decode(struct rk_bytes bytes, struct sm_command *ret)
{
    const enum rk_status status = sm_command_decode(bytes, ret);

    RK_ASSERT(status == RK_OK); /* validated when the wrapper was decoded */
    return ret;
}

/* `rights` is NULL if the token no longer exists. */
static bool admits(const struct sm *sm, const struct acl_rights *rights,
                   const struct sm_command *command, struct sm_result *ret)
{
    const struct sm_root root = sm_view(sm);
    const struct sm_authorizer auth = {.rights = rights, .root = &root, .why = &ret->body};

    if (rights == NULL) {
        rk_buf_append_text(&ret->body, ACL_NOT_FOUND);
    } else if (sm_authorize_command(&auth, command)) {
        return true;
    }
    ret->reason = SM_DENIED;
    return false;
}

bool sm_admits(const struct sm *sm, const struct sm_command_guarded *guarded, struct sm_result *ret)
{
    struct acl_rights rights;
    struct sm_command inner;
    const bool exists = acl_rights_of(sm->registry.rows.root, guarded->accessor,
                                      guarded->allows_by_default, &rights);

    rights.is_strict = guarded->is_strict;
    return admits(sm, exists ? &rights : NULL, inner_decode(guarded->command, &inner), ret);
}

/* Returns the cache slot that holds the token's rights, or else the slot in which to store them. */
static struct sm_known_rights *place_find(const struct sm *sm, const struct rk_uuid *accessor,
                                          bool *ret_is_known)
{
    for (uint32_t i = 0;; i++) {
        struct sm_known_rights *known =
            &sm->known_rights[(accessor->bytes[RK_UUID_SIZE - 1] + i) % KNOWN_COUNT];
        const bool is_used = known->acl_index != 0 && known->acl_index == sm->registry.acl_index;
        *ret_is_known = is_used && rk_uuid_equal(&known->rights.accessor, accessor);
        if (*ret_is_known || !is_used || i + 1 == PLACES_TRIED) {
            return known;
        }
    }
}

static struct acl_rights *rights_find(struct sm *sm, const struct sm_command_guarded *it)
{
    bool is_known = false;

    if (sm->known_rights == NULL) {
        sm->known_rights = rk_heap_zalloc(KNOWN_COUNT, sizeof(*sm->known_rights));
    }
    struct sm_known_rights *known = place_find(sm, &it->accessor, &is_known);
    if (is_known) {
        known->rights.allows_by_default = it->allows_by_default;
        return &known->rights;
    }
    const bool exists =
        acl_rights_of(sm->registry.rows.root, it->accessor, it->allows_by_default, &known->rights);
    known->acl_index = exists ? sm->registry.acl_index : 0;
    return exists ? &known->rights : NULL;
}

/* A retry with an Idempotency-Key is authorized again before its saved result is returned. */
static void apply(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                  struct sm_result *ret)
{
    struct acl_rights *rights = rights_find(sm, &command->guarded);
    struct sm_command inner;
    struct sm_command innermost;
    const struct sm_command *judged = inner_decode(command->guarded.command, &inner);

    if (rights != NULL) {
        rights->is_strict = command->guarded.is_strict;
    }
    if (inner.type == SM_COMMAND_ONCE) {
        judged = inner_decode(inner.once.command, &innermost);
    }
    if (!admits(sm, rights, judged, ret)) {
        return;
    }
    sm->caller = rights;
    sm_apply_command(sm, place, &inner, ret);
    sm->caller = NULL;
    if (judged->type == SM_COMMAND_TXN || judged->type == SM_COMMAND_TXN_REGISTRY ||
        judged->type == SM_COMMAND_TXN_NODES) {
        sm_authorize_result(rights, ret);
    }
}

static void show(const struct sm_command *command, struct rk_json *json)
{
    char accessor[RK_UUID_TEXT_SIZE];

    rk_uuid_format(&command->guarded.accessor, accessor);
    rk_json_member_text(json, "accessor", accessor);
    rk_json_name(json, "command");
    sm_command_show(command->guarded.command, json);
}

const struct sm_command_kind sm_kind_guarded = {
    .name = "guarded",
    .options = OPTION_ALLOWS | SM_GUARDED_OPTION_STRICT,
    .encode = encode,
    .decode = decode,
    .apply = apply,
    .show = show,
    .is_internal = true,
};
