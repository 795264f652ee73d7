/**
 * The record that stands with a VM's lease: who may take the VM over.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { RecordError } from '../errors.ts'

/** `stopped`: the guest has ended, nobody restarts it from a checkpoint. */
export type VmState = 'running' | 'stopped'

/** Where a guest stood still to go on elsewhere. */
export interface VmDeparture {
  /** It has the guest as it stood then, as those in sync have it. */
  readonly node: NodeId
  /** By the clock of the machine that was booted under this id. */
  readonly stoppedAt: MonotonicMs
  readonly bootId: string
}

export interface VmRecord {
  readonly state: VmState
  /** Backups that hold every epoch whose output was released, in ascending order; of a VM that has
   * stopped those that hold all that it wrote. */
  readonly inSync: readonly NodeId[]
  /** They were the last to hold the guest, and what it says waits until a backup holds it again.
   * Whoever of them is still there may take over: nothing was seen that it lacks. @default false */
  readonly isWaiting?: boolean
  /** The guest is on its way: the first to run it takes this out. */
  readonly departure?: VmDeparture
  /** Of the console of a guest that has ended by itself. */
  readonly lastLines?: readonly string[]
  /** Of a guest that boots again after a death: who runs it, or did last. */
  readonly runner?: NodeId
  /** Is to boot it next. */
  readonly successor?: NodeId
}

/** Who holds the guest as it is now. */
export function holdersIn({ inSync, isWaiting }: VmRecord): readonly NodeId[] {
  return isWaiting === true ? [] : inSync
}

/** Bound on the in-sync set: sixteen node ids of 64 bytes fit well into a record of 4 KiB. */
export const IN_SYNC_MAX = 16

const NODE_ID_CHARS_MAX = 128

export const LAST_LINES_MAX = 10
const LAST_LINE_CHARS_MAX = 200
/** As JSON: half of what a record may have. */
export const LAST_LINES_BYTES_MAX = 2_048

/** What a record may say of what a guest printed. */
export function lastLinesOf(lines: readonly string[]): readonly string[] {
  const last = lines.slice(-LAST_LINES_MAX).map((line) => line.slice(0, LAST_LINE_CHARS_MAX))
  const bytes = (): number => new TextEncoder().encode(JSON.stringify(last)).length
  while (bytes() > LAST_LINES_BYTES_MAX) last.shift()
  return last
}

/** JSON: people read it in `status`. */
export function encodeVmRecord(record: VmRecord): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ version: 1, ...record }))
}

/** @throws {RecordError} `ERR_ENDOPHYTE_RECORD` */
export function decodeVmRecord(bytes: Uint8Array): VmRecord {
  let value: unknown
  try {
    value = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes))
  } catch (cause) {
    throw new RecordError('the record of the VM is not readable', { cause })
  }
  if (!isVmRecord(value)) throw new RecordError('the record of the VM has another form')
  const { state, inSync, isWaiting, departure, lastLines, runner, successor } = value
  return {
    state,
    inSync,
    ...(isWaiting === true && { isWaiting }),
    ...(isDeparture(departure) && { departure }),
    ...(isLines(lastLines) && { lastLines }),
    ...(typeof runner === 'string' && { runner }),
    ...(typeof successor === 'string' && { successor }),
  }
}

function isLines(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((line) => typeof line === 'string')
}

function isDeparture(value: unknown): value is VmDeparture {
  if (typeof value !== 'object' || value === null) return false
  const { node, stoppedAt, bootId } = value as Record<string, unknown>
  return typeof node === 'string' && typeof stoppedAt === 'number' && typeof bootId === 'string'
}

function isVmRecord(value: unknown): value is VmRecord {
  if (typeof value !== 'object' || value === null) return false
  const { version, state, inSync } = value as Record<string, unknown>
  return (
    version === 1 &&
    (state === 'running' || state === 'stopped') &&
    Array.isArray(inSync) &&
    inSync.length <= IN_SYNC_MAX &&
    inSync.every((id) => typeof id === 'string' && id.length <= NODE_ID_CHARS_MAX) &&
    new Set(inSync).size === inSync.length
  )
}

/** The same ids in any order; neither has one twice. */
export function sameMembers(one: readonly NodeId[], other: readonly NodeId[]): boolean {
  return one.length === other.length && one.every((id) => other.includes(id))
}

export function sameRecord(one: VmRecord, other: VmRecord): boolean {
  const isSameState = one.state === other.state && one.isWaiting === other.isWaiting
  const isSameDeparture = one.departure?.stoppedAt === other.departure?.stoppedAt
  return isSameState && isSameDeparture && sameMembers(one.inSync, other.inSync)
}
