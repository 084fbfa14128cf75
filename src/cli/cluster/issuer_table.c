#include "cli/cluster/issuer_table.h"

#include <string.h>

#include "cli/output.h"
#include "cli/reply.h"

enum { COLUMNS = 4, SHORT_SIZE = 8, CELL_SIZE = 256 };

static bool is_present(const struct tls_ca *ca)
{
    return ca->name[0] != '\0' || ca->fingerprint[0] != '\0';
}

/* CAs can have the same name, so a cell has the start of the fingerprint, and `names` maps that to the name. */
static void ca_append(char cell[CELL_SIZE], const struct tls_ca *ca, json_t *names)
{
    const size_t used = strlen(cell);
    const char *text = is_present(ca) ? ca->name : "-";
    char start[SHORT_SIZE + 1];

    if (ca->fingerprint[0] != '\0') {
        (void)snprintf(start, sizeof(start), "%.*s", SHORT_SIZE, ca->fingerprint);
        (void)json_object_set_new_nocheck(names, start, json_string_nocheck(ca->name));
        text = start;
    }
    (void)snprintf(cell + used, CELL_SIZE - used, "%s%s", used > 0 ? "," : "", text);
}

static void trusted_write(char cell[CELL_SIZE], const struct tls_issuers *issuers, json_t *names)
{
    for (uint32_t i = 0; i < issuers->trusted_count && i < TLS_LISTED_CAS_MAX; i++) {
        ca_append(cell, &issuers->trusted[i], names);
    }
    const size_t used = strlen(cell);
    if (issuers->trusted_count > TLS_LISTED_CAS_MAX) {
        (void)snprintf(cell + used, CELL_SIZE - used, " and %u more",
                       issuers->trusted_count - TLS_LISTED_CAS_MAX);
    } else if (used == 0) {
        (void)snprintf(cell, CELL_SIZE, "-");
    }
}

void issuer_table_render(struct rk_buf *buf, const struct survey *survey)
{
    static char texts[SURVEY_ROWS_MAX][COLUMNS - 1][CELL_SIZE];
    const char *cells[(SURVEY_ROWS_MAX + 1) * COLUMNS] = {"NODE", "PEER-ISSUER", "CLIENT-ISSUER",
                                                          "TRUSTED-CAS"};
    json_t *names = json_object();
    const char *start = NULL;
    const json_t *name = NULL;

    memset(texts, 0, sizeof(texts));
    for (uint32_t i = 0; i < survey->rows_count; i++) {
        const struct survey_row *row = &survey->rows[i];
        const bool is_known = row->why[0] == '\0';
        const char **cell = &cells[(size_t)(i + 1) * COLUMNS];
        if (is_known) {
            ca_append(texts[i][0], &row->tls.issuers.peer, names);
            ca_append(texts[i][1], &row->tls.issuers.client_port, names);
            trusted_write(texts[i][2], &row->tls.issuers, names);
        }
        cell[0] = survey_row_name(row);
        cell[1] = is_known ? texts[i][0] : "unknown";
        cell[2] = is_known ? texts[i][1] : "unknown";
        cell[3] = is_known ? texts[i][2] : "unknown: the member did not respond";
    }
    output_table(buf, cells, survey->rows_count + 1, COLUMNS);
    json_object_foreach(names, start, name)
    {
        rk_buf_printf(buf, "CA %s: %s\n", start, json_string_value(name));
    }
    json_decref(names);
}
