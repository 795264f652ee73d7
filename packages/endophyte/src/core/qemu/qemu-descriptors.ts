/** QEMU's descriptor numbers. They appear in its arguments, so they are the same on all hosts. */
export const DESCRIPTOR = {
  qmp: 3,
  console: 4,
  incoming: 5,
  memory: 6,
  state: 7,
  kernel: 8,
  initrd: 9,
  network: 10,
  disk: 11,
  outgoing: 12,
} as const
export const DESCRIPTOR_COUNT = 13

/** The path of the unnamed file to which QEMU writes the device state. */
export const STATE_PATH: string = pathOf(DESCRIPTOR.state)
/** Where a waiting QEMU reads its state. */
export const INCOMING_URI: string = `fd:${DESCRIPTOR.incoming}`
/** The socket to which QEMU migrates. QEMU 7.2 accepts no descriptor number for this. */
export const OUTGOING_URI: string = `unix:${pathOf(DESCRIPTOR.outgoing)}`

/**
 * Returns the path of a descriptor. QEMU reopens the file through it, so only the file's own
 * permissions matter, not those of its directories.
 */
export function pathOf(descriptor: number): string {
  return `/proc/self/fd/${descriptor}`
}
