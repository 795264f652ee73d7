import { setMaxListeners } from 'node:events'
import type { PodNetwork, RuntimeInit } from '@mycelium/cni'
import { type Offer, OLD_PROCESSES_SERVICE } from '@mycelium/component'
import type { NodePlugin } from '@mycelium/csi'
import type { AbortOptions, FencingLease } from '@mycelium/interface'
import { messageOf, toDo } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { KubernetesClient } from '../../client.ts'
import { API_PORT, KUBELET_PORT, POD_RANGE, SERVICE_RANGE } from '../../constants.ts'
import { podsOn } from '../../core/eviction.ts'
import { type BoundPod, leasesOf } from '../../core/fence.ts'
import { cniFoldersOf } from '../../core/stock.ts'
import { Agent } from '../agent.ts'
import type { Status } from '../commands.ts'
import type { Occupancy } from '../drain.ts'
import { Retries } from '../retries.ts'
import { bareCluster, feedMachines, feedNetwork, publishSpores } from '../watchers.ts'
import { Server } from '../server.ts'
import type { NodeRoleDeps } from '../node-role.ts'
import { SupervisorLink } from '../supervisor-link.ts'
import { publishGuestZone } from './guest-zone.ts'
import { servePodTasks } from './pod-tasks.ts'

/**
 * The TTL of the machine's lease. If it is longer, the pods of a failed machine move later. If it
 * is shorter, pods end sooner when the daemon or the quorum is unavailable, which they now outlive
 * by at least 10 s.
 */
const TTL_MS = 20_000
/** The time for the kernel to end all pods after the guard has killed their init process. */
const STOP_MS = 1_000
const ORDER_MS = 250
const RETRY_MS_MIN = 500
/** This exceeds the lease TTL, so that the pods of a machine that cannot start move meanwhile. */
const RETRY_MS_MAX = 32_000

interface Parts {
  readonly network: PodNetwork
  readonly plugin: NodePlugin
}

/** Runs Kubernetes on this machine. Its programs run only while it holds its lease. */
export class RunningMachine {
  readonly nodeRole: Server | Agent
  state: Status['state'] = 'starting'
  #offers: readonly Offer[] = []
  #isSupervisorOld = false
  readonly #deps: NodeRoleDeps
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  #parts: Parts | undefined
  /** The volume plugin starts before the other parts, which may never start. */
  #plugin: NodePlugin | undefined
  #supervisor: SupervisorLink | undefined
  #client: KubernetesClient | undefined
  #failure: string | undefined
  #isLeaving = false
  #isExposed: boolean

  constructor(deps: Omit<NodeRoleDeps, 'retries'>) {
    this.#deps = { ...deps, retries: new Retries(deps.context.logger) }
    this.#isExposed = deps.machine.isExposed ?? false
    this.nodeRole = deps.machine.role === 'server' ? new Server(this.#deps) : new Agent(this.#deps)
    this.#running = this.#run(this.#stopped.signal).catch((error: unknown) => {
      if (!this.#stopped.signal.aborted) this.#failure = messageOf(error)
    })
  }

