/*
 * A Multiboot kernel for x86 that keeps giving pages to its balloon and using them again. It boots
 * at once, and reports thousands of times as often as Linux does.
 *
 * It writes and reports random runs of a pool, and fills and reports a ballast in turn. It also
 * tries to overwrite its NVDIMM. Its lines are those of the test guest: the errors count pages in
 * use that have lost their content, and words of the NVDIMM that are not the file's.
 */
#include <stdbool.h>
#include <stdint.h>

enum { PAGE_BYTES = 4096, WORDS = PAGE_BYTES / 4 };
/* The pool has 2 MiB from 16 MiB on, and the ballast the next 12 MiB. */
enum { FIRST_PAGE = 4096, POOL_PAGES = 512, BALLAST_PAGES = 3072 };
enum { RUN_PAGES_MAX = 16, RUNS_PER_TICK = 64, TICKS_PER_TURN = 32 };
/* The NVDIMM lies at 4 GiB, and is mapped to this address. Each of its words holds its index. */
enum { NVDIMM = 0x40000000, NVDIMM_WORDS = (2 << 20) / 4 };
enum { SERIAL = 0x3f8, PCI_ADDRESS = 0xcf8, PCI_DATA = 0xcfc };
enum { BALLOON_IDS = 0x10021af4, BUS_MASTER = 1 << 2 };
/* The legacy interface of virtio 1.2, 4.1.4.10, and the balloon of 5.5. */
enum { FEATURES = 4, QUEUE_ADDRESS = 8, QUEUE_SIZE = 12, QUEUE_SELECT = 14 };
enum { QUEUE_NOTIFY = 16, STATUS = 18 };
enum { HAS_DRIVER = 3, IS_READY = 7, PAGE_REPORTING = 1 << 5, DEVICE_WRITES = 2 };
/* QEMU's number of the queue for reports. Its size differs between versions. */
enum { QUEUE = 3, QUEUE_SIZE_MAX = 1024 };

__asm__(
    ".align 4; .long 0x1badb002, 0, -0x1badb002\n"
    ".globl _start; _start: mov $0x800000, %esp; call run");

/* The rings follow the descriptors, so their place depends on the queue's size. All entries of the
 * available ring are 0, so each names the first descriptor. */
static _Alignas(PAGE_BYTES) volatile struct {
  uint64_t address;
  uint32_t bytes;
  uint16_t flags, next;
} queue[2 * QUEUE_SIZE_MAX];
static volatile uint16_t *available_count, *used_count;

/* The stamp of each page, or 0 if it is free. */
static uint32_t stamps[POOL_PAGES + BALLAST_PAGES];
static uint32_t errors, written, random_state = 1;
static uint16_t balloon;

#define OUT(type, port, value) __asm__ volatile("out %0, %w1" ::"a"((type)(value)), "d"(port))

static uint32_t read_pci(uint32_t slot, uint32_t offset) {
  uint32_t value;
  OUT(uint32_t, PCI_ADDRESS, 1U << 31 | slot << 11 | offset);
  __asm__ volatile("in %w1, %0" : "=a"(value) : "d"(PCI_DATA));
  return value;
}

