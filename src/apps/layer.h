/* layer.h -- reads one layer of an app. */
#ifndef RK_APPS_LAYER_H
#define RK_APPS_LAYER_H

#include "apps/merger.h"

/* Appends the patches of the layer with this index to merger->patches. */
bool layer_read(struct merger *merger, uint32_t index);

#endif
