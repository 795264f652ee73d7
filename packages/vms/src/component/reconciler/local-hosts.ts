import type { ChildProcess } from 'node:child_process'
import { createPublicKey } from 'node:crypto'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isAnswering, NotReadyError, withRemedy } from '@mycelium/component'
import type { BootImage } from '@mycelium/images'
import type {
  BulkChannel,
  Clock,
  Logger,
  MessageTransport,
  NodeId,
  UnixMs,
} from '@mycelium/interface'
import { delegateLinks, DELEGATION_MS_MAX, type UnixChannels } from '@mycelium/rhizomorph'
import type { PrimaryState } from '@mycelium/spores/component'
import { alertOf } from '../../core/vm-figures.ts'
import type { VmDefinition } from '../definition.ts'
import { spawnHost } from '../host-folder.ts'
import { setupOf } from '../host-setup.ts'
import { type FromHost, hostSocketName, type HostState, type Surroundings } from '../host-wire.ts'
import { LocalHost } from '../local-host.ts'
import { partsOf } from '../purposes.ts'
import type { FailedStarts } from '../failed-starts.ts'
import { remedyOfVms } from '../words.ts'

/** After a host that ended at once the next is started so much later, doubling up to the most. */
const RESTART_MS_MIN = 500
const RESTART_MS_MAX = 30_000
/** Long before a host's certificate ends, so that it outlives a daemon that is away for hours. */
const RENEW_MS = DELEGATION_MS_MAX / 8
/** Clocks of nodes may differ so much. */
const SKEW_MS = 5 * 60_000
const NEVER = -Infinity
/** A host that is bound to its daemon has so long to end in order; then it is killed. */
const STOP_MS_MAX = 5_000

export interface LocalHostsDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** On this machine. */
  readonly near: UnixChannels
  /** Between hosts of one VM on different nodes; its handler is taken. */
  readonly vmLinks: MessageTransport
  /** Asks the daemon of another node for an introduction. */
  readonly askNode: (to: NodeId, question: Uint8Array) => Promise<Uint8Array>
  readonly leaseDoor: PrimaryState['leaseDoor']
  /** Never rejects. */
  readonly serveDisk: (channel: BulkChannel) => Promise<void>
  /** With less, a guest would not outlast the other of two machines, whose place is slow. */
  readonly ttlMsMin: () => number
  readonly bootImage: (definition: VmDefinition) => Promise<BootImage>
  /** Whether it must not be started any more: its guest has ended. */
  readonly hasEnded: (definition: VmDefinition) => Promise<boolean>
  /** Guests that cannot go on here. */
  readonly refusals: FailedStarts
  /** Guests whose hosts do not start here. */
  readonly failures: FailedStarts
  /** A host has told how it is. */
  readonly stateChanged: (vm: string, state: HostState) => void
  /** Its guest was to be given away, and runs on here. */
  readonly notMoved: (vm: string, notMoved: NonNullable<HostState['notMoved']>) => void
}

export interface LocalHostsInit {
  readonly self: NodeId
  /** The node's private Ed25519 key, 32 bytes: certifies what hosts may do. */
  readonly seed: Uint8Array
  /** Of the unix sockets, and of what hosts print. */
  readonly folder: string
  readonly logFolder: string
  /** Of the VMs' disks. */
  readonly diskFolder: string
  /** Host processes end with this one, and guests with them. */
  readonly areBound: boolean
}

/** A VM that this node is to host. */
interface Wanted {
  definition: VmDefinition
  /** Why somebody should look at it, as was logged last. */
  alert: string | undefined
  /** Its guest runs here, as was logged last. */
  isActive: boolean
  host: LocalHost | undefined
  /** When its host was told what it needs, by the clock that its certificate goes by. */
  setUpAt: UnixMs
  isStarting: boolean
  /** As far as this daemon has started it. */
  child: ChildProcess | undefined
  restartAt: number
  restartMs: number
}

