/* traffic_meter.h -- turns the cumulative request counts of instances into a series of intervals for each app.
 *
 * The meter does no I/O and reads no clock. It keeps about 9 KiB for an app and 900 bytes for an instance, and forgets those that
 * have sent nothing for an hour.
 *
 * Thread: the owner's.
 */
#ifndef RK_ROLLOUTS_TRAFFIC_METER_H
#define RK_ROLLOUTS_TRAFFIC_METER_H

#include "rollouts/traffic_series.h"

enum { TRAFFIC_INSTANCES_MAX = 100000 }; /* of all apps; the counts of further ones are ignored */

struct traffic_counts {
    uint64_t requests;
    uint64_t errors;
    uint64_t time_us;
    uint64_t declined; /* answered with a redirect or a client error */
};

/* What one heartbeat reports. */
struct traffic_sample {
    struct rk_bytes node;
    struct rk_bytes service_id;
    uint64_t incarnation;
    uint64_t sequence;
    struct rk_uuid applied;
    struct traffic_counts counts; /* cumulative within the incarnation */
    bool has_declined;
    bool has_active;
    uint64_t active; /* the requests in progress */
    enum sm_traffic_source source;
    struct rk_bytes source_text;
};

/* The app of a sample, when it arrives. */
struct traffic_subject {
    uint64_t now_ms;
    const struct sm_app *app;
    struct rk_uuid stable_id;
    const struct sm_rollout *rollout;
};

struct traffic_meter;

struct traffic_meter *traffic_meter_new(void);
void traffic_meter_free(struct traffic_meter *meter);

/* Samples may be late, repeated or implausible. The first one of an interval visits all instances of the app. */
void traffic_meter_add(struct traffic_meter *meter, const struct traffic_subject *subject,
                       const struct traffic_sample *sample);
/* The result is valid until the next sample. It is all zeros if the app sends no counts. */
const struct traffic_series *traffic_meter_series(const struct traffic_meter *meter,
                                                  const struct sm_app *app);
/* Whether the instance failed its requests before the rollout, or got none, while another one served well. */
bool traffic_meter_is_outlier(const struct traffic_meter *meter, const struct sm_app *app,
                              const struct registry_item *instance);

#endif
