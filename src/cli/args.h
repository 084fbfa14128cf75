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

enum {
    ARGS_WORDS_MAX = 1024, /* some take a whole command */
    ARGS_REPEATS_MAX = 64,
};

/* Flags of single commands, as bits of args.given and of what a command allows. */
#define ARGS_CAS            (UINT64_C(1) << 0)
#define ARGS_FLAGS          (UINT64_C(1) << 1)
#define ARGS_RECURSE        (UINT64_C(1) << 2)
#define ARGS_STALE          (UINT64_C(1) << 3)
#define ARGS_CONSISTENT     (UINT64_C(1) << 4)
#define ARGS_LEARNER        (UINT64_C(1) << 5)
#define ARGS_TIMEOUT        (UINT64_C(1) << 6)
#define ARGS_TTL            (UINT64_C(1) << 7)
#define ARGS_FENCE_ENV      (UINT64_C(1) << 8)
#define ARGS_LIMIT          (UINT64_C(1) << 9)
#define ARGS_START_AFTER    (UINT64_C(1) << 10)
#define ARGS_TRY            (UINT64_C(1) << 11)
#define ARGS_WAIT           (UINT64_C(1) << 12)
#define ARGS_CHECK          (UINT64_C(1) << 13)
#define ARGS_PORT           (UINT64_C(1) << 14)
#define ARGS_ADDRESS        (UINT64_C(1) << 15)
#define ARGS_TAGS           (UINT64_C(1) << 16)
#define ARGS_ID             (UINT64_C(1) << 17)
#define ARGS_FILE           (UINT64_C(1) << 49)
#define ARGS_NODE           (UINT64_C(1) << 18)
#define ARGS_PASSING        (UINT64_C(1) << 19)
#define ARGS_DATA_DIR       (UINT64_C(1) << 20)
#define ARGS_CLUSTER_ID     (UINT64_C(1) << 21)
#define ARGS_TAG            (UINT64_C(1) << 22)
#define ARGS_HEALTH_CHECK   (UINT64_C(1) << 23)
#define ARGS_INTERVAL       (UINT64_C(1) << 24)
#define ARGS_KILL_TIMEOUT   (UINT64_C(1) << 25)
#define ARGS_FOR            (UINT64_C(1) << 26)
#define ARGS_HOST           (UINT64_C(1) << 27)
#define ARGS_ALL            (UINT64_C(1) << 28)
#define ARGS_ONCE           (UINT64_C(1) << 29)
#define ARGS_UPCASE         (UINT64_C(1) << 30)
#define ARGS_SANITIZE       (UINT64_C(1) << 31)
#define ARGS_PRISTINE       (UINT64_C(1) << 32)
#define ARGS_SIGNAL         (UINT64_C(1) << 33)
#define ARGS_DEBOUNCE       (UINT64_C(1) << 34)
#define ARGS_DIR            (UINT64_C(1) << 35)
#define ARGS_DAYS           (UINT64_C(1) << 36)
#define ARGS_CLIENT         (UINT64_C(1) << 37)
#define ARGS_WATCH          (UINT64_C(1) << 38)
#define ARGS_POLICY         (UINT64_C(1) << 39)
#define ARGS_NO_POLICIES    (UINT64_C(1) << 40)
#define ARGS_DESCRIPTION    (UINT64_C(1) << 41)
#define ARGS_EXPIRES_IN     (UINT64_C(1) << 42)
#define ARGS_INSECURE_PEERS (UINT64_C(1) << 43)
#define ARGS_KEEP_TOKENS    (UINT64_C(1) << 50)
#define ARGS_MAX_TOKEN_TTL  (UINT64_C(1) << 51)
#define ARGS_SELECTOR       (UINT64_C(1) << 52)
#define ARGS_META           (UINT64_C(1) << 53)
/* The flags for ACL roles and identities. */
#define ARGS_ROLE             (UINT64_C(1) << 44)
#define ARGS_NO_ROLES         (UINT64_C(1) << 45)
#define ARGS_SERVICE_IDENTITY (UINT64_C(1) << 46)
#define ARGS_NODE_IDENTITY    (UINT64_C(1) << 47)
#define ARGS_NO_IDENTITIES    (UINT64_C(1) << 48)
/* The flags of `migrate consul`. */
#define ARGS_FROM            (UINT64_C(1) << 54)
#define ARGS_FROM_TOKEN_FILE (UINT64_C(1) << 55)
#define ARGS_FROM_CA         (UINT64_C(1) << 56)
#define ARGS_FROM_CERT       (UINT64_C(1) << 57)
#define ARGS_FROM_KEY        (UINT64_C(1) << 58)
#define ARGS_DRY_RUN         (UINT64_C(1) << 59)
#define ARGS_OVERWRITE       (UINT64_C(1) << 60)
#define ARGS_FOLLOW          (UINT64_C(1) << 61)
/* No flag: marks a command that sends no token. Its output may be the file that is to hold one. */
#define ARGS_NO_TOKEN (UINT64_C(1) << 62)
/* No flag: marks a command that asks no node, and so needs no credentials. */
#define ARGS_OFFLINE (UINT64_C(1) << 63)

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
    uint64_t given;                        /* bits of flags */
    uint64_t cas;                          /* of ARGS_CAS */
    uint64_t flags;                        /* of ARGS_FLAGS */
    uint64_t timeout_ms;                   /* of ARGS_TIMEOUT */
    uint64_t ttl_ms;                       /* of ARGS_TTL */
    const char *ttl;                       /* the same as it was typed */
    uint64_t wait_ms;                      /* of ARGS_WAIT */
    uint64_t limit;                        /* of ARGS_LIMIT */
    const char *fence_env;                 /* of ARGS_FENCE_ENV */
    const char *start_after;               /* of ARGS_START_AFTER */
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
    const char *from_key;                  /* of ARGS_FROM_KEY */
    const char *cluster_id;                /* of ARGS_CLUSTER_ID */
    struct args_list tag;                  /* of ARGS_TAG */
    struct args_list files;                /* of ARGS_FILE */
    struct args_list checks;               /* of ARGS_HEALTH_CHECK */
    uint64_t interval_ms;                  /* of ARGS_INTERVAL */
    uint64_t kill_timeout_ms;              /* of ARGS_KILL_TIMEOUT */
    uint64_t for_ms;                       /* of ARGS_FOR */
    uint64_t debounce_ms;                  /* of ARGS_DEBOUNCE */
    int signal;                            /* of ARGS_SIGNAL */
    const char *dir;                       /* of ARGS_DIR */
    uint64_t days;                         /* of ARGS_DAYS */
    const char *max_token_ttl;             /* of ARGS_MAX_TOKEN_TTL */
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

/* The command that stands behind exactly `words_before` words and "--", with NULL at its end; NULL: the line
 * has another form. */
char **args_command(const struct args *args, uint32_t words_before);

#endif
