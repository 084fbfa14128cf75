/* app_steps.h -- the requests that the API tests of apps share. In their JSON, a backtick stands for a double quote. */
#ifndef RK_TESTS_UNIT_API_APPS_APP_STEPS_H
#define RK_TESTS_UNIT_API_APPS_APP_STEPS_H

#include "support/run.h"
#include "unit/api/api_harness.h"

#define SHOP_LAYERS     "`Layers`:[{`Name`:`base.yaml`},{`Name`:`shop/`,`Optional`:true}]"
#define SHOP_DEFINITION "/v1/apps/definition/shop/prod"
#define SHOP_DOCUMENT   "/v1/app/shop/prod"
#define SHOP_STATUS     "/v1/apps/status/shop/prod"

/* A fixture with the app shop/prod, whose version 1 is {"db":{"pool":1}}. */
void shop_open(void);

/* Formats text and replaces its backticks. The result is valid for the next seven calls. */
__attribute__((format(printf, 1, 2))) const char *quoted(const char *format, ...);
/* Asserts that the last response contains `part`. */
void has(const char *part);
/* Sends a PUT that must succeed, and then does the leader's work. */
void change(const char *target, const char *body);
/* Sends this header with the following requests. */
void with_header(const char *name, const char *value);

/* The ID of a version of shop/prod, from quoted(). */
const char *shop_version_id(uint32_t number);
/* Registers an instance with a TTL check on the node "box". It reports the version `applied`, unless that is 0. */
void shop_instance_add(const char *id, const char *status, uint32_t applied);

#endif
