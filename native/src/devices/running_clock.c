/*
 * The part of the library that lets a guest's clocks run on while QEMU pauses the guest, and during
 * a takeover. QEMU has no option for that. ADR 101 has the reasons.
 *
 * Emulated timers and the emulated TSC are the host's clocks plus two offsets, from which QEMU
 * subtracts each pause (system/cpu-timers.c). This file puts the offsets back. KVM's clock runs on
 * in the kernel until QEMU sets it back (hw/i386/kvm/clock.c). This file drops that request.
 *
 * MYCELIUM_CLOCK_ORIGIN is "FD OFFSET". That place holds the Unix time in nanoseconds at which the
 * guest's clock was zero, or 0 before the boot. It is replicated with the memory of the devices.
 */
#include <linux/kvm.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "../shim/qemu_symbols.h"

#define SECOND_NS 1000000000LL
/* The longest jump. After three minutes, systemd would kill its services as hung. */
#define GAP_NS_MAX (60 * SECOND_NS)
/* A smaller change of the origin is not stored, so that few checkpoints carry it. */
#define ORIGIN_STEP_NS (SECOND_NS / 100)
/* Handlers with a lower priority run first when the guest resumes. That of KVM's clock has 0. */
#define BEFORE_DEVICES (-1)

/* The start of QEMU's TimersState. */
struct timers {
  int64_t previous_ticks;
  int64_t ticks_offset;
  int64_t others[5];
  int64_t clock_offset;
};

OF_QEMU volatile struct timers timers_state;
OF_QEMU int64_t cpu_get_ticks(void);
OF_QEMU int64_t cpu_get_clock(void);
OF_QEMU void *qemu_add_vm_change_state_handler_prio(void (*handler)(void *, bool, int), void *data,
                                                    int priority);

static int origin_fd;
static off_t origin_at;
static bool has_run;
/* The offsets with which the guest has last run. */
static int64_t ticks_offset, clock_offset;
/* Whether the clocks have run through the last pause. If not, they have jumped by `jump_ns`. */
static bool is_continuous;
static int64_t jump_ns;

static int64_t now_ns(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  return now.tv_sec * SECOND_NS + now.tv_nsec;
}

static int64_t read_origin(void) {
  int64_t origin;
  return pread(origin_fd, &origin, sizeof origin, origin_at) == sizeof origin ? origin : 0;
}

static void store_origin(void) {
  const int64_t origin = now_ns(CLOCK_REALTIME) - now_ns(CLOCK_MONOTONIC) - clock_offset;
  if (llabs(origin - read_origin()) < ORIGIN_STEP_NS) return;
  /* If this fails, the next pause tries again. */
  (void)!pwrite(origin_fd, &origin, sizeof origin, origin_at);
}

/* Returns the time that the guest has missed, here or since the checkpoint of another host. */
static int64_t missed_ns(void) {
  if (has_run) return clock_offset - timers_state.clock_offset;
  const int64_t origin = read_origin();
  return origin == 0 ? 0 : now_ns(CLOCK_REALTIME) - origin - cpu_get_clock();
}

static void catch_up(void) {
  const int64_t gap_ns = missed_ns();
  is_continuous = has_run && gap_ns <= GAP_NS_MAX;
  if (is_continuous) {
    /* QEMU raises this offset itself if the host's TSC goes back. */
    if (ticks_offset > timers_state.ticks_offset) timers_state.ticks_offset = ticks_offset;
    timers_state.clock_offset = clock_offset;
  } else {
    jump_ns = gap_ns < 0 ? 0 : gap_ns > GAP_NS_MAX ? GAP_NS_MAX : gap_ns;
    /* Both have counted since the boot, so their ratio is the frequency of the TSC. */
    const double ticks_per_ns = (double)cpu_get_ticks() / (double)cpu_get_clock();
    timers_state.ticks_offset += (int64_t)(ticks_per_ns * (double)jump_ns);
    timers_state.clock_offset += jump_ns;
  }
  ticks_offset = timers_state.ticks_offset;
  clock_offset = timers_state.clock_offset;
  has_run = true;
}

static void on_state_change(void *data, bool is_running, int state) {
  (void)data;
  (void)state;
  if (is_running) {
    catch_up();
  } else if (has_run) {
    store_origin();
  }
}

/* Checks that the offsets are where they are expected. Before the start, each equals its clock. */
static bool passes_test(void) {
  if (timers_state.ticks_offset != 0 || timers_state.clock_offset != 0) return false;
  timers_state.ticks_offset = 1;
  timers_state.clock_offset = 2;
  if (cpu_get_ticks() == 1 && cpu_get_clock() == 2) return true;
  timers_state.ticks_offset = 0;
  timers_state.clock_offset = 0;
  return false;
}

static void on_machine_ready(struct notifier *self, void *data) {
  (void)self;
  (void)data;
  if (passes_test()) qemu_add_vm_change_state_handler_prio(on_state_change, NULL, BEFORE_DEVICES);
}

__attribute__((constructor)) static void keep_clock_running(void) {
  static struct notifier ready = {.notify = on_machine_ready};
  char *text = getenv("MYCELIUM_CLOCK_ORIGIN");
  const bool is_exported = qemu_add_machine_init_done_notifier && &timers_state && cpu_get_ticks &&
                           cpu_get_clock && qemu_add_vm_change_state_handler_prio;
  if (text == NULL || !is_exported) return;
  origin_fd = (int)strtol(text, &text, 10);
  origin_at = strtol(text, NULL, 10);
  qemu_add_machine_init_done_notifier(&ready);
}

__attribute__((visibility("default"))) int ioctl(int fd, unsigned long request, ...) {
  va_list others;
  va_start(others, request);
  void *argument = va_arg(others, void *);
  va_end(others);
  /* KVM would buffer writes to e1000 and VGA, and QEMU does not apply them when it pauses. A
   * checkpoint would then lack writes that its vCPUs have made. */
  if (request == KVM_CHECK_EXTENSION && (int)(intptr_t)argument == KVM_CAP_COALESCED_MMIO) return 0;
  if (request == KVM_SET_CLOCK) {
    if (is_continuous) return 0;
    ((struct kvm_clock_data *)argument)->clock += (uint64_t)jump_ns;
  }
  return (int)syscall(SYS_ioctl, (long)fd, request, argument);
}
