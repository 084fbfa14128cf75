#include "api/cluster/api_members.h"

#include <string.h>

#include "api/answer.h"
#include "api/body.h"
#include "api/request.h"
#include "api/router.h"
#include "base/assert.h"
#include "base/heap.h"
#include "base/text/parse.h"
#include "statemachine/membership.h"

enum { BODY_SIZE_MAX = 64 * 1024 };

/* -- requests -- */

enum api_action admin_begin(struct api_call *call, enum admin_type type,
                            struct http_response *response)
{
    /* Also where none is looked at: it would be passed on to the leader. */
    if (call->request->body.size > BODY_SIZE_MAX) {
        return answer_text(response, 413, "Request body too large");
    }
    call->admin = rk_heap_zalloc(1, sizeof(*call->admin));
    call->admin->type = type;
    return API_ADMIN;
}

enum api_action admin_look(struct api_call *call, struct http_response *response)
{
    return admin_begin(call, ADMIN_LOOK, response);
}

static enum api_action change_begin(struct api_call *call, enum admin_type type,
                                    struct http_response *response)
{
    const enum api_action action = admin_begin(call, type, response);

    if (action == API_ADMIN) {
        call->admin->has_cas = (call->parameters.given & PARAMETER(members_cas)) != 0;
        call->admin->cas = call->parameters.members_cas;
    }
    return action;
}

/* The members that a body may have; each resource takes some. */
enum { NAME, PEER_ADDRESS, LEARNER, OLD, ROLE, NAMES_COUNT };
static const char *const names[NAMES_COUNT] = {"name", "peer_address", "learner", "old", "role"};

static bool is_wanted(struct rk_bytes name, uint32_t wanted)
{
    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        if ((wanted & 1U << i) != 0 && rk_json_name_is(name, names[i])) {
            return true;
        }
    }
    return false;
}

/* The members of an object, which has none but `wanted`, a bit for each. */
static bool members_take(const struct rk_json_value *object, uint32_t wanted,
                         struct rk_json_value ret[NAMES_COUNT], struct http_response *response)
{
    struct rk_json_walk walk;
    struct rk_json_value value;
    struct rk_bytes name;

    if (object->kind != RK_JSON_OBJECT) {
        answer_text(response, 400, "the body must be a JSON object");
        return false;
    }
    rk_json_walk_begin(&walk, object);
    while (rk_json_walk_member(&walk, &name, &value)) {
        if (!is_wanted(name, wanted)) {
            answer_text_begin(response, 400);
            rk_buf_append_text(&response->body, "unknown member ");
            rk_buf_append(&response->body, name.data, name.size);
            return false;
        }
    }
    rk_json_pick(object, names, NAMES_COUNT, ret);
    return true;
}

/* What a member says, with a NUL behind it; false: it is no text of 1 to `size_max` bytes. */
static bool text_copy(const struct rk_json_value *value, char *ret, size_t size_max)
{
    struct rk_buf text;

    rk_buf_init(&text, size_max);
    const bool is_good = rk_json_read_text(value, &text) == RK_OK && text.size > 0 &&
                         memchr(text.data, '\0', text.size) == NULL;
    if (is_good) {
        memcpy(ret, text.data, text.size);
        ret[text.size] = '\0';
    }
    rk_buf_done(&text);
    return is_good;
}

static bool text_take(const struct rk_json_value *values, uint32_t which, char *ret,
                      size_t size_max, struct http_response *response)
{
    if (text_copy(&values[which], ret, size_max)) {
        return true;
    }
    answer_text_begin(response, 400);
    answer_append_quoted(&response->body, names[which]);
    rk_buf_append_text(&response->body, " must be a string of 1 to ");
    rk_buf_append_u64(&response->body, size_max);
    rk_buf_append_text(&response->body, " bytes");
    return false;
}

