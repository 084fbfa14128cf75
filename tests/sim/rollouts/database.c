/* database.c -- models a database that all instances share, and values with which one program harms the others. */
#include "sim/rollouts/world.h"

static bool takes_connections(const struct instance *instance)
{
    return instance->phase == PHASE_UP && !instance->is_starved && world.is_database_small &&
           document_sharing(&world.versions[instance->loaded]) == SHARING_TAKES_CONNECTIONS;
}

static void others_kill(void)
{
    for (uint32_t i = 0; i < world.instances_count; i++) {
        struct instance *instance = &world.instances[i];
        if (instance != world.database_holder && instance_is_alive(instance)) {
            supervisor_stop(instance, false);
        }
        if (instance->phase == PHASE_ABSENT && instance->due_ms <= world.now_ms + TICK_MS) {
            instance->due_ms = world.now_ms + TICK_MS + draw(TAPE_CLOCK, START_MS_MAX) + 1;
        }
    }
}

/* The first program that takes all connections keeps them until it stops or reloads. */
void database_tick(void)
{
    if (world.database_holder != NULL && !takes_connections(world.database_holder)) {
        trace("%s: frees the database", world.database_holder->name);
        world.database_holder = NULL;
    }
    for (uint32_t i = 0; i < world.instances_count && world.database_holder == NULL; i++) {
        if (takes_connections(&world.instances[i])) {
            trace("%s: takes all connections of the database", world.instances[i].name);
            world.database_holder = &world.instances[i];
        }
    }
    if (world.database_holder != NULL && world.is_starvation_fatal) {
        others_kill();
    }
    world.are_requests_failing = false;
    for (uint32_t i = 0; i < world.instances_count; i++) {
        const struct instance *instance = &world.instances[i];
        world.are_requests_failing |=
            instance_serves(instance) && world.is_database_small &&
            document_sharing(&world.versions[instance->loaded]) == SHARING_OVERLOADS;
        if (instance_is_alive(instance) && instance->is_starved) {
            oracles_on_trouble(instance);
        }
    }
}
