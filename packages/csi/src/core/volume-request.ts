/** Translates a claim and its StorageClass into a request for a volume. */
import { VOLUME_BYTES_MIN } from '../constants.ts'
import type { PersistentVolumeClaim, StorageClass } from './objects.ts'
import { parseQuantity } from './quantity.ts'

/** A request for a volume, with the options of `mycelium volume create`. */
export interface VolumeWish {
  readonly sizeBytes: number
  readonly copies?: number
  readonly copiesMin?: number
  readonly dataClass?: string
  readonly encrypt?: boolean
  readonly engine?: string
}

const BLOCK_BYTES = 4_096
const ONE_MACHINE = ['ReadWriteOnce', 'ReadWriteOncePod']

/** Returns the volume size for a Quantity, or 0 if that is missing or invalid. */
export function sizeFor(quantity: string | undefined): number {
  const bytes = parseQuantity(quantity)
  if (bytes === undefined) return 0
  return Math.max(VOLUME_BYTES_MIN, Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES)
}

/** Returns the request for a claim, or a string that says why the claim cannot be met. */
export function volumeRequestOf(
  { spec = {} }: PersistentVolumeClaim,
  { metadata, parameters = {} }: StorageClass,
): VolumeWish | string {
  const shared = spec.accessModes?.find((mode) => !ONE_MACHINE.includes(mode))
  if (shared) return `a volume is on one machine at a time, so it cannot be ${shared}`
  if (spec.volumeMode === 'Block') return 'volumeMode must be Filesystem'
  if (spec.selector) return 'no volume is made for a claim with a selector'
  let wish: VolumeWish = { sizeBytes: sizeFor(spec.resources?.requests?.storage) }
  for (const [key, value] of Object.entries(parameters)) {
    const part = partOf(key, value)
    if (typeof part === 'string') return `parameter ${key} of class ${metadata.name} ${part}`
    wish = { ...wish, ...part }
  }
  return wish
}

function partOf(key: string, value: string): Partial<VolumeWish> | string {
  const must = (what: string): string => `must be ${what}, got ${JSON.stringify(value)}`
  switch (key) {
    case 'copies':
    case 'copiesMin':
      return /^\d+$/.test(value) ? { [key]: Number(value) } : must('a number')
    case 'class':
      return { dataClass: value }
    case 'engine':
      return /^(?:embedded|ceph)$/.test(value) ? { engine: value } : must('embedded or ceph')
    case 'encrypt':
      return /^(?:true|false)$/.test(value) ? { encrypt: value === 'true' } : must('true or false')
    case 'csi.storage.k8s.io/fstype':
      return value === 'ext4' ? {} : must('ext4')
    default:
      return 'is not one of copies, copiesMin, class, encrypt and engine'
  }
}
