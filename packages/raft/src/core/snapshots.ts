import { InvariantError } from '../errors.ts'
import type { DriverDeps, SnapshotInit } from './driver-ports.ts'
import { bytesOf } from './storage.ts'
import type { Entry, EntryId, LogIndex, Membership, MessageOf, Snapshot } from './types.ts'

const NO_DATA = new Uint8Array()
const MIB = 2 ** 20
/**
 * With this many entries a snapshot is due however large it is. An entry takes some 300 bytes of
 * heap besides its data, so a log of small entries as large as a state of 1 GiB would not fit.
 */
const ENTRIES_MAX = 1_000_000

/**
 * Takes the snapshots of the state machine. It saves one when it is due and compacts the log before
 * it, and sends one to a follower that the log no longer reaches.
 */
export class Snapshots {
  readonly #deps: DriverDeps<unknown>
  readonly #config: Required<SnapshotInit>
  #entries = 0
  #bytes = 0
  #isRequested = false
  /** The size of the last snapshot. */
  #snapshotBytes: number
  #saving: { readonly snapshot: Snapshot; readonly keepFrom: LogIndex; isDone: boolean } | undefined

  /** @throws {RangeError} if a value of `init` is out of range */
  constructor(deps: DriverDeps<unknown>, init: SnapshotInit) {
    this.#deps = deps
    const {
      snapshotEntries = 50_000,
      snapshotBytes: every = 8 * MIB,
      keptEntries = 5_000,
      keptBytes = 4 * MIB,
    } = init
    this.#config = { snapshotEntries, snapshotBytes: every, keptEntries, keptBytes }
    for (const [name, value] of Object.entries(this.#config)) {
      const min = name.startsWith('kept') ? 0 : 1
      if (!Number.isSafeInteger(value) || value < min) {
        throw new RangeError(`${name} must be an integer of at least ${min}, got ${value}`)
      }
    }
    this.#snapshotBytes = deps.storage.snapshot()?.data.byteLength ?? 0
  }

  get isSaving(): boolean {
    return this.#saving !== undefined
  }

  /** Counts an applied entry towards the next snapshot. */
  count(entry: Entry): void {
    this.#entries++
    this.#bytes += bytesOf(entry)
  }

  /** Makes a snapshot due, however short the log is. */
  request(): void {
    this.#isRequested = true
  }

  get #isDue(): boolean {
    if (this.#isRequested) return true
    const { snapshotEntries, snapshotBytes } = this.#config
    const isLong = this.#entries >= snapshotEntries || this.#bytes >= snapshotBytes
    return isLong && (this.#bytes >= this.#snapshotBytes || this.#entries >= ENTRIES_MAX)
  }

  /** Resets the counters when a snapshot is started, or one of `snapshotBytes` is received. */
  resetCounts(snapshotBytes: number = this.#snapshotBytes): void {
    this.#isRequested = false
    this.#entries = 0
    this.#bytes = 0
    this.#snapshotBytes = snapshotBytes
  }

  /** Starts to save the state, which includes the entries up to `id`, if a snapshot is due. */
  saveIfDue(id: EntryId, membership: Membership): void {
    if (this.isSaving || !this.#isDue) return
    const { storage, machine, ports } = this.#deps
    // An entry may be applied before it is durable: without `isAsync`, or at a leader.
    if (storage.lastIndex < id.index) return
    const keepFrom = this.#keepFrom(id.index)
    const saving = { snapshot: { id, membership, data: NO_DATA }, keepFrom, isDone: false }
    this.#saving = saving
    this.resetCounts()
    const parts = this.#measured(startEagerly(machine.capture()))
    ports.saveSnapshot({ id, membership, parts }, keepFrom, () => {
      saving.isDone = true
    })
  }

  /** Compacts the log if the snapshot that was being saved is durable. */
  finishSaving(): void {
    if (!this.#saving?.isDone) return
    const { snapshot, keepFrom } = this.#saving
    this.#saving = undefined
    this.#deps.storage.keep(snapshot)
    this.#deps.storage.compact(keepFrom - 1)
  }

  /** Sends the live state, which is at least as new as any snapshot on disk and needs no read. */
  send(message: MessageOf<'snapshot'>, id: EntryId, membership: Membership): void {
    if (id.index < message.snapshot.id.index) {
      throw new InvariantError(`applied ${id.index} is behind the snapshot`)
    }
    const { machine, ports } = this.#deps
    const snapshot = { id, membership, data: NO_DATA }
    ports.sendSnapshot({ ...message, snapshot }, startEagerly(machine.capture()))
  }

  /** Yields the parts of a snapshot and records their total size. */
  *#measured(parts: Iterable<Uint8Array>): Iterable<Uint8Array> {
    let bytes = 0
    for (const part of parts) {
      bytes += part.byteLength
      yield part
    }
    this.#snapshotBytes = bytes
  }

  /** Returns the first index to keep after a snapshot at `index`. */
  #keepFrom(index: LogIndex): LogIndex {
    const { storage } = this.#deps
    const { keptEntries, keptBytes } = this.#config
    const first = Math.max(storage.firstIndex, index + 1 - keptEntries)
    const entries = storage.entries(first, index + 1, Infinity)
    let bytes = 0
    for (const entry of entries.toReversed()) {
      bytes += bytesOf(entry)
      if (bytes > keptBytes) return entry.index + 1
    }
    return first
  }
}

/**
 * Reads the first part eagerly, so that a `capture` written as a generator sees the state as it is
 * now, and not as it is when the parts are consumed.
 */
function startEagerly(parts: Iterable<Uint8Array>): Iterable<Uint8Array> {
  const iterator = parts[Symbol.iterator]()
  const first = iterator.next()
  return resumed(iterator, first)
}

function* resumed(
  iterator: Iterator<Uint8Array>,
  first: IteratorResult<Uint8Array>,
): Iterable<Uint8Array> {
  let isOver = false
  try {
    for (let next = first; ; next = iterator.next()) {
      isOver = next.done === true
      if (next.done) return
      yield next.value
    }
  } finally {
    if (!isOver) iterator.return?.()
  }
}
