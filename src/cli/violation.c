#include "cli/violation.h"

#include "base/net/http_status.h"
#include "cli/output.h"
#include "cli/reply.h"

static void member_print(FILE *file, const char *label, const json_t *violation, const char *name)
{
    fputs(label, file);
    output_escaped(file, rk_bytes_of(json_string_value(json_object_get(violation, name))));
}

void violation_print(FILE *file, const json_t *violation)
{
    const bool is_of_value = json_object_get(violation, "Key") != NULL;

    member_print(file, is_of_value ? "" : "invalid schema", violation, "Key");
    if (reply_take_number(violation, "Line") > 0) {
        fprintf(file, ": line %llu, column %llu",
                (unsigned long long)reply_take_number(violation, "Line"),
                (unsigned long long)reply_take_number(violation, "Column"));
    }
    if (json_string_length(json_object_get(violation, "Path")) > 0) {
        member_print(file, ": ", violation, "Path");
    }
    member_print(file, ": ", violation, "Message");
    /* The prefix is empty if the cause is an app or a patch, and not a schema. */
    if (is_of_value && reply_bytes(violation, "Prefix").size > 0) {
        member_print(file, " (rule \"", violation, "Rule");
        member_print(file, "\" of the schema for \"", violation, "Prefix");
        fputs("\")", file);
    }
    fputc('\n', file);
}

json_t *violation_parse(const struct client_response *response)
{
    if (response->status != HTTP_STATUS_UNPROCESSABLE_CONTENT || response->body.size == 0) {
        return NULL;
    }
    json_t *violation = reply_load(rk_buf_bytes(&response->body));
    if (!json_is_string(json_object_get(violation, "Rule"))) {
        json_decref(violation);
        return NULL;
    }
    return violation;
}

bool violation_report(FILE *err, const char *what, const struct client_response *response)
{
    json_t *violation = violation_parse(response);
    const bool is_violation = violation != NULL;

    if (is_violation) {
        fprintf(err, "raftkv: %s: ", what);
        violation_print(err, violation);
    }
    json_decref(violation);
    return is_violation;
}
