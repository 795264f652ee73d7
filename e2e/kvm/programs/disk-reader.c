/* The only program of a guest with two disks and two CPUs. It reads each disk from each CPU, and so
 * through every queue, and prints a line after each round. A request that is lost stops it. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

enum { BLOCK_BYTES = 4096, CPUS = 2, DISKS = 2, READS = 4 };

static char block[BLOCK_BYTES] __attribute__((aligned(BLOCK_BYTES)));

static int read_from(int cpu, int disk) {
  cpu_set_t only;
  CPU_ZERO(&only);
  CPU_SET(cpu, &only);
  if (sched_setaffinity(0, sizeof only, &only) < 0) return 0;
  for (int count = 0; count < READS; count++) {
    if (pread(disk, block, BLOCK_BYTES, 0) != BLOCK_BYTES) return 0;
  }
  return 1;
}

int main(void) {
  mkdir("/devices", 0700);
  mount("devtmpfs", "/devices", "devtmpfs", 0, NULL);
  const int flags = O_RDONLY | O_DIRECT;
  const int disks[DISKS] = {open("/devices/vda", flags), open("/devices/vdb", flags)};
  for (;;) {
    for (int queue = 0; queue < CPUS * DISKS; queue++) {
      if (read_from(queue / DISKS, disks[queue % DISKS])) continue;
      perror("disk-reader has failed");
      return 1;
    }
    puts("disk-reader: round");
    fflush(stdout);
  }
}
