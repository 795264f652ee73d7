#pragma once

/*
 * Sets up eth1 as a card on the LAN, and starts the process that keeps its DHCP lease. It returns
 * when the card has an IPv4 address, or after a few seconds without one.
 * @param name - the host name for the DHCP server, or NULL
 * @param own - the IPv4 address of eth0, or NULL
 * @returns -1 with `errno` if the card cannot be set up
 */
int join_lan(const char *name, const char *own);
