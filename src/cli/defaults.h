/* defaults.h -- the addresses, CA and token file in this machine's client.env, which `raftkv cluster` writes.
 *
 * Thread: the main one. */
#ifndef RK_CLI_DEFAULTS_H
#define RK_CLI_DEFAULTS_H

#include <limits.h>

#include "base/limits.h"
#include "cli/nodes.h"

struct defaults {
    /* Each is "" if there is no default. */
    char addr[NODES_MAX * NODES_URL_SIZE];
    char ca[PATH_MAX];
    char token_file[PATH_MAX];
    char source[PATH_MAX];           /* the path of client.env */
    char token_advice[3 * PATH_MAX]; /* for a denial, if the token file does not exist */
    bool is_token_unreadable;        /* it names a token file that this user may not read */
    bool is_unlisted;                /* the user chose a node that the file does not list */
};

/* Returns the directory of the installed raftkv.conf. The result is static. */
const char *defaults_directory(void);

/* Whether `list` has all nodes of `addr`. An empty list stands for the loopback addresses. */
bool defaults_are_listed(const char *addr, const char *list);

/* Reads RAFTKV_CLIENT_ENV, or else the installed client.env. `addr` is the user's choice of nodes, or NULL. If it has a
 * node that the file does not list, there are no defaults, so that the token is never sent to another cluster.
 * Returns false, with errno set, if RAFTKV_CLIENT_ENV is unreadable. */
bool defaults_load(const char *addr, struct defaults *ret);

/* If the default token is the proxy's, and the machine has a token for `app`, makes that one the default. */
void defaults_choose_app(struct defaults *defaults, const char *app);

/* Finds the readable file `name` beside client.env. Returns false if there is none, or if the defaults do not apply to
 * the nodes of `addr`, which is the value of --addr or NULL. */
bool defaults_find_file(const char *addr, const char *name, char ret[PATH_MAX]);

/* Stores the host name if it begins with `prefix` and is valid for a proxy. Otherwise stores "" and returns false. */
bool defaults_host_name(const char *prefix, char ret[RK_NODE_NAME_SIZE_MAX + 1]);

/* Returns RAFTKV_PROXY_NODE from the environment, or else from the proxy.env next to the file `beside`. If `beside` is NULL,
 * that file is client.env. With only RAFTKV_PROXY_PREFIX in either, returns the host name, or warns that it lacks the prefix.
 * Returns NULL if there is no name. proxy.env and the host name are read once, and the result is static. */
const char *defaults_machine_name(const char *beside);

#define DEFAULTS_LOCAL_CHECKS "RAFTKV_PROXY_LOCAL_CHECKS" /* "true" stands for --local-checks */
#define DEFAULTS_DNS_LISTEN   "RAFTKV_PROXY_DNS_LISTEN"   /* stands for --dns-listen */

/* Copies the variable `name`, or else that setting of the proxy.env next to the file `beside`, which may be NULL. Stores "" if
 * neither has it. */
void defaults_proxy_setting(const char *beside, const char *name, char *ret, size_t ret_size);

#endif
