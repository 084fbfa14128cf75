/* fuzz_registration_body.c -- any registration body yields either a complete error response or a command
 * that every node can apply. */
#include "fuzz/api_try.h"
#include "fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const targets[] = {
        "/v1/catalog/register",
        "/v1/catalog/deregister",
        "/v1/agent/service/register",
        "/v1/agent/check/register",
        "/v1/agent/check/update/c",
        "/v1/coordinate/update",
        "/v1/query/q",
        "/v1/event/fire/e",
        "/v1/apps/heartbeat/fuzzed",
    };

    for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++) {
        api_try(HTTP_PUT, targets[i], (struct rk_bytes){.data = data, .size = (uint32_t)size});
    }
    return 0;
}
