/* endurance.h -- the phase that checks that slow hardware never stops a cluster (oracles O26 and O27).
 *
 * The leader restarts, clients write steadily, large values cross the thin links, and then the cluster idles. */
#ifndef RK_TESTS_SIM_NODE_ENDURANCE_H
#define RK_TESTS_SIM_NODE_ENDURANCE_H

#include "sim/node/world.h"

/* The only key that the phase writes. The oracles' model of the keys ignores it. */
#define ENDURANCE_KEY "load"

/* The cluster must be at rest. */
void endurance_play(struct world *world);

#endif
