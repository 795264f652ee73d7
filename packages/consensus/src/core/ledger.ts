/** The replicated state machine: the bounded state that every node derives from decided heights. */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { ENTRY_BYTES_MAX, KEY_CHARS_MAX, KEYS_MAX, MEMBER_CHANGES_MAX } from '../constants.ts'
import {
  decode,
  encode,
  HASH,
  integer,
  list,
  pair,
  struct,
  text,
  type Codec,
  type Hash,
} from '../wire.ts'
import { certificateOf, type Decided, type Leaf } from './batch.ts'
import {
  DECISION_CERTIFICATE,
  type DecisionCertificate,
  type Header,
  type Roster,
} from './certificate.ts'
import { proveEntry, type Item, type Verdict } from './claim.ts'
import type { ChangeEntry } from './entry.ts'
import { proveLineage, rosterAfter, type LogGenesis } from './lineage.ts'
import { decodeMemberChange, quorumOf, seatsAfter, type Seat } from './members.ts'
import { KEPT_SEAL, SealBook, type KeptSeal } from './seal-book.ts'
import { demand, hashOf, kind } from './signed.ts'
import { TRUST_STATE, TrustBook, type TrustState } from './trust-book.ts'
import { STANDING, type Standing } from './trust.ts'

interface Snapshot {
  readonly height: number
  readonly time: UnixMs
  readonly value: Hash
  readonly state: Hash
  readonly changes: readonly DecisionCertificate[]
  readonly horizon: number
  readonly keys: readonly (readonly [string, number])[]
  readonly seals: readonly KeptSeal[]
  readonly trust: TrustState
}

export const SNAPSHOT: Codec<Snapshot> = struct<Snapshot>({
  height: integer(),
  time: integer(),
  value: HASH,
  state: HASH,
  changes: list(DECISION_CERTIFICATE, MEMBER_CHANGES_MAX),
  horizon: integer(),
  keys: list(pair(text(KEY_CHARS_MAX), integer()), KEYS_MAX),
  seals: list(KEPT_SEAL, Infinity),
  trust: TRUST_STATE,
})

/** A state's hash chains the previous hash with the changes that one height made. */
const STATE = kind(
  'state',
  struct<{ before: Hash; counts: readonly number[]; changed: readonly Standing[] }>({
    before: HASH,
    counts: list(integer(), Infinity),
    changed: list(STANDING, Infinity),
  }),
)

export class Ledger {
  /** The last applied height, followed by its time and its value. */
  height: number
  time: UnixMs
  value: Hash
  roster: Roster
  /** The seats for the next height. */
  seats: readonly Seat[] = []
  members: readonly NodeId[] = []
  readonly changes: DecisionCertificate[] = []
  readonly trust: TrustBook
  readonly #crypto: Crypto
  #state: Hash
  /** The last height of each key, oldest first. `horizon` is the newest forgotten height. */
  readonly #keys: Map<string, number>
  #horizon: number
  readonly #seals: SealBook

  /** @param snapshot - the result of `snapshot()` for the same log */
  constructor(crypto: Crypto, genesis: LogGenesis, snapshot?: Uint8Array) {
    const kept = snapshot && decode(SNAPSHOT, snapshot, Infinity)
    this.#crypto = crypto
    this.roster = proveLineage(crypto, { genesis, changes: [] })
    this.#seat(kept?.changes ?? [])
    this.height = kept?.height ?? 0
    // Not `foundedAt`, which is only one node's claim, because time never goes back.
    this.time = kept?.time ?? 0
    this.value = kept?.value ?? this.roster.log
    this.#state = kept?.state ?? this.roster.log
    this.#horizon = kept?.horizon ?? 0
    this.#keys = new Map(kept?.keys)
    this.#seals = new SealBook(kept?.seals ?? [])
    this.trust = new TrustBook(genesis, kept?.trust)
  }

  get quorum(): number {
    return quorumOf(this.seats.length)
  }

