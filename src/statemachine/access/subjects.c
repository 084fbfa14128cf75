#include "statemachine/access/subjects.h"

#include "statemachine/command_kind.h"
#include "statemachine/txn.h"

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

static void name_append(struct rk_buf *texts, struct rk_bytes name)
{
    const uint8_t *nul = name.size > 0 ? memchr(name.data, 0, name.size) : NULL;
    const size_t size = nul != NULL ? (size_t)(nul - name.data) : name.size;

    rk_buf_append(texts, name.data, size < SM_SUBJECT_SIZE_MAX ? size : SM_SUBJECT_SIZE_MAX);
    rk_buf_append_byte(texts, 0);
}

void sm_audit_on(struct rk_buf *texts, const char *what, struct rk_bytes name, struct rk_bytes node)
{
    rk_buf_append(texts, what, strlen(what) + 1);
    name_append(texts, name);
    name_append(texts, node);
}

void sm_audit(struct rk_buf *texts, const char *what, struct rk_bytes name)
{
    sm_audit_on(texts, what, name, nothing);
}

void sm_audit_id(struct rk_buf *texts, const char *what, const struct rk_uuid *id,
                 struct rk_bytes node)
{
    char text[RK_UUID_TEXT_SIZE];

    rk_uuid_format(id, text);
    sm_audit_on(texts, what,
                (struct rk_bytes){.data = (const uint8_t *)text, .size = sizeof(text) - 1}, node);
}

void sm_audit_op(struct rk_buf *texts, const struct sm_kv_op *op)
{
    static const char *const words[] = {
        [SM_KV_SET] = "put",
        [SM_KV_CAS] = "put",
        [SM_KV_LOCK] = "acquire",
        [SM_KV_UNLOCK] = "release",
        [SM_KV_DELETE] = "delete",
        [SM_KV_DELETE_CAS] = "delete",
        [SM_KV_DELETE_TREE] = "delete-prefix",
        [SM_REGISTRY_SET] = "register",
        [SM_REGISTRY_CAS] = "register",
        [SM_REGISTRY_DELETE] = "deregister",
        [SM_REGISTRY_DELETE_CAS] = "deregister",
    };
    struct rk_bytes name = op->key;
    struct rk_bytes node = nothing;

    if (op->verb >= SM_REGISTRY_GET) {
        name = sm_command_part(name, 1, name.size - 1);
        node = registry_key_take(&name);
    }
    if (!sm_kv_verb_reads(op->verb)) {
        sm_audit_on(texts, words[op->verb], name, node);
    }
}

void sm_audit_kind(const struct sm_command *command, struct rk_buf *texts)
{
    sm_audit(texts, sm_kind_of(command)->name, nothing);
}

void sm_subjects_append(struct rk_bytes command, struct rk_buf *texts)
{
    struct sm_command it;
    const enum rk_status status = sm_command_decode(sm_command_unguarded(command), &it);

    RK_ASSERT(status == RK_OK);
    if (it.type == SM_COMMAND_ONCE) {
        sm_subjects_append(it.once.command, texts);
    } else if (sm_kind_of(&it)->is_internal) {
        sm_audit_kind(&it, texts);
    } else {
        sm_kind_of(&it)->audit(&it, texts);
    }
}
