import type { ChildProcess } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isAnswering, NotReadyError, type WithStalls } from '@mycelium/component'
import type { PeerRequestDeps } from '@mycelium/component/peers'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import type { UnixChannels } from '@mycelium/rhizomorph'
import type { PrimaryState } from '@mycelium/spores/component'
import type { VmDefinition } from '../definition.ts'
import { endChild, isAlive, spawnHost } from './spawn-host.ts'
import {
  type FromHost,
  hostSocketName,
  type HostState,
  type Surroundings,
} from '../../host-protocol/host-wire.ts'
import type { Holding } from '../leases/host-survey.ts'
import { INTRODUCTIONS } from './introductions.ts'
import { LocalHost } from './local-host.ts'
import { partsOf } from '../../host-protocol/purposes.ts'
import type { MemoryClaim, MemoryGrant } from '../../core/memory/memory-claims.ts'
import type { GuestTurns } from './guest-turns.ts'
import { SupervisedVm, type SupervisedVmDeps, type SupervisedVmInit } from './supervised-vm.ts'

/** How long a host process that has not connected yet holds up the start of others. */
const START_MS_MAX = 5_000

export interface LocalHostsDeps extends SupervisedVmDeps, PeerRequestDeps, Partial<WithStalls> {
  /** The Unix socket channels on this machine. */
  readonly near: UnixChannels
  /** Asks the daemon of another node for an introduction. */
  readonly askNode: (to: NodeId, question: Uint8Array) => Promise<Uint8Array>
  /** Returns true if the keep-alives of a node's daemon arrive in time. */
  readonly isHeard: (node: NodeId) => boolean
  /** Returns true while the whole network shuts down. No host process is started meanwhile. */
  readonly isShuttingDown: () => boolean
  readonly claim: (name: string, claim: MemoryClaim) => Promise<[NodeId, MemoryGrant][]>
  readonly turns: Pick<GuestTurns, 'serve'>
  readonly leaseListener: PrimaryState['leaseDoor']
  /** Serves a VM's volume over the channel. Never rejects. */
  readonly serveDisk: (channel: BulkChannel) => Promise<void>
  /** Returns true if the guest has ended, so that its host process must not be started again. */
  readonly hasEnded: (definition: VmDefinition) => Promise<boolean>
  /** Called when a host process reports its state. */
  readonly stateChanged: (vm: string, state: HostState) => void
  /** Called when a host process has come or gone, has a new QEMU or role, or has failed to move. */
  readonly changed: () => void
}

export interface LocalHostsInit extends SupervisedVmInit {
  /** The directories of the Unix sockets and of the hosts' logs. */
  readonly folder: string
  readonly logFolder: string
  /** If true, host processes and their guests end with this process. */
  readonly areBound: boolean
  /** The most host processes that start at once. More would starve the daemon and its leases. */
  readonly startsMax: number
}

/**
 * The host processes on this node. It starts those that are missing, and accepts the channels of
 * all, including those that outlived a daemon.
 */
export class LocalHosts implements AsyncDisposable {
  readonly #deps: LocalHostsDeps
  readonly #init: LocalHostsInit
  /** The VMs that should have a host process here. */
  readonly #supervised = new Map<string, SupervisedVm>()
  /** The host processes that have a control channel, by VM. */
  readonly #attached = new Map<string, LocalHost>()
  /** The processes that must not outlive this one. */
  readonly #bound = new Set<ChildProcess>()
  readonly #served: Disposable
  readonly #stalls: Disposable | undefined