static void start_balloon(void) {
  uint32_t slot = 0;
  while (read_pci(slot, 0) != BALLOON_IDS) slot = (slot + 1) % 32;
  balloon = (uint16_t)(read_pci(slot, 0x10) & ~3U);
  const uint32_t command = read_pci(slot, 4);
  OUT(uint16_t, PCI_DATA, command | BUS_MASTER);
  OUT(uint8_t, balloon + STATUS, HAS_DRIVER);
  OUT(uint32_t, balloon + FEATURES, PAGE_REPORTING);
  OUT(uint16_t, balloon + QUEUE_SELECT, QUEUE);
  uint16_t size;
  __asm__ volatile("in %w1, %0" : "=a"(size) : "d"(balloon + QUEUE_SIZE));
  const uintptr_t available = (uintptr_t)&queue[size];
  const uintptr_t used = (available + 6 + 2 * size + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
  available_count = (volatile uint16_t *)available + 1;
  used_count = (volatile uint16_t *)used + 1;
  OUT(uint32_t, balloon + QUEUE_ADDRESS, (uintptr_t)queue / PAGE_BYTES);
  OUT(uint8_t, balloon + STATUS, IS_READY);
}

/* Maps pages of 4 MiB, whose entries have the address bits from 32 on in their bits from 13 on. */
static void start_paging(void) {
  enum { LARGE_PAGE = 0x83, SHIFT = 22, CR4_LARGE_PAGES = 1 << 4 };
  static _Alignas(PAGE_BYTES) volatile uint32_t directory[WORDS];
  for (uint32_t at = 0; at < WORDS; at++) directory[at] = at << SHIFT | LARGE_PAGE;
  directory[NVDIMM >> SHIFT] = 1 << 13 | LARGE_PAGE;
  __asm__ volatile(
      "mov %0, %%cr3; mov %1, %%cr4; mov %%cr0, %%eax; bts $31, %%eax; mov %%eax, %%cr0" ::"r"(
          directory),
      "r"(CR4_LARGE_PAGES)
      : "eax", "memory");
}

/* Marsaglia's xorshift, which never returns 0. */
static uint32_t next_random(void) {
  random_state ^= random_state << 13;
  random_state ^= random_state >> 17;
  return random_state ^= random_state << 5;
}

static volatile uint32_t *words_of(uint32_t page) {
  return (volatile uint32_t *)((FIRST_PAGE + page) * PAGE_BYTES);
}

/* Checks a run of pages, and then writes or reports it. */
static void change(uint32_t first, uint32_t count, bool is_freed) {
  for (uint32_t page = first; page < first + count; page++) {
    volatile uint32_t *words = words_of(page);
    const uint32_t stamp = stamps[page];
    if (stamp != 0 && (words[0] != stamp || words[stamp % WORDS] != stamp)) errors++;
    stamps[page] = is_freed ? 0 : next_random();
    if (!is_freed) words[0] = words[stamps[page] % WORDS] = stamps[page];
  }
  if (!is_freed) {
    written += count;
    return;
  }
  queue[0].address = (uintptr_t)words_of(first);
  queue[0].bytes = count * PAGE_BYTES;
  queue[0].flags = DEVICE_WRITES;
  ++*available_count;
  OUT(uint16_t, balloon + QUEUE_NOTIFY, QUEUE);
  while (*used_count != *available_count) continue;
}

static void overwrite_nvdimm(void) {
  volatile uint32_t *words = (volatile uint32_t *)NVDIMM;
  const uint32_t at = next_random() % NVDIMM_WORDS;
  words[at] = ~at;
  if (words[at] != at) errors++;
}

static void print(const char *text, uint32_t number) {
  while (*text != '\0') OUT(uint8_t, SERIAL, *text++);
  if (number >= 10) print("", number / 10);
  OUT(uint8_t, SERIAL, '0' + number % 10);
}

void run(void) {
  start_paging();
  start_balloon();
  for (uint32_t tick = 0;; tick++) {
    if (tick % TICKS_PER_TURN == 0) change(POOL_PAGES, BALLAST_PAGES, tick / TICKS_PER_TURN % 2);
    for (int count = 0; count < RUNS_PER_TICK; count++) {
      const uint32_t first = next_random() % (POOL_PAGES - RUN_PAGES_MAX);
      const uint32_t pages = 1 + next_random() % RUN_PAGES_MAX;
      change(first, pages, next_random() % 2);
    }
    overwrite_nvdimm();
    print("tick ", tick);
    print(" err ", errors);
    print(" pages ", written);
    OUT(uint8_t, SERIAL, '\n');
  }
}
