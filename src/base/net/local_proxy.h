/* local_proxy.h -- the names and times on which `raftkv proxy` and the members agree. See docs/internals/proxy.md. */
#ifndef RK_BASE_NET_LOCAL_PROXY_H
#define RK_BASE_NET_LOCAL_PROXY_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/limits.h"

/* Request headers. */
#define PROXY_HEADER "X-Raftkv-Proxy" /* also keeps a proxy from calling itself in a loop */
#define PROXY_RELAYED_HEADER \
    "X-Raftkv-Relayed" /* the request is a client's, and not the proxy's own */
#define PROXY_NODE_HEADER        "X-Raftkv-Node"        /* the name of the caller's machine */
#define PROXY_MAINTENANCE_HEADER "X-Raftkv-Maintenance" /* registers an instance in maintenance */
/* In an acquire with ?queue, PROXY_QUEUE_AFTER and the latest index that a response had in this header. */
#define PROXY_QUEUE_HEADER "X-Raftkv-Proxy-Queue"
#define PROXY_QUEUE_AFTER  "after "
/* These are only in the proxy's own requests: see api/agent/agent_proxy.h. */
#define PROXY_COMPARE_HEADER "X-Raftkv-Compare"
#define PROXY_CLAIM_HEADER \
    "X-Raftkv-Claim" /* the address of the predecessor, "none", or PROXY_CLAIM_NEW */
#define PROXY_RETURN_HEADER "X-Raftkv-Return" /* the claim is that of a machine that had the name */
#define PROXY_MOVE_HEADER   "X-Raftkv-Move"
#define PROXY_CLAIM_NEW     "new" /* this disk has never had the name at this address */
/* Also only in its own requests, and in the response to PROXY_LOCAL_LIST: see api/agent/agent_local.h. */
#define PROXY_LOCAL_HEADER "X-Raftkv-Local-Checks"
#define PROXY_LOCAL_ON     "on"
#define PROXY_LOCAL_LIST   "list"
#define PROXY_LOCAL_REPORT "report"

/* Response headers. */
#define PROXY_HOST_ADDRESS_HEADER "X-Raftkv-Host-Address" /* unless the host is a member */
#define PROXY_TIME_HEADER         "X-Raftkv-Cluster-Time"
#define PROXY_RESTORED_HEADER     "X-Raftkv-Restored"   /* the index of the last restore */
#define PROXY_OTHER_HOST_HEADER   "X-Raftkv-Other-Host" /* the machine also has instances there */
/* The proxy tells its client that it added its default token. This precedes the member's headers. */
#define PROXY_TOKEN_HEADER "X-Raftkv-Default-Token"
/* With /v1/agent/self, the name that the proxy has had to give up. */
#define PROXY_TAKEN_HEADER "X-Raftkv-Name-Taken"
/* Likewise, if the proxy has not yet found out whether the name is free. */
#define PROXY_PENDING_HEADER "X-Raftkv-Name-Pending"

#define PROXY_DNS_PATH "/v1/dns/"
/* In a response from there, it identifies the contents. A request that sends it back gets 204 while they are the same. */
#define PROXY_VERSION_HEADER "X-Raftkv-Dns-Version"

#define PROXY_CHECK "_raftkv_proxy" /* the check that exists while the machine's proxy is alive */
/* Followed by the ID of an instance that the previous machine with the name has left behind. */
#define PROXY_REPLACED_CHECK "_raftkv_replaced:"
#define PROXY_DEAD_CHECK "_raftkv_dead:" /* the same while the machine is gone, and may return */

#define PROXY_UNNAMED_POLICY  "raftkv-unnamed-machine"   /* its tokens may claim one name */
#define PROXY_UNUSED_POLICY   "raftkv-unused-invitation" /* its tokens may delete themselves */
#define PROXY_MACHINE_POLICY  "raftkv-machine-"  /* begins the name of one machine's policy */
#define PROXY_GROUP_POLICY    "raftkv-machines-" /* the same for a prefix of host names */
#define PROXY_SELF_AGENT      "/self" /* an agent rule with this name allows only /v1/agent/self */
#define PROXY_HOLDERS_SESSION "/holders" /* names a session rule: see api/machine_rights.h */

/* A proxy's Idempotency-Key is one of these prefixes, followed by "ID DEADLINE". */
#define PROXY_KEY_FIRST "proxy first "
#define PROXY_KEY_AGAIN "proxy again " /* another copy may be under way */
/* Begins the fingerprint of the command. The other half is the deadline. */
#define PROXY_KEY_MARK "deadline"

enum {
    PROXY_CLAIM_CONTINUES = 202, /* the status of a step of /v1/acl/machine */
    /* From here on, machines get no policy; the rest is the operators'. */
    PROXY_POLICIES_MAX = 3072,
    /* An election can restart it, and twice this must stay below 30 s. */
    PROXY_CHECK_TTL_MS = 13000,
    PROXY_PLACE_MS = 10000,      /* for which a place in a lock's queue outlasts its member */
    PROXY_KEY_LIFE_MS = 10000,   /* from the first attempt to the deadline */
    PROXY_KEY_PROMPT_MS = 500,   /* a TTL update that is read sooner counts as the only copy */
    PROXY_KEY_WINDOW_MS = 15000, /* for which the result is kept */
};

/* A deadline beyond the window would outlast the recorded result. That occurs when a restart sets cluster time back. */
static inline bool proxy_deadline_admits(uint64_t deadline_ms, uint64_t time_ms)
{
    return time_ms < deadline_ms && deadline_ms - time_ms < PROXY_KEY_WINDOW_MS;
}

#define PROXY_NAME_RULE "up to 64 letters, digits and the characters . _ - :"

static inline bool proxy_name_is_valid(const char *name)
{
    const size_t size =
        strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:");

    return size > 0 && size <= RK_NODE_NAME_SIZE_MAX && name[size] == '\0';
}

#endif
