/* probe_fixture.h -- a prober, and the servers of probe_servers.py.
 *
 * In texts, $0 to $3 stand for the ports of HTTP, HTTPS, gRPC and gRPC with TLS at 127.0.0.1. $0 also
 * answers at 127.0.0.2, is silent at 127.0.0.3 and refuses at 127.0.0.4.
 * Names: one.test and two.test are the first two of these; all.test is all four, from the last to the first;
 * moves.test is 127.0.0.1 once and 127.0.0.2 ever after; hangs.test hangs. */
#ifndef RK_TESTS_UNIT_CHECKS_PROBE_FIXTURE_H
#define RK_TESTS_UNIT_CHECKS_PROBE_FIXTURE_H

#include "checks/probe.h"

enum { FIXTURE_PROBES_MAX = 40 };

struct definition {
    const char *http, *tcp, *grpc, *method, *body, *server_name;
    const char *header[2];
    const char *host;   /* the instance's address */
    const char *origin; /* NULL: 127.0.0.1 */
    const char *allowed, *client_port, *peer_port;
    bool uses_tls, skips_verify, disables_redirects;
    bool skips_wait;     /* time jumps ahead at the silent address, and once a body has begun */
    uint32_t timeout_ms; /* 0: longer than a test may take */
    uint32_t output_size_max;
};

struct outcome {
    enum registry_status status; /* 0: none yet */
    enum probe_connection connection;
    char output[REGISTRY_TEXT_SIZE_MAX + 1];
};

void servers_start(void);
void servers_stop(void);
void fixture_open(void);
void fixture_open_with_system_trust(void);
void fixture_close(void);

/* Expands $0 to $3. The result stays valid for the next few calls. */
const char *with_ports(const char *text);

enum rk_status fixture_start(const struct definition *definition, struct outcome *outcome);
void fixture_await(const struct outcome *outcome);
struct outcome fixture_probe(const struct definition *definition);

#endif
