#include "cli/cluster/heavy_clients.h"

#include <string.h>

#include "base/min.h"
#include "base/text/typed.h"
#include "cli/output.h"
#include "cli/reply.h"

enum {
    SPAN_MS_MIN = 10000, /* so that a few requests just after startup are no high rate */
    SHARE_PERCENT_MIN = 25,
    HEAVY_REQUESTS_PER_S = 100,
    HEAVY_BYTES_PER_S = 1 << 20,
    HEAVY_CPU_US_PER_S = 100000,
    COLUMNS = 6,
};

static struct heavy_client client_take(const char *member, const json_t *report,
                                       const json_t *client)
{
    static const char *const token_fields[] = {"token_name", "accessor_id", "token"};
    const uint64_t span_ms = rk_max_u64(reply_take_number(report, "span_ms"), SPAN_MS_MIN);
    const uint64_t bytes =
        reply_take_number(client, "sent_bytes") + reply_take_number(client, "received_bytes");
    struct heavy_client taken = {
        .requests_per_s = reply_take_number(client, "requests") * 1000 / span_ms,
        .bytes_per_s = bytes * 1000 / span_ms,
        .cpu_us_per_s = reply_take_number(client, "render_us") * 1000 / span_ms,
        .share_percent = reply_take_number(client, "share_per_mille") / 10,
    };
    char method[16];
    char path[64];

    FINDING_SET(taken.member, "%s", member);
    reply_take_text(client, "address", taken.address, sizeof(taken.address));
    for (size_t i = 0; i < 3 && taken.token[0] == '\0'; i++) {
        reply_take_text(client, token_fields[i], taken.token, sizeof(taken.token));
    }
    reply_take_text(client, "method", method, sizeof(method));
    reply_take_text(client, "route", path, sizeof(path));
    FINDING_SET(taken.route, "%s %s", method, path);
    return taken;
}

/* The load in thousandths of the threshold that the client comes closest to. */
static uint64_t weight(const struct heavy_client *client)
{
    return rk_max_u64(rk_max_u64(client->requests_per_s * 1000 / HEAVY_REQUESTS_PER_S,
                                 client->bytes_per_s * 1000 / HEAVY_BYTES_PER_S),
                      client->cpu_us_per_s * 1000 / HEAVY_CPU_US_PER_S);
}

static void client_check(const struct heavy_client *client, struct findings *findings)
{
    char size[RK_SIZE_TEXT_SIZE];

    if (weight(client) >= 1000 && client->share_percent >= SHARE_PERCENT_MIN) {
        struct finding finding =
            finding_of(FINDING_HEAVY_CLIENT, client->member,
                       "%s (token: %.256s) causes %llu%% of its load, with %llu requests and %s a "
                       "second, mostly %s",
                       client->address, client->token, (unsigned long long)client->share_percent,
                       (unsigned long long)client->requests_per_s,
                       rk_size_text(client->bytes_per_s, size), client->route);
        FINDING_SET(finding.subject, "%s %.64s", client->address, client->token);
        findings_add(findings, finding);
    }
}

static void shortages_check(const char *member, const json_t *report, struct findings *findings)
{
    const json_t *shortages = json_object_get(report, "shortages");
    char resource[32];

    for (size_t i = 0; i < json_array_size(shortages); i++) {
        const json_t *shortage = json_array_get(shortages, i);
        const struct heavy_client client = client_take(member, report, shortage);
        reply_take_text(shortage, "resource", resource, sizeof(resource));
        struct finding finding = finding_of(
            FINDING_SHORTAGE, member,
            "%s (token: %.256s) held %llu of %llu %s, and all clients together %llu",
            client.address, client.token, (unsigned long long)reply_take_number(shortage, "held"),
            (unsigned long long)reply_take_number(shortage, "capacity"), resource,
            (unsigned long long)reply_take_number(shortage, "used"));
        FINDING_SET(finding.subject, "%s", resource);
        findings_add(findings, finding);
    }
}

static void client_insert(struct heavy_clients *clients, const struct heavy_client *client)
{
    uint32_t place = clients->count;

    clients->count += clients->count < HEAVY_CLIENTS_MAX;
    for (; place > 0 && weight(&clients->items[place - 1]) < weight(client); place--) {
        if (place < HEAVY_CLIENTS_MAX) {
            clients->items[place] = clients->items[place - 1];
        }
    }
    if (place < HEAVY_CLIENTS_MAX) {
        clients->items[place] = *client;
    }
}

void heavy_clients_rank(const struct survey *survey, const struct reports *reports,
                        struct heavy_clients *ret, struct findings *findings)
{
    ret->count = 0;
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const json_t *report = reports->members[i].clients;
        const json_t *clients = json_object_get(report, "clients");
        shortages_check(survey->rows[i].name, report, findings);
        for (size_t j = 0; j < json_array_size(clients); j++) {
            const struct heavy_client client =
                client_take(survey->rows[i].name, report, json_array_get(clients, j));
            client_check(&client, findings);
            client_insert(ret, &client);
        }
    }
}

void heavy_clients_render(const struct heavy_clients *clients, struct rk_buf *text)
{
    const char *cells[(HEAVY_CLIENTS_MAX + 1) * COLUMNS] = {"CLIENT",  "NODE",   "REQUESTS/S",
                                                            "BYTES/S", "MOSTLY", "TOKEN"};
    char requests[HEAVY_CLIENTS_MAX][24];
    char sizes[HEAVY_CLIENTS_MAX][RK_SIZE_TEXT_SIZE];

    for (uint32_t i = 0; i < clients->count; i++) {
        const struct heavy_client *client = &clients->items[i];
        const char *line[COLUMNS] = {client->address, client->member,
                                     requests[i],     rk_size_text(client->bytes_per_s, sizes[i]),
                                     client->route,   client->token};
        FINDING_SET(requests[i], "%llu", (unsigned long long)client->requests_per_s);
        memcpy(&cells[(size_t)(i + 1) * COLUMNS], line, sizeof(line));
    }
    if (clients->count > 0) {
        rk_buf_append_byte(text, '\n');
        output_table(text, cells, clients->count + 1, COLUMNS);
    }
}
