#include "node/peer/occupant.h"

void occupant_checked(struct occupant *occupant, bool has_answered, uint64_t process)
{
    occupant->is_check_in_flight = false;
    occupant->checks++;
    occupant->failures = has_answered ? 0 : occupant->failures + 1;
    occupant->is_answering = has_answered;
    if (has_answered && process != occupant->process) {
        occupant->process = process;
        occupant->first_fresh_check = 0; /* a new process counts its checks from the beginning */
    }
}

bool occupant_recognizes(struct occupant *occupant, uint64_t process)
{
    occupant->is_check_wanted |= process != occupant->process;
    return process == occupant->process;
}

static bool is_silent(const struct occupant *occupant)
{
    return occupant->checks > 0 && !occupant->is_answering;
}

/* A candidate whose address is silent may be a copy of a member that is down, but it may also be the member itself,
 * whose name is not in DNS yet. It gets a vote once the other members have had time to elect one of their own. */
const char *occupant_vote_refusal(struct occupant *occupant, const struct node_context *context,
                                  uint64_t process)
{
    if (occupant_recognizes(occupant, process) ||
        (is_silent(occupant) && context_is_leaderless(context))) {
        return NULL;
    }
    return occupant->is_answering ? "another process last answered at the sender's recorded address"
                                  : "the sender has not answered at its recorded address, so other "
                                    "candidates come first";
}
