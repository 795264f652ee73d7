/** Records a larger disk in a VM's definition. */

/** The fields of a definition that hold the size of its disk. */
export interface SizedDisk {
  readonly disk?: { readonly bytes: number } | undefined
  readonly volume?: { readonly bytes: number } | undefined
  readonly earlierDiskBytes?: readonly number[] | undefined
}

/** How many earlier sizes are kept. A host that has missed more growths cannot use its copy. */
const EARLIER_SIZES_MAX = 64

export function diskBytesOf({ disk, volume }: SizedDisk): number {
  return (volume ?? disk)?.bytes ?? 0
}

/** Returns the definition with a disk of this size, or the same object if its disk is as large. */
export function withLargerDisk<Vm extends SizedDisk>(vm: Vm, bytes: number): Vm {
  const { disk, volume, earlierDiskBytes = [] } = vm
  if (bytes <= diskBytesOf(vm)) return vm
  if (disk === undefined) return { ...vm, volume: { ...volume, bytes } }
  const earlier = [...earlierDiskBytes, disk.bytes].slice(-EARLIER_SIZES_MAX)
  return { ...vm, disk: { bytes }, earlierDiskBytes: earlier }
}
