/**
 * The arguments by which a guest gets a read-only disk as an NVDIMM (ADR 138). QEMU maps the file
 * shared and read-only, so it is in no saved state, and QEMU discards the guest's writes.
 */
import { DESCRIPTOR_COUNT, pathOf } from './qemu-descriptors.ts'
import type { QemuMachine } from './qemu-machine.ts'

/** Linux adds persistent memory in steps of this size. */
const STEP_BYTES = 2_097_152

interface MappedDisk {
  /** Its position among the local disks. */
  readonly index: number
  readonly bytes: number
}

/** An NVDIMM is described by ACPI, which guests on arm64 do not have. */
export function mappedDisksOf(machine: QemuMachine): readonly MappedDisk[] {
  const { architecture, deviceVersion, localDisks = [] } = machine
  if (architecture !== 'x86_64' || deviceVersion !== 2) return []
  return localDisks
    .map((disk, index) => ({ index, bytes: 'path' in disk ? (disk.mappedBytes ?? 0) : 0 }))
    .filter(({ bytes }) => bytes > 0 && bytes % STEP_BYTES === 0)
}

/** Returns what follows the size in `-m`. */
export function memorySlots(memoryBytes: number, disks: readonly MappedDisk[]): string {
  const total = disks.reduce((sum, { bytes }) => sum + bytes, memoryBytes)
  return disks.length === 0 ? '' : `,slots=${disks.length},maxmem=${total}B`
}

/** `unarmed` tells the guest that the device is read-only. */
export function nvdimmArguments({ index, bytes }: MappedDisk): readonly string[] {
  const file = `mem-path=${pathOf(DESCRIPTOR_COUNT + index)},size=${bytes},share=on,readonly=on`
  return [
    ...['-object', `memory-backend-file,id=mapped${index},${file}`],
    ...['-device', `nvdimm,memdev=mapped${index},unarmed=on`],
  ]
}
