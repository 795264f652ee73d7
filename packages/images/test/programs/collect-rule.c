/* Runs ../../guest/firewall.c: a command of iptables, or without arguments the end of collecting.
 */
#include "../../guest/firewall.h"

int main(int count, char **arguments) {
  return count > 1 ? collect_rule(arguments + 1) : end_collecting() < 0;
}
