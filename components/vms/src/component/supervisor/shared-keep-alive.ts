import { PeerMessage, type PeerRequestDeps } from '@mycelium/component/peers'
import type { NodeContext } from '@mycelium/component'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { NodeLinks } from '@mycelium/rhizomorph/component'
import { KeepAlives, PROBE_WAIT_MS } from '../../core/supervisor/keep-alives.ts'
import { QUIET_MS } from '../../host-protocol/channel-times.ts'

const KINDS = ['ping', 'pong'] as const
type Kind = (typeof KINDS)[number]

export const KEEP_ALIVES = new PeerMessage<Kind>({
  name: 'vm-keep-alive',
  summary: 'ask whether the machine is still there',
  callers: 'members',
  message: {
    encode: (kind: Kind) => Uint8Array.of(KINDS.indexOf(kind)),
    decode: ([code = -1]: Uint8Array) => KINDS[code],
  },
})

export interface SharedKeepAliveDeps extends PeerRequestDeps, Pick<NodeContext, 'clock'> {
  readonly links: Pick<NodeLinks['links'], 'watchMachine'>
  /** Called when a node has begun or ceased to be heard. */
  readonly changed: () => void
}

/**
 * One keep-alive with each machine that hosts a VM of this one, in place of one for each channel of
 * each host process. This is the I/O shell around {@link KeepAlives}.
 */
export class SharedKeepAlive {
  readonly #deps: SharedKeepAliveDeps
  readonly #signal: AbortSignal
  readonly #core: KeepAlives
  /** Each ends the probes of one partner. */
  readonly #probed = new Map<NodeId, AbortController>()
  #cancelTimer: (() => void) | undefined

  constructor(deps: SharedKeepAliveDeps, signal: AbortSignal) {
    this.#deps = deps
    this.#signal = signal
    this.#core = new KeepAlives(deps.membership.node, QUIET_MS)
    KEEP_ALIVES.listen(deps, (kind, from) => this.#received(kind, from), { signal })
    signal.addEventListener('abort', () => this.setPartners([]), { once: true })
  }

  /** Returns true if the node's daemon or kernel was heard within {@link QUIET_MS}. */
  isHeard(node: NodeId): boolean {
    return this.#core.isHeard(node)
  }

  /** Returns the last sign of life of a node that is no longer heard. */
  silentSince(node: NodeId): MonotonicMs | undefined {
    return this.#core.silentSince(node)
  }

  /** Sets the nodes to watch. The list may repeat nodes, and contain this one. */
  setPartners(nodes: readonly NodeId[]): void {
    const { node: self } = this.#deps.membership
    const partners = new Set(this.#signal.aborted ? [] : nodes.filter((node) => node !== self))
    for (const [node, ended] of this.#probed) {
      if (!partners.has(node) && this.#probed.delete(node)) ended.abort()
    }
    for (const node of partners) if (!this.#probed.has(node)) this.#probeWhenOverdue(node)
    this.#settle(this.#core.setPartners([...partners]))
  }

  #probeWhenOverdue(node: NodeId): void {
    const { clock, links } = this.#deps
    const ended = new AbortController()
    this.#probed.set(node, ended)
    const init = {
      quietMs: QUIET_MS - PROBE_WAIT_MS,
      probes: 1,
      // The host processes probe a machine that is not heard.
      heardAt: () => this.#core.heardAt(node) ?? clock.now(),
      answered: () => {
        this.#core.answered(node, clock.now())
        this.#settle(false)
      },
      signal: ended.signal,
    }
    links.watchMachine(node, init, () => {})
  }

  #received(kind: Kind, from: NodeId): void {
    if (kind === 'ping') KEEP_ALIVES.send(this.#deps, 'pong', [from])
    this.#settle(this.#core.heard(from, this.#deps.clock.now()))
  }

  #tick(): void {
    const { pings, isChanged } = this.#core.tick(this.#deps.clock.now())
    if (pings.length > 0) KEEP_ALIVES.send(this.#deps, 'ping', pings)
    this.#settle(isChanged)
  }

  #settle(isChanged: boolean): void {
    const { clock, changed } = this.#deps
    const at = this.#core.nextDeadline()
    this.#cancelTimer?.()
    // The tick follows a turn of I/O, so that it knows what arrived while this process was busy.
    const tick = (): void => void setImmediate(() => this.#tick())
    this.#cancelTimer = at === Infinity ? undefined : clock.schedule(Math.max(at, 0), tick)
    if (isChanged) changed()
  }
}
