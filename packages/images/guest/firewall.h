/* Collects the iptables commands of the engine's start, and applies them in batches. */
#ifndef MYCELIUM_FIREWALL_H
#define MYCELIUM_FIREWALL_H

enum { NOT_COLLECTED = -1 };

/*
 * Handles a command of iptables.
 * @param words - its arguments, without the program's name
 * @returns its exit code, or NOT_COLLECTED if the real program must run
 */
int collect_rule(char **words);

/*
 * Applies all that has been collected. From then on, every command goes to the real program.
 * @returns -1 after printing why it has failed. The next call tries again.
 */
int end_collecting(void);

#endif
