/* Keeps a part of the Compose guest's disks free for the engine. */
#ifndef MYCELIUM_RESERVE_H
#define MYCELIUM_RESERVE_H

/*
 * Sets the limits, once the disks are mounted.
 * @returns -1 after printing why it has failed
 */
int set_reserve(void);

/*
 * Renews the limits at the start or end of a container, because images come and go in between.
 * @param starting - the id of the container whose program is about to start, or NULL
 */
void renew_reserve(const char *starting);

#endif
