import type { ChildProcess } from 'node:child_process'
import { createPublicKey } from 'node:crypto'
import { explainError } from '@mycelium/component'
import type { Clock, Logger, MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import { delegateLinks, DELEGATION_MS_MAX } from '@mycelium/rhizomorph'
import { alertOf } from '../../core/describe/vm-figures.ts'
import type { VmDefinition } from '../definition.ts'
import { isAlive } from './spawn-host.ts'
import type { BootFiles } from '../images/boot-files.ts'
import type { OpenedVm } from '../secret.ts'
import { setupOf } from './host-setup.ts'
import type { HostState } from '../../host-protocol/host-wire.ts'
import type { LocalHost } from './local-host.ts'
import type { FailedStarts } from '../offer/failed-starts.ts'
import { remedyOfVms } from '../../remedies.ts'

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

export interface SupervisedVmDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Returns true while this machine is drained. */
  readonly isDrained: () => boolean
  /**
   * Returns the minimum lease duration. With two machines and a slow witness, a shorter lease would
   * expire when the other machine fails.
   */
  readonly ttlMsMin: () => number
  readonly bootImage: (definition: VmDefinition) => Promise<BootFiles>
  /** Returns the definition with its user data in clear. */
  readonly withUserData: (definition: VmDefinition) => Promise<OpenedVm>
  /** The guests that this machine's QEMU has rejected. */
  readonly refusals: FailedStarts
  /** The guests whose host process fails to start here. */
  readonly failures: FailedStarts
  /** Called when a migration has failed and the guest keeps running here. */
  readonly notMoved: (vm: string, notMoved: NonNullable<HostState['notMoved']>) => void
}

export interface SupervisedVmInit {
  readonly self: NodeId
  readonly version: string
  /** The node's private Ed25519 key, 32 bytes, which signs the certificates of host processes. */
  readonly seed: Uint8Array
  /** The directory of the VMs' disks. */
  readonly diskFolder: string
}

/**
 * One VM that this node should host. It restarts the VM's host process with growing delays, passes
 * the definition on to it, and records how it fares.
 */
export class SupervisedVm {
  readonly #deps: SupervisedVmDeps
  readonly #init: SupervisedVmInit
  #definition: VmDefinition
  /** The host process that was last given the definition. */
  #host: LocalHost | undefined
  /** When the host was last sent its setup, by the wall clock that its certificate uses. */
  #setUpAt: UnixMs = NEVER
  /** The host process, if this daemon started it. */
  #child: ChildProcess | undefined
  #isSpawning = false
  #startedAt: MonotonicMs = NEVER
  #restartAt: MonotonicMs = 0
  #restartMs = RESTART_MS_MIN
  /** The alert that was logged last, if any. */
  #alert: string | undefined
  /** True if the log last said that the guest runs here. */
  #isActive = false
  /** True if this daemon has seen the host as a standby since its last takeover. */
  #wasStandby = false

  constructor(deps: SupervisedVmDeps, init: SupervisedVmInit, definition: VmDefinition) {
    this.#deps = deps
    this.#init = init
    this.#definition = definition
  }

  /** Returns true if this host process has its setup and its role. */
  isSettledOn(host: LocalHost | undefined): boolean {
    return host === this.#host && hasRole(host?.state) && this.#setUpAt !== NEVER
  }

  /** Returns true if a process was started after this time, and has not exited. */
  wasStartedAfter(at: MonotonicMs): boolean {
    return this.#startedAt > at && (this.#isSpawning || isAlive(this.#child))
  }

  /** Takes the current definition. Another boot or shape needs a new setup. */
  update(definition: VmDefinition): void {
    const { id, bootEpoch, shape } = this.#definition
    if (id !== definition.id || bootEpoch !== definition.bootEpoch || shape !== definition.shape)
      this.#setUpAt = NEVER
    this.#definition = definition
  }

