/* Replaces the hook by which the engine learns the network namespace of a new container. */
#ifndef MYCELIUM_NETWORK_HOOK_H
#define MYCELIUM_NETWORK_HOOK_H

/* Makes the container of an OCI bundle run this program as that hook. It may leave it as it is. */
void replace_network_hook(const char *bundle);

/*
 * Does the work of the hook: libnetwork-setkey -exec-root=DIRECTORY CONTAINER CONTROLLER
 * @returns its exit code
 */
int report_namespace(int count, char **arguments);

#endif
