/* record.h -- the encodings that the commands and the rows of apps share. record.c documents the layouts.
 *
 * The readers follow base/codec.h: they validate their input, and record a failure in `in`. Thread: any; no state.
 */
#ifndef RK_STATEMACHINE_APPS_RECORD_H
#define RK_STATEMACHINE_APPS_RECORD_H

#include "base/codec.h"
#include "statemachine/apps/apps.h"

enum {
    APP_CAUSE_SIZE_MIN = 14,
    APP_CAUSE_SIZE_MAX = SM_ANNOTATED_FIXED_SIZE + SM_AUTHOR_ADDRESS_SIZE_MAX +
                         SM_AUTHOR_DESCRIPTION_SIZE_MAX + SM_AUTHOR_MESSAGE_SIZE_MAX,
};

/* A string of at most 255 bytes. */
void sm_app_text_write(struct rk_buf *out, struct rk_bytes text);
struct rk_bytes sm_app_text_read(struct rk_reader *in);
struct rk_uuid sm_app_id_read(struct rk_reader *in);

bool sm_app_layer_name_is_valid(struct rk_bytes name);

/* Neither includes the index. */
void sm_app_cause_write(struct rk_buf *out, uint64_t wall_ms, const struct sm_author *author);
struct sm_app_cause sm_app_cause_read(struct rk_reader *in);

/* policy.c */
void sm_app_steps_write(struct rk_buf *out, const struct sm_app_steps *steps);
void sm_app_steps_read(struct rk_reader *in, struct sm_app_steps *ret);
void sm_app_policy_write(struct rk_buf *out, const struct sm_app_policy *policy);
void sm_app_policy_read(struct rk_reader *in, struct sm_app_policy *ret);

/* Sets all fields but the name. It does not look for duplicate layers. */
void sm_app_definition_read(struct rk_reader *in, struct sm_app_definition *ret);

/* The ID, time, author, layers and sources of a version. */
void sm_app_version_write(struct rk_buf *out, const struct sm_app_version *version);
void sm_app_version_read(struct rk_reader *in, struct sm_app_version *ret);

/* Reads what sm_app_content_encode() wrote. */
void sm_app_content_read(struct rk_reader *in, struct sm_app_version *ret);

/* Neither includes due_index. */
void sm_app_hold_write(struct rk_buf *out, const struct sm_app_hold *hold);
struct sm_app_hold sm_app_hold_read(struct rk_reader *in);

/* The two versions and the reason of a report. */
void sm_app_outcome_write(struct rk_buf *out, const struct sm_app_report *report);
void sm_app_outcome_read(struct rk_reader *in, struct sm_app_report *ret);

#endif
