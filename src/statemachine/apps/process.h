/* process.h -- handles what a heartbeat says about the instance's process: its start, its exits and a revert.
 *
 * Thread: the node thread. All but sm_apps_follow_process() work on any thread that holds the root. */
#ifndef RK_STATEMACHINE_APPS_PROCESS_H
#define RK_STATEMACHINE_APPS_PROCESS_H

#include "statemachine/apps/record.h"

struct sm_apps;
struct sm_heartbeat_match;

/* What the state does not have yet. It points to nothing, so it outlives changes of the state. */
struct sm_process_news {
    bool has_start;     /* the first healthy start with process.started */
    bool has_reload;    /* the first sign of the applied version, which the process has reloaded */
    bool has_revert;    /* revert.h */
    bool has_exit;      /* the program, or the previous process, has exited with any version */
    bool blames_stable; /* that version is the stable one, which has this ID: */
    struct rk_uuid stable_id;
};

static inline bool sm_process_has_news(const struct sm_process_news *news)
{
    return news->has_start || news->has_reload || news->has_revert || news->has_exit;
}

void sm_process_write(struct rk_buf *out, const struct sm_process *process);
struct sm_process sm_process_read(struct rk_reader *in);

/* `match` is complete but for its news. `old` is the stored report. */
struct sm_process_news sm_process_compare(const struct sm_root *root,
                                          const struct sm_command_heartbeat *beat,
                                          const struct sm_heartbeat_match *match,
                                          const struct sm_app_report *old);
/* Call this before the heartbeat's report and status are stored. */
void sm_apps_follow_process(struct sm_apps *apps, const struct sm_command_heartbeat *beat,
                            const struct sm_process_news *news);

#endif
