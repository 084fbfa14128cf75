/* needs.h -- declares the ACL permission that a route requires: `.needs = NEEDS(OPERATOR, READ)`.
 *
 * A route without one fails the build (scripts/check-routes), and would be denied to every token. */
#ifndef RK_API_NEEDS_H
#define RK_API_NEEDS_H

#include "acl/rules.h"

struct api_needs {
    enum api_scope {
        API_SCOPE_UNSET,
        API_SCOPE_OPEN,    /* the token is ignored */
        API_SCOPE_TOKEN,   /* any valid token, or none */
        API_SCOPE_UNNAMED, /* an unnamed resource; for `agent`, this node */
        API_SCOPE_REST,    /* the item named in the path; in a key listing, each key */
        API_SCOPE_LOOKUP,  /* the service named in the path, and then each instance's node */
        API_SCOPE_EACH,    /* the handler authorizes each item that it returns (access.h) */
        API_SCOPE_COMMAND, /* all that the command touches (statemachine/access/authorize.h) */
    } scope;
    enum acl_resource resource; /* for EACH and COMMAND, the main resource; verified by tests */
    enum acl_level level;
    uint32_t filters; /* a bit for each resource by which items are left out of the response */
    bool or_agent; /* with API_SCOPE_UNNAMED: the same level of `agent` on this node suffices too */
};

/* clang-format off */
#define NEEDS_NOTHING            {API_SCOPE_OPEN, ACL_ACL, ACL_NO_RULE, 0, false}
#define NEEDS_ANY_TOKEN          {API_SCOPE_TOKEN, ACL_ACL, ACL_NO_RULE, 0, false}
#define NEEDS(resource, level)   {API_SCOPE_UNNAMED, ACL_##resource, ACL_##level, 0, false}
#define NEEDS_OR_AGENT(resource, level) {API_SCOPE_UNNAMED, ACL_##resource, ACL_##level, 0, true}
#define NEEDS_TO_READ(resource)  {API_SCOPE_REST, ACL_##resource, ACL_READ, 0, false}
#define NEEDS_FOR_EACH(resource) {API_SCOPE_EACH, ACL_##resource, ACL_READ, 1U << ACL_##resource, false}
#define NEEDS_FOR_EACH_AND(resource, other) \
    {API_SCOPE_EACH, ACL_##resource, ACL_READ, 1U << ACL_##resource | 1U << ACL_##other, false}
#define NEEDS_TO_LOOK_UP \
    {API_SCOPE_LOOKUP, ACL_SERVICE, ACL_READ, 1U << ACL_SERVICE | 1U << ACL_NODE, false}
/* For a route that looks up one item by ID; its handler calls access_may_look_up(). */
#define NEEDS_FOR_FOUND(resource) {API_SCOPE_EACH, ACL_##resource, ACL_READ, 0, false}
#define NEEDS_TO_WRITE(resource) {API_SCOPE_COMMAND, ACL_##resource, ACL_WRITE, 0, false}
/* clang-format on */

#endif
