/* advertise.h -- derives the addresses that a node announces from those on which it listens. Thread: any. */
#ifndef RK_OPTIONS_ADVERTISE_H
#define RK_OPTIONS_ADVERTISE_H

#include "options/options.h"

/* Fills in peer_advertise and client_advertise if they are empty. Nobody can connect to a wildcard, so it is replaced. */
void options_advertise_derive(struct options *options);

#endif
