/*
 * Clock synchronization for a guest. A guest is paused for each checkpoint, and for longer during a
 * failover, so its clock would otherwise fall behind.
 */

/*
 * Starts a process that follows the clock of the guest's current host.
 * @returns its pid, or -1
 */
int follow_host_clock(void);
