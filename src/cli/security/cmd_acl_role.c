/* raftkv acl role. */
#include "cli/security/acl_grants.h"

static const char role_path[] = "/v1/acl/role/";

static void row_append(struct rk_buf *buf, const json_t *role)
{
    reply_append_cell(buf, role, "Name", '\t');
    reply_append_cell(buf, role, "ID", '\t');
    acl_grants_append(buf, role);
    reply_append_cell(buf, role, "Description", '\n');
}

static enum cli_exit roles_print(const struct cli *cli, const json_t *roles)
{
    return reply_print_table(cli, "NAME\tID\tPOLICIES\tDESCRIPTION\n", roles, row_append);
}

enum cli_exit cmd_acl_role_create(struct cli *cli, const struct args *args)
{
    json_t *role = acl_object_new(cli, args->words[3]);

    if (role == NULL) {
        return CLI_USAGE;
    }
    return acl_run(call_begin(cli, "PUT", "/v1/acl/role", NULL), acl_grants_apply(args, role),
                   NULL);
}

enum cli_exit cmd_acl_role_list(struct cli *cli, const struct args *args)
{
    (void)args;
    return acl_run(call_begin(cli, "GET", "/v1/acl/roles", NULL), NULL, roles_print);
}

enum cli_exit cmd_acl_role_read(struct cli *cli, const struct args *args)
{
    return acl_print(cli, acl_object_find(cli, role_path, args->words[3]), roles_print);
}

enum cli_exit cmd_acl_role_update(struct cli *cli, const struct args *args)
{
    if (args_has_none(args)) {
        return cli_usage(cli, args);
    }
    json_t *role = acl_object_find(cli, role_path, args->words[3]);
    if (role == NULL) {
        return CLI_REFUSED;
    }
    return acl_run(call_begin(cli, "PUT", role_path, acl_object_id(role)),
                   acl_grants_apply(args, role), NULL);
}

enum cli_exit cmd_acl_role_delete(struct cli *cli, const struct args *args)
{
    return acl_object_delete(cli, role_path, args->words[3]);
}