/* host:port, with nothing in the host that an URL would read differently. */
static bool is_address(const char *text)
{
    static const char legal[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                "0123456789.-_[]:";
    const char *colon = strrchr(text, ':');
    uint64_t port = 0;

    return colon != NULL && colon != text && strspn(text, legal) == strlen(text) &&
           rk_parse_u64(colon + 1, &port) == RK_OK && port > 0 && port <= UINT16_MAX;
}

static bool address_take(const struct rk_json_value *values, struct admin_item *item,
                         struct http_response *response)
{
    if (!text_take(values, PEER_ADDRESS, item->peer_address, RK_ADDRESS_SIZE_MAX, response)) {
        return false;
    }
    if (!is_address(item->peer_address)) {
        answer_text(response, 400, "\"peer_address\" must be host:port");
        return false;
    }
    return true;
}

/* The name and the address of a new member. */
static bool new_take(const struct rk_json_value *values, struct admin_item *item,
                     struct http_response *response)
{
    struct member member = {.id = 1};

    if (!text_take(values, NAME, item->name, RK_NODE_NAME_SIZE_MAX, response)) {
        return false;
    }
    memcpy(member.name, item->name, sizeof(member.name));
    memcpy(member.peer_address, "-", 2);
    if (!member_texts_are_legal(&member)) {
        answer_text(response, 400, "\"name\" may contain only letters, digits and . _ -");
        return false;
    }
    return address_take(values, item, response);
}

static bool add_take(const struct rk_json_value *object, struct admin_item *item,
                     struct http_response *response)
{
    struct rk_json_value values[NAMES_COUNT];

    if (!members_take(object, 1U << NAME | 1U << PEER_ADDRESS | 1U << LEARNER, values, response) ||
        !new_take(values, item, response)) {
        return false;
    }
    const struct rk_json_value *learner = &values[LEARNER];
    if (learner->kind != RK_JSON_BOOL && learner->kind != RK_JSON_NULL) {
        answer_text(response, 400, "\"learner\" must be true or false");
        return false;
    }
    item->stays_learner = learner->kind == RK_JSON_BOOL && *learner->text.data == 't';
    return true;
}

/* {"name", "peer_address", "learner"} */
static enum api_action members_add_begin(struct api_call *call, const struct node_view *node,
                                         struct http_response *response)
{
    struct rk_json_value body;
    const enum api_action action = change_begin(call, ADMIN_ADD, response);

    (void)node;
    if (action == API_RESPOND) {
        return action;
    }
    call->admin->items_count = 1;
    return body_read(call, response, &body) && add_take(&body, &call->admin->items[0], response)
               ? API_ADMIN
               : API_RESPOND;
}

static bool replace_take(const struct rk_json_value *object, struct admin_item *item,
                         struct http_response *response)
{
    struct rk_json_value values[NAMES_COUNT];

    return members_take(object, 1U << OLD | 1U << NAME | 1U << PEER_ADDRESS, values, response) &&
           text_take(values, OLD, item->who, RK_ADDRESS_SIZE_MAX, response) &&
           new_take(values, item, response);
}

static bool replacements_take(const struct rk_json_value *body, struct admin_request *admin,
                              struct http_response *response)
{
    struct rk_json_walk walk;
    struct rk_json_value element;

    if (body->kind != RK_JSON_ARRAY) {
        admin->items_count = 1;
        return replace_take(body, &admin->items[0], response);
    }
    rk_json_walk_begin(&walk, body);
    while (admin->items_count < RAFT_VOTERS_MAX && rk_json_walk_element(&walk, &element)) {
        if (!replace_take(&element, &admin->items[admin->items_count++], response)) {
            return false;
        }
    }
    if (admin->items_count == 0 || rk_json_walk_element(&walk, &element)) {
        answer_text(response, 400, "the array must have 1 to 9 replacements");
        return false;
    }
    return true;
}

/* {"old", "name", "peer_address"}, or an array of those. */
static enum api_action members_replace_begin(struct api_call *call, const struct node_view *node,
                                             struct http_response *response)
{
    struct rk_json_value body;
    const enum api_action action = change_begin(call, ADMIN_REPLACE, response);

    (void)node;
    if (action == API_RESPOND) {
        return action;
    }
    return body_read(call, response, &body) && replacements_take(&body, call->admin, response)
               ? API_ADMIN
               : API_RESPOND;
}

/* The member that the path names. */
static enum api_action named_begin(struct api_call *call, enum admin_type type,
                                   struct http_response *response)
{
    const struct rk_bytes name = request_key(call);
    const enum api_action action = change_begin(call, type, response);

    if (action == API_RESPOND) {
        return action;
    }
    if (name.size == 0 || name.size > RK_ADDRESS_SIZE_MAX) {
        return answer_text(response, 400, "the path must end with a member's name or id");
    }
    rk_bytes_copy(call->admin->items[0].who, name);
    call->admin->items_count = 1;
    return API_ADMIN;
}

/* {"name"} */
static enum api_action members_repair_begin(struct api_call *call, const struct node_view *node,
                                            struct http_response *response)
{
    struct rk_json_value values[NAMES_COUNT];
    struct rk_json_value body;
    const enum api_action action = admin_begin(call, ADMIN_REPAIR, response);

    (void)node;
    if (action == API_RESPOND) {
        return action;
    }
    call->admin->items_count = 1;
    return body_read(call, response, &body) && members_take(&body, 1U << NAME, values, response) &&
                   text_take(values, NAME, call->admin->items[0].who, RK_ADDRESS_SIZE_MAX, response)
               ? API_ADMIN
               : API_RESPOND;
}

/* {"role": "voter"} or {"peer_address": "host:port"}. */
static bool update_take(const struct rk_json_value *object, struct admin_request *admin,
                        struct http_response *response)
{
    struct rk_json_value values[NAMES_COUNT];
    char role[sizeof("voter")];

    if (!members_take(object, 1U << ROLE | 1U << PEER_ADDRESS, values, response)) {
        return false;
    }
    const bool has_address = values[PEER_ADDRESS].kind != RK_JSON_NULL;
    if (!has_address && text_copy(&values[ROLE], role, sizeof(role) - 1) &&
        strcmp(role, "voter") == 0) {
        return true;
    }
    if (!has_address || values[ROLE].kind != RK_JSON_NULL) {
        answer_text(
            response, 400,
            "the body must have either \"role\": \"voter\" or \"peer_address\", but not both");
        return false;
    }
    admin->type = ADMIN_MOVE;
    return address_take(values, &admin->items[0], response);
}

static enum api_action members_update_begin(struct api_call *call, const struct node_view *node,
                                            struct http_response *response)
{
    struct rk_json_value body;
    const enum api_action action = named_begin(call, ADMIN_PROMOTE, response);

    (void)node;
    if (action == API_RESPOND) {
        return action;
    }
    return body_read(call, response, &body) && update_take(&body, call->admin, response)
               ? API_ADMIN
               : API_RESPOND;
}

static enum api_action members_remove_begin(struct api_call *call, const struct node_view *node,
                                            struct http_response *response)
{
    (void)node;
    return named_begin(call, ADMIN_REMOVE, response);
}

/* -- answers -- */

static void append_quorum(const struct admin_outcome *outcome, struct rk_buf *text)
{
    rk_buf_append_text(text, "would lose quorum: of the ");
    rk_buf_append_u64(text, outcome->numbers[1]);
    rk_buf_append_text(text, " voters afterwards only ");
    rk_buf_append_u64(text, outcome->numbers[0]);
    rk_buf_append_text(text, " could vote, and ");
    rk_buf_append_u64(text, outcome->numbers[2]);
    rk_buf_append_text(text, " are needed");
}

static void append_not_caught_up(const struct admin_outcome *outcome, struct rk_buf *text)
{
    rk_buf_append_text(text, "not caught up: ");
    answer_append_quoted(text, outcome->who);
    rk_buf_append_text(text, " is matching ");
    answer_append_grouped(text, outcome->numbers[0]);
    rk_buf_append_text(text, " of ");
    answer_append_grouped(text, outcome->numbers[1]);
}

static void append_in_flight(const struct admin_outcome *outcome, struct rk_buf *text)
{
    rk_buf_append_text(text, "a change is already in flight");
    if (outcome->who[0] != '\0') {
        rk_buf_append_text(text, ": ");
        answer_append_quoted(text, outcome->who);
        rk_buf_append_text(
            text, " is catching up or being replaced; remove the new member to cancel that change");
    }
}

/* Text, with `who` behind it in quotes. */
static void append_about(const char *what, const struct admin_outcome *outcome, struct rk_buf *text)
{
    rk_buf_append_text(text, what);
    answer_append_quoted(text, outcome->who);
}

static void append_refusal(const struct admin_outcome *outcome, struct rk_buf *text)
{
    switch (outcome->refusal) {
    case ADMIN_IN_FLIGHT:
        append_in_flight(outcome, text);
        return;
    case ADMIN_INDEX_DIFFERS:
        rk_buf_append_text(text, "the configuration has another index: ");
        rk_buf_append_u64(text, outcome->numbers[0]);
        return;
    case ADMIN_UNKNOWN_NODE:
        append_about("unknown node: ", outcome, text);
        return;
    case ADMIN_NAME_TAKEN:
        append_about("member name already in use: ", outcome, text);
        return;
    case ADMIN_ADDRESS_TAKEN:
        append_about("peer address already in use: ", outcome, text);
        return;
    case ADMIN_ALREADY_VOTER:
        append_about("the member is already a voter: ", outcome, text);
        return;
    case ADMIN_STILL_ANSWERS:
        append_about("the member still answers at this address; stop it and empty its data "
                     "directory first: ",
                     outcome, text);
        return;
    case ADMIN_NOT_MOVED:
        append_about("the member is still running at its old address; stop it, then start it with "
                     "the same data directory at the new address: ",
                     outcome, text);
        return;
    case ADMIN_NOT_CAUGHT_UP:
        append_not_caught_up(outcome, text);
        return;
    case ADMIN_LAST_VOTER:
        rk_buf_append_text(text, "last voter: nobody would be left to vote");
        return;
    case ADMIN_TOO_MANY_VOTERS:
        rk_buf_append_text(text, "a cluster has at most 9 voters");
        return;
    case ADMIN_TOO_MANY_LEARNERS:
        rk_buf_append_text(text, "a cluster has at most 9 learners");
        return;
    case ADMIN_QUORUM_LOST:
        append_quorum(outcome, text);
        return;
    case ADMIN_NOT_TRANSFERABLE:
        rk_buf_append_text(text, "cannot transfer leadership: the target must be a reachable voter "
                                 "other than the leader");
        return;
    case ADMIN_DOES_NOT_DIFFER:
        append_about("nothing to repair: no divergence has been detected on ", outcome, text);
        return;
    case ADMIN_TRANSFER_FAILED:
        rk_buf_append_text(text,
                           "leadership transfer failed: the target did not become leader in time");
        return;
    case ADMIN_ALLOWED:
        break;
    }
    RK_ASSERT(outcome->refusal != ADMIN_ALLOWED);
}

/* A follower that relays these refusals recognizes their texts (error_code_of_text()). */
static enum error_code refusal_code(enum admin_refusal refusal)
{
    return refusal == ADMIN_IN_FLIGHT       ? ERROR_MEMBER_CHANGE_IN_FLIGHT
           : refusal == ADMIN_NAME_TAKEN    ? ERROR_MEMBER_NAME_IN_USE
           : refusal == ADMIN_STILL_ANSWERS ? ERROR_MEMBER_STILL_RUNNING
                                            : ERROR_NONE;
}

void admin_refuse(const struct admin_outcome *outcome, uint32_t http_status,
                  struct http_response *response)
{
    answer_error(response, http_status, refusal_code(outcome->refusal), "");
    append_refusal(outcome, &response->body);
}

static void done_render(const struct api_call *call, const struct admin_outcome *outcome,
                        struct http_response *response)
{
    struct rk_json json;

    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_name(&json, "index");
    rk_json_u64(&json, outcome->index);
    rk_json_name(&json, "members");
    rk_json_array_begin(&json);
    for (uint32_t i = 0; i < call->admin->items_count; i++) {
        const struct admin_item *item = &call->admin->items[i];
        rk_json_object_begin(&json);
        rk_json_name(&json, "id");
        rk_json_u64(&json, item->id);
        rk_json_name(&json, "name");
        rk_json_text(&json, item->name);
        rk_json_name(&json, "peer_address");
        rk_json_text(&json, item->peer_address);
        rk_json_object_end(&json);
    }
    rk_json_array_end(&json);
    rk_json_object_end(&json);
}

/* {"index", "members": [{"id", "name", "peer_address"}]}, or why not. */
static void members_finish(struct api_call *call, const struct admin_outcome *outcome,
                           const struct node_view *node, struct http_response *response)
{
    (void)node;
    if (outcome->refusal == ADMIN_ALLOWED) {
        done_render(call, outcome, response);
    } else {
        admin_refuse(outcome, outcome->refusal == ADMIN_UNKNOWN_NODE ? 404 : 409, response);
    }
}

#define PARAMETERS_CHANGE (PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(members_cas))

const struct api_route members_routes[] = {
    {.method = HTTP_POST,
     .path = "/v1/cluster/members",
     .takes_message = true,
     .needs = NEEDS(OPERATOR, WRITE),
     .parameters = PARAMETERS_CHANGE,
     .begin = members_add_begin,
     .finish_admin = members_finish},
    {.method = HTTP_POST,
     .path = "/v1/cluster/members/replace",
     .takes_message = true,
     .needs = NEEDS(OPERATOR, WRITE),
     .parameters = PARAMETERS_CHANGE,
     .begin = members_replace_begin,
     .finish_admin = members_finish},
    {.method = HTTP_POST,
     .path = "/v1/cluster/members/repair",
     .takes_message = true,
     .needs = NEEDS(OPERATOR, WRITE),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = members_repair_begin,
     .finish_admin = members_finish},
    {.method = HTTP_PATCH,
     .path = "/v1/cluster/members/",
     .takes_message = true,
     .needs = NEEDS(OPERATOR, WRITE),
     .rest = "member",
     .rest_is_key = true,
     .parameters = PARAMETERS_CHANGE,
     .begin = members_update_begin,
     .finish_admin = members_finish},
    {.method = HTTP_DELETE,
     .path = "/v1/cluster/members/",
     .takes_message = true,
     .needs = NEEDS(OPERATOR, WRITE),
     .rest = "member",
     .rest_is_key = true,
     .parameters = PARAMETERS_CHANGE,
     .begin = members_remove_begin,
     .finish_admin = members_finish},
    {.path = NULL},
};
