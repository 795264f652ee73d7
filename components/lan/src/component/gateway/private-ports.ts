/** Connects a daemon to a VM's port, through its own gateway or that of another node. */
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import {
  type ActorOptions,
  ForbiddenError,
  type HandlerOptions,
  NotReadyError,
  relay,
  UsageError,
} from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import type { NetworkedVm } from '../../core/networked-vm.ts'
import { ChannelStream } from './channel-stream.ts'
import type { ServiceGateway } from './service-gateway.ts'

/** The channel purpose. It does not begin with `vm/`, so VM host processes cannot open it. */
const PREFIX = 'vm-port/1/'
/** The last part of the purpose for a port that is not private. */
const ORDINARY = 'ordinary'
/** The connect timeout per gateway. It is longer than a takeover. */
const CONNECT_MS_MAX = 15_000
const FULL_NODES = 'only full nodes connect to the ports of a VM'

export const VM_PORTS = new PeerChannel({
  name: PREFIX,
  summary: 'connect to any port of a VM through its gateway',
  callers: 'full-nodes',
  refusal: FULL_NODES,
  channelsMax: 1_024,
})

export interface PrivatePortsDeps extends PeerChannelDeps {
  readonly self: NodeId
  readonly find: (name: string, options: AbortOptions) => Promise<NetworkedVm | undefined>
  readonly gateway: () => Pick<ServiceGateway, 'serves' | 'dial'> | undefined
  /** Returns the other nodes that are connected, in the order in which to try them. */
  readonly reached: () => readonly NodeId[]
}

export class PrivatePorts implements Disposable {
  readonly #deps: PrivatePortsDeps
  readonly #stopped = new AbortController()
  readonly #streams = new Set<Duplex>()

  constructor(deps: PrivatePortsDeps) {
    this.#deps = deps
  }

  /** Relays connections for other nodes until this object is disposed of. Never rejects. */
  async serve(): Promise<void> {
    await VM_PORTS.serve(this.#deps, (channel) => this.#lead(channel), this.#stopped.signal)
  }

  /** Implements `VmsOfNode.connectVm`. */
  async connect(name: string, port: number, options: AbortOptions = {}): Promise<Duplex> {
    return await this.#connect(
      await this.#find({ name, port, isPrivate: true }, options),
      port,
      options,
    )
  }

  /** Implements `VmsOfNode.connectVmPort`. */
  async connectOrdinary(name: string, port: number, options: AbortOptions = {}): Promise<Duplex> {
    const vm = await this.#find({ name, port, isPrivate: false }, options)
    return await this.#connect(vm, port, options)
  }

  /** Handles `vm.connect`, which reaches all ports but the private ones. */
  async relay(
    { name, port }: { readonly name: string; readonly port: number },
    { conversation, signal, actor }: Required<HandlerOptions> & ActorOptions,
  ): Promise<Record<string, never>> {
    const vm = await this.#find({ name, port, isPrivate: false }, { signal })
    if (actor && actor.namespace !== (vm.namespace ?? DEFAULT_NAMESPACE))
      throw new ForbiddenError(`${name} is not in the namespace ${actor.namespace}`)
    await relay(conversation, await this.#connect(vm, port, { signal }), { signal })
    return {}
  }

  async #connect(vm: NetworkedVm, port: number, options: AbortOptions): Promise<Duplex> {
    const { gateway, reached, membership, self } = this.#deps
    const { name } = vm
    if (!membership.status().network?.authorities.includes(self)) throw new UsageError(FULL_NODES)
    const others = reached().filter((node) => vm.gateways.includes(node))
    let why = 'none of its gateways is reachable'
    for (const node of gateway()?.serves(name) ? [undefined, ...others] : others) {
      try {
        return await (node ? this.#through(node, vm, port, options) : this.#dial(vm, port, options))
      } catch (error) {
        options.signal?.throwIfAborted()
        why = (error as Error).message
        // The guest would refuse the other gateways too.
        if (why.includes('ECONNREFUSED')) break
      }
    }
    throw new NotReadyError(`${name} does not answer on port ${port}: ${why}`, {
      fix: `mycelium vm show ${name}`,
    })
  }

  [Symbol.dispose](): void {
    this.#stopped.abort(new Error('the node stops'))
    for (const stream of this.#streams) stream.destroy()
  }

  async #find(
    { name, port, isPrivate }: { name: string; port: number; isPrivate: boolean },
    options: AbortOptions,
  ): Promise<NetworkedVm> {
    const vm = await this.#deps.find(name, options)
    if (vm === undefined) throw new UsageError(`there is no VM ${name}`)
    if (isPrivate !== (vm.privatePorts ?? []).includes(port))
      throw new UsageError(`${port} is ${isPrivate ? 'no' : 'a'} private port of ${name}`)
    if (vm.isStopped)
      throw new NotReadyError(`${name} is stopped`, { fix: `mycelium vm start ${name}` })
    return vm
  }

  async #dial(vm: NetworkedVm, port: number, options: AbortOptions): Promise<Duplex> {
    const socket = this.#deps.gateway()?.dial(vm.name, port)
    if (socket === undefined) throw new NotReadyError('its gateway does not serve it yet')
    return await this.#connected(socket, options)
  }

  async #through(
    node: NodeId,
    { name, privatePorts }: NetworkedVm,
    port: number,
    options: AbortOptions,
  ): Promise<Duplex> {
    const kind = privatePorts?.includes(port) ? '' : `/${ORDINARY}`
    const channel = await this.#deps.channels.open(node, `${PREFIX}${name}/${port}${kind}`, options)
    return await this.#connected(new ChannelStream(channel), options)
  }

  async #connected(stream: Duplex, options: AbortOptions): Promise<Duplex> {
    const signal = AbortSignal.any([
      this.#stopped.signal,
      ...(options.signal ? [options.signal] : []),
    ])
    this.#streams.add(stream)
    // The stream may fail before the caller has added an error listener.
    stream.on('close', () => this.#streams.delete(stream)).on('error', () => {})
    const late = setTimeout(
      () => stream.destroy(new Error('the connection timed out')),
      CONNECT_MS_MAX,
    )
    try {
      await once(stream, 'connect', { signal })
      return stream
    } catch (error) {
      stream.destroy()
      throw error
    } finally {
      clearTimeout(late)
    }
  }

  async #lead(channel: BulkChannel): Promise<void> {
    const [name = '', text, kind] = channel.purpose.slice(PREFIX.length).split('/')
    const port = Number(text)
    const vm = await this.#find({ name, port, isPrivate: kind !== ORDINARY }, this.#stopped)
    const guest = await this.#dial(vm, port, {})
    new ChannelStream(channel).leadTo(guest)
  }
}
