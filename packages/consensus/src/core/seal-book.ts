/**
 * The seals of the last day. No task lives that long, so no spec is sealed twice. Seals need no
 * approvals, so their daily limit is what bounds a requester's disk usage.
 */
import type { NodeId, UnixMs } from '@mycelium/interface'
import { DAY_MS, FOLLOWER_SHARES, GRACE_MS, SEALS_MAX } from '../constants.ts'
import { HASH, integer, list, struct, text, type Codec, type Hash } from '../wire.ts'
import { AHEAD_MS_MAX, type SealClaim, type Verdict } from './claim.ts'
import { isFinalAmong } from './finality.ts'
import { FOLLOWERS } from './quotas.ts'

export interface KeptSeal {
  readonly id: Hash
  readonly keptUntil: UnixMs
  readonly accounts: readonly string[]
}

export const KEPT_SEAL: Codec<KeptSeal> = struct<KeptSeal>({
  id: HASH,
  keptUntil: integer(),
  accounts: list(text(64), 2),
})

const accountsOf = (asker: NodeId, members: readonly NodeId[]): string[] =>
  members.includes(asker) ? [asker] : [asker, FOLLOWERS]

export class SealBook {
  readonly #seals = new Map<Hash, KeptSeal>()
  /** The seals of each account, oldest first. */
  readonly #queues = new Map<string, KeptSeal[]>()

  constructor(kept: readonly KeptSeal[]) {
    for (const seal of kept) this.#keep(seal)
  }

  get count(): number {
    return this.#seals.size
  }

  snapshot(): KeptSeal[] {
    return [...this.#seals.values()]
  }

  /**
   * Judges a seal. Those of one height are judged independently, so an account may overrun by a
   * batch.
   */
  judge({ id, spec }: SealClaim, members: readonly NodeId[], time: UnixMs): Verdict {
    if (spec.expiresAt + GRACE_MS < time) return 'expired'
    if (this.#seals.has(id) || !isFinalAmong(members, spec)) return 'superseded'
    for (const account of accountsOf(spec.asker, members)) {
      const max = SEALS_MAX * (account === FOLLOWERS ? FOLLOWER_SHARES : 1)
      if ((this.#queues.get(account)?.at(-max)?.keptUntil ?? -1) >= time) return 'busy'
    }
    return spec.expiresAt > time + AHEAD_MS_MAX ? 'later' : 'now'
  }

  add({ id, spec }: SealClaim, members: readonly NodeId[], time: UnixMs): void {
    this.#keep({ id, keptUntil: time + DAY_MS, accounts: accountsOf(spec.asker, members) })
  }

  forget(time: UnixMs): void {
    for (const [account, queue] of this.#queues) {
      const first = queue.findIndex(({ keptUntil }) => keptUntil >= time)
      for (const { id } of queue.splice(0, first < 0 ? Infinity : first)) this.#seals.delete(id)
      if (first < 0) this.#queues.delete(account)
    }
  }

  #keep(seal: KeptSeal): void {
    this.#seals.set(seal.id, seal)
    for (const account of seal.accounts) {
      const queue = this.#queues.get(account) ?? []
      queue.push(seal)
      this.#queues.set(account, queue)
    }
  }
}
