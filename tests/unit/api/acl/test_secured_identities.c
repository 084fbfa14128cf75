/* The rights that identities and templated policies grant, and where they are valid. */
#include <stdio.h>
#include <string.h>

#include "base/frame.h"
#include "support/run.h"
#include "unit/api/acl/secured_api.h"

#define ACCESSOR "acce5502-0000-4000-8000-000000000000"
#define IDS      "'AccessorID':'" ACCESSOR "'"

/* Lists the token's rights on `name`, such as "key:read acl:write ". */
static const char *rights_on(const char *name)
{
    static char text[256];
    const struct rk_bytes bytes = {.data = (const uint8_t *)name, .size = (uint32_t)strlen(name)};
    struct acl_rights rights;
    struct rk_uuid accessor;
    size_t size = 0;

    ck_assert(rk_uuid_parse(ACCESSOR, &accessor) == RK_OK);
    ck_assert(acl_rights_of(sm_registry(harness.sm).rows, accessor, false, &rights));
    text[0] = '\0';
    for (enum acl_resource resource = ACL_KEY; resource < ACL_RESOURCES_COUNT; resource++) {
        const struct rk_bytes on = resource < ACL_ACL ? bytes : (struct rk_bytes){.size = 0};
        if (acl_allows(&rights, resource, on, ACL_READ)) {
            size += (size_t)snprintf(
                text + size, sizeof(text) - size, "%s:%s ", acl_resource_text(resource),
                acl_allows(&rights, resource, on, ACL_WRITE) ? "write" : "read");
        }
    }
    return text;
}

/* The cluster's datacenter is dc1. */
static const struct {
    const char *list;
    bool is_valid;
} datacenters[] = {
    {"'dc1','far'", true},   {"'far','dc1'", true},  {"'far','dc1','near'", true},
    {"'far','near'", false}, {"'dc','dc11'", false}, {"", true},
};

START_TEST(identity_is_valid_if_any_of_its_datacenters_matches)
{
    secured_do("PUT acl/token",
               formatted("{" IDS ",'ServiceIdentities':[{'ServiceName':'web','Datacenters':[%s]}],"
                         "'TemplatedPolicies':[{'TemplateName':'builtin/node',"
                         "'TemplateVariables':{'name':'box'},'Datacenters':[%s]}]}",
                         datacenters[_i].list, datacenters[_i].list));
    ck_assert_str_eq(rights_on("web"), datacenters[_i].is_valid ? "service:write node:read " : "");
    ck_assert_str_eq(rights_on("box"), datacenters[_i].is_valid ? "service:read node:write " : "");
}
END_TEST

START_TEST(node_identity_is_valid_if_any_of_its_entries_names_the_datacenter)
{
    secured_do("PUT acl/token",
               formatted("{" IDS ",'NodeIdentities':[{'NodeName':'box','Datacenter':'dc%d'},"
                         "{'NodeName':'box','Datacenter':'dc%d'}]}",
                         _i, _i + 1));
    ck_assert_str_eq(rights_on("box"), _i < 2 ? "service:read node:write " : "");
}
END_TEST

static const struct {
    const char *name;
    char id;
    const char *rights;
} templates[] = {
    {"builtin/dns", '5', "service:read node:read query:read "},
    {"builtin/nomad-server", '6', "service:write node:read agent:read acl:write "},
    {"builtin/nomad-client", '9', "key:read service:write node:read agent:read "},
};

START_TEST(template_without_variables_grants_its_rules_and_reads_back)
{
    const char *name = templates[_i].name;

    secured_do("PUT acl/role",
               formatted("{'Name':'r','TemplatedPolicies':[{'TemplateName':'%s'}]}", name));
    secured_expect(ROOT_SECRET, "GET acl/role/name/r", "", 200,
                   formatted("'TemplatedPolicies':[{'TemplateID':'00000000-0000-0000-0000-"
                             "00000000000%c','TemplateName':'%s'}]",
                             templates[_i].id, name));
    secured_do("PUT acl/token", "{" IDS ",'Roles':[{'Name':'r'}]}");
    ck_assert_str_eq(rights_on("any"), templates[_i].rights);
    secured_do(
        "PUT acl/token/" ACCESSOR,
        formatted("{'TemplatedPolicies':[{'TemplateName':'%s','Datacenters':['far']}]}", name));
    ck_assert_str_eq(rights_on("any"), "");
}
END_TEST

START_TEST(other_templates_need_a_name)
{
    secured_expect(ROOT_SECRET, "PUT acl/token",
                   "{'TemplatedPolicies':[{'TemplateName':'builtin/node'}]}", 500, "invalid name");
}
END_TEST

static void register_from(const char *address, const char *secret, const char *body)
{
    ck_assert(rk_ip_parse(address, strlen(address), harness.peer));
    secured_expect(secret, "PUT agent/service/register?node=pod", body, 200, "");
}

static void addresses_expect(const char *service, const char *of_node, const char *of_instance)
{
    secured_expect(ROOT_SECRET, formatted("GET catalog/service/%s", service), "", 200,
                   formatted("'Node':'pod','Address':'%s'", of_node));
    ck_assert(secured_body_has(formatted("'ServiceAddress':'%s'", of_instance)));
}

START_TEST(service_identity_moves_its_instance_but_not_the_node)
{
    secured_do("PUT acl/token", "{'ServiceIdentities':[{'ServiceName':'web'}]}");
    const struct uuid web = secured_uuid("SecretID");

    register_from("192.0.2.1", web.text, "{'Name':'web'}");
    register_from("192.0.2.1", ROOT_SECRET, "{'Name':'db'}");
    addresses_expect("web", "192.0.2.1", "");
    register_from("192.0.2.2", web.text, "{'Name':'web','Port':1,'Connect':{'SidecarService':{}}}");
    addresses_expect("web", "192.0.2.1", "192.0.2.2");
    addresses_expect("web-sidecar-proxy", "192.0.2.1", "192.0.2.2");
    secured_expect(web.text, "PUT agent/service/register?node=pod", "{'Name':'db'}", 403,
                   "service:write");
    addresses_expect("db", "192.0.2.1", "");
    register_from("2001:db8::3", web.text, "{'Name':'web'}");
    addresses_expect("web", "192.0.2.1", "2001:db8::3");
    register_from("192.0.2.4", web.text, "{'Name':'web','Address':'web.example'}");
    addresses_expect("web", "192.0.2.1", "web.example");
    register_from("192.0.2.5", ROOT_SECRET, "{'Name':'web'}");
    addresses_expect("web", "192.0.2.5", "");
}
END_TEST

TEST_SUITE(secured_identities)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_loop_test(tcase, identity_is_valid_if_any_of_its_datacenters_matches, 0,
                        sizeof(datacenters) / sizeof(datacenters[0]));
    tcase_add_loop_test(tcase, node_identity_is_valid_if_any_of_its_entries_names_the_datacenter, 0,
                        3);
    tcase_add_loop_test(tcase, template_without_variables_grants_its_rules_and_reads_back, 0,
                        sizeof(templates) / sizeof(templates[0]));
    tcase_add_test(tcase, other_templates_need_a_name);
    tcase_add_test(tcase, service_identity_moves_its_instance_but_not_the_node);
}