  snapshot(): Uint8Array {
    const { height, time, value, changes } = this
    return encode(SNAPSHOT, {
      height,
      time,
      value,
      changes,
      state: this.#state,
      horizon: this.#horizon,
      keys: [...this.#keys],
      seals: this.#seals.snapshot(),
      trust: this.trust.snapshot(),
    })
  }

  /** Returns the time that a height would have by this clock. */
  timeAt(unixMs: UnixMs): UnixMs {
    return Math.max(this.time, Math.floor(unixMs))
  }

  nextHeader(time: UnixMs): Omit<Header, 'entries'> {
    return {
      height: this.height + 1,
      epoch: this.changes.length,
      time,
      previous: this.value,
      state: this.#state,
    }
  }

  isNext({ height, epoch, previous, state }: Header): boolean {
    const isInPlace = height === this.height + 1 && epoch === this.changes.length
    return isInPlace && previous === this.value && state === this.#state
  }

  /**
   * Runs the expensive checks on an entry. Their result holds until `judge` drops it.
   *
   * @throws {UnprovenError | MalformedError}
   */
  prove(leaf: Leaf): Item {
    const { entry, sizeBytes } = leaf
    demand(
      sizeBytes <= ENTRY_BYTES_MAX,
      `an entry has at most ${ENTRY_BYTES_MAX} bytes, not ${sizeBytes}`,
    )
    if (entry.type === 'change') this.#proveMemberChange(entry)
    return proveEntry(this.#crypto, this.roster, this.height + 1, leaf)
  }

  /** Returns whether an entry would take effect at the next height, if that had this time. */
  judge({ claim }: Item, time: UnixMs): Verdict {
    switch (claim.type) {
      case 'change':
        if (this.#isSuperseded(claim)) return 'superseded'
        if (claim.expiresAt < time) return 'expired'
        return claim.after > this.height ? 'later' : 'now'
      case 'seal':
        return this.#seals.judge(claim, this.members, time)
      case 'conduct':
        return this.trust.judge(claim, this.members, { height: this.height + 1, time })
    }
  }

  apply(decided: Decided, items: readonly Item[]): void {
    const { header, value } = decided.batch
    const { height, time } = header
    this.#seals.forget(time)
    this.trust.beginHeight(this.members, header)
    items.forEach(({ claim }, index) => {
      if (claim.type === 'conduct')
        return this.trust.apply(claim, this.members, { height, time, index })
      if (claim.type === 'seal') return this.#seals.add(claim, this.members, time)
      this.#keys.delete(claim.key)
      this.#keys.set(claim.key, height)
      const change = decodeMemberChange(claim)
      if (change === undefined) return
      this.trust.changeMembers(change, this.members, { height, time, index })
      this.#seat([certificateOf(decided, index)])
    })
    this.#forgetKeys()
    const counts = [this.seats.length, this.#keys.size, this.#horizon, this.#seals.count]
    const changed = this.trust.changed
    this.#state = hashOf(this.#crypto, STATE, { before: this.#state, counts, changed })
    this.height = height
    this.time = time
    this.value = value
  }

  #isSuperseded({ key, after }: ChangeEntry): boolean {
    return after < (this.#keys.get(key) ?? this.#horizon)
  }

  #proveMemberChange(entry: ChangeEntry): void {
    const change = decodeMemberChange(entry)
    if (change === undefined || this.#isSuperseded(entry)) return
    demand(entry.after <= this.height, 'the members that it changes are not known yet')
    demand(
      this.changes.length < MEMBER_CHANGES_MAX,
      `members change at most ${MEMBER_CHANGES_MAX} times: found a new log on the last state`,
    )
    seatsAfter(this.#crypto, this.seats, change)
  }

  #seat(changes: readonly DecisionCertificate[]): void {
    for (const change of changes) this.roster = rosterAfter(this.#crypto, this.roster, change)
    this.changes.push(...changes)
    this.seats = this.roster.epochs.at(-1)?.seats ?? []
    this.members = this.seats.map(({ signer }) => signer)
  }

  #forgetKeys(): void {
    if (this.#keys.size <= KEYS_MAX) return
    for (const [key, height] of this.#keys) {
      this.#keys.delete(key)
      this.#horizon = height
      if (this.#keys.size === KEYS_MAX) return
    }
  }
}
