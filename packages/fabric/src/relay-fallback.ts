import type { Clock, Logger, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { isRelayedAddress } from './addresses.ts'
import { DIAL_TIMEOUT_MS } from './constants.ts'
import { Deadline } from './deadline.ts'

/** The head start of direct addresses. Those of another LAN often drop packets silently. */
const DIRECT_HEAD_START_MS = 2_000
/** The first and the longest pause between direct dials of a peer that is reached by a relay. */
const UPGRADE_MS_MIN = 5_000
const UPGRADE_MS_MAX = 120_000

type Dial = (peer: NodeId, addresses: readonly string[], signal: AbortSignal) => Promise<unknown>

export interface RelayFallbackDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly addressesOf: (peer: NodeId) => readonly string[]
  readonly dialDirect: Dial
  /** It may run at the same time as `dialDirect`. */
  readonly dialRelayed: Dial
}

/** Uses relays for peers as long as they cannot be reached directly. */
export class RelayFallback {
  readonly #deps: RelayFallbackDeps
  readonly #upgrades = new Map<NodeId, AbortController>()

  constructor(deps: RelayFallbackDeps) {
    this.#deps = deps
  }

  /** Connects in either way. If both fail, it rejects with the error of the direct addresses. */
  async dial(peer: NodeId, addresses: readonly string[], signal: AbortSignal): Promise<void> {
    const { clock, dialDirect, dialRelayed } = this.#deps
    const relayed = addresses.filter(isRelayedAddress)
    const direct = addresses.filter((one) => !isRelayedAddress(one))
    if (relayed.length === 0) return void (await dialDirect(peer, direct, signal))
    if (direct.length === 0) return void (await dialRelayed(peer, relayed, signal))
    const [ended, directFailed] = [new AbortController(), new AbortController()]
    const wanted = AbortSignal.any([signal, ended.signal])
    const first = dialDirect(peer, direct, wanted)
    first.catch(() => directFailed.abort())
    const second = pause(
      DIRECT_HEAD_START_MS,
      AbortSignal.any([wanted, directFailed.signal]),
      clock,
    )
    try {
      await Promise.any([first, second.then(() => dialRelayed(peer, relayed, wanted))])
    } catch {
      await first
    } finally {
      ended.abort(new Error('the peer is connected'))
    }
  }

  /** Notes whether the peer's present connection is relayed. It is not if there is none. */
  changed(peer: NodeId, isRelayed: boolean): void {
    if (isRelayed === this.#upgrades.has(peer)) return
    this.#upgrades.get(peer)?.abort(new Error('the peer is no longer relayed'))
    this.#upgrades.delete(peer)
    if (!isRelayed) return
    const ended = new AbortController()
    this.#upgrades.set(peer, ended)
    void this.#upgrade(peer, ended.signal)
  }

  async #dialOnce(peer: NodeId, addresses: readonly string[], signal: AbortSignal): Promise<void> {
    using deadline = new Deadline(this.#deps.clock, DIAL_TIMEOUT_MS)
    await this.#deps.dialDirect(peer, addresses, AbortSignal.any([signal, deadline.signal]))
  }

  /** Never rejects. */
  async #upgrade(peer: NodeId, signal: AbortSignal): Promise<void> {
    const { clock, logger, addressesOf } = this.#deps
    for (let turn = 0; ; turn++) {
      await pause(Math.min(UPGRADE_MS_MIN * 2 ** turn, UPGRADE_MS_MAX), signal, clock)
      if (signal.aborted) return
      const direct = addressesOf(peer).filter((one) => !isRelayedAddress(one))
      if (direct.length === 0) continue
      // The first addresses may use up the time, so each turn begins with another.
      const rotated = [...direct.splice(turn % direct.length), ...direct]
      await this.#dialOnce(peer, rotated, signal).catch((error: unknown) =>
        logger.log('debug', 'peer stays relayed', { peer, error: String(error) }),
      )
    }
  }
}
