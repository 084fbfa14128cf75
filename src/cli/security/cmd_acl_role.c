/* raftkv acl role. */
#include "cli/reply.h"
#include "cli/security/acl_grants.h"

enum { ID_SIZE = 64 };

static const char role_path[] = "/v1/acl/role/";

static void row_append(struct rk_buf *buf, const json_t *role)
{
    acl_append_cell(buf, role, "Name", '\t');
    acl_append_cell(buf, role, "ID", '\t');
    acl_grants_append(buf, role);
    acl_append_cell(buf, role, "Description", '\n');
}

static enum cli_exit roles_print(const struct cli *cli, const json_t *roles)
{
    return acl_print_table(cli, "NAME\tID\tPOLICIES\tDESCRIPTION\n", roles, row_append);
}

static struct acl_call read_call(const char *what, const char *name)
{
    return (struct acl_call){.what = what,
                             .method = "GET",
                             .path = acl_is_id(name) ? role_path : "/v1/acl/role/name/",
                             .name = name,
                             .print = roles_print};
}

/* The API changes roles by ID. Returns the result of acl_ask(). */
static json_t *role_find(const struct cli *cli, const char *what, const char *name,
                         char ret_id[ID_SIZE])
{
    const struct acl_call call = read_call(what, name);
    json_t *role = acl_ask(cli, &call);

    reply_take_text(role, "ID", ret_id, ID_SIZE);
    return role;
}

enum cli_exit cmd_acl_role_create(struct cli *cli, const struct args *args)
{
    struct acl_call call = {.what = "acl role create", .method = "PUT", .path = "/v1/acl/role"};
    json_t *role = json_pack("{ss}", "Name", args->words[3]);

    if (role == NULL) {
        fprintf(cli->err, "raftkv: %s: the name is not UTF-8\n", call.what);
        return CLI_USAGE;
    }
    call.body = acl_grants_apply(args, role);
    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_role_list(struct cli *cli, const struct args *args)
{
    const struct acl_call call = {
        .what = "acl role list", .method = "GET", .path = "/v1/acl/roles", .print = roles_print};

    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_role_read(struct cli *cli, const struct args *args)
{
    const struct acl_call call = read_call("acl role read", args->words[3]);

    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_role_update(struct cli *cli, const struct args *args)
{
    char id[ID_SIZE];
    struct acl_call call = {
        .what = "acl role update", .method = "PUT", .path = role_path, .name = id};

    if (args_has_none(args)) {
        return cli_usage(cli, args);
    }
    json_t *role = role_find(cli, call.what, args->words[3], id);
    if (role == NULL) {
        return CLI_REFUSED;
    }
    call.body = acl_grants_apply(args, role);
    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_role_delete(struct cli *cli, const struct args *args)
{
    char id[ID_SIZE];
    const struct acl_call call = {
        .what = "acl role delete", .method = "DELETE", .path = role_path, .name = id};
    json_t *role = role_find(cli, call.what, args->words[3], id);
    const enum cli_exit result = role != NULL ? acl_run(cli, args, &call) : CLI_REFUSED;

    json_decref(role);
    return result;
}
