import { join, resolve } from 'node:path'
import { lockFolder, openPrivateFolder } from '@mycelium/disk'
import { PASST_GID } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { messageOf, toDo } from '@mycelium/interface/errors'
import { formatIpv4, parseIpv4 } from '@mycelium/interface/ipv4'
import { Serial } from '@mycelium/interface/serial'
import { REPAIR_MS, RETRY_MS } from './constants.ts'
import { AddressPlan, gatewayOf, nextAddress } from './core/address-plan.ts'
import { type Attachment, isPort, vethOf } from './core/attachment.ts'
import type { Cluster, Machine } from './core/cluster.ts'
import { formatRange, parseRange, type Range } from './core/ipv4.ts'
import { isolate } from './core/policies.ts'
import { type Redirect, renderBoundary, renderClosing, renderRules } from './core/rule-set.ts'
import { udpPortsOf } from './core/udp-flows.ts'
import { CniSystemError, Refusal } from './errors.ts'
import { FirewallCheck } from './firewall-check.ts'
import { enableForwarding, restoreForwarding } from './forwarding.ts'
import { type SavedState, EMPTY_STATE, readState, removeState, writeState } from './saved-state.ts'
import * as kernel from './kernel.ts'
import type {
  PodNetwork,
  PodNetworkDeps,
  PodNetworkFault,
  PodNetworkInit,
  PodNetworkStatus,
  PodRedirect,
} from './pod-network-types.ts'
import { install, type RuntimeFolders, uninstall } from './runtime-files.ts'
import { serveShim } from './shim-server.ts'
import { Tunnel } from './tunnel.ts'
import type { InterfaceConfig, ShimRequest } from './wire.ts'

/** The maximum length of a Unix socket path. */
const SOCKET_BYTES_MAX = 107
const NOT_SYNCED = 'it has not heard from Kubernetes yet'

/** Caches what has been applied to the kernel. An unset field must be applied again. */
interface Applied {
  isBounded?: true
  plan?: AddressPlan
  rules?: string
  closing?: string
  /** The UDP host ports for which stale conntrack entries were last deleted. */
  udpPorts?: string
  isInstalled?: true
}

function rangeOf(name: string, text: string): Range {
  const range = parseRange(text)
  if (!range) throw new RangeError(`${name} must be like 10.42.0.0/16, got ${text}`)
  return range
}

function redirectOf(given: PodRedirect): Redirect {
  const [address, localAddress] = [parseIpv4(given.address), parseIpv4(given.localAddress)]
  if (
    address === undefined ||
    localAddress === undefined ||
    ![given.port, given.localPort].every(isPort)
  )
    throw new RangeError(`redirects must have addresses and ports, got ${JSON.stringify(given)}`)
  return { ...given, address, localAddress }
}

/** The {@link PodNetwork} for Linux. All changes to the machine run one at a time. */
export class KernelPodNetwork implements PodNetwork {
  readonly #deps: PodNetworkDeps
  readonly #self: NodeId
  readonly #clusterRange: Range
  readonly #serviceRange: Range | undefined
  readonly #folder: string
  readonly #socket: string
  readonly #runtime: RuntimeFolders
  readonly #tunnel: Tunnel
  readonly #firewall: FirewallCheck
  readonly #serial = new Serial()
  readonly #running = new AsyncDisposableStack()
  #phase: 'new' | 'running' | 'stopped' = 'new'
  #saved = EMPTY_STATE
  #cluster: Cluster | undefined
  #machines: readonly Machine[] | undefined
  #closedPorts: readonly number[] | undefined
  #redirects: readonly Redirect[] = []
  #applied: Applied = {}
  #flowsFault: PodNetworkFault | undefined
  #waiting: Promise<void> | undefined
  #cancelRepair: (() => void) | undefined
  #trouble: string | undefined = NOT_SYNCED

