/* acl_call.h -- what the ACL commands share: a request in JSON, and its answer shown.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_SECURITY_ACL_CALL_H
#define RK_CLI_SECURITY_ACL_CALL_H

#include <jansson.h>

#include "cli/cli.h"

struct acl_call {
    const char *what; /* the command, for people */
    const char *method;
    const char *path;
    const char *name;   /* appended escaped; NULL: none */
    const char *suffix; /* of the path, after the name; NULL: none */
    json_t *body;       /* taken over; NULL: none */
    bool hides_secret;  /* the answer may repeat the token that was sent */
    /* Prints the answer, unless --json was given; NULL: nothing is printed. */
    enum cli_exit (*print)(const struct cli *cli, const json_t *answer);
};

/* The answer, owned by the caller. NULL: the name is empty, the request was refused or the answer is no JSON;
 * cli->err says which. */
json_t *acl_ask(const struct cli *cli, const struct acl_call *call);

/* acl_ask(), and the answer printed. */
enum cli_exit acl_run(const struct cli *cli, const struct args *args, const struct acl_call *call);

/* A kind of object that has both a name and an ID. The API reads it by either, but changes it only by ID. */
struct acl_kind {
    const char *id_path;
    const char *name_path;
};

enum { ACL_ID_SIZE = 64 };

/* The request that reads the object with this name or ID. */
struct acl_call acl_read_call(const struct acl_kind *kind, const char *what, const char *name);

/* Reads the object with this name or ID, and copies its ID. Returns the result of acl_ask(). */
json_t *acl_ask_id(const struct cli *cli, const struct acl_kind *kind, const char *what,
                   const char *name, char ret_id[ACL_ID_SIZE]);

/* Deletes the object with this name or ID. */
enum cli_exit acl_run_delete(const struct cli *cli, const struct args *args,
                             const struct acl_kind *kind, const char *what, const char *name);

/* Whether `text` has the form of an id, not of a name. */
bool acl_is_id(const char *text);

/* Sets a member to `text`, which is UTF-8; NULL leaves it as it is. */
void acl_set_text(json_t *object, const char *name, const char *text);

/* Appends the text member `name`, made safe, or "-"; then `end`. */
void acl_append_cell(struct rk_buf *buf, const json_t *object, const char *name, char end);

/* A line for each element of `rows`, or one where that is an object, below `titles` (tabs between). */
enum cli_exit acl_print_table(const struct cli *cli, const char *titles, const json_t *rows,
                              void (*row_append)(struct rk_buf *buf, const json_t *row));

#endif
