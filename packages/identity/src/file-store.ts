/**
 * An identity store in a directory (0700), with one file (0600) per record and one for facts.
 *
 * A record file is "MYCELREC", the SHA-256 of name, a zero byte and content, and then the content.
 * It is written to a temporary file, flushed and renamed. Facts go to a {@link FrameLog}. Each
 * frame is a group of envelopes, each prefixed by its length (u32, big-endian).
 */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import {
  FolderSyncError,
  lockFolder,
  removeFile,
  removeUnfinished,
  replaceFile,
} from '@mycelium/disk'
import type { AbortOptions, Closable } from '@mycelium/interface'
import { checkReleasedOptions } from '@mycelium/interface/arguments'
import { FrameLog } from './disk/frame-log.ts'
import type { FrameLogRecovery } from './disk/frame-log.ts'
import { openPrivateFolder, readPrivateFile } from './disk/private-paths.ts'
import { IdentityDamagedError, IdentityLockedError, IdentityWriteError } from './disk-errors.ts'
import { StoreCalls, checkedFacts, checkedRecord } from './store-calls.ts'
import { RECORD_BYTES_MAX, RECORD_NAMES } from './store.ts'
import type { IdentityStore, RecordName } from './store.ts'

const MAGIC = Buffer.from('MYCELREC')
const HEADER_BYTES = MAGIC.length + 32
const FACTS_NAME = 'facts.log'
const FACTS_MAGIC = 'MYCELFCT'
/**
 * The maximum frame size. One flush covers 128 of the longest facts, or thousands of typical ones.
 */
const FRAME_BYTES_MAX: number = 2 ** 20
/**
 * The maximum size of the facts log: 65,536 facts of 1 KiB. Typical facts take a third of that. All
 * are also held in memory.
 */
const FACTS_BYTES_MAX: number = 2 ** 26
const NAMES: readonly RecordName[] = [...RECORD_NAMES, 'members']
/** The records that a node can lose: peers announce their addresses, and tokens can be reissued. */
const DISPENSABLE: readonly RecordName[] = ['peers', 'tokens']

export interface FileStoreInit {
  /** The store's directory. It is created if missing. */
  readonly folder: string
  /**
   * Opens the store on a disk that rejects writes. No lock is taken, and writes reject with
   * `ERR_IDENTITY_WRITE`.
   *
   * @default false
   */
  readonly isReadOnly?: boolean
  /** If set, damaged `peers` and `tokens` records are reported here, removed and read as absent. */
  readonly onDropped?: (damage: IdentityDamagedError) => void
}

export interface FileStore extends IdentityStore {
  /** The size of an unfinished write of facts that was dropped on opening, or 0. */
  readonly tornBytes: number
}

/**
 * Opens the store, and locks its directory until it is disposed of or the process exits.
 *
 * @throws {IdentityLockedError} the directory is in use
 * @throws {IdentityUnsafePathError} other users have access, or a file is a symlink
 * @throws {IdentityDamagedError} the facts are damaged
 * @throws {IdentityWriteError} the lock file cannot be written
 */
export async function createFileStore(init: FileStoreInit): Promise<FileStore & Closable> {
  checkReleasedOptions('createFileStore', init, {
    folder: 'string',
    isReadOnly: 'boolean?',
    onDropped: 'function?',
  })
  const folder = await openPrivateFolder(init.folder)
  const { isReadOnly = false } = init
  const release = isReadOnly ? () => Promise.resolve() : await lock(folder)
  try {
    if (!isReadOnly) await removeUnfinished(folder, [...NAMES, FACTS_NAME])
    const { log, recovery } = await FrameLog.open({
      path: join(folder, FACTS_NAME),
      magic: FACTS_MAGIC,
      payloadBytesMax: FRAME_BYTES_MAX,
      bytesMax: FACTS_BYTES_MAX,
      isReadOnly,
    })
    return new FolderStore({ init, folder, log, recovery, release })
  } catch (error) {
    await release()
    throw error
  }
}

async function lock(folder: string): Promise<() => Promise<void>> {
  const release = await lockFolder(folder, 'mycelium-identity').catch((cause: unknown) => {
    throw new IdentityWriteError(join(folder, 'lock'), false, { cause })
  })
  if (release === undefined) throw new IdentityLockedError(folder)
  return release
}

class FolderStore implements FileStore {
  readonly tornBytes: number
  readonly #init: FileStoreInit
  readonly #folder: string
  readonly #log: FrameLog
  readonly #release: () => Promise<void>
  readonly #calls = new StoreCalls()
  #facts: Uint8Array[]
  #isInDoubt = false

  constructor(parts: {
    readonly init: FileStoreInit
    readonly folder: string
    readonly log: FrameLog
    readonly recovery: FrameLogRecovery
    readonly release: () => Promise<void>
  }) {
    this.#init = parts.init
    this.#folder = parts.folder
    this.#log = parts.log
    this.#release = parts.release
    this.tornBytes = parts.recovery.tornBytes
    this.#facts = parts.recovery.payloads.flatMap((payload) => openGroup(this.#factsPath, payload))
  }

