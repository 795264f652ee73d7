/**
 * A {@link VoteStore} in three files. `journal` holds the vote key and all records, so the key
 * never outlives a vote. The other two only save time and can be rebuilt from it. `index` holds the
 * offset of each height's first frame (u48). `snapshot` holds a CRC-32, the vote key, the positions
 * of journal and index (u48 each), and the state.
 */
import { type FileHandle, readdir, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import {
  createWholeFile,
  lockFolder,
  makePrivate,
  openPrivateFile,
  openPrivateFolder,
  readPrivateFile,
  removeFile,
  replaceFile,
  writeAll,
} from '@mycelium/disk'
import type { Signer } from '@mycelium/identity'
import { checkRange } from '@mycelium/interface'
import { checkFields, checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { Serial } from '@mycelium/interface/serial'
import { ConsensusClosedError, VoteFolderError } from './errors.ts'
import { damaged, HEAD_BYTES, Journal, newHead, readAt } from './journal.ts'
import type { StoredRecord, VoteStore } from './vote-store.ts'

const JOURNAL = 'journal'
const OFFSET_BYTES = 6
const HEIGHT_MAX = 2 ** 48 - 1
const SNAPSHOT_HEAD_BYTES = 48
const SNAPSHOT_BYTES_MAX = 2 ** 30

/** A vote store in a directory. */
export interface VoteFolder extends VoteStore, AsyncDisposable {
  /** Closes the store. It is idempotent. Call it after the member has stopped. */
  close(): Promise<void>
}

/**
 * Opens one node's votes for one log. A new directory gets a new vote key. Never back it up: a
 * member that has forgotten a vote may contradict it, which is evidence against it.
 *
 * Rejects with `ERR_CONSENSUS_FOLDER`, `ERR_DISK_UNSAFE_PATH`, or a system error.
 */
export async function openVoteFolder(init: { readonly folder: string }): Promise<VoteFolder> {
  checkReleasedOptions('openVoteFolder', init, { folder: 'string' })
  const folder = await openPrivateFolder(init.folder)
  const release = await lockFolder(folder, 'mycelium-votes')
  if (release === undefined) throw new VoteFolderError(`${folder} is in use: stop its other user`)
  const held = new AsyncDisposableStack()
  held.defer(release)
  try {
    const [path, indexPath] = [join(folder, JOURNAL), join(folder, 'index')]
    const file = held.use(
      (await openPrivateFile(path, { access: 'write-through' })) ??
        (await createWholeFile(path, newHead(), { isWriteThrough: true })),
    )
    const journal = await Journal.open(path, file)
    const index = held.use(
      (await openPrivateFile(indexPath, { access: 'write' })) ??
        (await createWholeFile(indexPath, new Uint8Array())),
    )
    return await Folder.open(folder, journal, index, held)
  } catch (error) {
    await held.disposeAsync()
    throw error
  }
}

/**
 * Makes a directory private if it is empty or holds votes. Any other may be one that the user
 * shares on purpose, so {@link openVoteFolder} refuses it, as it reports one that cannot be read.
 */
export async function makeOwnDirectoryPrivate(directory: string): Promise<void> {
  const names = await readdir(directory).catch(() => undefined)
  if (names?.includes(JOURNAL) || names?.every((name) => name === 'lost+found')) {
    await makePrivate(await realpath(directory))
  }
}

class Folder implements VoteFolder {
  readonly signer: Signer
  readonly #snapshotPath: string
  readonly #journal: Journal
  readonly #index: FileHandle
  readonly #held: AsyncDisposableStack
  readonly #serial = new Serial()
  /** The number of heights in the index. `#offsets` has the offsets of later ones. */
  #indexedCount = 0
  #offsets: number[] = []
  /** Set once closed, or after a failed write, whose effect on disk only the next open can tell. */
  #ended: ErrorOptions | undefined

  static async open(
    ...parts: [string, Journal, FileHandle, AsyncDisposableStack]
  ): Promise<Folder> {
    const folder = new Folder(...parts)
    await folder.#recover()
    return folder
  }

  private constructor(
    folder: string,
    journal: Journal,
    index: FileHandle,
    held: AsyncDisposableStack,
  ) {
    this.signer = journal.signer
    this.#snapshotPath = join(folder, 'snapshot')
    this.#journal = journal
    this.#index = index
    this.#held = held
  }

  /** Reads the journal from the snapshot's position on. */
  async #recover(): Promise<void> {
    const journal = this.#journal
    const snapshot = await this.#snapshot()
    let offset = snapshot?.readUIntLE(36, OFFSET_BYTES) ?? HEAD_BYTES
    if (offset > journal.sizeBytes) throw damaged(journal.path, 'it is shorter than it was')
    this.#indexedCount = snapshot?.readUIntLE(42, OFFSET_BYTES) ?? 0
    if ((await this.#index.stat()).size < this.#indexedCount * OFFSET_BYTES) {
      await removeFile(this.#snapshotPath)
      return await this.#recover()
    }
    for (let frame; (frame = await journal.frameAt(offset)) !== undefined; offset = frame.end) {
      this.#list(frame.records, offset)
    }
    await journal.cutAt(offset)
  }

  async append(records: readonly StoredRecord[]): Promise<void> {
    checkType('records', records, 'array')
    for (const record of records) {
      checkFields('record', record, { height: 'number', data: 'bytes' })
      checkRange('height', record.height, [0, HEIGHT_MAX])
    }
    if (records.length === 0) return
    await this.#write(async () => {
      const offset = this.#journal.sizeBytes
      await this.#journal.append(records)
      this.#list(records, offset)
    })
  }

  async read(height: number): Promise<Uint8Array[]> {
    checkType('height', height, 'number')
    checkRange('height', height, [0, Infinity])
    this.#checkOpen()
    const journal = this.#journal
    const found: Uint8Array[] = []
    for (let offset = await this.#offsetOf(height); offset < journal.sizeBytes;) {
      const frame = await journal.frameAt(offset)
      if (frame === undefined) throw damaged(journal.path, `at byte ${offset}`)
      for (const record of frame.records) {
        if (record.height > height) return found
        if (record.height === height) found.push(record.data)
      }
      offset = frame.end
    }
    return found
  }

  async writeSnapshot(state: Uint8Array): Promise<void> {
    checkType('snapshot', state, 'bytes')
    await this.#write(async () => {
      const offsets = Buffer.alloc(this.#offsets.length * OFFSET_BYTES)
      this.#offsets.forEach((it, at) => offsets.writeUIntLE(it, at * OFFSET_BYTES, OFFSET_BYTES))
      await writeAll(this.#index, offsets, this.#indexedCount * OFFSET_BYTES)
      await this.#index.datasync()
      this.#indexedCount += this.#offsets.length
      this.#offsets = []
      const bytes = Buffer.concat([Buffer.alloc(SNAPSHOT_HEAD_BYTES), state])
      bytes.set(this.signer.publicKey, 4)
      bytes.writeUIntLE(this.#journal.sizeBytes, 36, OFFSET_BYTES)
      bytes.writeUIntLE(this.#indexedCount, 42, OFFSET_BYTES)
      bytes.writeUInt32LE(crc32(bytes.subarray(4)))
      await replaceFile(this.#snapshotPath, bytes)
    })
  }

  async readSnapshot(): Promise<Uint8Array | undefined> {
    this.#checkOpen()
    return (await this.#snapshot())?.subarray(SNAPSHOT_HEAD_BYTES)
  }

  async close(): Promise<void> {
    await this.#serial.run(async () => {
      this.#ended = {}
      await this.#held.disposeAsync()
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  /** Reads the snapshot, or returns undefined if it is missing, corrupt or from another journal. */
  async #snapshot(): Promise<Buffer | undefined> {
    const bytes = await readPrivateFile(this.#snapshotPath, SNAPSHOT_BYTES_MAX)
    if (bytes === undefined || bytes.length < SNAPSHOT_HEAD_BYTES) return undefined
    const isOurs = bytes.subarray(4, 36).equals(this.signer.publicKey)
    return isOurs && crc32(bytes.subarray(4)) === bytes.readUInt32LE() ? bytes : undefined
  }

  async #offsetOf(height: number): Promise<number> {
    if (height >= this.#indexedCount) return this.#offsets[height - this.#indexedCount] ?? Infinity
    const bytes = await readAt(this.#index, height * OFFSET_BYTES, OFFSET_BYTES)
    // A wrong offset must fail as a frame, rather than pass for a height without votes.
    return Math.min(bytes.readUIntLE(0, OFFSET_BYTES), this.#journal.sizeBytes - 1)
  }

  #list(records: readonly StoredRecord[], offset: number): void {
    for (const { height } of records) {
      if (height === this.#indexedCount + this.#offsets.length) this.#offsets.push(offset)
    }
  }

  async #write(work: () => Promise<void>): Promise<void> {
    await this.#serial.run(async () => {
      this.#checkOpen()
      try {
        await work()
      } catch (cause) {
        this.#ended = { cause }
        throw cause
      }
    })
  }

  #checkOpen(): void {
    if (this.#ended === undefined) return
    const state = 'cause' in this.#ended ? 'has failed' : 'is closed'
    throw new ConsensusClosedError(this.#ended, `the vote store ${this.#journal.path} ${state}`)
  }
}
