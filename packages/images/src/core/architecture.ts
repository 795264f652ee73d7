/** A guest's architecture, as the kernel and QEMU name it. */
export type GuestArchitecture = 'x86_64' | 'aarch64'

/** Returns the kernel's name for the first serial port. */
export function consoleDevice(architecture: GuestArchitecture): string {
  return architecture === 'x86_64' ? 'ttyS0' : 'ttyAMA0'
}
