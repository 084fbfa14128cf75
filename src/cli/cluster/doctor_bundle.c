#include "cli/cluster/doctor_bundle.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "api/findings/findings.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/net/http_status.h"
#include "cli/backup_disk.h"
#include "cli/reply.h"

enum { FORMAT = 1, TIMEOUT_MS = 5000, INDENT = 2 };

/* --- the parts of a member --- */

/* These functions return a new reference, or NULL if the response is not what the route should send. */
typedef json_t *part_reader(struct rk_bytes body);

static void tokens_redact(const json_t *clients)
{
    for (size_t i = 0; i < json_array_size(clients); i++) {
        (void)json_object_del(json_array_get(clients, i), "accessor_id");
        (void)json_object_del(json_array_get(clients, i), "token_name");
    }
}

static json_t *clients_read(struct rk_bytes body)
{
    json_t *object = reply_load_document(body);

    tokens_redact(json_object_get(object, "clients"));
    tokens_redact(json_object_get(object, "shortages"));
    return object;
}

static bool label_is_safe(const char *name, size_t size)
{
    static const char *const safe[] = {"code",  "le",     "level",  "method", "mode",
                                       "node",  "peer",   "result", "route",  "stage",
                                       "state", "status", "thread", "version"};

    for (size_t i = 0; i < RK_COUNT_OF(safe); i++) {
        if (strlen(safe[i]) == size && memcmp(safe[i], name, size) == 0) {
            return true;
        }
    }
    return false;
}

/* Other labels, such as app_name, contain text that users have chosen. */
static bool series_is_safe(const char *line, const char *end)
{
    const char *name = line;

    for (const char *at = line; at < end; at++) {
        if (*at == '{' || *at == ',') {
            name = at + 1;
        } else if (*at == '=' && !label_is_safe(name, (size_t)(at - name))) {
            return false;
        }
    }
    return true;
}

static json_t *metrics_read(struct rk_bytes body)
{
    static const char start[] = "# HELP raftkv_";

    if (body.size < strlen(start) || memcmp(body.data, start, strlen(start)) != 0) {
        return NULL;
    }
    const char *const end = (const char *)body.data + body.size;
    json_t *lines = json_array();
    for (const char *line = (const char *)body.data, *newline = NULL;
         (newline = memchr(line, '\n', (size_t)(end - line))) != NULL; line = newline + 1) {
        if (*line != '#' && series_is_safe(line, newline)) {
            (void)json_array_append_new(lines, json_stringn(line, (size_t)(newline - line)));
        }
    }
    return lines;
}

/* Add only routes whose response cannot contain stored data or secrets. The status has the version. */
static const struct part {
    const char *name;
    const char *path;
    part_reader *read;
} parts[] = {
    {"status", "/v1/status/node", reply_load_document},
    {"membership", "/v1/cluster/members", reply_load_document},
    {"settings", "/v1/status/settings", reply_load_document},
    {"stages", "/v1/status/stages", reply_load_document},
    {"clients", "/v1/status/clients", clients_read},
    {"metrics", "/metrics", metrics_read},
    {"log", "/v1/status/log", reply_load_document},
};

/* --- collecting --- */

struct bundle {
    const struct cli *cli;
    const struct survey *survey;
    json_t *members; /* in the order of the survey's rows */
    json_t *missing;
    bool is_unreachable[SURVEY_ROWS_MAX];
};

static const char *name_at(const struct bundle *bundle, uint32_t place)
{
    return survey_row_name(&bundle->survey->rows[place]);
}

static void missing_add(const struct bundle *bundle, const char *member, const char *part,
                        const char *reason)
{
    cli_note(bundle->cli, "the bundle lacks %s%s%s: %s", part, *member != '\0' ? " of " : "",
             member, reason);
    /* A placeholder is added even if a text is not UTF-8, because the count decides the exit status. */
    (void)json_array_append_new(bundle->missing,
                                json_pack("{s:o?, s:s, s:o?}", "member", json_string(member),
                                          "part", part, "reason", json_string(reason)));
}

/* The body is not quoted, because a proxy may repeat the request's token in it. */
static void failure_add(const struct bundle *bundle, const char *member, const char *part,
                        uint32_t status)
{
    char reason[96];

    (void)snprintf(reason, sizeof(reason), "HTTP status %u%s", status,
                   status == HTTP_STATUS_OK          ? " with an unexpected body"
                   : status == HTTP_STATUS_FORBIDDEN ? "; use a token with operator:read"
                                                     : "");
    missing_add(bundle, member, part, reason);
}

static void response_take(struct bundle *bundle, uint32_t place, const struct part *part,
                          const struct client_response *response)
{
    const char *name = name_at(bundle, place);

    if (response->status == 0) {
        /* A member that is down should cost only one timeout. */
        bundle->is_unreachable[place] = part == parts;
        missing_add(bundle, name, part == parts ? "all parts" : part->name, response->error);
        return;
    }
    json_t *content =
        response->status == HTTP_STATUS_OK ? part->read(rk_buf_bytes(&response->body)) : NULL;
    if (content == NULL) {
        failure_add(bundle, name, part->name, response->status);
    } else {
        (void)json_object_set_new(json_array_get(bundle->members, place), part->name, content);
    }
}

