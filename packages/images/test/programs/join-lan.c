/* Runs ../../guest/lan.c in this network namespace. Its DHCP client outlives this process. */
#include <stddef.h>

#include "../../guest/lan.h"

int main(void) { return join_lan("guest", NULL) < 0; }
