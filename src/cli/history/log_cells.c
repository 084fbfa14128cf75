#include "cli/history/log_cells.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/min.h"
#include "cli/output.h"

enum { ACCESSOR_SHOWN_SIZE = 8 };

void log_cells_text(FILE *file, struct rk_bytes text)
{
    uint32_t start = 0;

    for (uint32_t i = 0; text.size > 0 && i <= text.size; i++) {
        if (i < text.size && text.data[i] != '\t' && text.data[i] != '\n') {
            continue;
        }
        output_escaped(file, (struct rk_bytes){.data = text.data + start, .size = i - start});
        if (i < text.size) {
            fputs(text.data[i] == '\t' ? "\\t" : "\\n", file);
        }
        start = i + 1;
    }
}

void log_cells_field(FILE *file, const json_t *object, const char *name)
{
    const struct rk_bytes text = reply_bytes(object, name);

    log_cells_text(file, text.size > 0 ? text : rk_bytes_of("-"));
}

/* Anyone who can create a token chooses its description, so the start of the accessor ID is shown as well. */
void log_cells_author(FILE *file, const json_t *version)
{
    const json_t *author = json_object_get(version, "Author");
    const struct rk_bytes description = reply_bytes(author, "Description");
    struct rk_bytes accessor = reply_bytes(author, "AccessorID");

    if (accessor.size > 0) {
        accessor.size = (uint32_t)rk_min_u64(accessor.size, ACCESSOR_SHOWN_SIZE);
        log_cells_text(file, description);
        fputs(description.size > 0 ? " (" : "(", file);
        log_cells_text(file, accessor);
        fputs(") ", file);
    }
    log_cells_field(file, author, "Address");
}

void log_cells_event(struct rk_buf *out, const json_t *event)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);

    RK_ASSERT(file != NULL);
    log_cells_field(file, event, "Action");
    if (reply_bytes(event, "Detail").size > 0) {
        fputs(" (", file);
        log_cells_field(file, event, "Detail");
        fputc(')', file);
    }
    fputs(" by ", file);
    log_cells_author(file, event);
    fputs(" at ", file);
    log_cells_field(file, event, "Time");
    fputs(reply_bytes(event, "Message").size > 0 ? ": " : "", file);
    log_cells_text(file, reply_bytes(event, "Message"));
    (void)fclose(file);
    rk_buf_append(out, text, size);
    free(text);
}

void log_cells_attribution(FILE *file, const json_t *version)
{
    log_cells_author(file, version);
    fputc('\t', file);
    log_cells_field(file, version, "Message");
    fputc('\n', file);
}