/** The host processes of VMs on this node: starts them, finds those that outlived a daemon. */
export class LocalHosts implements AsyncDisposable {
  readonly #deps: LocalHostsDeps
  readonly #init: LocalHostsInit
  readonly #wanted = new Map<string, Wanted>()
  readonly #attached = new Map<string, LocalHost>()
  /** Processes that are not to outlive this one. */
  readonly #bound = new Set<ChildProcess>()
  readonly #unhandle: () => void

  constructor(deps: LocalHostsDeps, init: LocalHostsInit) {
    this.#deps = deps
    this.#init = init
    this.#unhandle = deps.vmLinks.handle(async (from, message) => {
      const length = message[0] ?? 0
      const vm = Buffer.from(message.subarray(1, 1 + length)).toString()
      const host = this.#attached.get(vm)
      if (host === undefined) throw new NotReadyError(`no host of ${vm} is here`)
      return await host.asked(from, message.subarray(1 + length))
    })
  }

  /** VMs whose host process is attached. */
  get vms(): readonly string[] {
    return [...this.#attached.keys()]
  }

  /** How those are that are attached. */
  get states(): readonly (readonly [string, HostState])[] {
    return [...this.#attached].map(([vm, { state }]) => [vm, state])
  }

  isHosting(vm: string): boolean {
    return this.#wanted.has(vm) || this.#attached.has(vm)
  }

  get(vm: string): LocalHost | undefined {
    return this.#attached.get(vm)
  }

  /** Serves a channel from the host of a VM on this machine. */
  async serve(channel: BulkChannel): Promise<void> {
    const { vm, what } = partsOf(channel.purpose)
    if (what === 'leases') {
      await this.#deps.leaseDoor.serve(`${this.#init.self}/${vm}` as NodeId, channel)
    } else if (what === 'control' && channel.remote === hostSocketName(vm)) {
      await this.#attach(vm, channel)
    } else if (what === 'disk' && channel.remote === hostSocketName(vm)) {
      await this.#deps.serveDisk(channel)
    } else channel.abort(new Error(`nobody here is for ${channel.purpose}`))
  }

  /** The VM is to be hosted here: sees to it that it is, and tells its host what is new. */
  want(definition: VmDefinition, surroundings: Surroundings): void {
    const { name } = definition
    let wanted = this.#wanted.get(name)
    if (wanted === undefined) {
      wanted = {
        definition,
        host: undefined,
        setUpAt: NEVER,
        isStarting: false,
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
    if (definition.move) this.#move(name, host, definition.move)
    if (definition.failover) host.tell({ type: 'fail', ...definition.failover })
    const { publicKey } = host
    // Below zero the clock was put back: the certificate may begin in the future.
    const ageMs = this.#deps.clock.unixMs() - wanted.setUpAt
    if (publicKey !== undefined && (ageMs < 0 || ageMs >= RENEW_MS)) {
      this.#setUp(wanted, host, publicKey)
    }
  }

  #move(vm: string, host: LocalHost, move: NonNullable<VmDefinition['move']>): void {
    const { notMoved } = host.state
    if (notMoved?.attempt !== move.attempt) host.tell({ type: 'move', ...move })
    else if (move.refusal === undefined) this.#deps.notMoved(vm, notMoved)
  }

  /** @param what - ends with it: the guest, for all nodes, or this host alone */
  unwant(vm: string, what: 'guest' | 'host'): void {
    this.#wanted.delete(vm)
    this.#attached.get(vm)?.tell({ type: 'end', what })
  }

  /** Host processes go on, unless they are bound to this one. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#unhandle()
    if (!this.#init.areBound) return
    await Promise.all([...this.#bound].map(endChild))
  }

  // ---- starting

  #start(wanted: Wanted): void {
    const { clock } = this.#deps
    if (wanted.isStarting || isAlive(wanted.child) || clock.now() < wanted.restartAt) return
    if (this.#deps.refusals.has(wanted.definition)) return
    wanted.isStarting = true
    wanted.restartAt = clock.now() + wanted.restartMs
    wanted.restartMs = Math.min(2 * wanted.restartMs, RESTART_MS_MAX)
    this.#spawn(wanted)
      .catch((error: unknown) => {
        this.#failed(wanted, 'the host of a VM is not started', withRemedy(error, remedyOfVms))
      })
      .finally(() => {
        wanted.isStarting = false
      })
  }

  async #spawn(wanted: Wanted): Promise<void> {
    const { near, hasEnded, logger } = this.#deps
    const { folder, logFolder, areBound: isBound } = this.#init
    const { definition } = wanted
    const { name: vm } = definition
    // One that outlived the daemon before comes by itself.
    if (await isAnswering(near.socketPath(hostSocketName(vm)))) return
    if (await hasEnded(definition)) return
    const logPath = join(logFolder, `${vm}.log`)
    const child = await spawnHost({ vm, folder, logPath, isBound })
    logger.log('info', 'host of a VM started', { vm, pid: child.pid })
    wanted.child = child
    if (!isBound || !isAlive(child)) return
    this.#bound.add(child)
    child.once('exit', () => this.#bound.delete(child))
  }

  #setUp(wanted: Wanted, host: LocalHost, publicKey: string): void {
    const { definition } = wanted
    const { self, seed, diskFolder } = this.#init
    const { clock, bootImage } = this.#deps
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
    bootImage(definition).then(
      (image) => {
        const setup = setupOf(definition, image, {
          self,
          certificate,
          diskFolder,
          ttlMsMin: this.#deps.ttlMsMin(),
        })
        host.tell({ type: 'setup', setup })
      },
      (error: unknown) => {
        wanted.setUpAt = NEVER
        this.#failed(wanted, 'no image for a VM', withRemedy(error, remedyOfVms))
      },
    )
  }

  #failed({ definition }: Wanted, event: string, error: string): void {
    this.#deps.logger.log('warn', event, { vm: definition.name, error })
    this.#deps.failures.add(definition, error)
  }

  // ---- talking

  async #attach(vm: string, channel: BulkChannel): Promise<void> {
    const { logger } = this.#deps
    const host = new LocalHost(channel, {
      changed: (message) => this.#changed(vm, message),
      ask: async ({ of, to, question }) => {
        if (of === 'node') return await this.#deps.askNode(to, question)
        const name = Buffer.from(vm)
        return await this.#deps.vmLinks.request(to, [Uint8Array.of(name.length), name, question])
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
      // Of one that was killed: no other takes its place.
      const socket = this.#deps.near.socketPath(hostSocketName(vm))
      if (!this.isHosting(vm)) await rm(socket, { force: true })
    }
  }

  #changed(vm: string, message: FromHost): void {
    const { logger, failures } = this.#deps
    if (message.type === 'takeover')
      logger.log('warn', 'VM taken over', { vm, ...message.takeover })
    if (message.type !== 'state') return
    const { role, text, unfit, hasFailed } = message.state
    logger.log('debug', 'VM', { vm, role, text })
    this.#deps.stateChanged(vm, message.state)
    const wanted = this.#wanted.get(vm)
    if (wanted && hasFailed) this.#failed(wanted, 'the host of a VM has failed', text)
    if (wanted && unfit !== undefined) {
      logger.log('warn', 'a VM cannot go on here', { vm, why: unfit })
      this.#deps.refusals.add(wanted.definition, unfit)
    }
    if (wanted && wanted.isActive !== (role === 'active')) {
      wanted.isActive = role === 'active'
      if (wanted.isActive) logger.log('info', 'VM runs here', { vm })
    }
    const alert = alertOf(message.state, wanted?.definition.backups ?? 0)
    if (wanted && alert !== wanted.alert) {
      wanted.alert = alert
      if (alert === undefined) logger.log('info', 'VM is well again', { vm })
      else logger.log('warn', 'VM is in danger', { vm, why: alert })
    }
    if (!wanted || (role !== 'active' && role !== 'backup')) return
    // A backup has its role before it is filled, which is when it finds its disk full.
    if (role === 'active') failures.delete(wanted.definition)
    if (!failures.has(wanted.definition)) wanted.restartMs = RESTART_MS_MIN
  }
}

/** Asks it to end its guest, and waits; kills it if it takes too long. */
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