  /** An old supervisor is only reported, because all pods of the machine end with it. */
  get offers(): readonly Offer[] {
    if (!this.#isSupervisorOld) return this.#offers
    const { node } = this.#deps.machine
    const left = toDo(
      `Kubernetes keeps its old supervisor process on ${node}, because the pods there would end ` +
        'with it',
      `run mycelium reboot ${node}.`,
    )
    return [...this.#offers, { service: OLD_PROCESSES_SERVICE, details: { left: [left] } }]
  }

  get programs(): Status['programs'] {
    const all = this.#supervisor?.programs ?? []
    return all.map(({ name, isRunning, ends }) => ({ name, isRunning, ends }))
  }

  get troubles(): string[] {
    const { network, plugin } = (this.state === 'running' && this.#parts) || {}
    return [
      this.#failure,
      ...this.#deps.retries.troubles,
      ...(this.#supervisor?.programs ?? []).map(
        ({ name, lastWords }) => lastWords && `${name} has ended: ${lastWords}`,
      ),
      network?.status().trouble,
      plugin?.status().trouble,
    ].flatMap((trouble) => trouble || [])
  }

  /**
   * Opens or closes the API port. Kubernetes cannot revoke certificates, so by default the API is
   * reached only through the links, which close when a member is revoked.
   */
  async expose(isExposed: boolean): Promise<void> {
    this.#isExposed = isExposed
    await this.#parts?.network.closePorts(isExposed ? [KUBELET_PORT] : [KUBELET_PORT, API_PORT])
  }

  /** Returns the pods and volumes that are on this machine now. */
  async occupancy(options: AbortOptions): Promise<Occupancy> {
    const path = podsOn(this.#deps.machine.name)
    const list = await this.#client
      ?.request<{ items: BoundPod[] }>('GET', path, options)
      .catch(() => options.signal?.throwIfAborted())
    return { pods: list?.items, volumes: (await this.#plugin?.staged?.()) ?? [] }
  }

  /** Detaches. The programs keep running until the lease expires or the next daemon adopts them. */
  async stop(): Promise<void> {
    this.#stopped.abort(new Error('Kubernetes stops on this machine'))
    await this.#running
  }

  /** Ends the programs and pods, and releases their volumes and network. */
  async remove(): Promise<void> {
    this.#isLeaving = true
    await this.stop()
    using supervisor = await SupervisorLink.find(this.#deps.context.folder)
    await supervisor?.end()
    await this.#plugin?.releaseAll({ isOrderly: true })
    await (this.#parts?.network.remove() ?? this.#deps.context.cni.remove(this.#runtime))
  }

  get #runtime(): RuntimeInit {
    const { context, machine } = this.#deps
    const folders = machine.binaries && cniFoldersOf(context.folder)
    return { clusterRange: POD_RANGE, serviceRange: SERVICE_RANGE, ...folders }
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { context, machine, retries } = this.#deps
    this.#isSupervisorOld = await SupervisorLink.isOld(context.folder, context.version)
    await using ends = new AsyncDisposableStack()
    const serve = () => context.csi.serve({ nodeName: machine.name })
    const plugin = ends.use(await retries.retry('the volume driver', signal, serve))
    this.#plugin = plugin
    const opened = new AbortController()
    const freeing = this.#freeVolumes(plugin, opened.signal)
    try {
      ends.use(await this.nodeRole.open(signal))
      const open = () => context.cni.open(this.#runtime)
      const network = ends.use(await retries.retry('the pod network', signal, open))
      this.#parts = { network, plugin }
      await this.expose(this.#isExposed)
      feedMachines(this.#deps, network, signal)
    } finally {
      opened.abort()
      await freeing
    }
    for (let ms = RETRY_MS_MIN; !signal.aborted; await pause(ms, signal)) {
      try {
        await this.#runUnderLease(this.#parts, signal)
        ms = RETRY_MS_MIN
      } catch (error) {
        if (signal.aborted) return
        this.#failure = messageOf(error)
        context.logger.log('warn', 'Kubernetes does not start', { error: this.#failure })
        ms = Math.min(2 * ms, RETRY_MS_MAX)
      }
    }
  }

  /**
   * Releases the volumes if the pods end while the machine cannot start, since their replacements
   * need them.
   */
  async #freeVolumes(plugin: NodePlugin, opened: AbortSignal): Promise<void> {
    const { context, retries } = this.#deps
    using supervisor = await SupervisorLink.find(context.folder)
    if (supervisor) await pause(Infinity, AbortSignal.any([supervisor.gone, opened]))
    await retries.retry('freeing volumes', opened, () => plugin.releaseAll()).catch(() => {})
  }

  /**
   * Runs the programs under one lease. Resolves when they end, and rejects if they cannot start.
   */
  async #runUnderLease(parts: Parts, stopped: AbortSignal): Promise<void> {
    const { context } = this.#deps
    await using lease = await this.#takeLease(stopped)
    const until = (): number => Math.floor(lease.validUntil - STOP_MS)
    const leased = AbortSignal.any([stopped, lease.lost])
    this.state = 'starting'
    using supervisor =
      (await SupervisorLink.find(context.folder)) ?? (await this.#start(parts, until, leased))
    this.#supervisor = supervisor
    this.#failure = undefined
    const order = (): void =>
      supervisor.order({ until: until(), isApiReady: this.state === 'running' })
    const timer = setInterval(order, ORDER_MS)
    const signal = AbortSignal.any([leased, supervisor.gone])
    setMaxListeners(0, signal)
    try {
      order()
      await this.#serve(parts, signal)
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      clearInterval(timer)
      this.#supervisor = this.#client = undefined
    }
    if (this.#isLeaving) {
      await supervisor.end()
      await lease.release() // lets its pods move at once
    }
    if (stopped.aborted) return
    this.state = 'fenced'
    context.logger.log('warn', 'this machine is fenced: its pods have ended')
    await supervisor.end()
    await parts.plugin.releaseAll()
  }

  async #takeLease(signal: AbortSignal): Promise<FencingLease> {
    const { context, machine, retries } = this.#deps
    const init = { ttlMs: TTL_MS, record: new Uint8Array(), wait: false }
    const [one = '', other = ''] = leasesOf(machine.node)
    const take = (name: string) => context.leases.acquire(name, init, { signal })
    return await retries.retry("the machine's lease", signal, () =>
      context.askState(() => take(one).catch(() => take(other))),
    )
  }

  async #start(parts: Parts, until: () => number, signal: AbortSignal): Promise<SupervisorLink> {
    const { context, machine, roster } = this.#deps
    this.#isSupervisorOld = false
    await parts.plugin.releaseAll()
    const setup = await this.nodeRole.plan(signal)
    // The programs need the machine's address. No pod runs yet, so omitting policies is safe.
    const { machines = [] } = (await roster.read({ signal })) ?? {}
    await parts.network.update({ ...bareCluster(machines), isPartial: true })
    const { trouble, fault } = parts.network.status()
    if (trouble !== undefined && !fault) throw new Error(`the pod network: ${trouble}`)
    const place = { folder: context.folder, binaries: machine.binaries, version: context.version }
    return await SupervisorLink.start(place, setup, until, signal)
  }

  async #serve({ network }: Parts, signal: AbortSignal): Promise<void> {
    using client = await this.nodeRole.connect(signal)
    this.#client = client
    const offer = (offers: readonly Offer[]): void => void (this.#offers = offers)
    const tasks = [
      this.nodeRole.serve(client, signal),
      publishSpores(this.#deps, client, offer, signal),
      servePodTasks(this.#deps, network, signal),
      feedNetwork(this.#deps, { client, network }, signal).then(async () => {
        if (this.nodeRole instanceof Server) await this.nodeRole.untilNameIsFree(client, signal)
        if (!signal.aborted) this.state = 'running'
      }),
    ]
    // K3s has one CoreDNS configuration for the cluster, which the operator writes.
    if (this.#deps.machine.binaries) tasks.push(publishGuestZone(this.#deps, client, signal))
    const note = (error: unknown): void => {
      if (!signal.aborted) this.#failure = messageOf(error)
    }
    await Promise.all(tasks.map((task) => task.catch(note)))
  }
}
