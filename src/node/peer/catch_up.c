/* catch_up.c -- see catch_up.h. */
#include "node/peer/catch_up.h"

static void round_begin(struct catch_up *catch_up, const struct node_context *context)
{
    catch_up->target = context->view.last.index;
    catch_up->began_ms = context->now_ms;
}

void catch_up_turn(struct catch_up *catch_up, const struct node_context *context, bool is_alive,
                   raft_index match_index)
{
    const raft_term term = context->view.hard_state.term;

    if (!is_alive || catch_up->term != term) {
        *catch_up = (struct catch_up){.term = term};
        round_begin(catch_up, context);
    } else if (match_index >= catch_up->target) {
        catch_up->is_done =
            context->now_ms - catch_up->began_ms < context->options->election_timeout_ms;
        catch_up->rounds = catch_up->is_done ? 0 : catch_up->rounds + 1;
        round_begin(catch_up, context);
    }
}
