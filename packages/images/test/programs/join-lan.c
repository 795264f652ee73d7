/*
 * usage: join-lan [ADDRESS]. Runs ../../guest/lan.c in this network namespace, whose eth0 has that
 * address. Its DHCP client outlives this process.
 */
#include "../../guest/lan.h"

int main(int count, char **words) { return join_lan("guest", count > 1 ? words[1] : 0) < 0; }
