/** Keeps the listener open and its certificates valid, on full nodes while the page is on. */
import { hostname, networkInterfaces } from 'node:os'
import { type Finding, isFullNode, NotReadyError, ReconcileLoop } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { PAGE_KEY } from '../constants.ts'
import { Certificates, SHARED } from './certificates.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'
import { Listener } from './listener.ts'
import type { PageStore } from './store.ts'

const POLL_INTERVAL_MS = 1_000

export class Reconciler implements AsyncDisposable {
  readonly loop: ReconcileLoop
  /** The reason for which this node should listen but does not, if any. */
  faults: readonly Finding[] = []
  /** The URLs of the page on this machine's own addresses, while they work. */
  urls: string[] = []
  readonly #context: Context
  readonly #store: PageStore
  readonly #port: number
  readonly #certificates: Certificates
  readonly #stopped = new AbortController()
  readonly #ends = new AsyncDisposableStack()
  #listener: Listener | undefined

  constructor(context: Context, store: PageStore, port: number) {
    this.#context = context
    this.#store = store
    this.#port = port
    this.#certificates = new Certificates(context, store)
    this.loop = new ReconcileLoop(context, {
      name: 'page',
      intervalMs: POLL_INTERVAL_MS,
      failureLevel: 'debug',
      signal: this.#stopped.signal,
    })
  }

  /** True if a node holds the shared address, and has a certificate for it. */
  get isShared(): boolean {
    const { holder } = this.#context.networkAddress.current()
    return holder !== undefined && this.#certificates.stored(SHARED) !== undefined
  }

  start(): void {
    this.#ends.defer(() => this.#close())
    this.#ends.use(this.#store.follow({ key: PAGE_KEY }, () => this.loop.wake()))
    const running = this.loop.run(() => this.#reconcile())
    this.#ends.defer(() => running)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new NotReadyError('the node is stopping'))
    await this.#ends.disposeAsync()
  }

  async #reconcile(): Promise<void> {
    const { access, membership, networkAddress } = this.#context
    const isDue = this.#store.values.length > 0 && isFullNode(this.#context)
    if (!isDue || access.authority.certificate === undefined) return await this.#close()
    const listener = (this.#listener ??= new Listener(this.#context, this.#certificates))
    if (listener.port === undefined) this.faults = await this.#listen(listener)
    const addresses = inInterfaceOrder(access.addressesAt(listener.port ?? 0))
    const isUsable = listener.port !== undefined && this.#certificates.stored(membership.node)
    this.urls = isUsable ? addresses.map((address) => `https://${address}`) : []

    const options = { signal: this.#stopped.signal }
    const hosts = addresses.map((address) => address.replace(/:\d+$/, ''))
    const ownName = `${hostname().toLowerCase().replace(/\..*/, '')}.local`
    await this.#certificates.ensure(
      membership.node,
      { required: [ownName, ...hosts.slice(0, 1)], optional: [...hosts.slice(1), '127.0.0.1'] },
      options,
    )
    // Only the holder issues it, so that nodes with different clocks do not replace it in turns.
    const { address, name, holder } = networkAddress.current()
    if (address !== undefined && holder === membership.node)
      await this.#certificates.ensure(SHARED, { required: [address, name], optional: [] }, options)
  }

  async #listen(listener: Listener): Promise<Finding[]> {
    try {
      await listener.listen(this.#port)
      return []
    } catch (error) {
      return [FINDINGS['page-port']({ error: messageOf(error) })]
    }
  }

  async #close(): Promise<void> {
    const listener = this.#listener
    this.#listener = undefined
    this.faults = []
    this.urls = []
    await listener?.[Symbol.asyncDispose]()
  }
}

/** Sorts `HOST:PORT`s as the kernel lists them: those of hardware before bridges and tunnels. */
function inInterfaceOrder(addresses: readonly string[]): string[] {
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? [])
  const known = own.flatMap(({ address }) =>
    addresses.filter((one) => one.startsWith(`${address}:`)),
  )
  return [...new Set([...known, ...addresses])]
}
