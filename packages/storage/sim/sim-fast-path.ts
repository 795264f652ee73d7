/**
 * A model of native/src/storage/delegation.cc. Its lanes are not ordered with the owner's
 * connections.
 */
import type { Account } from '../src/core/owner/delegation.ts'
import { type Change, type Query, regionsOf, type Reply } from '../src/core/messages.ts'
import { type DeputyOrder, SIZES } from './sim-machine.ts'

export type SimLane = (order: DeputyOrder, onReply: (reply: Reply) => void) => void

interface Host {
  now(): number
  answer(id: number, reply: Reply): void
  /** Asks the owner to recall the delegation. */
  stop(): void
}

interface Copy {
  readonly lane: SimLane
  readonly askedAt: number[]
  applied: number
  durable: number
}

export class SimFastPath {
  readonly #host: Host
  readonly #copies: readonly Copy[]
  readonly #changes: (Change & { type: 'write' })[] = []
  readonly #open = new Map<number, DeputyOrder>()
  #hasEnded = false

  constructor(host: Host, lanes: readonly SimLane[]) {
    this.#host = host
    this.#copies = lanes.map((lane) => ({ lane, askedAt: [], applied: 0, durable: 0 }))
  }

  begin(id: number, order: DeputyOrder): void {
    if (order.type === 'write') this.#changes.push(order)
    const sequence = this.#changes.length
    this.#open.set(id, order)
    for (const copy of this.#copies.slice(0, order.type === 'read' ? 1 : undefined)) {
      copy.askedAt.push(this.#host.now())
      copy.lane(order, (reply) => {
        if (this.#hasEnded) return
        copy.askedAt.shift()
        if (reply.type === 'fault') return this.#host.stop()
        const count = order.type === 'write' ? 'applied' : 'durable'
        if (order.type !== 'read') copy[count] = sequence
        if (order.type !== 'read' && this.#copies.some((one) => one[count] < sequence)) return
        if (this.#open.delete(id)) this.#host.answer(id, reply)
      })
    }
  }

  /**
   * @returns the account, and the requests that the owner must still answer. A write that is in the
   * account is returned as a flush.
   */
  recall(): { account: Account; open: (readonly [number, Query | { type: 'flush' }])[] } {
    this.#hasEnded = true
    const now = this.#host.now()
    const forgotten = Math.min(...this.#copies.map(({ durable }) => durable))
    const account = {
      changes: this.#changes.slice(forgotten),
      regions: this.#changes.flatMap((change) => regionsOf(change, SIZES.regionBytes)),
      copies: this.#copies.map(({ applied, durable, askedAt: [since = now] }) => ({
        applied: applied - forgotten,
        durable: durable - forgotten,
        waitedMs: now - since,
      })),
    }
    const open = [...this.#open].map(
      ([id, order]) => [id, order.type === 'read' ? order : { type: 'flush' as const }] as const,
    )
    return { account, open }
  }
}
