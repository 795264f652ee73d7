/** The encrypted JSON files of a repository: locks, index files and snapshots. */
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import type { AbortOptions } from '@mycelium/interface'
import type { Cipher } from './cipher.ts'
import { DOWNLOADS_MAX } from './constants.ts'
import { BackupDamagedError, BackupTargetError } from './errors.ts'
import { prefetch } from './prefetch.ts'
import { CONFIG, idOf, pathOf, type Target } from './target.ts'

/** A target together with its master key. */
export interface Unlocked {
  readonly target: Target
  readonly cipher: Cipher
}

type DocumentKind = 'locks' | 'index' | 'snapshots'

/** The first byte of a compressed document. An uncompressed one begins with its JSON. */
const COMPRESSED = 2

/**
 * Checks that the target still has the repository. An unmounted share looks like an empty one, and
 * would take a backup that nobody can open. Rejects with `ERR_BACKUP_TARGET`.
 */
export async function checkPresent(
  { target, cipher }: Unlocked,
  options: AbortOptions,
): Promise<void> {
  if (cipher.open((await target.read(CONFIG, options)) ?? new Uint8Array())) return
  const why = 'its file config is gone or has changed. Is it still mounted?'
  throw new BackupTargetError('unavailable', `the target ${target.url} is not available: ${why}`)
}

export function sealDocument(cipher: Cipher, value: object): Buffer {
  const compressed = zstdCompressSync(JSON.stringify(value))
  return cipher.seal(Buffer.concat([Buffer.of(COMPRESSED), compressed]))
}

/**
 * Reads a document, or returns undefined if it does not exist. Its shape is trusted, because only
 * holders of the master key can write one. Rejects with `ERR_BACKUP_DAMAGED`.
 */
export async function readDocument<Value>(
  { target, cipher }: Unlocked,
  kind: DocumentKind,
  id: string,
  options: AbortOptions,
): Promise<Value | undefined> {
  const path = pathOf(kind, id)
  const sealed = await target.read(path, options)
  // An interrupted upload may leave an empty lock file, which restic ignores too.
  if (sealed === undefined || (kind === 'locks' && sealed.length === 0)) return undefined
  const plain = idOf(sealed) === id ? cipher.open(sealed) : undefined
  if (plain === undefined) throw new BackupDamagedError(target.url, path, 'has changed')
  const json = plain[0] === COMPRESSED ? zstdDecompressSync(plain.subarray(1)) : plain
  return JSON.parse(json.toString()) as Value
}

/** Yields all documents of a kind. A damaged one has no value, and a vanished one is left out. */
export async function* readDocuments<Value>(
  repository: Unlocked,
  kind: DocumentKind,
  options: AbortOptions,
): AsyncGenerator<{ readonly id: string; readonly value?: Value }> {
  const read = (id: string) =>
    readDocument<Value>(repository, kind, id, options).then(
      (value) => value && { id, value },
      (error: unknown) => {
        if (error instanceof BackupDamagedError) return { id }
        throw error
      },
    )
  const ids = await repository.target.list(kind, options)
  for await (const found of prefetch(ids, DOWNLOADS_MAX, read)) if (found) yield found
}
