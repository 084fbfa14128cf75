#include "cli/cluster/largest_folders.h"

#include <string.h>

#include "base/text/typed.h"
#include "cli/call.h"

enum { DEPTH_MAX = 4, DOMINANT_PERCENT = 90, NAME_SIZE = 200, TEXT_SIZE = 800 };

static void folders_describe(const json_t *du, char text[TEXT_SIZE])
{
    const json_t *folders = json_object_get(du, "Folders");
    char name[NAME_SIZE];
    char size[RK_SIZE_TEXT_SIZE];

    (void)snprintf(text, TEXT_SIZE, "; the largest folders%s are",
                   reply_is_true(du, "Filtered") ? " that the token may read" : "");
    for (size_t i = 0; i < json_array_size(folders); i++) {
        const json_t *folder = json_array_get(folders, i);
        const size_t used = strlen(text);
        reply_take_text(folder, "Prefix", name, sizeof(name));
        (void)snprintf(text + used, TEXT_SIZE - used, "%s %s (%s)", i > 0 ? "," : "", name,
                       rk_size_text(reply_take_number(folder, "Size"), size));
    }
}

/* A folder that holds nearly everything, such as `teams/`, says little. It is replaced by its subfolders, if the largest of
 * those holds a tenth of the data. */
static void folders_find(const struct cli *cli, const struct survey *survey, char text[TEXT_SIZE])
{
    char url[SURVEY_URL_SIZE];
    char prefix[NAME_SIZE] = "";
    bool descends = true;

    survey_url(survey, "/v1/du/", url);
    for (uint32_t depth = 0; descends && depth < DEPTH_MAX; depth++) {
        struct call call = call_begin(cli, "GET", url, prefix);
        url_query(&call.url, "stale&limit=3");
        call.request.timeout_ms = survey->timeout_ms;
        const json_t *du = call_send(&call) ? call_json(&call) : NULL;
        const json_t *first = json_array_get(json_object_get(du, "Folders"), 0);
        const uint64_t percent = first != NULL ? reply_take_number(first, "Size") * 100 /
                                                     (reply_take_number(du, "Size") | 1)
                                               : 0;
        if (first != NULL && (depth == 0 || percent >= 100 - DOMINANT_PERCENT)) {
            folders_describe(du, text);
        }
        descends = percent >= DOMINANT_PERCENT && reply_bytes(first, "Prefix").size < NAME_SIZE;
        (void)snprintf(prefix, sizeof(prefix), "%s", reply_text(first, "Prefix"));
        call_done(&call);
    }
}

void largest_folders_name(const struct cli *cli, const struct survey *survey,
                          struct findings *findings)
{
    for (struct finding *it = findings->items; it < findings->items + findings->count; it++) {
        if (finding_is(it, FINDING_STATE_FULL) || finding_is(it, FINDING_STATE_FILLING)) {
            const size_t used = strlen(it->evidence);
            char text[TEXT_SIZE] = "";
            folders_find(cli, survey, text);
            (void)snprintf(it->evidence + used, sizeof(it->evidence) - used, "%s", text);
        }
    }
}
