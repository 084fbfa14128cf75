/* The index of a prefix for a token with partial rights, against a model that remembers every change. */
#include "statemachine/readable.h"

#include <stdio.h>

#include "base/prng.h"
#include "support/run.h"
#include "support/sm_commands.h"

static const char *const names[] = {"",    "a", "aa", "aaa", "aab", "ab", "aba",
                                    "abb", "b", "ba", "baa", "bb",  "c"};
enum { NAMES_COUNT = sizeof(names) / sizeof(names[0]), STEPS_COUNT = 60 };

static struct sm *sm;
static struct acl_rights rights;
static struct rk_buf compiled;
static raft_index changed[NAMES_COUNT];   /* index of the last write or deletion */
static uint32_t covered[STEPS_COUNT + 1]; /* by index: the prefix that was deleted; 0: none */
static bool exists[NAMES_COUNT];

static bool begins(uint32_t name, uint32_t prefix)
{
    return strncmp(names[name], names[prefix], strlen(names[prefix])) == 0;
}

static void rights_draw(struct rk_prng *prng)
{
    char text[512] = "";
    struct acl_fault fault;

    for (int i = 0; i < 4; i++) {
        const char *form = rk_prng_below(prng, 3) > 0 ? "key_prefix" : "key";
        const char *name = names[rk_prng_below(prng, NAMES_COUNT)];
        (void)snprintf(strchr(text, '\0'), 48, "%s \"%s\" {policy=%s}", form, name,
                       rk_prng_below(prng, 2) > 0 ? "read" : "deny");
    }
    rk_buf_init(&compiled, ACL_COMPILED_SIZE_MAX);
    ck_assert(acl_compile(bytes_of(text), &compiled, &fault));
    rights = (struct acl_rights){.allows_by_default = rk_prng_below(prng, 2) > 0,
                                 .count = 1,
                                 .rules = {rk_buf_bytes(&compiled)}};
}

static void change(struct rk_prng *prng, raft_index index)
{
    const uint32_t name = 1 + (uint32_t)rk_prng_below(prng, NAMES_COUNT - 1);
    const uint64_t kind = rk_prng_below(prng, 4);

    if (kind < 2) {
        (void)sm_do_put(sm, index,
                        &(struct sm_command_put){.key = bytes_of(names[name]), .flags = index});
        changed[name] = index;
        exists[name] = true;
        return;
    }
    if (kind == 2) {
        (void)sm_do_delete(sm, index, &(struct sm_command_delete){.key = bytes_of(names[name])});
    } else {
        (void)sm_do_delete_prefix(sm, index, bytes_of(names[name]));
        covered[index] = name;
    }
    for (uint32_t i = 1; i < NAMES_COUNT; i++) {
        if (exists[i] && (kind == 2 ? i == name : begins(i, name))) {
            changed[i] = index;
            exists[i] = false;
        }
    }
}

/* Whether `index` is the last readable change, or a later tree delete that may cover a readable key. */
static bool is_explained(uint32_t prefix, raft_index index)
{
    raft_index least = 0;
    bool is_of_deletion = false;

    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        const struct rk_bytes longer = bytes_of(names[begins(i, prefix) ? i : prefix]);
        if (begins(i, prefix) && changed[i] > least &&
            acl_allows(&rights, ACL_KEY, longer, ACL_READ)) {
            least = changed[i];
        }
        is_of_deletion |= i > 0 && covered[index] == i &&
                          (begins(i, prefix) || begins(prefix, i)) &&
                          acl_allows_some(&rights, ACL_KEY, longer, ACL_READ);
    }
    return index == least || (index > least && is_of_deletion);
}

START_TEST(index_counts_every_readable_change_and_no_hidden_one)
{
    struct rk_prng prng;

    for (uint64_t seed = 0; seed < 300; seed++) {
        rk_prng_seed(&prng, seed);
        memset(changed, 0, sizeof(changed));
        memset(covered, 0, sizeof(covered));
        memset(exists, 0, sizeof(exists));
        sm = sm_new();
        rights_draw(&prng);
        for (raft_index index = 1; index <= STEPS_COUNT; index++) {
            change(&prng, index);
            const struct sm_root root = sm_publish(sm);
            for (uint32_t i = 0; i < NAMES_COUNT; i++) {
                if (!is_explained(i, sm_readable_index(&root, &rights, bytes_of(names[i])))) {
                    ck_abort_msg("seed %d, step %d, prefix %s", (int)seed, (int)index, names[i]);
                }
            }
        }
        rk_buf_done(&compiled);
        sm_free(sm);
    }
}
END_TEST

TEST_SUITE(readable)
{
    tcase_add_test(tcase, index_counts_every_readable_change_and_no_hidden_one);
}
