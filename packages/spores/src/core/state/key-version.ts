/**
 * The stored form of one version of a key. A state may hold millions, so the objects that readers
 * get are created on demand.
 */
import type { KeyChange, KeyValue } from '@mycelium/interface'
import { ownedBytes } from '../collections/owned-bytes.ts'

/**
 * A value up to this size is stored as a string with one character for each byte. That takes 16
 * extra bytes, where a `Uint8Array` with its buffer takes about 200 (Node 24). A longer value would
 * be slow to convert, and can share the buffer of its log entry.
 */
const TEXT_BYTES_MAX = 192

export interface Version {
  readonly key: string
  /** The revision that created this version. */
  readonly since: number
  /** The revision that created the key. */
  readonly created: number
  /** Undefined if the key was deleted. In either form, `length` is the number of bytes. */
  readonly value: string | Uint8Array | undefined
  /** The version that this one has replaced, until that is compacted. */
  previous: Version | undefined
}

export function createVersion(
  { key, value }: { readonly key: string; readonly value?: Uint8Array | undefined },
  { since, created }: Pick<Version, 'since' | 'created'>,
  previous: Version | undefined,
): Version {
  return { key, since, created, value: value && packed(value), previous }
}

function packed(bytes: Uint8Array): string | Uint8Array {
  if (bytes.length > TEXT_BYTES_MAX) return ownedBytes(bytes)
  return Reflect.apply(String.fromCharCode, undefined, bytes) as string
}

function unpacked(value: string | Uint8Array): Uint8Array {
  if (typeof value !== 'string') return value
  const bytes = new Uint8Array(value.length)
  for (let at = 0; at < value.length; at++) bytes[at] = value.charCodeAt(at)
  return bytes
}

/** Returns the version that was current at a revision. */
export function versionAt(newest: Version, revision: number): Version | undefined {
  let version: Version | undefined = newest
  while (version !== undefined && version.since > revision) version = version.previous
  return version
}

export function itemOf(version: Version | undefined): KeyValue | undefined {
  if (version?.value === undefined) return undefined
  const { key, value, created, since } = version
  const [createRevision, modRevision] = [BigInt(created), BigInt(since)]
  return { key, value: unpacked(value), createRevision, modRevision }
}

export function changeOf(version: Version): KeyChange {
  const current = itemOf(version)
  return current === undefined ? { key: version.key } : { key: version.key, current }
}
