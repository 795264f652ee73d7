import { statSync } from 'node:fs'
import type { QemuAccelerator } from '../core/qemu/qemu-machine.ts'
import type { QemuUser } from './spawner.ts'

/** The user nobody and the group nogroup of Debian and Ubuntu, which own no file. */
const NOBODY: QemuUser = { uid: 65_534, gid: 65_534 }

/**
 * The user as which root runs QEMU. Other users run it as themselves, and get `undefined`.
 *
 * udev makes /dev/kvm `root:kvm 0660`, so under KVM QEMU keeps the group of that device. An open
 * descriptor would not do: QEMU 7.2 opens the device by its name. The group root is never kept,
 * since it opens much more than the device.
 */
export function qemuUser(
  accelerator: QemuAccelerator,
  kvmDevice: string = '/dev/kvm',
): QemuUser | undefined {
  if (process.getuid?.() !== 0) return undefined
  if (accelerator !== 'kvm') return NOBODY
  const group = statSync(kvmDevice, { throwIfNoEntry: false })?.gid ?? 0
  return group === 0 ? NOBODY : { ...NOBODY, group }
}
