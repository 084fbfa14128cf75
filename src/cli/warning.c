#include "cli/warning.h"

#include "acl/secret.h"
#include "base/crc32c.h"
#include "cli/output.h"
#include "cli/screen.h"
#include "cli/terminal.h"

enum { WARNINGS_MAX = 50, TEXT_SIZE_MAX = 1024 };

static FILE *output;
static uint32_t printed[WARNINGS_MAX + 1]; /* checksums */
static uint32_t printed_count;

void warning_begin(FILE *file)
{
    output = file;
    printed_count = 0;
}

static bool remember(struct rk_bytes text)
{
    const uint32_t checksum = rk_crc32c(0, text.data, text.size);

    for (uint32_t i = 0; i < printed_count; i++) {
        if (printed[i] == checksum) {
            return false;
        }
    }
    printed[printed_count++] = checksum;
    return true;
}

void warning_print(struct rk_bytes text)
{
    struct rk_buf line;

    if (output == NULL || text.size == 0 || printed_count > WARNINGS_MAX || !remember(text)) {
        return;
    }
    rk_buf_init(&line, TEXT_SIZE_MAX);
    output_append_safe(
        &line, printed_count > WARNINGS_MAX ? rk_bytes_of("more warnings are omitted") : text);
    if (screen_is_usable(output)) {
        terminal_control(output, "\r\033[K"); /* the line may hold a progress bar */
    }
    fputs("raftkv: warning: ", output);
    output_bytes(output, rk_buf_bytes(&line));
    fputc('\n', output);
    rk_buf_done(&line);
}

void warning_suppress(const char *text)
{
    if (printed_count < WARNINGS_MAX) {
        (void)remember(rk_bytes_of(text));
    }
}

void warning_print_header(struct rk_bytes value)
{
    uint32_t begin = 0;

    for (uint32_t i = 0; i < value.size; i++) {
        const uint8_t byte = value.data[i];
        if (byte == ' ' && i == begin) {
            begin++;
        } else if (byte == ';' || byte == '\r' || byte == '\n') {
            const struct rk_bytes text = {.data = value.data + begin, .size = i - begin};
            /* Many commands read tokens, but not for their secrets. */
            if (!rk_bytes_has_prefix(text, rk_bytes_of(ACL_HIDDEN_WARNING))) {
                warning_print(text);
            }
            begin = i + 1;
        }
    }
}
