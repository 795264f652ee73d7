import { once } from 'node:events'
import type { Libp2p } from '@libp2p/interface'
import type { AbortOptions, Defaulted, NodeId } from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFactory,
  checkOptions,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import {
  checkAddresses,
  type FabricConfig,
  type FabricInit,
  type KnownPeer,
  resolveConfig,
} from './config.ts'
import { STOP_TIMEOUT_MS } from './constants.ts'
import { Deadline } from './deadline.ts'
import { FabricListenError, FabricStoppedError } from './errors.ts'
import type { FabricHost } from './host.ts'
import { Mesh } from './mesh.ts'
import type { Fabric, FabricDeps, OutsideRelay, OutsideRelayInit } from './types.ts'

const FABRIC_INIT: Shape<FabricInit> = {
  privateKey: 'object',
  nodeType: 'string?',
  connectionEncrypters: 'array?',
  listen: 'array?',
  announce: 'array?',
  peers: 'array?',
  mayConnect: 'function?',
  mdns: 'boolean|object?',
  quietMdns: 'object?',
  relay: 'boolean?',
  outsideRelays: 'boolean?',
  services: 'object?',
  heartbeatMs: 'number?',
  pingTimeoutMs: 'number?',
  dialDelayMsMax: 'number?',
}

/**
 * Creates a fabric with its own libp2p host.
 *
 * @throws {RangeError} a value in `init` is out of bounds
 * @throws {TypeError} a key or address in `init` is invalid
 */
export function createFabric(deps: Defaulted<FabricDeps>, init: FabricInit): Fabric {
  checkFactory('createFabric', [deps, { logger: 'object?' }], [init, FABRIC_INIT])
  return new HostingFabric(deps, resolveConfig(init))
}

/**
 * Starts a relay that is no member of any network. It sees only encrypted connections. Fabrics with
 * `outsideRelays` can use it.
 *
 * Rejects with a `TypeError` for a wrong option, and with `ERR_FABRIC_LISTEN`.
 */
export async function startOutsideRelay(init: OutsideRelayInit): Promise<OutsideRelay> {
  const shape = { privateKey: 'bytes', listen: 'array', mayReserve: 'function' } as const
  checkOptions('startOutsideRelay', init, shape)
  checkAddresses('listen', init.listen)
  const { startRelayHost } = await import('./outside-relay.ts')
  return await startRelayHost(init).catch((cause: unknown) => {
    throw new FabricListenError(init.listen, { cause })
  })
}

class HostingFabric extends Mesh implements Fabric {
  readonly #config: FabricConfig
  #host: FabricHost | undefined
  #lan: Disposable | undefined
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined
  /** The last change of the listeners, after which the next one runs. */
  #changing: Promise<void> | undefined
  #isListening = false

  constructor(deps: Defaulted<FabricDeps>, config: FabricConfig) {
    super(deps, config)
    this.#config = config
  }

  get libp2p(): Libp2p {
    return this.#started.host
  }

  useOutsideRelay(relay: KnownPeer | undefined): void {
    if (!this.#config.usesOutsideRelays) throw new TypeError('outsideRelays must be set')
    checkAddresses('addresses', relay?.addresses ?? [])
    if (this.#config.listen.length > 0) this.#started.reservations.useOutside(relay)
  }

  async dialAddress(address: string, options: AbortOptions = {}): Promise<unknown> {
    return await this.#started.dialAddress(address, options)
  }

  setListening(isListening: boolean): Promise<void> {
    const change = async (): Promise<void> => {
      await this.#starting
      if (!this.#host || this.#stopping || isListening === this.#isListening) return
      this.#lan?.[Symbol.dispose]()
      await this.#host.setListening(isListening)
      this.#isListening = isListening
      if (isListening) await this.#discoverMembers()
    }
    return (this.#changing = Promise.allSettled([this.#changing]).then(change))
  }

  get #started(): FabricHost {
    if (this.#host === undefined) throw new TypeError('fabric must be started to have a host')
    return this.#host
  }

  async start(options: AbortOptions = {}): Promise<void> {
    givenOptions('start', options, ABORT_OPTIONS).signal?.throwIfAborted()
    if (this.#stopping !== undefined) throw new FabricStoppedError()
    this.#starting ??= this.#start()
    await this.#starting
  }

  async #start(): Promise<void> {
    // libp2p is loaded only by processes that start a fabric.
    const { createHost } = await import('./host.ts')
    const created = await createHost(this.deps, this.#config, (peer) => this.mayConnect(peer))
    const { host, meshHost } = created
    if (this.#stopping !== undefined) throw new FabricStoppedError()
    this.#host = created
    // libp2p also reports each relay that it dials, and an outside one is no peer.
    if (!this.#config.usesOutsideRelays || this.#config.mdns)
      host.addEventListener('peer:discovery', ({ detail }) => this.discovered(detail))
    await this.attach(meshHost)
    try {
      await host.start()
    } catch (cause) {
      if (this.#stopping !== undefined) throw new FabricStoppedError({ cause })
      throw new FabricListenError(this.#config.listen, { cause })
    }
    this.#isListening = true
    const { nodeId, addresses } = this
    this.deps.logger.log('info', 'fabric started', { nodeId, addresses })
    if (this.#stopping === undefined) this.begin()
    await this.#discoverMembers()
  }

  async #discoverMembers(): Promise<void> {
    const { quietMdns, listen } = this.#config
    if (quietMdns === undefined) return
    const { discoverMembers } = await import('./lan-members.ts')
    const found = (peer: NodeId, address: string): void => this.discoveredAt(peer, [address])
    this.#lan = await discoverMembers(
      { ...this.deps, fabric: this, found },
      { ...quietMdns, listen },
    )
  }

  async stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    await this.#stopping
  }

  async #stop(): Promise<void> {
    this.end()
    // Their callers have received their errors.
    await Promise.allSettled([this.#starting, this.#changing])
    this.#lan?.[Symbol.dispose]()
    this.#host?.reservations[Symbol.dispose]()
    using deadline = new Deadline(this.deps.clock, STOP_TIMEOUT_MS)
    await Promise.race([this.#host?.host.stop(), once(deadline.signal, 'abort')])
    this.deps.logger.log('info', 'fabric stopped', { nodeId: this.nodeId })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }
}
