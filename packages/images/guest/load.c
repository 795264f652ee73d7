/*
 * The workload of the test guest, and the only program that runs in it.
 *
 * Each tick it writes pages all over its memory, verifies pages that it wrote before, and prints
 * one line on the console: `tick N err E pages P` (P: pages written since the start, modulo 2^64).
 * E counts what must never happen: a page that is not what was written last, or a counter that did
 * not grow by one. Both ends of a page carry a stamp, so that a page torn in the middle is seen.
 * Each CPU works on a different share of the pages in each tick, so it verifies what others wrote,
 * and no tick ends without all of them.
 *
 * Parameters are given on the kernel command line as load.NAME=VALUE:
 *   mib=64        working set in MiB, 1 or more
 *   pages=400     pages written per tick
 *   tick=20       milliseconds per tick
 *   seed=1        seed of the order in which pages are written
 *   corrupt=N     at tick N, damage one page without recording the write
 *   hang=N        from tick N on, do nothing
 *   exit=HOW@N    at tick N: poweroff, reboot or panic
 * The same words (corrupt, poweroff, reboot, panic) typed on the console work at once.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/reboot.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

enum { PAGE_BYTES = 4096, WORDS = PAGE_BYTES / 8, COMMAND_BYTES_MAX = 63 };

struct parameters {
  uint64_t mib, pages, tick_ms, seed, corrupt_tick, hang_tick, exit_tick;
  char exit_how[16];
};

/*
 * The counter has two copies on separate pages. They disagree if one page is restored from an older
 * state than the other.
 */
struct counter {
  uint64_t value;
  uint8_t rest[PAGE_BYTES - 8];
};
static struct counter counters[2] __attribute__((aligned(PAGE_BYTES)));

static uint64_t *memory;   /* the working set */
static uint32_t *expected; /* the last version written to each page, stored separately */
static uint64_t page_count, processors;
static _Atomic uint64_t written, errors;
static pthread_barrier_t all_processors;
static struct parameters parameters;

/* The finaliser of SplitMix64 (Steele, Lea, Flood 2014): every input bit reaches every output bit.
 */
static uint64_t mix(uint64_t x) {
  x += 0x9e3779b97f4a7c15u;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
  return x ^ (x >> 31);
}

static uint64_t stamp(uint64_t page) {
  return mix(parameters.seed ^ (page << 32) ^ expected[page]);
}

static void write_page(uint64_t page) {
  expected[page]++;
  uint64_t value = stamp(page);
  /* volatile: the compiler must not drop or join the two stores. */
  volatile uint64_t *words = memory + page * WORDS;
  words[0] = value;
  words[WORDS - 1] = ~value;
}

static int page_is_good(uint64_t page) {
  uint64_t value = stamp(page);
  volatile uint64_t *words = memory + page * WORDS;
  return words[0] == value && words[WORDS - 1] == ~value;
}

/* Counts a bad page and rewrites it, so that one fault causes only one error. */
static void verify_page(uint64_t page) {
  if (page_is_good(page)) return;
  errors++;
  write_page(page);
  written++;
}

static void leave(const char *how) {
  sync();
  if (!strcmp(how, "poweroff")) reboot(RB_POWER_OFF);
  if (!strcmp(how, "reboot")) reboot(RB_AUTOBOOT);
  if (!strcmp(how, "panic")) {
    int trigger = open("/proc/sysrq-trigger", O_WRONLY);
    if (trigger < 0 || write(trigger, "c", 1) != 1) printf("load: no sysrq: %s\n", strerror(errno));
  }
}

static void obey(const char *command) {
  if (!strcmp(command, "corrupt"))
    memory[(page_count / 2) * WORDS] ^= 1;
  else
    leave(command);
}

/*
 * Reads at most one line per tick (the terminal delivers whole lines), and ignores unknown words.
 * It uses poll, because O_NONBLOCK would also affect standard output, which is the same open file.
 */
static void read_commands(void) {
  char line[COMMAND_BYTES_MAX + 1];
  struct pollfd console = {.fd = STDIN_FILENO, .events = POLLIN};
  if (poll(&console, 1, 0) != 1 || !(console.revents & POLLIN)) return;
  ssize_t length = read(STDIN_FILENO, line, COMMAND_BYTES_MAX);
  if (length <= 0) return;
  line[length] = 0;
  line[strcspn(line, "\r\n")] = 0;
  obey(line);
}

