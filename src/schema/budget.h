/* budget.h -- a limit on the work of parsing and validating.
 *
 * Work is counted in steps instead of time, so the result does not depend on the machine or its load. A step takes
 * about 5 ns. One budget can be shared by all values of a request.
 */
#ifndef RK_SCHEMA_BUDGET_H
#define RK_SCHEMA_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

/* The budget for one value. It is enough for a typical configuration file of 512 KiB. */
enum { SCHEMA_BUDGET_STEPS = 7000000 };
/* The budget for compiling one schema. */
enum { SCHEMA_COMPILE_STEPS = 2 * SCHEMA_BUDGET_STEPS };

struct schema_budget {
    int64_t steps; /* remaining; negative once the budget is exhausted */
};

/* Returns false if the budget is exhausted. */
static inline bool schema_budget_spend(struct schema_budget *budget, uint64_t steps)
{
    budget->steps -= (int64_t)steps;
    return budget->steps >= 0;
}

#endif
