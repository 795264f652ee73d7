/* Starts the QEMU of the nested machine with the CPU feature VME switched off. Every real x86 CPU
 * has it and the product's model demands it, but the emulated CPU lacks it. No 64-bit guest uses
 * it. This program is linked statically, so that the product's LD_PRELOAD reaches QEMU itself. */
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int main(int count, char **arguments) {
  for (int index = 2; index < count; index++) {
    if (strcmp(arguments[index - 1], "-cpu") != 0) continue;
    if (asprintf(&arguments[index], "%s,vme=off", arguments[index]) < 0) return 127;
  }
  arguments[0] = "/usr/bin/qemu-system-x86_64";
  execv(arguments[0], arguments);
  perror(arguments[0]);
  return 127;
}
