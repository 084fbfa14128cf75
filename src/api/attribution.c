#include "api/attribution.h"

#include "api/access.h"
#include "api/answer.h"
#include "api/caller.h"
#include "api/router.h"
#include "api/timestamp.h"
#include "api/warning.h"
#include "base/assert.h"
#include "base/text/parse.h"
#include "base/utf8.h"
#include "statemachine/versions/versions.h"

_Static_assert((int)RK_IP_TEXT_SIZE <= (int)SM_AUTHOR_ADDRESS_SIZE_MAX, "any address is recorded");
_Static_assert(SM_AUTHOR_MESSAGE_SIZE_MAX == 1024, "an error message states this limit");

static const char *message_decode(const char *header, struct rk_buf *message)
{
    const enum rk_status status = rk_percent_decode(rk_bytes_of(header), false, message);

    if (status == RK_TOO_LARGE) {
        return "Invalid X-Raftkv-Message: the message is longer than 1024 bytes";
    }
    if (status != RK_OK) {
        return "Invalid X-Raftkv-Message: the message must be percent-encoded, with %25 for a "
               "percent sign";
    }
    return rk_utf8_is_text(rk_buf_bytes(message))
               ? NULL
               : "Invalid X-Raftkv-Message: the message must be UTF-8 without NUL bytes";
}

bool attribution_message_take(struct api_call *call, struct http_response *response)
{
    const char *header =
        call->route->takes_message ? http_request_header(call->request, "X-Raftkv-Message") : NULL;

    if (header == NULL || *header == '\0') {
        return true;
    }
    const char *fault = message_decode(header, &call->message);
    if (fault != NULL) {
        answer_text(response, 400, fault);
        return false;
    }
    return true;
}

bool attribution_is_needed(struct api_call *call, const struct sm_command *command)
{
    if (!sm_command_changes_keys(command->type)) {
        return command->type == SM_COMMAND_APP_SET || command->type == SM_COMMAND_APP_FREEZE ||
               sm_command_may_be_annotated(command);
    }
    if (sm_versions_want_annotation(call->root)) {
        return true;
    }
    if (call->message.size > 0) {
        warning_add(call, "the message is not recorded, because key history is disabled");
    }
    /* Whatever deletes a key or a session may break a lock, which the journal records. */
    return call->validated_index != 0 || command->type == SM_COMMAND_SESSION_DESTROY ||
           (call->root->locks != NULL && command->type != SM_COMMAND_KV_PUT &&
            command->type != SM_COMMAND_KV_PUT_TTL && command->type != SM_COMMAND_KV_OP);
}

void attribution_keep(struct api_call *call)
{
    char address[RK_IP_TEXT_SIZE];
    const struct sm_author author = attribution_author(call, SIZE_MAX, address);

    sm_author_encode(&author, &call->author);
}

const char *attribution_cause_text(uint8_t cause)
{
    switch (cause) {
    case SM_CAUSE_NONE:
        return "unknown";
    case SM_CAUSE_DELETE_PREFIX:
        return "delete";
    case SM_CAUSE_EXPIRE:
        return "expiry";
    case SM_CAUSE_TXN:
        return "transaction";
    default:
        return sm_cause_text(cause);
    }
}

struct sm_author attribution_author(const struct api_call *call, size_t room,
                                    char address[RK_IP_TEXT_SIZE])
{
    struct sm_author author = {.message = rk_buf_bytes(&call->message)};

    RK_ASSERT(author.message.size <= room);
    room -= author.message.size;
    caller_text(call, address);
    if (strlen(address) <= room) {
        author.address = rk_bytes_of(address);
        room -= author.address.size;
    }
    if (call->access != NULL) {
        const struct rk_bytes description = call->access->token.description;
        const uint32_t size =
            rk_utf8_prefix_size(description.data, description.size, SM_AUTHOR_DESCRIPTION_SIZE_MAX);
        author.has_accessor = true;
        author.accessor = call->access->token.rights.accessor;
        author.description =
            (struct rk_bytes){.data = description.data, .size = size <= room ? size : 0};
    }
    return author;
}

static void author_render(struct rk_json *json, const struct sm_author *author)
{
    char accessor[RK_UUID_TEXT_SIZE] = "";

    rk_json_name(json, "Author");
    if (!author->has_accessor && author->address.size == 0) {
        rk_json_null(json);
        return;
    }
    if (author->has_accessor) {
        rk_uuid_format(&author->accessor, accessor);
    }
    rk_json_object_begin(json);
    rk_json_member_text(json, "AccessorID", accessor);
    rk_json_name(json, "Description");
    rk_json_bytes(json, author->description);
    rk_json_name(json, "Address");
    rk_json_bytes(json, author->address);
    rk_json_object_end(json);
}

void attribution_render(struct rk_json *json, const struct sm_author *author)
{
    author_render(json, author);
    rk_json_name(json, "Message");
    rk_json_bytes(json, author->message);
}

void attribution_time_render(struct rk_json *json, uint64_t wall_ms)
{
    if (wall_ms != 0) {
        timestamp_render(json, "Time", wall_ms);
    } else {
        rk_json_name(json, "Time");
        rk_json_null(json);
    }
}
