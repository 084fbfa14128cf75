#include "api/login_subject.h"

#include "auth/jose.h"
#include "base/text/json_write.h"
#include "base/utf8.h"

#define CREATED "token created via login"
#define AS      " as "

void login_subject_of_text(struct rk_bytes text, char ret[LOGIN_SUBJECT_SIZE])
{
    const uint32_t size = rk_utf8_prefix_size(text.data, text.size, LOGIN_SUBJECT_SIZE - 1);

    for (uint32_t i = 0; i < size; i++) {
        /* A NUL would cut the subject short, perhaps to the name of somebody else. */
        ret[i] = (char)(text.data[i] == '\0' ? '?' : text.data[i]);
    }
    ret[size] = '\0';
}

void login_subject_of_claim(const struct rk_json_value *claim, char ret[LOGIN_SUBJECT_SIZE])
{
    struct rk_buf text;

    rk_buf_init(&text, (size_t)claim->text.size + 1);
    if (claim->kind == RK_JSON_NUMBER) {
        rk_buf_append(&text, claim->text.data, claim->text.size);
    }
    jose_string_append(claim, &text);
    login_subject_of_text(rk_buf_bytes(&text), ret);
    rk_buf_done(&text);
}

void login_subject_describe(const char *subject, struct rk_buf *description)
{
    struct rk_json json;

    rk_buf_append_text(description, CREATED);
    if (*subject != '\0') {
        rk_buf_append_text(description, AS);
        rk_json_init(&json, description, false);
        rk_json_text(&json, subject);
    }
}

void login_subject_of_description(struct rk_bytes description, char ret[LOGIN_SUBJECT_SIZE])
{
    const uint32_t start = sizeof(CREATED AS) - 1;
    uint32_t end = start + 1;
    struct rk_json_value subject;
    struct rk_json_fault fault;

    *ret = '\0';
    if (!rk_bytes_has_prefix(description, rk_bytes_of(CREATED AS "\""))) {
        return;
    }
    while (end < description.size && description.data[end] != '"') {
        end += description.data[end] == '\\' ? 2 : 1;
    }
    const struct rk_bytes quoted = {.data = description.data + start, .size = end + 1 - start};
    if (end < description.size && rk_json_read(quoted, &subject, &fault) == RK_OK) {
        login_subject_of_claim(&subject, ret);
    }
}
