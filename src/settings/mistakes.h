/* mistakes.h -- warns about names and values that are probably unintended, in any format. */
#ifndef RK_SETTINGS_MISTAKES_H
#define RK_SETTINGS_MISTAKES_H

#include "settings/reading.h"

void mistakes_find(struct reading *reading);

#endif
