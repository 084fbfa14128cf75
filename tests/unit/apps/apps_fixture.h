/* apps_fixture.h -- a state machine and one app definition, for the tests of src/apps. */
#ifndef RK_TESTS_UNIT_APPS_APPS_FIXTURE_H
#define RK_TESTS_UNIT_APPS_APPS_FIXTURE_H

#include "apps/merge.h"
#include "support/bytes.h"
#include "support/run.h"

#define COUNT(array) (int)(sizeof(array) / sizeof((array)[0]))

struct fixture {
    struct sm_app_definition definition;
    struct app_merge merge; /* of the last fixture_merge() */
    struct rk_buf text;     /* for the test's own use */
};

extern struct fixture fixture;

void fixture_open(void);
void fixture_close(void);

struct sm_root fixture_root(void);
void fixture_put(const char *key, struct rk_bytes value);
/* Appends a layer, which is optional if its name starts with '?'. `name` is borrowed. */
void fixture_layer(const char *name);
/* Takes items until NULL. "KEY=VALUE" stores a key. The key becomes a layer, unless it has a slash; then its top folder
 * does. An item without '=' is only a layer. The items are borrowed. */
void fixture_load(const char *const *items);

/* Returns the document, or "FAULT: DETAIL". The result is valid until the next call of this or the next function. */
const char *fixture_merge(void);
/* Returns `bytes` with a NUL. */
const char *fixture_string(struct rk_bytes bytes);

#endif
