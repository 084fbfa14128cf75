/* args.h -- the command line of raftkv, taken apart: words, and flags that may stand anywhere.
 *
 * Which flags and how many words a command takes is said by the table of commands (commands.c).
 * Thread: the main one. Memory: everything is borrowed from argv.
 */
#ifndef RK_CLI_ARGS_H
#define RK_CLI_ARGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "cli/point.h"

enum {
    ARGS_WORDS_MAX = 1024, /* some take a whole command */
    ARGS_REPEATS_MAX = 64,
    ARGS_MESSAGE_SIZE_MAX = 1024,
};

/* The flags that only some commands accept, in alphabetical order. */
enum args_flag {
    ARGS_NONE, /* ends a list of flags */
    ARGS_ADDRESS,
    ARGS_ALL,
    ARGS_ALLOW_WEAKER_ACLS,
    ARGS_AT,
    ARGS_BATCHES,
    ARGS_CACHE,
    ARGS_CAS,
    ARGS_CHECK,
    ARGS_CLIENT,
    ARGS_CLUSTER_ID,
    ARGS_COMMAND_TIMEOUT,
    ARGS_CONSISTENT,
    ARGS_DATA_DIR,
    ARGS_DAYS,
    ARGS_DEBOUNCE,
    ARGS_DELETE,
    ARGS_DESCRIPTION,
    ARGS_DIR,
    ARGS_DRY_RUN,
    ARGS_EXCLUDE,
    ARGS_EXPAND,
    ARGS_EXPIRES_IN,
    ARGS_FENCE_ENV,
    ARGS_FILE,
    ARGS_FLAGS,
    ARGS_FOLLOW,
    ARGS_FOR,
    ARGS_FORMAT,
    ARGS_FROM,
    ARGS_FROM_CA,
    ARGS_FROM_CERT,
    ARGS_FROM_KEY,
    ARGS_FROM_SNAPSHOT,
    ARGS_FROM_TOKEN_FILE,
    ARGS_HEALTH_CHECK,
    ARGS_HOST,
    ARGS_ID,
    ARGS_IGNORE_CASE,
    ARGS_INCLUDE_LOCKS,
    ARGS_INCLUDE_TTL,
    ARGS_INSECURE_PEERS,
    ARGS_INTERVAL,
    ARGS_KEEP_ROLLBACKS,
    ARGS_KEEP_TOKENS,
    ARGS_KEYS_ONLY,
    ARGS_KILL_TIMEOUT,
    ARGS_LEARNER,
    ARGS_LIMIT,
    ARGS_MAX_AGE,
    ARGS_MAX_SIZE,
    ARGS_MAX_TOKEN_TTL,
    ARGS_MAX_VERSIONS,
    ARGS_MESSAGE,
    ARGS_META,
    ARGS_NODE,
    ARGS_NODE_IDENTITY,
    ARGS_NO_EXCLUDE,
    ARGS_NO_IDENTITIES,
    ARGS_NO_POLICIES,
    ARGS_NO_ROLES,
    ARGS_ONCE,
    ARGS_OVERWRITE,
    ARGS_PASSING,
    ARGS_POLICY,
    ARGS_PORT,
    ARGS_PRISTINE,
    ARGS_RECURSE,
    ARGS_REQUIRE_KEYS,
    ARGS_ROLE,
    ARGS_SANITIZE,
    ARGS_SELECTOR,
    ARGS_SERVICE_IDENTITY,
    ARGS_SIGNAL,
    ARGS_SINCE,
    ARGS_SPLAY,
    ARGS_STALE,
    ARGS_START_AFTER,
    ARGS_TAG,
    ARGS_TAGS,
    ARGS_TIMEOUT,
    ARGS_TO,
    ARGS_TRY,
    ARGS_TTL,
    ARGS_UPCASE,
    ARGS_VALIDATE,
    ARGS_VALIDATE_TIMEOUT,
    ARGS_WAIT,
    ARGS_WATCH,
    ARGS_YES,

    /* These are properties of a command, not flags that a user can give. */
    ARGS_NO_TOKEN, /* sends no token, because its output may be the file that is to hold one */
    ARGS_OFFLINE,  /* contacts no node, and so needs no credentials */

    ARGS_FLAGS_END
};

/* A list of flags that ends with ARGS_NONE. */
#define ARGS_LIST(...) ((const enum args_flag[]){__VA_ARGS__, ARGS_NONE})

/* The values of a flag that may be given several times. */
struct args_list {
    const char *values[ARGS_REPEATS_MAX];
    uint32_t count;
};

