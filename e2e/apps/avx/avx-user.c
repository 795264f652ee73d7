/* The only program of a guest. It prints the CPU features that the kernel lists. Then it counts in
 * all eight lanes of an AVX register, and prints a line at intervals while the lanes agree. */
#include <immintrin.h>
#include <stdio.h>
#include <string.h>

#define STEPS 1000000

__attribute__((target("avx2"))) static int count(void) {
  __m256i lanes = _mm256_setzero_si256();
  for (unsigned expected = STEPS;; expected += STEPS) {
    for (int step = 0; step < STEPS; step++) {
      lanes = _mm256_add_epi32(lanes, _mm256_set1_epi32(1));
      __asm__ volatile("" : "+x"(lanes));
    }
    if ((unsigned)_mm256_extract_epi32(lanes, 7) != expected) return puts("avx-user: lost a lane");
    puts("avx-user: counts");
  }
}

int main(void) {
  char line[4096];
  FILE *cpus = fopen("/proc/cpuinfo", "r");
  setvbuf(stdout, NULL, _IOLBF, 0);
  while (cpus != NULL && fgets(line, sizeof line, cpus) != NULL) {
    if (strncmp(line, "flags", 5) != 0) continue;
    for (char *word = strtok(strchr(line, ':'), ": \n"); word != NULL; word = strtok(NULL, " \n"))
      printf("avx-user: has %s\n", word);
    break;
  }
  puts("avx-user: begins");
  return count();
}
