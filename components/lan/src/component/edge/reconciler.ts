import { type NodeContext, ReconcileLoop, type SharedState } from '@mycelium/component'
import { EDGE_PORTS, type EdgePath } from '@mycelium/gateway'
import type { NodeLinks } from '@mycelium/rhizomorph/component'
import { isPublicAddress } from '../../core/links.ts'
import { linksTo } from '../lan/link.ts'
import type { VmsView } from '../vms-view.ts'
import { EDGE_KEY } from './commands.ts'
import { PortProbe } from './port-probe.ts'
import { cacheEdge, type EdgeRecord, type EdgeStore, readCachedEdge } from './store.ts'
import { Uplink } from './uplink.ts'
import { RELAY_PORTS } from './wire.ts'

const RETRY_MS = 1_000

export type ReconcilerDeps = NodeContext &
  NodeLinks &
  SharedState & { readonly vms: Pick<VmsView, 'own'> }

/** Makes this node's fabric, links and gateway use the network's edge. */
export class Reconciler implements AsyncDisposable {
  readonly #deps: ReconcilerDeps
  readonly #store: EdgeStore
  readonly #stopped = new AbortController()
  readonly #ends = new AsyncDisposableStack()
  #path: EdgePath | undefined
  readonly probe: PortProbe = new PortProbe()
  record: EdgeRecord | undefined
  uplink: Uplink | undefined

  constructor(deps: ReconcilerDeps, store: EdgeStore) {
    this.#deps = deps
    this.#store = store
  }

  async start(): Promise<void> {
    const { clock, folder, vms } = this.#deps
    const { signal } = this.#stopped
    this.#ends.defer(
      vms.own.whenOpen(({ edge }) => {
        this.#path = edge
        this.uplink?.serve(edge)
      }),
    )
    await this.#use(await readCachedEdge(folder))
    let cached = this.record
    const init = { name: 'edge', signal, intervalMs: Infinity, retryMs: RETRY_MS } as const
    const loop = new ReconcileLoop(this.#deps, { ...init, failureLevel: 'debug' })
    this.#ends.use(this.#store.follow({ key: EDGE_KEY }, () => loop.wake()))
    // Only a read shows that the record was removed while this node was off.
    const running = loop.run(async () => {
      const { value } = (await this.#store.read(EDGE_KEY, { signal })) ?? {}
      await this.#use(value)
      if (value?.node !== cached?.node) await cacheEdge(folder, value)
      cached = value
    })
    this.#ends.defer(() => running)
    const probing = this.probe.run(clock, () => this.#probedPort(), signal)
    this.#ends.defer(() => probing)
  }

  /** The relays stay in use, because the components that stop later need their peers. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#ends.disposeAsync()
    await this.uplink?.[Symbol.asyncDispose]()
  }

  /** A machine with a public address does not probe: a gateway may count it as part of its LAN. */
  #probedPort(): { host: string; port: number } | undefined {
    const [{ record, uplink }, port] = [this, EDGE_PORTS.https]
    if (record === undefined || !uplink?.status?.served.includes(port)) return undefined
    const isPublic = linksTo('own').some(({ address }) => isPublicAddress(address))
    return isPublic ? undefined : { host: record.address, port }
  }

  async #use(record: EdgeRecord | undefined): Promise<void> {
    if (record?.node === this.record?.node) return
    const { fabric, links } = this.#deps
    await this.uplink?.[Symbol.asyncDispose]()
    const point = record && { node: record.node, host: record.address, port: RELAY_PORTS.links }
    const addresses = [`/ip4/${point?.host}/tcp/${RELAY_PORTS.fabric}`]
    fabric.useOutsideRelay?.(point && { peer: point.node, addresses })
    links.useOutsideRelay?.(point)
    this.record = record
    this.uplink = point && new Uplink(this.#deps, point)
    if (this.#path === undefined) return
    if (this.uplink) this.uplink.serve(this.#path)
    else this.#path.isEnabled = false
  }
}
