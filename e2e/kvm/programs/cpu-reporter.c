/* The only program of a guest. At each boot it appends its CPU's vendor to a file on its disk, and
 * prints the whole file. */
#include <cpuid.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

int main(void) {
  unsigned level, vendor[3];
  char all[256] = "";
  __cpuid(0, level, vendor[0], vendor[2], vendor[1]);
  const int file = open("/vendors", O_RDWR | O_CREAT | O_APPEND | O_SYNC, 0600);
  if (file < 0 || dprintf(file, " %.12s", (const char *)vendor) < 0 || fsync(file) < 0 ||
      pread(file, all, sizeof all - 1, 0) < 0) {
    perror("cpu-reporter");
    return 1;
  }
  printf("cpu-reporter:%s\n", all);
  fflush(stdout);
  for (;;) pause();
}
