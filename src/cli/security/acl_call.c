#include "cli/security/acl_call.h"

#include <ctype.h>
#include <stdlib.h>

json_t *acl_fetch(struct call call)
{
    json_t *object = json_incref(call_fetch(&call));

    call_done(&call);
    return object;
}

enum cli_exit acl_print(const struct cli *cli, json_t *object, call_printer *print)
{
    enum cli_exit result = object != NULL ? CLI_DONE : CLI_REFUSED;

    if (object != NULL && cli->json) {
        (void)json_dumpf(object, cli->out, JSON_COMPACT | JSON_ENCODE_ANY);
        fputc('\n', cli->out);
    } else if (object != NULL && print != NULL) {
        result = print(cli, object);
    }
    json_decref(object);
    return result;
}

json_t *acl_send(struct call call, json_t *body)
{
    char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;

    call.request.body = rk_bytes_of(text);
    json_t *response = acl_fetch(call);
    free(text);
    json_decref(body);
    return response;
}

enum cli_exit acl_run(struct call call, json_t *body, call_printer *print)
{
    return acl_print(call.cli, acl_send(call, body), print);
}

json_t *acl_object_find(const struct cli *cli, const char *path, const char *name)
{
    char lookup[64];

    (void)snprintf(lookup, sizeof(lookup), "%s%s", path, acl_is_id(name) ? "" : "name/");
    return acl_fetch(call_begin(cli, "GET", lookup, name));
}

const char *acl_object_id(const json_t *object)
{
    const char *id = json_string_value(json_object_get(object, "ID"));

    return id != NULL ? id : "";
}

enum cli_exit acl_object_delete(const struct cli *cli, const char *path, const char *name)
{
    json_t *object = acl_object_find(cli, path, name);
    const enum cli_exit result =
        object != NULL ? acl_run(call_begin(cli, "DELETE", path, acl_object_id(object)), NULL, NULL)
                       : CLI_REFUSED;

    json_decref(object);
    return result;
}

json_t *acl_object_new(const struct cli *cli, const char *name)
{
    json_t *object = json_pack("{ss}", "Name", name);

    if (object == NULL) {
        cli_note(cli, "the name is not UTF-8");
    }
    return object;
}

bool acl_is_id(const char *text)
{
    static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

    for (size_t i = 0; i < sizeof(form); i++) {
        if (form[i] == 'x' ? isxdigit((unsigned char)text[i]) == 0 : text[i] != form[i]) {
            return false;
        }
    }
    return true;
}

void acl_set_text(json_t *object, const char *name, const char *text)
{
    if (text != NULL) {
        (void)json_object_set_new(object, name, json_string(text));
    }
}
