/* Converts ACL roles from and to JSON; see acl_json.h. */
#include "api/acl/acl_json.h"
#include "api/catalog/catalog_render.h"

bool acl_form_role(struct acl_form *form)
{
    return acl_form_id_check(form) && acl_form_common(form, "ID") &&
           acl_form_text(form, "Name", ACL_HANDLE, ACL_ROLE_NAME_SIZE_MAX) &&
           (acl_name_is_valid(rk_buf_bytes(&form->fields[ACL_HANDLE])) ||
            acl_form_fault(form, "Invalid Role: invalid Name. Only alphanumeric characters, '-' "
                                 "and '_' are allowed")) &&
           acl_form_grants(form);
}

void acl_role_render(struct rk_json *json, const struct api_guard *guard,
                     const struct omap_node *rows, const struct acl_item *role)
{
    acl_id_render(json, "ID", &role->id);
    catalog_member_bytes(json, "Name", role->fields[ACL_HANDLE]);
    catalog_member_bytes(json, "Description", role->fields[ACL_DESCRIPTION]);
    acl_grants_render(json, rows, role);
    acl_hash_render(json, guard, *role);
}