static void part_collect(struct bundle *bundle, const struct part *part)
{
    const uint32_t count = bundle->survey->rows_count;
    char texts[SURVEY_ROWS_MAX][SURVEY_URL_SIZE];
    const char *urls[SURVEY_ROWS_MAX] = {NULL};
    struct client_response responses[SURVEY_ROWS_MAX];

    for (uint32_t i = 0; i < count; i++) {
        survey_row_url(&bundle->survey->rows[i], part->path, texts[i]);
        urls[i] = bundle->is_unreachable[i] ? "" : texts[i];
        client_response_init(&responses[i]);
    }
    client_fetch(urls, count, TIMEOUT_MS, client_no_interrupts, responses);
    for (uint32_t i = 0; i < count; i++) {
        if (!bundle->is_unreachable[i]) {
            response_take(bundle, i, part, &responses[i]);
        }
        client_response_done(&responses[i]);
    }
}

/* These findings identify a token, or quote the ID of a check, which is free text. */
static void findings_redact(const json_t *report)
{
    const json_t *findings = json_object_get(report, "findings");
    struct finding taken;

    for (size_t i = 0; i < json_array_size(findings); i++) {
        json_t *finding = json_array_get(findings, i);
        reply_take_text(finding, "kind", taken.kind, sizeof(taken.kind));
        if (finding_is(&taken, FINDING_HEAVY_CLIENT) || finding_is(&taken, FINDING_SHORTAGE) ||
            finding_is(&taken, FINDING_CHECKS_FAILING) || finding_is(&taken, FINDING_SESSIONS) ||
            finding_is(&taken, FINDING_ALL_IN_MAINTENANCE) ||
            finding_is(&taken, FINDING_IDEMPOTENCY_KEYS)) {
            (void)json_object_set_new(finding, "subject", json_string(""));
            (void)json_object_set_new(finding, "evidence", json_string("(omitted)"));
        }
    }
}

static json_t *bundle_collect(struct bundle *bundle, const char *findings_text)
{
    json_t *findings = json_loads(findings_text, JSON_ALLOW_NUL, NULL);

    if (findings == NULL) {
        missing_add(bundle, "", "findings", "they are not valid JSON");
    }
    findings_redact(findings);
    if (!survey_is_complete(bundle->cli, bundle->survey)) {
        missing_add(bundle, "", "members", SURVEY_INCOMPLETE);
    }
    for (uint32_t i = 0; i < bundle->survey->rows_count; i++) {
        (void)json_array_append_new(bundle->members,
                                    json_pack("{s:o?}", "name", json_string(name_at(bundle, i))));
    }
    for (size_t i = 0; i < RK_COUNT_OF(parts); i++) {
        part_collect(bundle, &parts[i]);
    }
    return json_pack("{s:i, s:s, s:I, s:O, s:o?, s:O}", "format", FORMAT, "raftkv_version",
                     PACKAGE_VERSION, "created_unix_ms", (json_int_t)rk_wall_ms(), "missing",
                     bundle->missing, "findings", findings, "members", bundle->members);
}

/* --- writing --- */

static int text_append(const char *text, size_t size, void *buf)
{
    rk_buf_append(buf, text, size);
    return 0;
}

static enum cli_exit cannot_write(const struct cli *cli, const char *path, int error)
{
    return cli_fail(cli, CLI_REFUSED, "cannot write the bundle %s: %s", path, strerror(error));
}

static enum cli_exit document_write(const struct cli *cli, const json_t *document,
                                    struct backup_disk *disk, const char *path)
{
    enum cli_exit result = CLI_DONE;
    struct rk_buf text;

    rk_buf_init(&text, CLIENT_BODY_SIZE_MAX);
    const int failed = json_dump_callback(document, text_append, &text, JSON_INDENT(INDENT));
    rk_buf_append_byte(&text, '\n');
    if (failed != 0 || text.overflowed) {
        result = cannot_write(cli, path, EFBIG);
    } else if (backup_disk_append(disk, rk_buf_bytes(&text)) != RK_OK ||
               backup_disk_publish(disk) != RK_OK) {
        result = cannot_write(cli, path, errno);
    }
    rk_buf_done(&text);
    return result;
}

enum cli_exit doctor_bundle_write(const struct cli *cli, const struct survey *survey,
                                  const char *findings, const char *path)
{
    struct bundle bundle = {
        .cli = cli, .survey = survey, .members = json_array(), .missing = json_array()};
    json_t *document = bundle_collect(&bundle, findings);
    const bool is_complete = json_array_size(bundle.missing) == 0;
    struct backup_disk disk;

    /* The file is created last, so that an interruption leaves no temporary file. */
    const enum cli_exit result = backup_disk_create(&disk, path, cli->out) == RK_OK
                                     ? document_write(cli, document, &disk, path)
                                     : cannot_write(cli, path, errno);
    backup_disk_close(&disk);
    json_decref(document);
    json_decref(bundle.members);
    json_decref(bundle.missing);
    return result == CLI_DONE && !is_complete ? CLI_INCOMPLETE : result;
}
