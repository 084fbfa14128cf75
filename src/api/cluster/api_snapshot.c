#include "api/cluster/api_snapshot.h"

#include <string.h>

#include "api/answer.h"
#include "api/error.h"
#include "api/router.h"
#include "api/warning.h"
#include "encryption/keyring.h"

/* Makes the head of the answer; the server makes the backup. */
static void snapshot_get_finish(struct api_call *call, const struct sm_root *root,
                                const struct node_view *node, struct http_response *response,
                                bool *ret_streams)
{
    *ret_streams = false;
    response->status = 200;
    http_response_header_static(response, "Content-Type", "application/x-gzip");
    http_response_header_static(response, "Cache-Control", "no-store");
    answer_read_headers(response, node, root->last_applied);
    if (keyring_file_state().lacks_wanted) {
        warning_add(call, "the key of this backup is missing from the node's key file: "
                          "see `raftkv encryption status`");
    }
    call->is_backup = true;
}

static bool has_path(const char *target, const char *path)
{
    const size_t size = strlen(path);

    return strncmp(target, path, size) == 0 && (target[size] == '\0' || target[size] == '?');
}

bool snapshot_takes_body(const struct http_request *request)
{
    return request->method == HTTP_PUT && (has_path(request->target, "/v1/snapshot") ||
                                           has_path(request->target, "/v1/snapshot/restore"));
}

bool snapshot_has_report(const struct api_call *call)
{
    return has_path(call->route->path, "/v1/snapshot/restore");
}

static enum api_action snapshot_put_begin(struct api_call *call, const struct node_view *node,
                                          struct http_response *response)
{
    (void)node;
    if (call->request->sink == NULL) {
        return answer_text(response, 400,
                           "The request body must be a backup, as returned by GET /v1/snapshot");
    }
    /* The removed protections are found by comparison with this node's state, which may lack the newest ones. */
    return api_waits_for_refresh(call) ? API_READ : API_RESTORE;
}

static void refuse(enum rk_status status, const char *why, struct http_response *response)
{
    if (why != NULL) { /* the contract knows one status for an archive that is none */
        const enum error_code code = status == RK_TOO_LARGE   ? ERROR_BACKUP_TOO_LARGE
                                     : status == RK_NOT_FOUND ? ERROR_BACKUP_KEY_MISSING
                                     : status == RK_FULL      ? ERROR_UNDO_NOT_SAVED
                                     : status == RK_BEHIND    ? ERROR_FEATURE_LEVEL_TOO_LOW
                                                              : ERROR_NONE;
        answer_error(response, status == RK_TOO_LARGE ? 413 : 500, code,
                     "The backup was not restored: ");
        rk_buf_append_text(&response->body, why);
        return;
    }
    if (status == RK_CONFLICT) {
        answer_text(response, 500,
                    "The restore was interrupted by a leader change or a stall: nothing was "
                    "changed; try again");
    } else if (status == RK_IO) {
        answer_text(
            response, 500,
            "The backup could not be stored on this node's disk or read back: nothing was changed");
    } else {
        answer_error(response, error_http_status(status), error_write_code(status),
                     error_write_text(status));
    }
    if (status == RK_BUSY || status == RK_RESTORING) {
        http_response_header_static(response, "Retry-After", "1");
    }
}

static void snapshot_put_finish(enum rk_status status, const char *why, raft_index index,
                                struct http_response *response)
{
    if (status == RK_OK) {
        response->status = 200;
        http_response_header_u64(response, "X-Consul-Index", index);
        return;
    }
    http_response_header_static(response, "X-Raftkv-Outcome",
                                status == RK_UNKNOWN ? "unknown" : "not-done");
    refuse(status, why, response);
}

#define RESTORE_PARAMETERS \
    (PARAMETERS_LOCAL | PARAMETER(keep_tokens) | PARAMETER(keep_services) | PARAMETER(undo))

const struct api_route snapshot_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/snapshot",
     .needs = NEEDS(ACL, WRITE),
     .is_rescue = true,
     .parameters = PARAMETERS_LOCAL | PARAMETERS_FRESHNESS,
     .finish_read = snapshot_get_finish},
    {.method = HTTP_PUT,
     .path = "/v1/snapshot",
     .takes_message = true,
     .needs = NEEDS(ACL, WRITE),
     .parameters = RESTORE_PARAMETERS,
     .begin = snapshot_put_begin,
     .finish_restore = snapshot_put_finish},
    /* Consul would ignore ?keep-tokens, but it rejects this path. */
    {.method = HTTP_PUT,
     .path = "/v1/snapshot/restore",
     .takes_message = true,
     .needs = NEEDS(ACL, WRITE),
     .parameters = RESTORE_PARAMETERS,
     .begin = snapshot_put_begin,
     .finish_restore = snapshot_put_finish},
    {.path = NULL},
};
