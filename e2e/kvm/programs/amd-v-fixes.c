/* A library to preload into QEMU 10.0, which works around two faults in its emulation of AMD-V. */
#include <stddef.h>
#include <stdint.h>

#define OF_QEMU extern __attribute__((weak))

/* Only the first field of QEMU's TCGHelperInfo: the function that translated code calls. */
OF_QEMU struct {
  void (*function)(void *state, int address_size, int instruction_bytes);
} helper_info_vmrun;
OF_QEMU void helper_vmrun(void *state, int address_size, int instruction_bytes);
OF_QEMU struct {
  void (*function)(void *state, int number, uint64_t value);
} helper_info_write_crN;
OF_QEMU void helper_write_crN(void *state, int number, uint64_t value);
OF_QEMU void bql_lock_impl(const char *file, int line);
OF_QEMU void bql_unlock(void);
OF_QEMU void *qemu_get_cpu(int index);
OF_QEMU void cpu_loop_exit_noexc(void *cpu);

/* The machine has one or two CPUs. The state is a part of its CPU's object, so that is the last
 * object which begins before it. */
static void *cpu_of(void *state) {
  const uintptr_t at = (uintptr_t)state;
  void *first = qemu_get_cpu(0), *second = qemu_get_cpu(1);
  return at - (uintptr_t)second < at - (uintptr_t)first ? second : first;
}

/* When VMRUN injects an interrupt, helper_vmrun delivers it and leaves it pending as well. If the
 * emulated CPU then leaves its loop before anything has cleared that, the nested guest gets the
 * interrupt a second time, with interrupts off, and sooner or later deadlocks on a spinlock. With
 * -icount the CPU leaves its loop all the time.
 *
 * VMRUN ends its translation block anyway. So this function has it leave through
 * cpu_loop_exit_noexc, which forgets what is pending. Injected exceptions never get that far:
 * helper_vmrun does not return for them. */
static void run_and_forget(void *state, int address_size, int instruction_bytes) {
  helper_vmrun(state, address_size, instruction_bytes);
  cpu_loop_exit_noexc(cpu_of(state));
}

/* When a nested guest writes CR8 while a virtual interrupt is pending, helper_write_crN raises that
 * interrupt without QEMU's global lock, and an assertion ends QEMU. UEFI firmware writes CR8 at the
 * end of each interrupt. The helper takes the lock itself only outside of a nested guest, where
 * neither Linux nor SeaBIOS writes CR8. */
static void write_with_lock(void *state, int number, uint64_t value) {
  if (number == 8) bql_lock_impl(__FILE__, __LINE__);
  helper_write_crN(state, number, value);
  if (number == 8) bql_unlock();
}

/* The shell script that starts QEMU loads this library too, and has none of these symbols. */
__attribute__((constructor)) static void replace_helpers(void) {
  if (&helper_info_vmrun == NULL) return;
  helper_info_vmrun.function = run_and_forget;
  helper_info_write_crN.function = write_with_lock;
}
