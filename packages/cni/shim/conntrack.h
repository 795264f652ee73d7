// Gives the daemon access to the kernel's conntrack table of IPv4 UDP flows, because Node has no
// netlink sockets.
//
// A flow is one line of eight decimal numbers: source address, source port, target address and
// target port of its first datagram, then the same four for the reply that the kernel expects.
#pragma once

// Prints all flows of the default zone. Returns the exit status.
int ListFlows(void);

// Deletes the flows listed on standard input, ignoring missing ones. Returns the exit status.
int DeleteFlows(void);
