#include "cli/security/acl_call.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "cli/change.h"
#include "cli/output.h"
#include "cli/reply.h"

static enum cli_exit call_send(const struct cli *cli, const struct acl_call *call,
                               struct client_response *response)
{
    if (call->name != NULL && call->name[0] == '\0') {
        fprintf(cli->err, "raftkv: %s: the name or id is empty\n", call->what);
        return CLI_USAGE;
    }
    char *body = call->body != NULL ? json_dumps(call->body, JSON_COMPACT) : NULL;
    const struct change change = {.what = call->what,
                                  .method = call->method,
                                  .path = call->path,
                                  .member = call->name,
                                  .query = call->suffix,
                                  .body = output_text(body),
                                  .timeout_ms = CLIENT_CALL_TIMEOUT_MS};
    const enum cli_exit result = change_ask(cli, &change, response);
    free(body);
    return result;
}

json_t *acl_ask(const struct cli *cli, const struct acl_call *call)
{
    struct client_response response;
    json_t *answer = NULL;

    client_response_init(&response);
    if (call_send(cli, call, &response) == CLI_DONE) {
        answer = json_loadb((const char *)response.body.data, response.body.size,
                            JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
        if (answer == NULL) {
            fprintf(cli->err, "raftkv: %s: %s: the response is not valid JSON\n", call->what,
                    response.node);
        }
    }
    client_response_done(&response);
    json_decref(call->body);
    return answer;
}

enum cli_exit acl_run(const struct cli *cli, const struct args *args, const struct acl_call *call)
{
    json_t *answer = acl_ask(cli, call);
    enum cli_exit result = answer != NULL ? CLI_DONE : CLI_REFUSED;

    if (call->hides_secret) {
        (void)json_object_del(answer, "SecretID");
    }
    if (answer != NULL && args->json) {
        (void)json_dumpf(answer, cli->out, JSON_COMPACT | JSON_ENCODE_ANY);
        fputc('\n', cli->out);
    } else if (answer != NULL && call->print != NULL) {
        result = call->print(cli, answer);
    }
    json_decref(answer);
    return result;
}

struct acl_call acl_read_call(const struct acl_kind *kind, const char *what, const char *name)
{
    return (struct acl_call){.what = what,
                             .method = "GET",
                             .path = acl_is_id(name) ? kind->id_path : kind->name_path,
                             .name = name};
}

json_t *acl_ask_id(const struct cli *cli, const struct acl_kind *kind, const char *what,
                   const char *name, char ret_id[ACL_ID_SIZE])
{
    const struct acl_call call = acl_read_call(kind, what, name);
    json_t *object = acl_ask(cli, &call);

    reply_take_text(object, "ID", ret_id, ACL_ID_SIZE);
    return object;
}

enum cli_exit acl_run_delete(const struct cli *cli, const struct args *args,
                             const struct acl_kind *kind, const char *what, const char *name)
{
    char id[ACL_ID_SIZE];
    const struct acl_call call = {
        .what = what, .method = "DELETE", .path = kind->id_path, .name = id};
    json_t *object = acl_ask_id(cli, kind, what, name, id);
    const enum cli_exit result = object != NULL ? acl_run(cli, args, &call) : CLI_REFUSED;

    json_decref(object);
    return result;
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

void acl_append_cell(struct rk_buf *buf, const json_t *object, const char *name, char end)
{
    const struct rk_bytes text = output_text(json_string_value(json_object_get(object, name)));

    output_append_safe(buf, text.size > 0 ? text : output_text("-"));
    rk_buf_append_byte(buf, (uint8_t)end);
}

enum cli_exit acl_print_table(const struct cli *cli, const char *titles, const json_t *rows,
                              void (*row_append)(struct rk_buf *buf, const json_t *row))
{
    struct rk_buf buf;

    rk_buf_init(&buf, CLIENT_BODY_SIZE_MAX);
    rk_buf_append_text(&buf, titles);
    if (json_is_object(rows)) {
        row_append(&buf, rows);
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        row_append(&buf, json_array_get(rows, i));
    }
    output_tabbed(cli->out, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
    return CLI_DONE;
}
