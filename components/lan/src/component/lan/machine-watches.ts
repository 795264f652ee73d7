import type { NodeId } from '@mycelium/interface'
import type { NodeLinks } from '@mycelium/rhizomorph/component'

/**
 * Five probes a second find a dead holder after 160 to 360 ms, before its guest runs elsewhere. A
 * false alarm only moves the address.
 */
const TIMES = { quietMs: 200, probes: 4 } as const

type Listener = (isDown: boolean) => void

/** Watches the machines of other gateways, each once however many virtual IPs it holds. */
export class MachineWatches {
  readonly #links: Pick<NodeLinks['links'], 'watchMachine'>
  readonly #watches = new Map<NodeId, { listeners: Set<Listener>; ended: AbortController }>()

  constructor(links: Pick<NodeLinks['links'], 'watchMachine'>) {
    this.#links = links
  }

  /**
   * Reports changes from now on. A machine that is down already is not reported, so two gateways
   * that have lost only each other do not take an address back and forth.
   */
  watch(node: NodeId, changed: Listener): Disposable {
    const known = this.#watches.get(node)
    const watch = known ?? { listeners: new Set<Listener>(), ended: new AbortController() }
    const { listeners, ended } = watch
    listeners.add(changed)
    this.#watches.set(node, watch)
    if (known === undefined) {
      this.#links.watchMachine(node, { ...TIMES, signal: ended.signal }, (isDown) => {
        for (const listener of listeners) listener(isDown)
      })
    }
    return {
      [Symbol.dispose]: () => {
        if (!listeners.delete(changed) || listeners.size > 0) return
        ended.abort()
        this.#watches.delete(node)
      },
    }
  }
}
