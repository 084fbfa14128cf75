#include "cli/violation.h"

#include "cli/output.h"
#include "cli/reply.h"

enum { STATUS_VIOLATION = 422 };

static void member_print(FILE *err, const char *label, const json_t *violation, const char *name)
{
    fputs(label, err);
    output_escaped(err, output_text(json_string_value(json_object_get(violation, name))));
}

bool violation_report(FILE *err, const char *what, const struct client_response *response)
{
    if (response->status != STATUS_VIOLATION || response->body.size == 0) {
        return false;
    }
    json_t *violation = json_loadb((const char *)response->body.data, response->body.size, 0, NULL);
    const bool is_violation = json_is_string(json_object_get(violation, "Rule"));

    if (is_violation) {
        fprintf(err, "raftkv: %s", what);
        member_print(err, ": ", violation, "Key");
        if (reply_take_number(violation, "Line") > 0) {
            fprintf(err, ": line %llu, column %llu",
                    (unsigned long long)reply_take_number(violation, "Line"),
                    (unsigned long long)reply_take_number(violation, "Column"));
        }
        if (json_string_length(json_object_get(violation, "Path")) > 0) {
            member_print(err, ": ", violation, "Path");
        }
        member_print(err, ": ", violation, "Message");
        member_print(err, " (rule \"", violation, "Rule");
        member_print(err, "\" of the schema for \"", violation, "Prefix");
        fputs("\")\n", err);
    }
    json_decref(violation);
    return is_violation;
}
