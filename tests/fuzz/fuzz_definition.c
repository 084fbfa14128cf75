/* fuzz_definition.c -- a definition file is either rejected with a location, or yields services that have an ID
 * and can be encoded as JSON. */
#include <stdlib.h>

#include "base/assert.h"
#include "cli/reply.h"
#include "cli/service/definition.h"
#include "fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct rk_bytes text = {.data = data, .size = (uint32_t)size};
    char error[DEFINITION_MESSAGE_SIZE];
    struct definitions definitions;

    definitions_init(&definitions);
    if (!definitions_parse(&definitions, "f", text, error)) {
        const unsigned long line = strtoul(error + strlen("f:"), NULL, 10);
        RK_ASSERT(line >= 1 && line <= size + 1 && json_array_size(definitions.services) == 0);
    }
    for (size_t i = 0; i < json_array_size(definitions.services); i++) {
        const json_t *service = json_array_get(definitions.services, i);
        RK_ASSERT(*reply_text(service, "ID") != '\0' && json_dumpb(service, NULL, 0, 0) > 0);
    }
    definitions_done(&definitions);
    return 0;
}
