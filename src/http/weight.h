/* weight.h -- the weights in the lists of Accept and Accept-Encoding (RFC 9110 12.4.2).
 *
 * Thread: any. */
#ifndef RK_HTTP_WEIGHT_H
#define RK_HTTP_WEIGHT_H

/* Moves *text to the next element of the list, and returns the weight of the one that it has passed: from 0 to 1, or 0 if it
 * is malformed. */
double http_weight_take(const char **text);

#endif
