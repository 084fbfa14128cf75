#include "node/propose/restore_gate.h"

#include "statemachine/command.h"

enum { IDLE_MS_MIN = 5000 };

bool restore_gate_is_closed(const struct restore_gate *gate, const struct node_context *context)
{
    return gate->id != 0 && gate->term == context->view.hard_state.term &&
           context_is_leader(context);
}

/* A part of a second restore would abort the one in progress. */
static enum rk_status admit_part(struct restore_gate *gate, const struct node_context *context,
                                 const struct sm_command *command)
{
    const bool is_open = !restore_gate_is_closed(gate, context);

    if (sm_command_begins_restore(command->type) && is_open) {
        *gate =
            (struct restore_gate){.id = command->restore.id, .term = context->view.hard_state.term};
    } else if (is_open) {
        return command->type == SM_COMMAND_RESTORE_END ? RK_OK : RK_CONFLICT;
    } else if (gate->id != command->restore.id) {
        return RK_RESTORING;
    }
    gate->heard_ms = context->now_ms;
    if (command->type == SM_COMMAND_RESTORE_END) {
        gate->id = 0; /* later proposals follow the last part in the log */
    }
    return RK_OK;
}

static bool is_part(struct rk_bytes command)
{
    return command.size > 0 && (sm_command_begins_restore((enum sm_command_type)command.data[0]) ||
                                command.data[0] == SM_COMMAND_RESTORE_RECORD ||
                                command.data[0] == SM_COMMAND_RESTORE_END);
}

enum rk_status restore_gate_admit(struct restore_gate *gate, const struct node_context *context,
                                  struct rk_bytes command)
{
    struct sm_command decoded;

    if (!is_part(command)) {
        return restore_gate_is_closed(gate, context) ? RK_RESTORING : RK_OK;
    }
    const enum rk_status status = sm_command_decode(command, &decoded);
    return status == RK_OK ? admit_part(gate, context, &decoded) : status;
}

uint64_t restore_gate_deadline_ms(const struct restore_gate *gate,
                                  const struct node_context *context)
{
    /* The node that sends the parts allows each of them the request timeout. */
    const uint64_t patience_ms = context_leader_wait_ms(context);
    const uint64_t idle_ms = patience_ms > IDLE_MS_MIN ? patience_ms : IDLE_MS_MIN;

    return restore_gate_is_closed(gate, context) ? gate->heard_ms + idle_ms : UINT64_MAX;
}
