/** The set of key spaces, which is part of the replicated state. */
import { LEASES_MAX, SPACES_MAX } from '../../constants.ts'
import { SporesWireError } from '../../errors.ts'
import { decodeAll } from '../protocol/operation-codec.ts'
import { compareKeys } from '../collections/key-order.ts'
import { type AddressedChange, readSpaceChanges } from './change-codec.ts'
import type { SpaceChange, SpaceOutcome, SpacesObserver } from './model.ts'
import { deletionOf, Space, type SpaceImage } from './space.ts'
import { resultOf, transact } from './transact.ts'

/** The quota for one key space's current items, with `ITEM_OVERHEAD_BYTES` for each. */
const SPACE_ITEM_BYTES_MAX = 64 * 2 ** 20
/** The maximum size of a key space with its history. Beyond it the oldest history is compacted. */
const SPACE_BYTES_MAX = 80 * 2 ** 20
/**
 * The maximum size of all key spaces. Two full ones, a few small ones and the rest fit a snapshot.
 */
const SPACES_BYTES_MAX = 164 * 2 ** 20

export interface SpaceLimits {
  /** The quota for one space's current items. A put beyond it is refused. */
  readonly itemBytesMax: number
  /** The maximum size of one space with its history. Beyond it the oldest history is compacted. */
  readonly bytesMax: number
  /** The maximum size of all spaces. Each gets only the room that the others leave. */
  readonly allBytesMax: number
}

export interface SpacesInit {
  readonly limits?: SpaceLimits
  readonly observer?: SpacesObserver
}

export interface SpacesImage {
  readonly lastSerial: bigint
  readonly spaces: readonly (readonly [name: string, SpaceImage])[]
}

const LIMITS: SpaceLimits = {
  itemBytesMax: SPACE_ITEM_BYTES_MAX,
  bytesMax: SPACE_BYTES_MAX,
  allBytesMax: SPACES_BYTES_MAX,
}

export class Spaces {
  readonly #limits: SpaceLimits
  readonly #observer: SpacesObserver | undefined
  readonly #spaces = new Map<string, Space>()
  /** The leases, by serial number. */
  readonly #granted = new Map<bigint, { readonly space: string; readonly lease: bigint }>()
  #lastSerial = 0n

  constructor({ limits = LIMITS, observer }: SpacesInit = {}, image?: SpacesImage) {
    this.#limits = limits
    this.#observer = observer
    this.#lastSerial = image?.lastSerial ?? 0n
    for (const [space, one] of image?.spaces ?? []) {
      this.#spaces.set(space, Space.restore(one))
      for (const { id, serial } of one.leases) this.#granted.set(serial, { space, lease: id })
    }
  }

  get(name: string): Space | undefined {
    return this.#spaces.get(name)
  }

  get granted(): ReadonlyMap<bigint, { readonly space: string; readonly lease: bigint }> {
    return this.#granted
  }

  get lastSerial(): bigint {
    return this.#lastSerial
  }

  /**
   * Applies changes.
   * @param bytes - from `encodeSpaceChange`; invalid bytes change nothing on any replica
   */
  apply(bytes: Uint8Array): void {
    let changes: readonly AddressedChange[]
    try {
      changes = decodeAll(bytes, bytes.length, (reader) => readSpaceChanges(reader, bytes.length))
    } catch (error) {
      if (error instanceof SporesWireError) return
      throw error
    }
    for (const change of changes) this.#applyOne(change)
  }

  #applyOne({ space: name, ticket, change }: AddressedChange): void {
    if (!this.#spaces.has(name) && this.#spaces.size < SPACES_MAX) {
      this.#spaces.set(name, new Space())
    }
    const space = this.#spaces.get(name)
    const outcome = space ? this.#change({ name, space, ticket }, change) : 'full'
    if (space) this.#makeRoom(name, space)
    this.#observer?.applied(name, ticket, outcome)
  }

  #change(
    { name, space, ticket }: { name: string; space: Space; ticket: number },
    change: SpaceChange,
  ): SpaceOutcome {
    switch (change.type) {
      case 'transact':
        return transact(space, change, {
          roomBytes: Math.min(this.#limits.itemBytesMax, this.#roomOf(space)) - space.itemBytes,
          isRead: this.#observer?.isAwaited(ticket) === true,
        })
      case 'grant': {
        const { lease, ttlSeconds } = change
        if (lease === 0n || space.leases.has(lease)) return 'lease-exists'
        if (space.leases.size >= LEASES_MAX) return 'leases-full'
        const serial = ++this.#lastSerial
        space.leases.set(lease, { serial, ttlSeconds, keys: new Set() })
        this.#granted.set(serial, { space: name, lease })
        return resultOf(space)
      }
      case 'revoke':
      case 'expire': {
        const lease = space.leases.get(change.lease)
        if (lease === undefined) return 'lease-not-found'
        if (change.type === 'expire' && change.serial !== lease.serial) return 'lease-not-found'
        const revision = space.revision + 1
        for (const key of [...lease.keys].sort(compareKeys)) space.append(deletionOf(key, revision))
        space.leases.delete(change.lease)
        this.#granted.delete(lease.serial)
        return resultOf(space)
      }
      case 'compact':
        if (change.revision <= space.compactRevision) return 'compacted'
        if (change.revision > space.revision) return 'future-revision'
        this.#compact(name, space, change.revision)
        return resultOf(space)
    }
  }

  /** Returns how large a space may be, including its history. */
  #roomOf(space: Space): number {
    let left = this.#limits.allBytesMax
    for (const other of this.#spaces.values()) if (other !== space) left -= other.bytes
    return Math.min(this.#limits.bytesMax, left)
  }

  #makeRoom(name: string, space: Space): void {
    const room = this.#roomOf(space)
    while (space.bytes > room && space.compactRevision < space.revision) {
      this.#compact(name, space, space.compactRevision + 1)
    }
  }

  #compact(name: string, space: Space, revision: number): void {
    this.#observer?.forgets(name, revision)
    space.compact(revision)
  }

  /** Skips revisions after a restore, so that clients that saw lost ones have to read anew. */
  skipTo(revision: number): void {
    for (const space of this.#spaces.values()) space.skipTo(Math.max(space.revision + 1, revision))
  }

  capture(): SpacesImage {
    const spaces = [...this.#spaces].map(([name, space]) => [name, space.capture()] as const)
    return { lastSerial: this.#lastSerial, spaces }
  }
}