  read(name: RecordName, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    return this.#calls.run(options, async () => {
      const path = this.#pathOf(name)
      const file = await readPrivateFile(path, HEADER_BYTES + RECORD_BYTES_MAX)
      try {
        return file && openRecord(path, name, file)
      } catch (error) {
        const { onDropped, isReadOnly } = this.#init
        if (onDropped === undefined || !DISPENSABLE.includes(name)) throw error
        if (!isReadOnly) await this.#change(path, () => removeFile(path))
        onDropped(error as IdentityDamagedError)
        return undefined
      }
    })
  }

  async write(name: RecordName, bytes: Uint8Array, options: AbortOptions = {}): Promise<void> {
    const content = checkedRecord(bytes)
    const path = this.#pathOf(name)
    await this.#calls.run(options, () =>
      this.#change(path, () => replaceFile(path, sealRecord(name, content))),
    )
  }

  async remove(name: RecordName, options: AbortOptions = {}): Promise<void> {
    const path = this.#pathOf(name)
    await this.#calls.run(options, () => this.#change(path, () => removeFile(path)))
  }

  facts(options: AbortOptions = {}): Promise<readonly Uint8Array[]> {
    return this.#calls.run(options, () => this.#facts.map((one) => Uint8Array.from(one)))
  }

  async appendFacts(envelopes: readonly Uint8Array[], options: AbortOptions = {}): Promise<void> {
    const groups = groupsOf(checkedFacts(envelopes))
    await this.#calls.run(options, async () => {
      this.#checkWritable(this.#factsPath)
      for (const group of groups) {
        await this.#log.append(sealGroup(group))
        this.#facts.push(...group)
      }
    })
  }

  async replaceFacts(envelopes: readonly Uint8Array[], options: AbortOptions = {}): Promise<void> {
    const groups = groupsOf(checkedFacts(envelopes))
    await this.#calls.run(options, async () => {
      this.#checkWritable(this.#factsPath)
      await this.#log.replace(groups.map(sealGroup))
      this.#facts = groups.flat()
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  close(): Promise<void> {
    return this.#calls.close(async () => {
      try {
        await this.#log.close()
      } finally {
        await this.#release()
      }
    })
  }

  get #factsPath(): string {
    return join(this.#folder, FACTS_NAME)
  }

  #pathOf(name: RecordName): string {
    // An unchecked name could be any path.
    if (!NAMES.includes(name)) throw new TypeError(`name: no record is called ${name}`)
    return join(this.#folder, name)
  }

  #checkWritable(path: string): void {
    if (!this.#init.isReadOnly) return
    throw new IdentityWriteError(path, false, { cause: new Error('it is open for reading only') })
  }

  async #change(path: string, body: () => Promise<void>): Promise<void> {
    this.#checkWritable(path)
    if (this.#isInDoubt) throw new IdentityWriteError(path, false)
    try {
      await body()
    } catch (cause) {
      this.#isInDoubt = cause instanceof FolderSyncError
      throw new IdentityWriteError(path, this.#isInDoubt, { cause })
    }
  }
}

function digest(name: RecordName, content: Uint8Array): Buffer {
  return createHash('sha256').update(`${name}\0`).update(content).digest()
}

function sealRecord(name: RecordName, content: Uint8Array): Uint8Array {
  return Buffer.concat([MAGIC, digest(name, content), content])
}

function openRecord(path: string, name: RecordName, file: Buffer): Uint8Array {
  if (file.length < HEADER_BYTES || !file.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw new IdentityDamagedError(path, 0, 'the record header is missing')
  }
  const content = file.subarray(HEADER_BYTES)
  if (!digest(name, content).equals(file.subarray(MAGIC.length, HEADER_BYTES))) {
    throw new IdentityDamagedError(path, MAGIC.length, `the checksum is not that of a ${name}`)
  }
  return Uint8Array.from(content)
}

/** Packs envelopes, in order, into as few frames as possible. */
function groupsOf(envelopes: readonly Uint8Array[]): readonly (readonly Uint8Array[])[] {
  const groups: Uint8Array[][] = []
  let room = 0
  for (const envelope of envelopes) {
    const bytes = 4 + envelope.length
    if (bytes > room || groups.length === 0) {
      groups.push([])
      room = FRAME_BYTES_MAX
    }
    groups.at(-1)?.push(envelope)
    room -= bytes
  }
  return groups
}

function sealGroup(group: readonly Uint8Array[]): Uint8Array {
  const parts = group.map((envelope) => {
    const part = Buffer.alloc(4 + envelope.length)
    part.writeUInt32BE(envelope.length)
    part.set(envelope, 4)
    return part
  })
  return Buffer.concat(parts)
}

function openGroup(path: string, payload: Uint8Array): Uint8Array[] {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.length)
  const envelopes: Uint8Array[] = []
  for (let offset = 0; offset < bytes.length;) {
    // The checksum matched, so a bad length here is the writer's fault.
    const end = offset + 4 + (offset + 4 <= bytes.length ? bytes.readUInt32BE(offset) : Infinity)
    if (end > bytes.length)
      throw new IdentityDamagedError(path, 0, 'a record is not a group of facts')
    envelopes.push(Uint8Array.from(bytes.subarray(offset + 4, end)))
    offset = end
  }
  return envelopes
}
