/** The files of a repository on its target, before decryption. */
import { hash } from 'node:crypto'
import { type AbortOptions, CodedError } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import type { FileStore } from '@mycelium/places'
import { BRIDGE_SCHEME } from './constants.ts'
import { BackupTargetError } from './errors.ts'
import type { ByteRange } from './types.ts'

/** The directories in which each file is named by the SHA-256 of its content. */
export type FileKind = 'keys' | 'locks' | 'index' | 'snapshots' | 'data'

/** The path of the file that makes a directory a repository. */
export const CONFIG = 'config'

const REASONS: Readonly<Record<string, BackupTargetError['reason']>> = {
  ERR_PLACE_UNAVAILABLE: 'unavailable',
  ERR_PLACE_CLOSED: 'unavailable',
  ERR_PLACE_DENIED: 'denied',
  ERR_PLACE_FULL: 'full',
}

const REMEDIES: Readonly<Record<BackupTargetError['reason'], string>> = {
  unavailable: '',
  denied: '. Check the login and its permissions',
  full: '. Free space there, or keep fewer backups',
}

/** Only the other owner can change a store across a bridge. */
const BRIDGE_REMEDIES: typeof REMEDIES = {
  unavailable: '',
  denied: '. Its host can lift that for a while with "bridge allow-deletion NAME"',
  full: '. Ask its host for more space, or to allow deletion and then run: mycelium backup prune',
}

export const isId = (text: string): boolean => /^[0-9a-f]{64}$/.test(text)
export const idOf = (bytes: Uint8Array): string => hash('sha256', bytes)

export function pathOf(kind: FileKind, id: string): string {
  return kind === 'data' ? `data/${id.slice(0, 2)}/${id}` : `${kind}/${id}`
}

/** Adapts a file store: it returns buffers, and rejects with `ERR_BACKUP_TARGET`. */
export class Target {
  readonly url: string
  readonly #store: FileStore
  readonly #explain = (cause: unknown): never =>
    explain(cause, this.url.startsWith(BRIDGE_SCHEME) ? BRIDGE_REMEDIES : REMEDIES)

  constructor(store: FileStore) {
    this.url = store.url
    this.#store = store
  }

  async list(kind: Exclude<FileKind, 'data'>, options: AbortOptions): Promise<string[]> {
    return (await this.#store.list(kind, options).catch(this.#explain)).filter(isId)
  }

  async read(path: string, options: AbortOptions, part?: ByteRange): Promise<Buffer | undefined> {
    const store = this.#store
    const reading = part ? store.readPart(path, part, options) : store.read(path, options)
    const bytes = await reading.catch(this.#explain)
    return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  async write(path: string, bytes: Uint8Array, options: AbortOptions): Promise<void> {
    await this.#store.write(path, bytes, options).catch(this.#explain)
  }

  /** Stores a file under its hash, and returns that. */
  async add(kind: FileKind, bytes: Uint8Array, options: AbortOptions): Promise<string> {
    const id = idOf(bytes)
    await this.write(pathOf(kind, id), bytes, options)
    return id
  }

  async remove(path: string, options: AbortOptions): Promise<void> {
    await this.#store.remove(path, options).catch(this.#explain)
  }
}

function explain(cause: unknown, remedies: typeof REMEDIES): never {
  const reason = cause instanceof CodedError ? REASONS[cause.code as string] : undefined
  if (reason === undefined) throw cause
  // The messages of a file store call every target a witness.
  const message = messageOf(cause).replace(/^witness/, 'the target')
  const remedy = message.includes('NoSuchBucket') ? '. Create the bucket first' : remedies[reason]
  throw new BackupTargetError(reason, message + remedy, { cause })
}
