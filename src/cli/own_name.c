#include "cli/own_name.h"

#include <string.h>

enum own_name_holder own_name_holder_of(struct boot boot, const char *notes, const char *source)
{
    const struct boot_notes holder = boot_notes_parse(notes);

    if (*source == '\0' || boot_equal(boot, holder.boot)) {
        return OWN_NAME_HOLDER_SELF;
    }
    if (*notes == '\0') {
        return OWN_NAME_HOLDER_NONE;
    }
    return strcmp(holder.source, source) == 0 ? OWN_NAME_HOLDER_HERE : OWN_NAME_HOLDER_ELSEWHERE;
}

bool own_name_is_taken(struct own_name_facts facts)
{
    const bool is_elsewhere = facts.holder == OWN_NAME_HOLDER_ELSEWHERE;

    switch (facts.verdict) {
    case OWN_NAME_TAKEN:
        return facts.holder != OWN_NAME_HOLDER_SELF;
    case OWN_NAME_PENDING:
        return is_elsewhere;
    case OWN_NAME_NO_PROXY:
        return is_elsewhere && (!facts.is_given || facts.was_taken);
    case OWN_NAME_FREE:
        break;
    }
    return false;
}