struct args {
    const char *addr; /* NULL: not given; so are the next five */
    const char *ca;
    const char *cert;
    const char *key;
    const char *token;
    const char *token_file;
    bool json;
    bool want_help;
    bool want_version;
    bool given[ARGS_FLAGS_END];
    uint64_t cas;                          /* of ARGS_CAS */
    uint64_t flags;                        /* of ARGS_FLAGS */
    uint64_t timeout_ms;                   /* of ARGS_TIMEOUT */
    uint64_t ttl_ms;                       /* of ARGS_TTL */
    const char *ttl;                       /* the same as it was typed */
    uint64_t wait_ms;                      /* of ARGS_WAIT */
    uint64_t limit;                        /* of ARGS_LIMIT */
    const char *message;                   /* of ARGS_MESSAGE */
    const char *fence_env;                 /* of ARGS_FENCE_ENV */
    const char *start_after;               /* of ARGS_START_AFTER */
    struct point at;                       /* of ARGS_AT */
    struct point since;                    /* of ARGS_SINCE */
    struct point to;                       /* of ARGS_TO */
    uint64_t max_size;                     /* of ARGS_MAX_SIZE */
    uint64_t max_versions;                 /* of ARGS_MAX_VERSIONS */
    uint64_t max_age_ms;                   /* of ARGS_MAX_AGE */
    struct args_list excludes;             /* of ARGS_EXCLUDE */
    bool include_locks;                    /* of ARGS_INCLUDE_LOCKS */
    bool include_ttl;                      /* of ARGS_INCLUDE_TTL */
    uint64_t port;                         /* of ARGS_PORT */
    const char *address;                   /* of ARGS_ADDRESS */
    const char *tags;                      /* of ARGS_TAGS */
    const char *id;                        /* of ARGS_ID */
    const char *node;                      /* of ARGS_NODE */
    const char *data_dir;                  /* of ARGS_DATA_DIR */
    const char *from;                      /* of ARGS_FROM */
    const char *from_token_file;           /* of ARGS_FROM_TOKEN_FILE */
    const char *from_ca;                   /* of ARGS_FROM_CA */
    const char *from_cert;                 /* of ARGS_FROM_CERT */
    const char *from_snapshot;             /* of ARGS_FROM_SNAPSHOT */
    const char *from_key;                  /* of ARGS_FROM_KEY */
    const char *cluster_id;                /* of ARGS_CLUSTER_ID */
    struct args_list tag;                  /* of ARGS_TAG */
    struct args_list files;                /* of ARGS_FILE */
    struct args_list checks;               /* of ARGS_HEALTH_CHECK */
    uint64_t interval_ms;                  /* of ARGS_INTERVAL */
    uint64_t command_timeout_ms;           /* of ARGS_COMMAND_TIMEOUT */
    uint64_t kill_timeout_ms;              /* of ARGS_KILL_TIMEOUT */
    uint64_t for_ms;                       /* of ARGS_FOR */
    uint64_t debounce_ms;                  /* of ARGS_DEBOUNCE */
    uint64_t splay_ms;                     /* of ARGS_SPLAY */
    const char *validate;                  /* of ARGS_VALIDATE */
    uint64_t validate_timeout_ms;          /* of ARGS_VALIDATE_TIMEOUT */
    const char *cache;                     /* of ARGS_CACHE */
    int signal;                            /* of ARGS_SIGNAL */
    const char *dir;                       /* of ARGS_DIR */
    uint64_t days;                         /* of ARGS_DAYS */
    const char *max_token_ttl;             /* of ARGS_MAX_TOKEN_TTL */
    const char *format;                    /* of ARGS_FORMAT */
    const char *selector;                  /* of ARGS_SELECTOR */
    struct args_list meta;                 /* of ARGS_META */
    struct args_list policies;             /* of ARGS_POLICY */
    struct args_list roles;                /* of ARGS_ROLE */
    struct args_list service_identities;   /* of ARGS_SERVICE_IDENTITY */
    struct args_list node_identities;      /* of ARGS_NODE_IDENTITY */
    const char *description;               /* of ARGS_DESCRIPTION */
    uint64_t expires_in_ms;                /* of ARGS_EXPIRES_IN */
    const char *words[ARGS_WORDS_MAX + 1]; /* NULL behind the last */
    uint32_t words_count;
    uint32_t words_behind; /* of them, how many stand behind a lone "--" */
};

/* Takes argv[1..] apart; behind a lone "--" everything is a word, and "-" always is one.
 * Errors: RK_INVALID; `message` then holds a line for people. */
RK_MUST_USE enum rk_status args_parse(int argc, char **argv, struct args *ret, char *message,
                                      size_t message_size);

bool args_list_contains(const enum args_flag *list, enum args_flag flag);

/* Whether any flag of the list was given. */
bool args_has_any(const struct args *args, const enum args_flag *list);
#define args_has(args, ...) args_has_any(args, ARGS_LIST(__VA_ARGS__))

/* Returns a flag that was given but is not in the list, or ARGS_NONE. */
enum args_flag args_other_than(const struct args *args, const enum args_flag *list);
#define args_has_only(args, ...) (args_other_than(args, ARGS_LIST(__VA_ARGS__)) == ARGS_NONE)
#define args_has_none(args)      args_has_only(args, ARGS_NONE)

/* The command that stands behind exactly `words_before` words and "--", with NULL at its end; NULL: the line
 * has another form. */
char **args_command(const struct args *args, uint32_t words_before);

#endif