  /** Calls `spawn`, unless a process runs, the delay has not passed, or QEMU rejects the guest. */
  startIfDue(spawn: () => Promise<ChildProcess | undefined>): void {
    const now = this.#deps.clock.now()
    if (this.#isSpawning || isAlive(this.#child) || now < this.#restartAt) return
    if (this.#deps.refusals.has(this.#definition)) return
    this.#isSpawning = true
    this.#startedAt = now
    this.#restartAt = now + this.#restartMs
    this.#restartMs = Math.min(2 * this.#restartMs, RESTART_MS_MAX)
    spawn()
      .then((child) => (this.#child = child))
      .catch((error: unknown) => {
        this.#failed('the host of a VM is not started', explainError(error, remedyOfVms))
      })
      .finally(() => (this.#isSpawning = false))
  }

  /** Sends a connected host process the orders in the definition, and its setup if that is due. */
  instruct(host: LocalHost): void {
    if (this.#host !== host) this.#setUpAt = NEVER
    this.#host = host
    const { failover } = this.#definition
    this.#sendMove(host)
    if (failover) host.tell({ type: 'fail', ...failover })
    // A negative age means that the clock was set back, so the certificate may not be valid yet.
    const ageMs = this.#deps.clock.unixMs() - this.#setUpAt
    const isDue = ageMs < 0 || ageMs >= RENEW_MS
    if (isDue && host.publicKey !== undefined) this.#sendSetup(host, host.publicKey)
  }

  /**
   * Passes an overload of this machine on. A process that waits to boot a guest on a volume needs
   * so little CPU time that it does not notice one (ADR 163).
   */
  tellStall(ms: number): void {
    if (this.#definition.survive !== undefined) this.#host?.tellStall(ms)
  }

  /** Returns false for a takeover that the host repeats, with more figures or to a new daemon. */
  noteTakeover(): boolean {
    const isNew = this.#wasStandby
    this.#wasStandby = false
    return isNew
  }

  /** Records a state that the host process has reported. */
  noteState(state: HostState): void {
    const { logger, refusals, failures } = this.#deps
    const definition = this.#definition
    const { role, text, remedy, unfit, hasFailed } = state
    if (role === 'backup') this.#wasStandby = true
    if (hasFailed) this.#failed('the host of a VM has failed', { message: text, remedy })
    if (unfit !== undefined) {
      logger.log('warn', 'a VM cannot be resumed here', { vm: definition.name, why: unfit })
      refusals.add(definition, unfit)
    }
    this.#logChanges(state)
    // Only the active role proves success. A standby has its role before the initial copy, which
    // may still fill its disk.
    if (role === 'active') failures.delete(definition)
    if (hasRole(state) && !failures.has(definition)) this.#restartMs = RESTART_MS_MIN
  }

  #logChanges(state: HostState): void {
    const { logger } = this.#deps
    const { name: vm, survive, backups } = this.#definition
    const { role, text } = state
    if (this.#isActive !== (role === 'active')) {
      this.#isActive = role === 'active'
      // A guest without replicated memory goes from standby to active by booting.
      const hasBooted = this.#wasStandby && survive !== undefined
      if (this.#isActive) logger.log('info', 'VM runs here', { vm, hasBooted })
      else if (role === 'ended') logger.log('info', 'VM has ended here', { vm, why: text })
    }
    const alert = alertOf(state, backups)
    if (alert === this.#alert) return
    this.#alert = alert
    if (alert === undefined) logger.log('info', 'VM is well again', { vm, role })
    else logger.log('warn', 'VM is in danger', { vm, why: alert })
  }

  #sendMove(host: LocalHost): void {
    const { name, hosts, move } = this.#definition
    if (move === undefined) return
    const { self, version } = this.#init
    const { notMoved } = host.state
    if (notMoved?.attempt !== move.attempt) {
      // A move is also how a process of another release is replaced.
      const isStaying = hosts.includes(self) && host.release === version && !this.#deps.isDrained()
      host.tell({ type: 'move', ...move, ...(isStaying && { isStaying }) })
    } else if (move.refusal === undefined) this.#deps.notMoved(name, notMoved)
  }

  #sendSetup(host: LocalHost, publicKey: string): void {
    const definition = this.#definition
    const { self, seed, diskFolder } = this.#init
    const { clock, bootImage, withUserData, ttlMsMin } = this.#deps
    const now = clock.unixMs()
    this.#setUpAt = now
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
        const here = { self, certificate, diskFolder, ttlMsMin: ttlMsMin() }
        host.tell({ type: 'setup', setup: setupOf(opened, image, here) })
      },
      (error: unknown) => {
        this.#setUpAt = NEVER
        this.#failed('no image or user data for a VM', explainError(error, remedyOfVms))
      },
    )
  }

  #failed(event: string, { message: error, remedy }: Advised): void {
    this.#deps.logger.log('warn', event, { vm: this.#definition.name, error })
    this.#deps.failures.add(this.#definition, error, remedy)
  }
}

function hasRole(state: HostState | undefined): boolean {
  return state?.role === 'active' || state?.role === 'backup'
}
