/* raftkv secret add, list and remove: manage the prefixes whose keys are secret. */
#include "cli/call.h"
#include "cli/confirm.h"
#include "cli/output.h"

static const char prefix_path[] = "/v1/secret-prefix/";

static void losses_print(FILE *file, const json_t *losses)
{
    fputs(json_array_size(losses) > 0
              ? "These lose access to the prefix, except where they have a rule below it:\n"
              : "No policy loses access.\n",
          file);
    for (size_t i = 0; i < json_array_size(losses); i++) {
        const json_t *loss = json_array_get(losses, i);
        fputs("  ", file);
        output_escaped(file, reply_bytes(loss, "Kind"));
        fputc(' ', file);
        output_escaped(file, reply_bytes(loss, reply_bytes(loss, "Name").size > 0 ? "Name" : "ID"));
        fputc('\n', file);
    }
    (void)fflush(file);
}

static void apps_print(const struct cli *cli, FILE *file, const json_t *apps)
{
    if (apps == NULL) {
        cli_note(cli, "warning: listing the apps that keep access to the prefix needs 'acl:write'");
    } else if (json_array_size(apps) > 0) {
        fputs(
            "These apps have a layer with keys under the prefix. Until it is redefined, each can\n"
            "still serve those keys to its instances, and reject writes to them:\n",
            file);
    }
    for (size_t i = 0; i < json_array_size(apps); i++) {
        fputs("  app ", file);
        output_escaped(file, rk_bytes_of(json_string_value(json_array_get(apps, i))));
        fputc('\n', file);
    }
    (void)fflush(file);
}

enum cli_exit cmd_secret_add(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", prefix_path, args->words[2]);
    const json_t *preview = call_fetch(&call);
    const json_t *losses = json_object_get(preview, "LosingAccess");

    if (preview == NULL) {
        return call_end(&call, CLI_REFUSED);
    }
    (void)call_print(&call, NULL);
    if (reply_is_true(preview, "Enforced")) {
        losses_print(args->json ? cli->err : cli->out, losses);
    } else {
        cli_note(cli, "warning: without ACLs, secrets are masked, but every client can read them");
    }
    apps_print(cli, args->json ? cli->err : cli->out, json_object_get(preview, "Apps"));
    if (args_has(args, ARGS_DRY_RUN)) {
        return call_end(&call, CLI_DONE);
    }
    if (json_array_size(losses) > 0 && !confirm_ask(cli, args, "Make the prefix secret?")) {
        return call_end(&call, CLI_REFUSED);
    }
    call_next(&call, "PUT", prefix_path, args->words[2]);
    call.request.is_repeatable = true;
    return call_end(&call, call_require(&call));
}

static enum cli_exit prefixes_print(const struct cli *cli, const json_t *response)
{
    const json_t *prefixes = json_object_get(response, "Prefixes");

    for (size_t i = 0; i < json_array_size(prefixes); i++) {
        output_escaped(cli->out, rk_bytes_of(json_string_value(json_array_get(prefixes, i))));
        fputc('\n', cli->out);
    }
    if (reply_is_true(response, "Filtered")) {
        cli_note(cli, "some prefixes are omitted; listing all needs 'acl:read'");
    }
    return CLI_DONE;
}

enum cli_exit cmd_secret_list(struct cli *cli, const struct args *args)
{
    struct call call = call_begin(cli, "GET", "/v1/secret-prefixes", NULL);

    url_flags(&call.url, args);
    return call_run(call, prefixes_print);
}

enum cli_exit cmd_secret_remove(struct cli *cli, const struct args *args)
{
    if (!confirm_ask(
            cli, args,
            "Expose these keys and their history to broad rules, and stop masking them?")) {
        return CLI_REFUSED;
    }
    return call_run(call_begin(cli, "DELETE", prefix_path, args->words[2]), NULL);
}
