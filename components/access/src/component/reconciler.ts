/** Keeps the listener open on full nodes while the network has people or keys. */
import {
  ADDRESSES_HEADER,
  ADDRESSES_MAX,
  type Authenticate,
  type Finding,
  isFullNode,
  isReachable,
  type KnownOffer,
  NotReadyError,
  type Offer,
  ReconcileLoop,
  STALE_HEADER,
} from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { isEmpty } from '../core/accounts.ts'
import { announcedAddresses } from '../core/addresses.ts'
import type { KeyAuthenticator } from './authentication.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'
import { listen, type Listener } from './listener.ts'
import { certifyServer } from './network-ca.ts'
import { CA_SECRET } from './secret.ts'
import type { AccessContext } from './services.ts'
import type { CaRecord } from './store.ts'

const SERVICE = 'mycelium-access'
const POLL_INTERVAL_MS = 1_000
/** How long a new token waits for the addresses of all reachable full nodes. */
const ADDRESSES_MS_MAX = 5_000

interface ReconcilerDeps extends Context, AccessContext {
  readonly keys: KeyAuthenticator
}

export class Reconciler implements AsyncDisposable {
  readonly #context: ReconcilerDeps
  readonly #port: number
  readonly #stopped = new AbortController()
  readonly #ends = new AsyncDisposableStack()
  readonly #loop: ReconcileLoop
  #open: { readonly listener: Listener; readonly ca: string } | undefined
  /** The reason for which this node should listen but does not, if any. */
  faults: readonly Finding[] = []

  constructor(context: ReconcilerDeps, port: number) {
    this.#context = context
    this.#port = port
    const { signal } = this.#stopped
    this.#loop = new ReconcileLoop(context, {
      name: 'access',
      intervalMs: POLL_INTERVAL_MS,
      failureLevel: 'debug',
      signal,
    })
  }

  start(): void {
    for (const mirror of this.#context.store.follow(() => this.#loop.wake())) this.#ends.use(mirror)
    const running = this.#loop.run(() => this.#reconcile())
    this.#ends.defer(() => running)
  }

  get offers(): readonly Offer[] {
    return this.#open ? [{ service: SERVICE, details: { addresses: this.#ownAddresses() } }] : []
  }

  /** Returns the addresses for a token. Rejects with `ERR_NODE_NOT_READY` if no node listens. */
  async untilListening(options: AbortOptions): Promise<string[]> {
    const { membership, directory } = this.#context
    const allListen = (): boolean =>
      (membership.status().network?.authorities ?? []).every((node) =>
        node === membership.node
          ? this.#open !== undefined || this.faults.length > 0
          : !isReachable(this.#context, node) ||
            directory.offersOf(SERVICE).some((offer) => offer.node === node),
      )
    await this.#loop.until(allListen, { ...options, withinMs: ADDRESSES_MS_MAX })
    const addresses = [...this.#ownAddresses(), ...this.#otherAddresses()].slice(0, ADDRESSES_MAX)
    if (addresses.length > 0) return addresses
    const [{ message, fix } = { message: 'no full node listens yet', fix: 'try again' }] =
      this.faults
    throw new NotReadyError(message, { fix })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new NotReadyError('the node is stopping'))
    await this.#ends.disposeAsync()
    await this.#close()
  }

  async #reconcile(): Promise<void> {
    const context = this.#context
    const [stored] = isFullNode(context) ? context.store.ca.values : []
    const isDue = stored && CA_SECRET.isHeld(context, stored) && !isEmpty(context.store.cached)
    if (!isDue) await this.#close()
    else if (this.#open && this.#open.ca !== stored.certificate) {
      this.#open.listener.renew(certifyServer(context, stored))
      this.#open = { ...this.#open, ca: stored.certificate }
    }
    this.faults = isDue && !this.#open ? await this.#listen(stored) : []
  }

  async #listen(ca: CaRecord): Promise<Finding[]> {
    const context = this.#context
    try {
      const listener = await listen({
        ...certifyServer(context, ca),
        host: context.access.listenHost,
        port: this.#port,
        route: (server) => context.serveCommands?.(server, this.#authenticate),
      })
      this.#open = { listener, ca: ca.certificate }
      return []
    } catch (error) {
      return [FINDINGS['access-port']({ error: messageOf(error) })]
    }
  }

  async #close(): Promise<void> {
    const { listener } = this.#open ?? {}
    this.#open = undefined
    await listener?.[Symbol.asyncDispose]()
  }

  readonly #authenticate: Authenticate = async ({ headers: given, socket }) => {
    const caller = await this.#context.keys.authenticate(given, socket.remoteAddress ?? '')
    this.#open?.listener.recognize(socket)
    const all = [...this.#otherAddresses(), ...this.#ownAddresses(), ...this.#absentAddresses()]
    const addresses = all.slice(0, ADDRESSES_MAX)
    const headers = {
      [ADDRESSES_HEADER]: addresses.join(),
      ...(caller.isStale && { [STALE_HEADER]: 'yes' }),
    }
    return { caller, headers }
  }

  #ownAddresses(): string[] {
    return this.#open ? this.#context.access.addressesAt(this.#open.listener.port) : []
  }

  /** Any member can make an offer, so only those of full nodes count. */
  #otherAddresses(): string[] {
    return this.#otherOffers().flatMap(({ details }) => details?.['addresses'] ?? [])
  }

  /**
   * Returns where the full nodes without an offer will probably listen. A client forgets what is
   * not announced, and must still find a node that is off now.
   */
  #absentAddresses(): string[] {
    const offers = this.#otherOffers()
    return this.#otherFullNodes()
      .filter((node) => !offers.some((offer) => offer.node === node))
      .flatMap((node) => this.#context.directory.node(node) ?? [])
      .flatMap(({ addresses }) =>
        this.#port === 0 ? [] : announcedAddresses(addresses, this.#port),
      )
  }

  #otherOffers(): KnownOffer[] {
    const others = this.#otherFullNodes()
    return this.#context.directory.offersOf(SERVICE).filter(({ node }) => others.includes(node))
  }

  #otherFullNodes(): NodeId[] {
    const { node: self, network } = this.#context.membership.status()
    return network?.authorities.filter((node) => node !== self) ?? []
  }
}
