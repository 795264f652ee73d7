/** The volume record, which is stored in the volume's lease. */
import type { NodeId, Random } from '@mycelium/interface'
import { BLOCK_BYTES, COPIES_MAX, NODE_BYTES_MAX, VOLUME_BYTES_MAX } from '../constants.ts'
import { StorageFormatError } from '../errors.ts'

/**
 * The state of a replica. Only `in-sync` affects correctness; the others tell users why it is not.
 */
export type CopyState = 'in-sync' | 'joining' | 'stale' | 'full' | 'failed'

/** How far a replica that was once in sync has fallen behind. */
export interface Behind {
  /** When it left the in-sync set, in milliseconds since 1970. */
  readonly since: number
  /** An estimate of the data that was written without it. */
  readonly bytes: number
}

/** A replica's entry in the volume record. */
export interface CopyRecord {
  readonly node: NodeId
  /** The id that the replica's files got at creation. It is empty if it was never in sync. */
  readonly disk: string
  /** The boot id of its machine. After a reboot, the replica holds only flushed data. */
  readonly boot: string
  readonly state: CopyState
  /** Whether the replica will be removed once all remaining ones are in sync. */
  readonly isLeaving: boolean
  /**
   * How far it is behind. Absent while it is in sync, or if an older release recorded its state.
   */
  readonly behind?: Behind
}

/** A node that has got a new id, and still has the files of its replica. */
export interface Renamed {
  readonly from: NodeId
  readonly to: NodeId
}

/** The parameters of a new volume. */
export interface VolumeSpec {
  /** The size, a multiple of 4,096. Only written data uses space. */
  readonly sizeBytes: number
  /**
   * Writes wait while fewer replicas than this are in sync.
   * @default 1
   */
  readonly copiesMin?: number
  /**
   * An encryption key of 64 random bytes, so replicas get only ciphertext. The engine does not
   * store it, and it cannot be changed.
   */
  readonly key?: Uint8Array
}

/** A volume's metadata and replicas, as stored in its lease. */
export interface VolumeRecord extends Required<Omit<VolumeSpec, 'key'>> {
  /** A value derived from an encrypted volume's key, to detect a wrong key. */
  readonly keyCheck?: string
  /** A random id that distinguishes the volume from earlier ones with the same id. */
  readonly uid: string
  /**
   * A counter that grows with each writer that does not resume, and whenever unflushed writes may
   * have been lost.
   */
  readonly continuity: number
  readonly copies: readonly CopyRecord[]
  /**
   * The last replicas whose newer writes were given up, oldest first. A release that ignores this
   * list overwrites or erases them.
   */
  readonly abandoned?: readonly Pick<CopyRecord, 'node' | 'disk'>[]
  /**
   * The addresses of the clients that may still write, which the next owner must fence. Only a
   * volume in external storage has this list, and it has no `copies`.
   */
  readonly clients?: readonly string[]
}

const VERSION = 1
/** The version for external storage. A release that cannot fence its clients refuses it. */
const VERSION_EXTERNAL = 2
const versionOf = ({ clients }: VolumeRecord): number => (clients ? VERSION_EXTERNAL : VERSION)
const STATES: readonly CopyState[] = ['in-sync', 'joining', 'stale', 'full', 'failed']

/** @throws {RangeError} */
export function checkSize(sizeBytes: number, min: number = BLOCK_BYTES): void {
  const isWhole = Number.isInteger(sizeBytes) && sizeBytes % BLOCK_BYTES === 0
  if (isWhole && sizeBytes >= min && sizeBytes <= VOLUME_BYTES_MAX) return
  throw new RangeError(
    `sizeBytes must be a multiple of ${BLOCK_BYTES} in ${min}..${VOLUME_BYTES_MAX}, ` +
      `got ${sizeBytes}`,
  )
}

/** @throws {RangeError} */
export function checkNodes(
  nodes: readonly NodeId[],
  copiesMin: number,
  max: number = COPIES_MAX,
): void {
  if (!(Number.isInteger(copiesMin) && copiesMin >= 1 && copiesMin <= COPIES_MAX)) {
    throw new RangeError(`copiesMin must be in 1..${COPIES_MAX}, got ${copiesMin}`)
  }
  const isName = (node: NodeId): boolean =>
    typeof node === 'string' && node !== '' && encodeJson(node).length - 2 <= NODE_BYTES_MAX
  const count = new Set(nodes.filter(isName)).size
  if (count === nodes.length && count >= copiesMin && count <= max) return
  throw new RangeError(`nodes must be ${copiesMin} to ${max} different ones, got [${nodes.join()}]`)
}

export const newUid = (random: Random): string =>
  Array.from(random.bytes(16), (byte) => byte.toString(16).padStart(2, '0')).join('')

export const encodeJson = (value: unknown): Uint8Array =>
  new TextEncoder().encode(JSON.stringify(value))

export const encodeRecord = (record: VolumeRecord): Uint8Array =>
  encodeJson({ version: versionOf(record), ...record })

/** @throws {StorageFormatError} `ERR_STORAGE_FORMAT` */
export function decodeRecord(bytes: Uint8Array): VolumeRecord {
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    const { version, ...record } = JSON.parse(text) as VolumeRecord & { version: number }
    const expected = versionOf(record)
    if (version !== expected) throw new RangeError(`version must be ${expected}, got ${version}`)
    const { copies, clients, uid, continuity, keyCheck = uid } = record
    checkSize(record.sizeBytes)
    const nodes = copies.map(({ node }) => node)
    if (!clients) checkNodes(nodes, record.copiesMin, 2 * COPIES_MAX)
    const isWhole =
      [uid, keyCheck].every((hex) => /^[0-9a-f]{32}$/.test(hex)) && Number.isSafeInteger(continuity)
    const isLocated = clients
      ? copies.length === 0 && clients.every((one) => typeof one === 'string')
      : copies.every(isCopy) && copies.some(isInSync)
    if (isWhole && isLocated) return record
    throw new RangeError('a field is missing or wrong')
  } catch (cause) {
    throw new StorageFormatError(`the record of a volume: ${(cause as Error).message}`, { cause })
  }
}

const isCopy = ({ disk, boot, state, isLeaving, behind }: CopyRecord): boolean =>
  (behind === undefined || [behind.since, behind.bytes].every(Number.isSafeInteger)) &&
  typeof disk === 'string' &&
  typeof boot === 'string' &&
  typeof isLeaving === 'boolean' &&
  STATES.includes(state)

export const isInSync = (copy: CopyRecord | undefined): boolean => copy?.state === 'in-sync'

/** Gives a node's entry its new id. It keeps its state, which is about the files that it names. */
export function withRenamed(record: VolumeRecord, { from, to }: Renamed): VolumeRecord {
  const copies = record.copies.map((copy) => (copy.node === from ? { ...copy, node: to } : copy))
  return { ...record, copies }
}

export const copyOn = (record: VolumeRecord | undefined, node: NodeId): CopyRecord | undefined =>
  record?.copies.find((copy) => copy.node === node)
