import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import {
  type EpochName,
  formatName,
  sameName,
  sameVersion,
  type Version,
} from '../src/core/epoch.ts'

/** The true content of a checkpoint: the memory, and the number sent as its attachment. */
export interface SealedImage {
  readonly version: Version
  readonly image: Uint8Array
  readonly state: number
}

/** The checker's private record of one standby. */
export interface StandbyRecord {
  readonly id: NodeId
  /** Every checkpoint that this process has ever held. */
  readonly held: Set<string>
  lastAcknowledged: Version | undefined
  fencing: bigint
}

export interface AcknowledgingLink {
  readonly standby: { readonly record: StandbyRecord; readonly applied: Version | undefined }
  readonly end: { readonly isWell: boolean }
}

/** Knows the image of every sealed checkpoint, and throws if a standby holds a different one. */
export class InvariantChecker {
  readonly #sealed = new Map<string, SealedImage>()

  sealed(sealed: SealedImage): void {
    const name = formatName(sealed.version.name)
    assert.ok(!this.#sealed.has(name), `${name} was sealed twice`)
    this.#sealed.set(name, sealed)
  }

  newRecord(id: NodeId): StandbyRecord {
    return { id, held: new Set(), lastAcknowledged: undefined, fencing: 0n }
  }

  /** Checks that a standby really holds the checkpoint that it claims. */
  holds(record: StandbyRecord, applied: Version, image: Uint8Array, state: number): void {
    const name = formatName(applied.name)
    const sealed = this.#sealed.get(name)
    assert.ok(sealed !== undefined, `${record.id} holds ${name}, which nobody sealed`)
    assert.ok(sameVersion(sealed.version, applied), `${record.id}: another root of ${name}`)
    assert.deepEqual(image, sealed.image, `the image of ${name} at ${record.id}`)
    assert.equal(state, sealed.state, `the attachment of ${name} at ${record.id}`)
    record.held.add(name)
  }

  /** Checks that a standby never goes back to an older fencing epoch. */
  serves(record: StandbyRecord, fencing: bigint): void {
    assert.ok(fencing >= record.fencing, `${record.id} serves ${fencing} after ${record.fencing}`)
    record.fencing = fencing
  }

  /**
   * Checks that an acknowledging standby held the checkpoint, and still does if it is connected.
   */
  acknowledged(name: EpochName, link: AcknowledgingLink | undefined): void {
    const text = formatName(name)
    assert.ok(link !== undefined, `${text} counts as held by a standby that is not attached`)
    const { standby, end } = link
    const { id, held } = standby.record
    assert.ok(held.has(text), `${text} counts as held by ${id}, which never held it`)
    if (!end.isWell) return
    const { applied } = standby
    assert.ok(applied !== undefined && sameName(applied.name, name), `${id} lost ${text}`)
  }

  /** Checks that a fault-free session sees no refusals except fencing and `onApplied` errors. */
  refused(code: string | undefined, { isHonest }: { readonly isHonest: boolean }): void {
    const isExpected = code === 'ERR_RAM_FENCED' || code === 'ERR_RAM_REJECTED'
    assert.ok(isExpected || !isHonest, `${code} over a session without faults`)
  }

  promoted(record: StandbyRecord, applied: Version, image: Uint8Array, state: number): void {
    this.holds(record, applied, image, state)
    const { lastAcknowledged: last } = record
    if (last === undefined) return
    const isOlder =
      applied.name.fencing < last.name.fencing ||
      (applied.name.fencing === last.name.fencing && applied.name.counter < last.name.counter)
    assert.ok(!isOlder, `${record.id}: ${formatName(applied.name)} < ${formatName(last.name)}`)
  }
}
