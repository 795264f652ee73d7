/** A guest's architecture, as the kernel and QEMU name it. */
export type GuestArchitecture = 'x86_64' | 'aarch64'

/** Returns the kernel's name for the first serial port. */
export function consoleDevice(architecture: GuestArchitecture): string {
  return architecture === 'x86_64' ? 'ttyS0' : 'ttyAMA0'
}

/**
 * Returns the kernel arguments that skip two tests at boot. The self-tests of the ciphers take an
 * eighth of an emulated boot. The test of the timer can panic if a busy host delays interrupts.
 */
export function skippedBootTests(architecture: GuestArchitecture): readonly string[] {
  return ['cryptomgr.notests', ...(architecture === 'x86_64' ? ['no_timer_check'] : [])]
}