  constructor(deps: LocalHostsDeps, init: LocalHostsInit) {
    this.#deps = deps
    this.#init = init
    this.#served = INTRODUCTIONS.serve(deps, async ({ vm, question }, { from }) => {
      const host = this.#attached.get(vm)
      if (host === undefined) throw new NotReadyError(`no host of ${vm} is here`)
      return await host.asked(from, question)
    })
    this.#stalls = deps.followStalls?.(({ cause, ms }) => {
      if (cause !== 'cpu' && cause !== 'memory') return
      for (const vm of this.#supervised.values()) vm.tellStall(ms)
    })
  }

  /** The attached host processes by VM. The map follows later changes. */
  get byVm(): ReadonlyMap<string, LocalHost> {
    return this.#attached
  }

  /** The states of the attached host processes. */
  get states(): readonly (readonly [string, HostState])[] {
    return [...this.#attached].map(([vm, { state }]) => [vm, state])
  }

  /** True if each supervised VM has a host process with a role, and no other one is attached. */
  get isSettled(): boolean {
    if (this.#supervised.size !== this.#attached.size) return false
    return [...this.#supervised].every(([name, vm]) => vm.isSettledOn(this.get(name)))
  }

  isHosting(vm: string): boolean {
    return this.#supervised.has(vm) || this.#attached.has(vm)
  }

  get(vm: string): LocalHost | undefined {
    return this.#attached.get(vm)
  }

  /** Returns true if the VM has a host process here, even one that has not reconnected yet. */
  async isRunning(vm: string): Promise<boolean> {
    return await isAnswering(this.#deps.near.socketPath(hostSocketName(vm)))
  }

  /** Returns what this node holds of a VM. */
  async holdingOf(vm: string): Promise<Holding> {
    const isRunning = await this.isRunning(vm)
    if (!isRunning && !this.#attached.has(vm)) return this.#supervised.has(vm) ? 'nothing' : 'ended'
    const hasMemory = this.#attached.get(vm)?.state.hasMemory
    return hasMemory === undefined ? 'unknown' : hasMemory ? 'memory' : 'nothing'
  }

  /** Serves a channel from the host of a VM on this machine. */
  async serve(channel: BulkChannel): Promise<void> {
    const { vm, what } = partsOf(channel.purpose)
    if (what === 'leases') {
      await this.#deps.leaseListener.serve(`${this.#init.self}/${vm}` as NodeId, channel)
    } else if (what === 'control' && channel.remote === hostSocketName(vm)) {
      await this.#attach(vm, channel)
    } else if (what === 'disk' && channel.remote === hostSocketName(vm)) {
      await this.#deps.serveDisk(channel)
    } else channel.abort(new Error(`no handler for the channel ${channel.purpose}`))
  }

  /** Opens a channel to the host process of a VM. */
  open(vm: string, purpose: string, signal: AbortSignal): Promise<BulkChannel> {
    return this.#deps.near.open(hostSocketName(vm), purpose, { signal })
  }

  /** Makes sure that the VM has a host process here, and sends it any changes. */
  ensure(definition: VmDefinition, surroundings: Surroundings): void {
    const { name } = definition
    if (!this.#supervised.has(name) && this.#deps.isShuttingDown()) return
    const create = () => new SupervisedVm(this.#deps, this.#init, definition)
    const vm = this.#supervised.getOrInsertComputed(name, create)
    vm.update(definition)
    const host = this.get(name)
    if (host !== undefined) {
      host.surround(surroundings)
      vm.instruct(host)
    } else if (this.#mayStartAnother()) vm.startIfDue(() => this.#spawn(definition))
  }

  /**
   * Stops hosting a VM.
   * @param what - `guest` ends the VM on all nodes, and `host` only this host process
   */
  end(vm: string, what: 'guest' | 'host', isForced?: boolean): void {
    this.#supervised.delete(vm)
    this.#attached.get(vm)?.tell({ type: 'end', what, isForced })
  }

  /** Leaves the host processes running, unless they are bound to this process. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#served[Symbol.dispose]()
    this.#stalls?.[Symbol.dispose]()
    if (!this.#init.areBound) return
    await Promise.all([...this.#bound].map(endChild))
  }

  #mayStartAnother(): boolean {
    const since = this.#deps.clock.now() - START_MS_MAX
    const starting = [...this.#supervised].filter(
      ([name, vm]) => vm.wasStartedAfter(since) && !this.#attached.has(name),
    )
    return starting.length < this.#init.startsMax && !this.#deps.isShuttingDown()
  }

  /** Returns undefined if no new process is needed. */
  async #spawn(definition: VmDefinition): Promise<ChildProcess | undefined> {
    const { hasEnded, logger } = this.#deps
    const { folder, logFolder, areBound: isBound, version } = this.#init
    const { name: vm } = definition
    // A host process that outlived the previous daemon reconnects by itself.
    if ((await this.isRunning(vm)) || (await hasEnded(definition))) return undefined
    const logPath = join(logFolder, `${vm}.log`)
    const child = await spawnHost({ vm, folder, logPath, isBound, version })
    logger.log('info', 'host of a VM started', { vm, pid: child.pid })
    if (isBound && isAlive(child)) {
      this.#bound.add(child)
      child.once('exit', () => this.#bound.delete(child))
    }
    return child
  }

  /** Serves a control channel until its host process or this daemon ends. */
  async #attach(vm: string, channel: BulkChannel): Promise<void> {
    const { logger } = this.#deps
    let known = ''
    const host: LocalHost = new LocalHost(channel, {
      isHeard: this.#deps.isHeard,
      changed: (message) => {
        this.#reported(vm, message)
        // The figures in its state change every second, and no pass reads them.
        const now = [host.pid, host.qemuPid, host.state.role, host.state.notMoved?.attempt].join()
        if (now !== known) this.#deps.changed()
        known = now
      },
      claim: (claim) => this.#deps.claim(vm, claim),
      queue: (request) => void this.#deps.turns.serve(vm, request),
      ask: async ({ of, to, question }) => {
        if (of === 'node') return await this.#deps.askNode(to, question)
        return await INTRODUCTIONS.ask(this.#deps, to, { vm, question })
      },
    })
    this.#attached.get(vm)?.abort(new Error('it has a newer channel'))
    this.#attached.set(vm, host)
    try {
      await host.serve()
    } catch (error) {
      logger.log('info', 'the host of a VM is gone', { vm, error: String(error) })
    } finally {
      if (this.#attached.get(vm) === host) this.#attached.delete(vm)
      this.#deps.changed()
      // Remove the socket that a killed host left behind, if no new host will replace it.
      const socket = this.#deps.near.socketPath(hostSocketName(vm))
      if (!this.isHosting(vm)) await rm(socket, { force: true })
    }
  }

  #reported(vm: string, message: FromHost): void {
    const { logger } = this.#deps
    if (message.type === 'takeover') {
      const isNew = this.#supervised.get(vm)?.noteTakeover() ?? false
      logger.log('warn', 'VM taken over', { vm, ...message.takeover, isNew })
    }
    if (message.type !== 'state') return
    const { role, text, stall, reboot } = message.state
    if (stall) this.#deps.recordStall?.(`the host of ${vm}`, stall)
    const { phasesMs, ...ofReboot } = reboot ?? {}
    if (reboot) logger.log('info', 'VM has recovered', { vm, ...ofReboot, ...phasesMs })
    logger.log('debug', 'VM', { vm, role, text })
    this.#deps.stateChanged(vm, message.state)
    this.#supervised.get(vm)?.noteState(message.state)
  }
}