  constructor(deps: PodNetworkDeps, init: PodNetworkInit) {
    const { pluginFolder = '/opt/cni/bin', configFolder = '/etc/cni/net.d' } = init
    this.#deps = deps
    this.#self = init.self
    this.#clusterRange = rangeOf('clusterRange', init.clusterRange)
    this.#serviceRange =
      init.serviceRange === undefined ? undefined : rangeOf('serviceRange', init.serviceRange)
    this.#folder = resolve(init.folder)
    this.#socket = join(this.#folder, 'shim')
    if (Buffer.byteLength(this.#socket) > SOCKET_BYTES_MAX)
      throw new RangeError(`folder is too long for a socket in it, got ${init.folder}`)
    this.#runtime = { pluginFolder, configFolder }
    this.#tunnel = new Tunnel(deps, init.self, (frames) => this.#firewall.receive(frames))
    this.#firewall = new FirewallCheck({
      clock: deps.clock,
      send: (frames) => this.#tunnel.deliver(frames),
      subject: () => {
        const range = this.#applied.plan?.ownRange
        return range && { range, ports: this.#closedPorts ?? [] }
      },
    })
  }

  async start(): Promise<void> {
    try {
      await this.#serial.run(() => (this.#phase === 'new' ? this.#begin() : undefined))
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  update(cluster: Cluster): Promise<void> {
    this.#cluster = cluster
    return this.setMachines(cluster.machines)
  }

  setMachines(machines: readonly Machine[]): Promise<void> {
    this.#machines = machines
    return this.#scheduleReconcile()
  }

  closePorts(ports: readonly number[]): Promise<void> {
    if (!ports.every((port) => Number.isInteger(port) && port > 0 && port < 2 ** 16))
      throw new RangeError(`ports must be 1 to 65535, got ${ports.join()}`)
    this.#closedPorts = [...ports]
    return this.#scheduleReconcile()
  }

  redirect(redirects: readonly PodRedirect[]): Promise<void> {
    this.#redirects = redirects.map(redirectOf)
    return this.#scheduleReconcile()
  }

  podAt(address: string): Attachment | undefined {
    return this.#saved.attachments.find((one) => one.address === parseIpv4(address))
  }

  status(): PodNetworkStatus {
    const { machines } = this.#tunnel
    const status = { trouble: this.#trouble, pods: this.#saved.attachments.length, machines }
    const fault = this.#firewall.fault ?? this.#flowsFault
    if (this.#trouble !== undefined || !fault) return status
    return { ...status, trouble: toDo(fault.message, fault.fix), fault }
  }

  stop(): Promise<void> {
    return this.#serial.run(async () => {
      this.#phase = 'stopped'
      this.#trouble = 'it is stopped'
      this.#cancelRepair?.()
      await this.#tunnel.stop()
      await this.#running[Symbol.asyncDispose]()
    })
  }

  async remove(): Promise<void> {
    await this.stop()
    await using _ = await this.#lock()
    await uninstall(this.#runtime)
    await restoreForwarding(this.#folder) // before removing the rules that restrict it
    await kernel.removeAll()
    await removeState(this.#folder)
    this.#saved = EMPTY_STATE
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  async #lock(): Promise<AsyncDisposable> {
    const unlock = await lockFolder(await openPrivateFolder(this.#folder), 'mycelium-cni')
    if (!unlock) throw new CniSystemError(`another pod network runs in ${this.#folder}`)
    return { [Symbol.asyncDispose]: unlock }
  }

  async #begin(): Promise<void> {
    this.#running.use(await this.#lock())
    this.#saved = await readState(this.#folder)
    await kernel.checkMachine(this.#clusterRange)
    await this.#save({}) // tells a later run that there is something to remove
    await this.#forgetGone()
    await this.#applyBoundary()
    await this.#route()
    const handle = (request: ShimRequest): Promise<InterfaceConfig | undefined> =>
      this.#serial.run(() => this.#answer(request))
    this.#running.use(await serveShim(this.#socket, handle))
    this.#running.use(this.#firewall).start()
    this.#phase = 'running'
    await this.#reconcile()
  }

  /** Schedules a reconciliation. Calls made while one is queued share it. */
  #scheduleReconcile(): Promise<void> {
    return (this.#waiting ??= this.#serial.run(() => {
      this.#waiting = undefined
      return this.#phase === 'running' ? this.#reconcile() : undefined
    }))
  }

  #repair(): void {
    void this.#serial.run(async () => {
      this.#cancelRepair?.()
      this.#cancelRepair = undefined
      this.#applied = {}
      if (this.#phase === 'running') await this.#reconcile()
    })
  }

  async #reconcile(): Promise<void> {
    const { clock, logger } = this.#deps
    let trouble: string | undefined
    try {
      if (!this.#applied.plan) await this.#forgetGone()
      await this.#applyBoundary()
      await this.#filter()
      const plan = await this.#route()
      await this.#close(plan)
      await this.#redirectFlows()
      if (this.#cluster && plan.ownRange && !this.#applied.isInstalled) {
        await install(this.#runtime, this.#socket)
        this.#applied.isInstalled = true
      }
      const lack = plan.ownRange ? undefined : 'this machine has no pod range yet'
      trouble = this.#cluster ? (plan.faults[0] ?? lack) : NOT_SYNCED
      this.#cancelRepair ??= clock.schedule(clock.now() + REPAIR_MS, () => this.#repair())
    } catch (error) {
      trouble = messageOf(error)
      if (trouble !== this.#trouble) logger?.log('warn', 'cni:trouble', { trouble })
      this.#cancelRepair?.()
      this.#cancelRepair = clock.schedule(clock.now() + RETRY_MS, () => this.#repair())
    }
    this.#trouble = trouble
  }

  /**
   * Applies the boundary rules and enables forwarding. This runs first, so that no pod, address or
   * forwarding exists unguarded.
   */
  async #applyBoundary(): Promise<void> {
    if (this.#applied.isBounded) return
    const [clusterRange, serviceRange] = [this.#clusterRange, this.#serviceRange]
    await enableForwarding(this.#folder, (isForwardingForPodsOnly) =>
      kernel.applyRules(
        renderBoundary({
          clusterRange,
          serviceRange,
          passtGid: PASST_GID,
          isForwardingForPodsOnly,
        }),
      ),
    )
    this.#applied.isBounded = true
  }

  /** Redirects the clients of UDP host ports to the ports' current pods. Never rejects. */
  async #redirectFlows(): Promise<void> {
    const { attachments } = this.#saved
    const { plan, udpPorts: before = '[]' } = this.#applied
    const udpPorts = JSON.stringify(udpPortsOf(attachments))
    if (udpPorts === '[]') this.#flowsFault = undefined
    if (!plan?.ownRange || udpPorts === before) return
    try {
      await kernel.deleteStaleFlows({ ownRange: plan.ownRange, attachments })
      this.#applied.udpPorts = udpPorts
      this.#flowsFault = undefined
    } catch (error) {
      this.#flowsFault = {
        name: 'pods-udp-flows',
        message: `clients of a UDP hostPort may not reach its new pod (${messageOf(error)})`,
        fix: 'use a kernel with CONFIG_NF_CT_NETLINK',
      }
    }
  }

  /** Applies the main rule set. Until the cluster is known, the previous run's rules stay. */
  async #filter(): Promise<void> {
    if (!this.#cluster) return
    const { attachments } = this.#saved
    const isolations = isolate(this.#cluster, attachments)
    const rules = renderRules(this.#clusterRange, attachments, isolations, this.#redirects)
    if (rules !== this.#applied.rules) await kernel.applyRules(rules)
    this.#applied.rules = rules
  }

  async #close({ gateways }: AddressPlan): Promise<void> {
    if (!this.#closedPorts) return
    const closing = renderClosing(this.#closedPorts, gateways)
    if (closing !== this.#applied.closing) await kernel.applyRules(closing)
    this.#applied.closing = closing
  }

  async #route(): Promise<AddressPlan> {
    const machines = this.#machines ?? this.#saved.machines
    const hasChanged = JSON.stringify(machines) !== JSON.stringify(this.#saved.machines)
    if (this.#applied.plan && !hasChanged) return this.#applied.plan
    const plan = new AddressPlan(this.#self, this.#clusterRange, machines)
    this.#tunnel.open(() => this.#repair())
    await kernel.applyRoutes(this.#clusterRange, plan)
    this.#tunnel.follow(plan)
    if (hasChanged) await this.#save({ machines })
    return (this.#applied.plan = plan)
  }

  async #save(change: Partial<SavedState>): Promise<void> {
    const saved = { ...this.#saved, ...change }
    await writeState(this.#folder, saved)
    this.#saved = saved
  }

  /** Forgets sandboxes that ended without a DEL, as in a reboot. Their veth pairs are gone. */
  async #forgetGone(): Promise<void> {
    const veths = await kernel.listVeths()
    const attachments = this.#saved.attachments.filter((one) => veths.includes(vethOf(one)))
    if (attachments.length < this.#saved.attachments.length) await this.#save({ attachments })
  }

  async #answer(request: ShimRequest): Promise<InterfaceConfig | undefined> {
    if (this.#phase !== 'running') throw new Refusal('later', 'the pod network is stopped')
    if (request.isLoopback) {
      if (request.command !== 'ADD') return undefined
      await kernel.raiseLoopback(request)
      return { address: '127.0.0.1/8' }
    }
    const id = `${request.container}/${request.device}`
    const known = this.#saved.attachments.find((one) => one.id === id)
    switch (request.command) {
      case 'ADD':
        if (known) await this.#detach(known) // a crash interrupted the first attempt
        return await this.#attach(id, request)
      case 'DEL':
        if (known) await this.#detach(known)
        return undefined
      case 'CHECK':
        if (known && (await kernel.isConnected(known, request))) return undefined
        throw new Refusal('container', `${id} is not in the network`)
    }
  }

  async #attach(id: string, request: ShimRequest): Promise<InterfaceConfig> {
    const range = this.#applied.isInstalled && this.#applied.plan?.ownRange
    if (!range)
      throw new Refusal('later', `the network cannot accept pods: ${this.#trouble ?? NOT_SYNCED}`)
    if (this.#cluster?.isPartial) throw new Refusal('later', 'the policies are not known yet')
    const { attachments, latest } = this.#saved
    const address = nextAddress(range, new Set(attachments.map((one) => one.address)), latest)
    if (address === undefined)
      throw new Refusal('later', `all addresses of ${formatRange(range)} are in use`)
    const { namespace, name, hostPorts } = request
    const attachment = { id, address, namespace, name, hostPorts }
    const gateway = formatIpv4(gatewayOf(range))
    // Persist, filter, then connect: a crash never allocates an address twice, and no packet
    // precedes its policy.
    await this.#save({ attachments: [...attachments, attachment], latest: address })
    try {
      await this.#filter()
      await kernel.addVeth(attachment, request, gateway)
    } catch (error) {
      await this.#detach(attachment)
      throw error
    }
    await this.#redirectFlows()
    return { address: `${formatIpv4(address)}/32`, gateway }
  }

  async #detach(attachment: Attachment): Promise<void> {
    await kernel.removeVeth(vethOf(attachment))
    await this.#save({ attachments: this.#saved.attachments.filter((one) => one !== attachment) })
    await this.#reconcile()
  }
}
