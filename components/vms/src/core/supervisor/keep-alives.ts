/**
 * The keep-alive between two machines that host the same VMs, without I/O. The node with the lower
 * id pings and the other responds, so that both notice a cut at the same moment.
 *
 * A late daemon must not wake the host processes of every guest, which would make it later still.
 * So the end of the quiet time is left for a probe of the other's kernel, whose answer counts too.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'

/** With more pings, a late one starts a probe less often, but each costs a wake-up. */
const PINGS_PER_QUIET = 1.5
/** The interval for a node that has not responded for this long. It may be of an older release. */
export const RETRY_MS = 1_000
/** The time at the end of the quiet time in which a probe must be answered. */
export const PROBE_WAIT_MS = 20

interface Partner {
  heardAt: MonotonicMs
  /** When this process noticed that a probe was due. If it was late itself, the wait ends later. */
  overdueAt?: MonotonicMs | undefined
  pingedAt: MonotonicMs
  isHeard: boolean
}

export class KeepAlives {
  readonly #self: NodeId
  readonly #quietMs: number
  readonly #partners = new Map<NodeId, Partner>()

  /** @param quietMs - the silence after which a node no longer counts as heard */
  constructor(self: NodeId, quietMs: number) {
    this.#self = self
    this.#quietMs = quietMs
  }

  isHeard(node: NodeId): boolean {
    return this.#partners.get(node)?.isHeard === true
  }

  /** Returns the last sign of life of a node that is heard. */
  heardAt(node: NodeId): MonotonicMs | undefined {
    return this.isHeard(node) ? this.#partners.get(node)?.heardAt : undefined
  }

  /** Returns the last sign of life of a node that is no longer heard. */
  silentSince(node: NodeId): MonotonicMs | undefined {
    return this.isHeard(node) ? undefined : this.#partners.get(node)?.heardAt
  }

  /** Replaces the nodes to watch. Returns true if one that was heard is gone. */
  setPartners(nodes: readonly NodeId[]): boolean {
    const wanted = new Set(nodes)
    wanted.delete(this.#self)
    let isChanged = false
    for (const [node, { isHeard }] of this.#partners) {
      if (wanted.delete(node)) continue
      this.#partners.delete(node)
      isChanged ||= isHeard
    }
    for (const node of wanted) {
      this.#partners.set(node, { heardAt: -Infinity, pingedAt: -Infinity, isHeard: false })
    }
    return isChanged
  }

  /** Reports a ping or a response. Returns true if the node was not heard until now. */
  heard(node: NodeId, now: MonotonicMs): boolean {
    const partner = this.#partners.get(node)
    if (partner === undefined) return false
    const { isHeard } = partner
    Object.assign(partner, { heardAt: now, overdueAt: undefined, isHeard: true })
    return !isHeard
  }

  /** Reports that a node's kernel has answered a probe. Only its daemon can make it heard again. */
  answered(node: NodeId, now: MonotonicMs): void {
    if (this.isHeard(node)) this.heard(node, now)
  }

  /** Returns when `tick` is due next, or infinity. */
  nextDeadline(): MonotonicMs {
    let at = Infinity
    for (const [node, partner] of this.#partners) {
      at = Math.min(at, this.#pingAt(node, partner), this.#quietAt(partner))
    }
    return at
  }

  /** Advances time. Returns the nodes to ping, and whether one is no longer heard. */
  tick(now: MonotonicMs): { readonly pings: readonly NodeId[]; readonly isChanged: boolean } {
    const pings: NodeId[] = []
    let isChanged = false
    for (const [node, partner] of this.#partners) {
      const isDue = now >= this.#quietAt(partner)
      if (isDue && partner.overdueAt !== undefined) {
        partner.isHeard = false
        isChanged = true
      } else if (isDue) partner.overdueAt = now
      if (now < this.#pingAt(node, partner)) continue
      partner.pingedAt = now
      pings.push(node)
    }
    return { pings, isChanged }
  }

  #quietAt({ isHeard, heardAt, overdueAt }: Partner): MonotonicMs {
    if (!isHeard) return Infinity
    if (overdueAt !== undefined) return overdueAt + PROBE_WAIT_MS
    return heardAt + this.#quietMs - PROBE_WAIT_MS
  }

  #pingAt(node: NodeId, { heardAt, pingedAt }: Partner): MonotonicMs {
    if (node < this.#self) return Infinity
    return pingedAt + (pingedAt < heardAt + RETRY_MS ? this.#quietMs / PINGS_PER_QUIET : RETRY_MS)
  }
}
