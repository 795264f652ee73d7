import type { ChildProcess } from 'node:child_process'
import { createPublicKey } from 'node:crypto'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { explainError, isAnswering, type NodeContext, NotReadyError } from '@mycelium/component'
import type { Stall } from '@mycelium/component/core'
import type { PeerRequestDeps } from '@mycelium/component/peers'
import type { BulkChannel, Logger, MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import { delegateLinks, DELEGATION_MS_MAX, type UnixChannels } from '@mycelium/rhizomorph'
import type { PrimaryState } from '@mycelium/spores/component'
import { alertOf } from '../../core/describe/vm-figures.ts'
import type { VmDefinition } from '../definition.ts'
import { spawnHost } from './spawn-host.ts'
import type { BootFiles } from '../images/boot-files.ts'
import type { OpenedVm } from '../secret.ts'
import { setupOf } from './host-setup.ts'
import {
  type FromHost,
  hostSocketName,
  type HostState,
  type Surroundings,
  type Takeover,
} from '../../host-protocol/host-wire.ts'
import type { Holding } from '../leases/host-survey.ts'
import { INTRODUCTIONS } from './introductions.ts'
import { LocalHost } from './local-host.ts'
import { partsOf } from '../../host-protocol/purposes.ts'
import type { MemoryClaim, MemoryGrant } from '../../core/memory/memory-claims.ts'
import type { FailedStarts } from '../offer/failed-starts.ts'
import type { GuestTurns } from './guest-turns.ts'
import { remedyOfVms } from '../words.ts'

/** The first delay before a host process that exited is restarted. It doubles up to the maximum. */
const RESTART_MS_MIN = 500
const RESTART_MS_MAX = 30_000
/**
 * How often a host's certificate is renewed. That is long before it expires, so that the host
 * survives hours without a daemon.
 */
const RENEW_MS = DELEGATION_MS_MAX / 8
/**
 * How far a host's certificate is backdated. A machine without a clock battery boots with a late
 * clock, and libp2p connects it if that is up to an hour behind. Its hosts must then connect too.
 */
const SKEW_MS = 65 * 60_000
const NEVER = -Infinity
/** How long a host process that has not connected yet holds up the start of others. */
const START_MS_MAX = 5_000
/** How long a host process that is bound to its daemon has to exit before it is killed. */
const STOP_MS_MAX = 5_000

export interface LocalHostsDeps
  extends PeerRequestDeps, Pick<NodeContext, 'recordStall' | 'followStalls'> {
  readonly logger: Logger
  /** The Unix socket channels on this machine. */
  readonly near: UnixChannels
  /** Asks the daemon of another node for an introduction. */
  readonly askNode: (to: NodeId, question: Uint8Array) => Promise<Uint8Array>
  /** Returns true if the keep-alives of a node's daemon arrive in time. */
  readonly isHeard: (node: NodeId) => boolean
  /** Returns true while this machine is drained. */
  readonly isDrained: () => boolean
  /** Returns true while the whole network shuts down. No host process is started meanwhile. */
  readonly isShuttingDown: () => boolean
  readonly claim: (name: string, claim: MemoryClaim) => Promise<[NodeId, MemoryGrant][]>
  readonly turns: Pick<GuestTurns, 'serve'>
  readonly leaseListener: PrimaryState['leaseDoor']
  /** Serves a VM's volume over the channel. Never rejects. */
  readonly serveDisk: (channel: BulkChannel) => Promise<void>
  /**
   * Returns the minimum lease duration. With two machines and a slow witness, a shorter lease would
   * expire when the other machine fails.
   */
  readonly ttlMsMin: () => number
  readonly bootImage: (definition: VmDefinition) => Promise<BootFiles>
  /** Returns the definition with its user data in clear. */
  readonly withUserData: (definition: VmDefinition) => Promise<OpenedVm>
  /** Returns true if the guest has ended, so that its host process must not be started again. */
  readonly hasEnded: (definition: VmDefinition) => Promise<boolean>
  /** The guests that this machine's QEMU has rejected. */
  readonly refusals: FailedStarts
  /** The guests whose host process fails to start here. */
  readonly failures: FailedStarts
  /** Called when a host process reports its state. */
  readonly stateChanged: (vm: string, state: HostState) => void
  /** Called when a host process has come or gone, has a new QEMU or role, or has failed to move. */
  readonly changed: () => void
  /** Called when a migration has failed and the guest keeps running here. */
  readonly notMoved: (vm: string, notMoved: NonNullable<HostState['notMoved']>) => void
}

export interface LocalHostsInit {
  readonly self: NodeId
  readonly version: string
  /** The node's private Ed25519 key, 32 bytes, which signs the certificates of host processes. */
  readonly seed: Uint8Array
  /** The directories of the Unix sockets and of the hosts' logs. */
  readonly folder: string
  readonly logFolder: string
  /** The directory of the VMs' disks. */
  readonly diskFolder: string
  /** If true, host processes and their guests end with this process. */
  readonly areBound: boolean
  /** The most host processes that start at once. More would starve the daemon and its leases. */
  readonly startsMax: number
}

/** A VM that this node should host. */
interface Wanted {
  definition: VmDefinition
  /** The alert that was logged last, if any. */
  alert: string | undefined
  /** True if the log last said that the guest runs here. */
  isActive: boolean
  /** True if this daemon has seen the host as a standby since its last takeover. */
  wasStandby?: boolean
  host: LocalHost | undefined
  /** When the host was last sent its setup, by the wall clock that its certificate uses. */
  setUpAt: UnixMs
  isStarting: boolean
  startedAt: MonotonicMs
  /** The host process, if this daemon started it. */
  child: ChildProcess | undefined
  restartAt: number
  restartMs: number
}

/**
 * Supervises the VM host processes on this node. It starts them, and reattaches those that outlived
 * a daemon.
 */
export class LocalHosts implements AsyncDisposable {
  readonly #deps: LocalHostsDeps
  readonly #init: LocalHostsInit
  readonly #wanted = new Map<string, Wanted>()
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
    this.#stalls = deps.followStalls?.((stall) => this.#tellStall(stall))
  }

  /** VMs whose host process is attached. */
  get vms(): readonly string[] {
    return [...this.#attached.keys()]
  }

  /** The attached host processes by VM. The map follows later changes. */
  get byVm(): ReadonlyMap<string, LocalHost> {
    return this.#attached
  }

  /** The states of the attached host processes. */
  get states(): readonly (readonly [string, HostState])[] {
    return [...this.#attached].map(([vm, { state }]) => [vm, state])
  }

  /** The attached host processes. */
  get all(): readonly LocalHost[] {
    return [...this.#attached.values()]
  }

  /** True if every wanted host process is set up and has its role, and no other is attached. */
  get isSettled(): boolean {
    const isSteady = ({ definition, host, setUpAt }: Wanted): boolean =>
      hasRole(host?.state) && host === this.#attached.get(definition.name) && setUpAt !== NEVER
    return this.#wanted.size === this.#attached.size && [...this.#wanted.values()].every(isSteady)
  }

  isHosting(vm: string): boolean {
    return this.#wanted.has(vm) || this.#attached.has(vm)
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
    if (!isRunning && !this.#attached.has(vm)) return this.#wanted.has(vm) ? 'nothing' : 'ended'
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

  /** Makes sure that the VM has a host process here, and sends it any changes. */
  want(definition: VmDefinition, surroundings: Surroundings): void {
    const { name } = definition
    let wanted = this.#wanted.get(name)
    if (wanted === undefined) {
      if (this.#deps.isShuttingDown()) return
      wanted = {
        definition,
        host: undefined,
        setUpAt: NEVER,
        isStarting: false,
        startedAt: NEVER,
        child: undefined,
        restartAt: 0,
        restartMs: RESTART_MS_MIN,
        alert: undefined,
        isActive: false,
      }
      this.#wanted.set(name, wanted)
    }
    const { id, bootEpoch, shape } = wanted.definition
    if (id !== definition.id || bootEpoch !== definition.bootEpoch || shape !== definition.shape)
      wanted.setUpAt = NEVER
    wanted.definition = definition
    const host = this.#attached.get(name)
    if (host === undefined) return this.#start(wanted)
    host.surround(surroundings)
    if (wanted.host !== host) Object.assign(wanted, { host, setUpAt: NEVER })
    this.#move(definition, host)
    if (definition.failover) host.tell({ type: 'fail', ...definition.failover })
    const { publicKey } = host
    // A negative age means that the clock was set back, so the certificate may not be valid yet.
    const ageMs = this.#deps.clock.unixMs() - wanted.setUpAt
    if (publicKey !== undefined && (ageMs < 0 || ageMs >= RENEW_MS)) {
      this.#setUp(wanted, host, publicKey)
    }
  }

  #move({ name, hosts, move }: VmDefinition, host: LocalHost): void {
    if (move === undefined) return
    const { self, version } = this.#init
    const { notMoved } = host.state
    if (notMoved?.attempt !== move.attempt) {
      // A move is also how a process of another release is replaced.
      const isStaying = hosts.includes(self) && host.release === version && !this.#deps.isDrained()
      host.tell({ type: 'move', ...move, ...(isStaying && { isStaying }) })
    } else if (move.refusal === undefined) this.#deps.notMoved(name, notMoved)
  }

  /**
   * Stops hosting a VM.
   * @param what - `guest` ends the VM on all nodes, and `host` only this host process
   */
  unwant(vm: string, what: 'guest' | 'host', isForced?: boolean): void {
    this.#wanted.delete(vm)
    this.#attached.get(vm)?.tell({ type: 'end', what, isForced })
  }

  /** Leaves the host processes running, unless they are bound to this process. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#served[Symbol.dispose]()
    this.#stalls?.[Symbol.dispose]()
    if (!this.#init.areBound) return
    await Promise.all([...this.#bound].map(endChild))
  }

  /**
   * A process that waits to boot a guest on a volume needs so little CPU time that it does not
   * notice an overload of its machine (ADR 163).
   */
  #tellStall({ cause, ms }: Stall): void {
    if (cause !== 'cpu' && cause !== 'memory') return
    for (const { definition, host } of this.#wanted.values()) {
      if (definition.survive !== undefined) host?.tellStall(ms)
    }
  }

  // ---- starting

  #start(wanted: Wanted): void {
    const { clock } = this.#deps
    if (wanted.isStarting || isAlive(wanted.child) || clock.now() < wanted.restartAt) return
    if (this.#deps.refusals.has(wanted.definition) || this.#deps.isShuttingDown()) return
    if (!this.#hasRoomToStart()) return
    wanted.isStarting = true
    wanted.startedAt = clock.now()
    wanted.restartAt = clock.now() + wanted.restartMs
    wanted.restartMs = Math.min(2 * wanted.restartMs, RESTART_MS_MAX)
    this.#spawn(wanted)
      .catch((error: unknown) => {
        this.#failed(wanted, 'the host of a VM is not started', explainError(error, remedyOfVms))
      })
      .finally(() => {
        wanted.isStarting = false
      })
  }

  #hasRoomToStart(): boolean {
    const since = this.#deps.clock.now() - START_MS_MAX
    const starting = [...this.#wanted].filter(
      ([vm, { isStarting, child, startedAt }]) =>
        startedAt > since && (isStarting || isAlive(child)) && !this.#attached.has(vm),
    )
    return starting.length < this.#init.startsMax
  }

  async #spawn(wanted: Wanted): Promise<void> {
    const { hasEnded, logger } = this.#deps
    const { folder, logFolder, areBound: isBound, version } = this.#init
    const { definition } = wanted
    const { name: vm } = definition
    // A host process that outlived the previous daemon reconnects by itself.
    if (await this.isRunning(vm)) return
    if (await hasEnded(definition)) return
    const logPath = join(logFolder, `${vm}.log`)
    const child = await spawnHost({ vm, folder, logPath, isBound, version })
    logger.log('info', 'host of a VM started', { vm, pid: child.pid })
    wanted.child = child
    if (!isBound || !isAlive(child)) return
    this.#bound.add(child)
    child.once('exit', () => this.#bound.delete(child))
  }

  #setUp(wanted: Wanted, host: LocalHost, publicKey: string): void {
    const { definition } = wanted
    const { self, seed, diskFolder } = this.#init
    const { clock, bootImage, withUserData } = this.#deps
    const now = clock.unixMs()
    wanted.setUpAt = now
    const certificate = delegateLinks(
      { node: self, seed },
      {
        publicKey: createPublicKey(publicKey),
        purpose: `vm/${definition.name}/`,
        from: now - SKEW_MS,
        until: now - SKEW_MS + DELEGATION_MS_MAX,
      },
    )
    Promise.all([bootImage(definition), withUserData(definition)]).then(
      ([image, opened]) => {
        const setup = setupOf(opened, image, {
          self,
          certificate,
          diskFolder,
          ttlMsMin: this.#deps.ttlMsMin(),
        })
        host.tell({ type: 'setup', setup })
      },
      (error: unknown) => {
        wanted.setUpAt = NEVER
        this.#failed(wanted, 'no image or user data for a VM', explainError(error, remedyOfVms))
      },
    )
  }

  #failed({ definition }: Wanted, event: string, { message: error, remedy }: Advised): void {
    this.#deps.logger.log('warn', event, { vm: definition.name, error })
    this.#deps.failures.add(definition, error, remedy)
  }

  // ---- control channel

  async #attach(vm: string, channel: BulkChannel): Promise<void> {
    const { logger } = this.#deps
    let known = ''
    const host: LocalHost = new LocalHost(channel, {
      isHeard: this.#deps.isHeard,
      changed: (message) => {
        this.#changed(vm, message)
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

  /** A host repeats its last takeover when it has more figures, and to each new daemon. */
  #tookOver(vm: string, takeover: Takeover): void {
    const wanted = this.#wanted.get(vm)
    const isNew = wanted?.wasStandby ?? false
    this.#deps.logger.log('warn', 'VM taken over', { vm, ...takeover, isNew })
    if (wanted) wanted.wasStandby = false
  }

  #changed(vm: string, message: FromHost): void {
    const { logger, failures } = this.#deps
    if (message.type === 'takeover') this.#tookOver(vm, message.takeover)
    if (message.type !== 'state') return
    const { role, text, remedy, unfit, hasFailed, stall, reboot } = message.state
    if (stall) this.#deps.recordStall?.(`the host of ${vm}`, stall)
    const { phasesMs, ...ofReboot } = reboot ?? {}
    if (reboot) logger.log('info', 'VM has recovered', { vm, ...ofReboot, ...phasesMs })
    logger.log('debug', 'VM', { vm, role, text })
    this.#deps.stateChanged(vm, message.state)
    const wanted = this.#wanted.get(vm)
    if (wanted && role === 'backup') wanted.wasStandby = true
    if (wanted && hasFailed)
      this.#failed(wanted, 'the host of a VM has failed', { message: text, remedy })
    if (wanted && unfit !== undefined) {
      logger.log('warn', 'a VM cannot be resumed here', { vm, why: unfit })
      this.#deps.refusals.add(wanted.definition, unfit)
    }
    if (wanted && wanted.isActive !== (role === 'active')) {
      wanted.isActive = role === 'active'
      // A guest without replicated memory goes from standby to active by booting.
      const hasBooted = wanted.wasStandby === true && wanted.definition.survive !== undefined
      if (wanted.isActive) logger.log('info', 'VM runs here', { vm, hasBooted })
      else if (role === 'ended') logger.log('info', 'VM has ended here', { vm, why: text })
    }
    const alert = alertOf(message.state, wanted?.definition.backups ?? 0)
    if (wanted && alert !== wanted.alert) {
      wanted.alert = alert
      if (alert === undefined) logger.log('info', 'VM is well again', { vm, role })
      else logger.log('warn', 'VM is in danger', { vm, why: alert })
    }
    if (!wanted || !hasRole(message.state)) return
    // Only the active role proves success. A standby has its role before the initial copy, which
    // may still fill its disk.
    if (role === 'active') failures.delete(wanted.definition)
    if (!failures.has(wanted.definition)) wanted.restartMs = RESTART_MS_MIN
  }
}

/** Asks a host process to end its guest and waits. Kills it after a timeout. */
async function endChild(child: ChildProcess): Promise<void> {
  const ended = once(child, 'exit')
  child.kill('SIGTERM')
  const late = setTimeout(() => child.kill('SIGKILL'), STOP_MS_MAX)
  await ended
  clearTimeout(late)
}

function isAlive(child: ChildProcess | undefined): boolean {
  return child?.pid !== undefined && child.exitCode === null && child.signalCode === null
}

function hasRole(state: HostState | undefined): boolean {
  return state?.role === 'active' || state?.role === 'backup'
}
