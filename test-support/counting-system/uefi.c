/* The UEFI application of counting-system.ts. The counts are in a variable of the firmware. */
#include <cpuid.h>
#include <stdint.h>

/* These are places in the tables of the UEFI specification, in words. */
enum { RUNTIME_SERVICES = 11, BOOT_SERVICES = 12 };
enum { GET_VARIABLE = 9, SET_VARIABLE = 11, SET_WATCHDOG = 32 };
enum { NON_VOLATILE = 7, SERIAL = 0x3f8 };
enum { PM1_STATUS = 0x600, PM1_ENABLE = 0x602, PM1_CONTROL = 0x604, BUTTON = 0x100, OFF = 0x2000 };

typedef uint64_t (*Service)(const void *, ...);

static void write_port(uint16_t port, uint16_t value) {
  __asm__ volatile("outw %0, %1" : : "a"(value), "d"(port));
}

static void print(char letter) { __asm__ volatile("outb %0, %w1" : : "a"(letter), "d"(SERIAL)); }

/* This is struct pvclock_vcpu_time_info of Linux. */
struct clock {
  uint64_t version, ticks, ns;
  uint32_t factor;
  int8_t shift;
} __attribute__((aligned(32)));

/* Under KVM, asks it to keep `clock` up to date. */
static void follow_clock(volatile struct clock *clock) {
  uint32_t other, maker;
  __cpuid(0x40000000, other, maker, other, other);
  if (maker != 0x4b4d564b) return;
  __asm__ volatile("wrmsr" : : "c"(0x4b564d01), "a"((uint64_t)clock | 1), "d"(0));
}

static void print_clock(volatile struct clock *clock) {
  uint64_t ticks = __builtin_ia32_rdtsc() - clock->ticks;
  ticks = clock->shift < 0 ? ticks >> -clock->shift : ticks << clock->shift;
  const uint64_t ns = clock->ns + (uint64_t)((unsigned __int128)ticks * clock->factor >> 32);
  print('0');
  print('x');
  for (int bit = 60; bit >= 0; bit -= 4) {
    const int digit = ns >> bit & 15;
    print(digit < 10 ? '0' + digit : 'a' + digit - 10);
  }
  print('\n');
}

void start(void *image, Service **system) {
  const uint16_t name[] = {'N', 0};
  const uint64_t vendor[] = {1, 2};
  uint8_t counts[] = {0, 0};
  uint64_t bytes = sizeof(counts);
  system[BOOT_SERVICES][SET_WATCHDOG](0, 0L, 0L, 0L);
  system[RUNTIME_SERVICES][GET_VARIABLE](name, vendor, 0L, &bytes, counts);
  counts[0]++;
  system[RUNTIME_SERVICES][SET_VARIABLE](name, vendor, NON_VOLATILE, bytes, counts);
  char line[] = "boot 0 clean 0 login:\n";
  line[5] += counts[0];
  line[13] += counts[1];
  volatile struct clock clock = {0};
  follow_clock(&clock);
  write_port(PM1_ENABLE, BUTTON);
  for (uint16_t status = 0; (status & BUTTON) == 0;) {
    if (clock.version != 0) print_clock(&clock);
    for (char *at = line; *at; at++) print(*at);
    for (int tick = 0; tick < 20; tick++) __asm__ volatile("hlt");
    __asm__ volatile("inw %w1, %0" : "=a"(status) : "d"(PM1_STATUS));
  }
  counts[1]++;
  system[RUNTIME_SERVICES][SET_VARIABLE](name, vendor, NON_VOLATILE, bytes, counts);
  for (;;) write_port(PM1_CONTROL, OFF);
}
