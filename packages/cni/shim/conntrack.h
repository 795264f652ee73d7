// The kernel's table of tracked UDP flows over IPv4, for the daemon: Node has no netlink sockets.
//
// A flow is one line of eight decimal numbers: source address, source port, target address and
// target port of its first datagram, then the same of the answer that the kernel expects.
#pragma once

// Prints all flows of the default zone. Returns the exit status.
int ListFlows(void);

// Deletes the flows that standard input lists, unless they are gone. Returns the exit status.
int DeleteFlows(void);
