#include "unit/api/apps/app_steps.h"

#include <stdarg.h>
#include <stdio.h>

#include "unit/api/apps/app_leader.h"

void shop_open(void)
{
    harness_open();
    change("/v1/kv/base.yaml", "db: {pool: 1}");
    change(SHOP_DEFINITION, "{" SHOP_LAYERS "}");
}

const char *quoted(const char *format, ...)
{
    static char texts[8][2048];
    static uint32_t next;
    char *text = texts[next++ % 8];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(texts[0]), format, arguments);
    va_end(arguments);
    for (char *at = strchr(text, '`'); at != NULL; at = strchr(at, '`')) {
        *at = '"';
    }
    return text;
}

void has(const char *part)
{
    ck_assert_msg(strstr(harness.answer.body, quoted("%s", part)) != NULL, "no %s in %u %.2500s",
                  part, harness.answer.status, harness.answer.body);
}

void change(const char *target, const char *body)
{
    expect_containing("PUT", target, quoted("%s", body), 200, "");
    struct sm_place last = {.term = 3, .index = harness.index, .time_ms = harness.time_ms};
    app_leader_merge(harness.sm, &last);
    app_leader_plan(harness.sm, &last);
    harness.index = last.index;
    harness.time_ms = last.time_ms;
}

void with_header(const char *name, const char *value)
{
    static struct http_field field;
    static char copy[256];

    (void)snprintf(copy, sizeof(copy), "%s", value);
    field = (struct http_field){.name = name, .value = copy};
    harness.headers = &field;
    harness.headers_count = 1;
}

const char *shop_version_id(uint32_t number)
{
    expect_containing("GET", quoted(SHOP_DOCUMENT "?version=%u", number), "", 200, "");
    return quoted("%s", header("X-Raftkv-App-Version-Id"));
}

void shop_instance_add(const char *id, const char *status, uint32_t applied)
{
    change("/v1/agent/service/register?node=box",
           quoted("{`Name`:`shop-prod`,`ID`:`%s`,`Check`:{`TTL`:`1h`,`Status`:`%s`}}", id, status));
    if (applied > 0) {
        change("/v1/apps/report/shop/prod", quoted("{`Instance`:`%s`,`Node`:`box`,`Applied`:`%s`}",
                                                   id, shop_version_id(applied)));
    }
}
