/* raftkv acl role. */
#include "cli/security/acl_grants.h"

static const struct acl_kind role_kind = {.id_path = "/v1/acl/role/",
                                          .name_path = "/v1/acl/role/name/"};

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
    struct acl_call call = acl_read_call(&role_kind, "acl role read", args->words[3]);

    call.print = roles_print;
    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_role_update(struct cli *cli, const struct args *args)
{
    char id[ACL_ID_SIZE];
    struct acl_call call = {
        .what = "acl role update", .method = "PUT", .path = role_kind.id_path, .name = id};

    if (args_has_none(args)) {
        return cli_usage(cli, args);
    }
    json_t *role = acl_ask_id(cli, &role_kind, call.what, args->words[3], id);
    if (role == NULL) {
        return CLI_REFUSED;
    }
    call.body = acl_grants_apply(args, role);
    return acl_run(cli, args, &call);
}

enum cli_exit cmd_acl_role_delete(struct cli *cli, const struct args *args)
{
    return acl_run_delete(cli, args, &role_kind, "acl role delete", args->words[3]);
}
