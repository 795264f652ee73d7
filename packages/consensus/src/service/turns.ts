/**
 * Lets the proposers take turns. Of the changes to one state only one is decided, so the fastest
 * proposer would win every time. A member that has lost therefore claims a turn, and each member
 * delays its approval of the others' changes. A Byzantine member needs those approvals too.
 */
import type { Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { unlessRefused } from '../core/signed.ts'
import type { OneWayTransport } from '../verifier-types.ts'
import { decode, encode, integer } from '../wire.ts'

/** The first byte of a claim. No CBOR starts with it, so the log can share the transport. */
const CLAIM_MARK = 0xfd
/** A claim is the height that its sender has applied. */
const CLAIM = integer()
const CLAIM_BYTES_MAX = 9
/** For this many turns' time, a member that has let its turn pass gets no other. */
const PENALTY_TURNS = 10

export interface TurnsDeps {
  readonly clock: Clock
  readonly transport: OneWayTransport
  readonly signal: AbortSignal
}

export class Turns {
  readonly #deps: TurnsDeps
  readonly #turnMs: number
  /** The height of each member's latest claim. A later change of that member ends the claim. */
  readonly #claimedAt = new Map<NodeId, number>()
  /** The height of each member's latest change. */
  readonly #servedAt = new Map<NodeId, number>()
  readonly #ignoredUntil = new Map<NodeId, MonotonicMs>()

  constructor(deps: TurnsDeps, turnMs: number) {
    const { transport, signal } = deps
    this.#deps = deps
    this.#turnMs = turnMs
    transport.addEventListener(
      'message',
      ({ detail }) => this.#receive(detail.from, detail.message),
      { signal },
    )
    transport.addEventListener('peer:down', ({ detail }) => this.#claimedAt.delete(detail.peer), {
      signal,
    })
  }

  /** Claims a turn for this member, which has applied `height`. */
  claim(height: number): void {
    const { transport } = this.#deps
    this.#claimedAt.set(transport.self, height)
    const message = Uint8Array.of(CLAIM_MARK, ...encode(CLAIM, height))
    for (const peer of transport.peers()) transport.send(peer, message)
  }

  /** Records that a member's change was decided. */
  served(proposer: NodeId, height: number): void {
    this.#servedAt.set(proposer, height)
  }

  /** Waits for one turn's time if another member claims a turn and was served longer ago. */
  async wait(proposer: NodeId, signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps
    const servedAt = (node: NodeId): number => this.#servedAt.get(node) ?? 0
    const [first] = [...this.#claimedAt]
      .filter(([node, height]) => height >= servedAt(node))
      .map(([node]) => node)
      .filter((node) => clock.now() >= (this.#ignoredUntil.get(node) ?? -Infinity))
      .concat(proposer)
      .sort((one, other) => servedAt(one) - servedAt(other) || (one < other ? -1 : 1))
    if (first === undefined || first === proposer) return
    await pause(this.#turnMs, signal, clock)
    if (signal.aborted) return
    this.#claimedAt.delete(first)
    this.#ignoredUntil.set(first, clock.now() + PENALTY_TURNS * this.#turnMs)
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    if (bytes[0] !== CLAIM_MARK) return
    const height = unlessRefused(() => decode(CLAIM, bytes.subarray(1), CLAIM_BYTES_MAX))
    if (height !== undefined) this.#claimedAt.set(from, height)
  }
}
