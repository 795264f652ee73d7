/** The identity of a checkpoint. The API calls a checkpoint an "epoch". */
import type { FencingEpoch } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'

/**
 * The name of a checkpoint. The counter restarts at 1 with each fencing epoch, so it is unique only
 * together with that.
 */
export interface EpochName {
  readonly fencing: FencingEpoch
  readonly counter: number
}

/** Identifies the content of a region at a checkpoint. */
export interface Version {
  readonly name: EpochName
  /** The image hash: the sum modulo 2^64 of all page hashes, each seeded with its page number. */
  readonly root: bigint
}

/** Application data that is sent with a checkpoint. A joining standby gets the `full` form. */
export interface Attachment {
  readonly kind: 'none' | 'full' | 'difference'
  readonly bytes: Uint8Array
}

export const NO_ATTACHMENT: Attachment = { kind: 'none', bytes: new Uint8Array(0) }

export function sameName(one: EpochName, other: EpochName): boolean {
  return one.fencing === other.fencing && one.counter === other.counter
}

export function sameVersion(one: Version | undefined, other: Version | undefined): boolean {
  if (one === undefined || other === undefined) return one === other
  return one.root === other.root && sameName(one.name, other.name)
}

/** Formats a checkpoint's name: `7.123` is counter 123 under fencing epoch 7. */
export function formatName(name: EpochName): string {
  checkType('name', name, 'object')
  return [name.fencing, name.counter].map(String).join('.')
}