static void read_parameters(void) {
  static char text[4096];
  parameters = (struct parameters){.mib = 64, .pages = 400, .tick_ms = 20, .seed = 1};
  FILE *file = fopen("/proc/cmdline", "r");
  if (!file || !fgets(text, sizeof text, file)) return;
  fclose(file);
  for (char *word = strtok(text, " \n"); word; word = strtok(NULL, " \n")) {
    sscanf(word, "load.mib=%lu", &parameters.mib);
    sscanf(word, "load.pages=%lu", &parameters.pages);
    sscanf(word, "load.tick=%lu", &parameters.tick_ms);
    sscanf(word, "load.seed=%lu", &parameters.seed);
    sscanf(word, "load.corrupt=%lu", &parameters.corrupt_tick);
    sscanf(word, "load.hang=%lu", &parameters.hang_tick);
    sscanf(word, "load.exit=%15[a-z]@%lu", parameters.exit_how, &parameters.exit_tick);
  }
  if (parameters.mib == 0) parameters.mib = 1;
  if (parameters.tick_ms == 0) parameters.tick_ms = 1;
}

static void prepare_memory(void) {
  page_count = parameters.mib * (1024 * 1024 / PAGE_BYTES);
  memory = mmap(NULL, page_count * PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS,
                -1, 0);
  expected = calloc(page_count, sizeof *expected);
  if (memory == MAP_FAILED || !expected) {
    printf("load: %lu MiB do not fit into this guest: %s\n", parameters.mib, strerror(errno));
    for (;;) pause();
  }
  for (uint64_t page = 0; page < page_count; page++) write_page(page);
  written = page_count;
}

/* Turns off echo, and signals from typed characters. */
static void prepare_console(void) {
  struct termios settings;
  if (tcgetattr(STDIN_FILENO, &settings) == 0) {
    settings.c_lflag &= ~(tcflag_t)(ECHO | ISIG);
    tcsetattr(STDIN_FILENO, TCSANOW, &settings);
  }
  setvbuf(stdout, NULL, _IOLBF, 0);
}

static void count(uint64_t tick) {
  for (int copy = 0; copy < 2; copy++) {
    volatile uint64_t *value = &counters[copy].value;
    if (*value != tick - 1) errors++;
    *value = tick;
  }
}

/*
 * Sleeps until the next tick. Ticks missed during a pause are not made up in a burst, whether or
 * not the guest's clock saw the pause.
 */
static void wait_for_tick(struct timespec *next) {
  struct timespec now;
  next->tv_nsec += (long)(parameters.tick_ms % 1000) * 1000000;
  next->tv_sec += (time_t)(parameters.tick_ms / 1000) + next->tv_nsec / 1000000000;
  next->tv_nsec %= 1000000000;
  clock_gettime(CLOCK_MONOTONIC, &now);
  if (now.tv_sec > next->tv_sec || (now.tv_sec == next->tv_sec && now.tv_nsec > next->tv_nsec)) {
    *next = now;
    return;
  }
  clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, next, NULL);
}

/* Does the work of one CPU for one tick. */
static void work(uint64_t processor, uint64_t tick) {
  uint64_t share = (processor + tick) % processors;
  uint64_t first = page_count * share / processors;
  uint64_t length = page_count * (share + 1) / processors - first;
  uint64_t pages = (parameters.pages + share) / processors;
  uint64_t random = mix(parameters.seed) ^ (tick * processors + share);
  pthread_barrier_wait(&all_processors);
  for (uint64_t index = 0; index < pages; index++) {
    uint64_t page = first + (random = mix(random)) % length;
    verify_page(page);
    write_page(page);
    verify_page(first + ((tick - 1) * pages + index) % length);
  }
  written += pages;
  pthread_barrier_wait(&all_processors);
}

static void *follow_ticks(void *processor) {
  for (uint64_t tick = 1;; tick++) work((uintptr_t)processor, tick);
  return NULL;
}

/* Pins one thread to each CPU. The calling thread gets the first. */
static void occupy_processors(void) {
  processors = (uint64_t)sysconf(_SC_NPROCESSORS_ONLN);
  int error = pthread_barrier_init(&all_processors, NULL, (unsigned)processors);
  for (uintptr_t processor = 0; processor < processors && !error; processor++) {
    pthread_t thread = pthread_self();
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(processor, &one);
    if (processor > 0) error = pthread_create(&thread, NULL, follow_ticks, (void *)processor);
    if (!error) error = pthread_setaffinity_np(thread, sizeof one, &one);
  }
  if (error) {
    printf("load: no threads on %lu processors: %s\n", processors, strerror(error));
    for (;;) pause();
  }
  if (processors > 1) printf("load: on %lu processors\n", processors);
}

int main(void) {
  struct timespec next;
  read_parameters();
  prepare_console();
  prepare_memory();
  occupy_processors();
  printf("READY mib %lu pages %lu tick %lu seed %lu\n", parameters.mib, parameters.pages,
         parameters.tick_ms, parameters.seed);
  clock_gettime(CLOCK_MONOTONIC, &next);
  for (uint64_t tick = 1;; tick++) {
    count(tick);
    work(0, tick);
    printf("tick %lu err %lu pages %lu\n", tick, errors, written);
    if (tick == parameters.corrupt_tick) obey("corrupt");
    while (tick == parameters.hang_tick) pause();
    if (tick == parameters.exit_tick) leave(parameters.exit_how);
    read_commands();
    wait_for_tick(&next);
  }
}
