import { explainError } from '@mycelium/component'
import type { Stall } from '@mycelium/component/core'
import { watchStalls } from '@mycelium/component/diagnostics'
import { POWER_BUTTON_MS } from '@mycelium/endophyte'
import { createSystemRandom } from '@mycelium/identity'
import type { BulkChannel, Clock, NodeId, Random } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { createBoottimeClock } from '@mycelium/ram'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { HOST_TIMES, idleKeepAliveOf } from '../host-protocol/channel-times.ts'
import {
  DAEMON,
  decodeToHost,
  encodeControl,
  type FromHost,
  type HostSetup,
  hostSocketName,
  type Surroundings,
  type ToHost,
} from '../host-protocol/host-wire.ts'
import { controlPurpose, screenPurpose } from '../host-protocol/purposes.ts'
import { shieldFromOomKiller } from '../oom-score.ts'
import { serveScreens } from '../host-protocol/screen-channel.ts'
import { CopyTurns } from './copy-turns.ts'
import { HostTurns } from './host-turns.ts'
import { remedyOfVms } from '../remedies.ts'
import { lowerGuestPriority, lowerHostPriority } from './cpu-priority.ts'
import { hostWithDisk } from './disk-role.ts'
import { GuestCommands } from './guest-commands.ts'
import { type HostedGuest, machineOf } from './guest-role.ts'
import { HostNetwork } from './host-network.ts'
import { StateReporter } from './state-reporter.ts'
import { hostWithMemory } from './memory-role.ts'
import { serveSnapshots } from './serve-snapshots.ts'

/** The roles, keyed by what survives a host failure. */
const ROLES = { memory: hostWithMemory, disk: hostWithDisk } as const
/** How long a standby waits for the active host to record that the guest has ended. */
const STANDBY_END_MS = 5_000
/**
 * The reconnect delay, and so the time within which a restarted daemon finds its host processes.
 */
const REDIAL_MS = 200

export interface VmHostInit {
  readonly vm: string
  /** The directory of the Unix sockets of this machine's VMs, with mode 0700. */
  readonly folder: string
  /** The version of the daemon that started this process. */
  readonly release?: string
}

/**
 * Runs the host process of one VM. It owns QEMU, its links and its lease, and needs its daemon only
 * for introductions to other nodes. Without a daemon the guest keeps running, stays protected and
 * can be taken over. A guest on a volume waits for its disk meanwhile, because the daemon serves
 * it.
 *
 * Resolves when this node is no longer the VM's active host or standby.
 */
export async function runVmHost(init: VmHostInit, signal: AbortSignal): Promise<number> {
  shieldFromOomKiller('host')
  lowerHostPriority()
  let stalled = (_: Stall): void => {}
  const clock = watchStalls((stall) => stalled(stall), createBoottimeClock())
  const random = createSystemRandom()
  await using near = createUnixChannels(
    { clock, random, idleKeepAlive: idleKeepAliveOf },
    { local: hostSocketName(init.vm), folder: init.folder, ...HOST_TIMES },
  )
  await near.start() // fails if another host process of this VM runs
  await using host = new HostProcess({ clock, random, near }, init)
  stalled = (stall) => host.stalled(stall)
  signal.addEventListener('abort', () => host.end())
  await host.run()
  return 0
}

interface HostProcessDeps {
  readonly clock: Clock
  readonly random: Random
  /** The channels to this node's daemon. */
  readonly near: ReturnType<typeof createUnixChannels>
}

/** Follows the daemon's messages, and starts and ends the role of this host. */
class HostProcess implements AsyncDisposable {
  readonly #deps: HostProcessDeps
  readonly #vm: string
  readonly #release: string | undefined
  readonly #ended = new AbortController()
  readonly #reporter: StateReporter
  readonly #turns = new HostTurns((message) => this.#tell(message))
  readonly #copyTurns = new CopyTurns(this.#turns)
  readonly #network: HostNetwork
  readonly #commands: GuestCommands
  #control: BulkChannel | undefined
  #setup: HostSetup | undefined
  #surroundings: Surroundings | undefined
  #running: Promise<void> | undefined
  #guest: HostedGuest | undefined
  #isEnding = false
  /** True if the guest gets no more time to shut down. */
  #isForced = false

  constructor(deps: HostProcessDeps, { vm, release }: VmHostInit) {
    this.#deps = deps
    this.#vm = vm
    this.#release = release
    const tell = (message: FromHost): boolean => this.#tell(message)
    const reporter = new StateReporter(tell, () => this.#network.countSent())
    this.#reporter = reporter
    this.#network = new HostNetwork({ ...deps, reporter, tell }, vm)
    this.#commands = new GuestCommands({ reporter, tell })
  }

  end(): void {
    this.#ended.abort(new Error('this host process of the VM is stopping'))
  }

  stalled(stall: Stall): void {
    this.#guest?.host.reportStall(stall.ms)
    this.#reporter.stalled(stall)
  }

  /** Stays connected to the daemon until this host process ends. */
  async run(): Promise<void> {
    const { near, clock } = this.#deps
    const { signal } = this.#ended
    void serveSnapshots(near, { vm: this.#vm, guest: () => this.#guest }, signal)
    const viewers = near.accept(screenPurpose(this.#vm), { signal })
    void serveScreens(viewers, () => this.#guest?.host.openScreen())
    while (!signal.aborted) {
      try {
        await this.#serveControl(await near.open(DAEMON, controlPurpose(this.#vm), { signal }))
      } catch {
        // The daemon is down, which does not affect the guest.
      }
      this.#control = undefined
      this.#network.watches.setHeard([])
      this.#turns.setQueue(false)
      this.#commands.cancelVerify()
      this.#guest?.governor?.answered([])
      this.#network.daemonLost()
      await pause(REDIAL_MS, signal, clock)
    }
    await this.#guest?.host.stop()
    await this.#running
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#network[Symbol.asyncDispose]()
  }

  async #serveControl(channel: BulkChannel): Promise<void> {
    const { signal } = this.#ended
    const end = (): void => {
      // the daemon is gone
      channel.close({ signal: AbortSignal.timeout(REDIAL_MS) }).catch(() => {})
    }
    signal.addEventListener('abort', end)
    this.#control = channel
    try {
      const { publicKey } = this.#network
      const release = this.#release
      const own = { pid: process.pid, publicKey, sharesKeepAlive: true, followsStalls: true }
      this.#tell({ type: 'hello', ...own, ...(release && { release }) })
      this.#reporter.tellAll()
      for await (const { bytes } of channel.receive()) this.#told(decodeToHost(bytes))
    } finally {
      signal.removeEventListener('abort', end)
    }
  }

  #tell(message: FromHost): boolean {
    if (this.#control?.state !== 'open') return false
    this.#control.send(encodeControl(message)).catch(() => {})
    return true
  }

  #told(message: ToHost): void {
    switch (message.type) {
      case 'setup':
        // The VM was started again while this standby was still waiting for it to end.
        if (this.#isEnding && !this.#commands.hasLease) return this.end()
        this.#setup ??= message.setup
        // The VM was replaced, changed or must reboot, so a new host process replaces this one.
        if (message.setup.id !== this.#setup.id) return this.end()
        if (message.setup.shape !== this.#setup.shape) return this.end()
        if (message.setup.bootEpoch !== this.#setup.bootEpoch && !this.#commands.hasLease) {
          return this.end()
        }
        this.#network.certify(message.setup)
        this.#begin()
        break
      case 'surroundings':
        this.#turns.setQueue(message.surroundings.hasQueue === true)
        this.#surround(message.surroundings)
        this.#begin()
        break
      case 'heard':
        this.#network.watches.setHeard(message.nodes)
        break
      case 'stalled':
        this.#guest?.host.reportStall(message.ms)
        break
      case 'answer':
      case 'refusal':
        this.#network.told(message)
        break
      case 'asked':
        void this.#network.asked(message)
        break
      case 'move':
        void this.#commands.move(message)
        break
      case 'fail':
        this.#commands.fail(message.epoch)
        break
      case 'verify':
        void this.#commands.verify(message)
        break
      case 'cancel-verify':
        this.#commands.cancelVerify()
        break
      case 'grants':
        this.#guest?.governor?.answered(message.grants, message)
        break
      case 'turn':
        this.#turns.granted(message.id)
        break
      case 'review-memory':
        this.#guest?.governor?.review()
        break
      case 'end':
        this.#isForced ||= message.isForced === true
        if (message.what === 'guest') void this.#endGuest()
        else this.end()
        break
    }
  }

  /**
   * Ends the guest. Standbys keep replicating until the lease shows that it has ended, or until a
   * timeout.
   */
  async #endGuest(): Promise<void> {
    if (this.#isEnding) return
    this.#isEnding = true
    // This host has no role yet. If it waited, the VM might be started again meanwhile and then be
    // ended by mistake.
    if (this.#running === undefined) return this.end()
    // A standby without memory has nothing to keep, and `vm stop` may be waiting for it to end.
    if (this.#setup?.survive === undefined && !this.#reporter.hasMemory) return this.end()
    await this.#askToShutDown()
    if (!this.#commands.hasLease && this.#setup?.survive === undefined) {
      await pause(STANDBY_END_MS, this.#ended.signal, this.#deps.clock)
    }
    if (this.#guest === undefined) this.end()
    else await this.#guest.host.shutDown()
  }

  /**
   * Presses the power button until the guest has ended or its time is up. Standbys keep its memory
   * meanwhile.
   */
  async #askToShutDown(): Promise<void> {
    const { clock } = this.#deps
    const { signal } = this.#ended
    const { shutdownSeconds = 0, survive } = this.#setup ?? {}
    if (survive && !this.#commands.hasLease) return
    const until = clock.now() + shutdownSeconds * 1_000
    while (!signal.aborted && !this.#isForced && clock.now() < until) {
      // Nothing runs that could shut down.
      if (this.#turns.isBootWaiting || this.#guest?.governor?.isBootWaiting) return
      this.#guest?.host.pressPowerButton()
      await pause(POWER_BUTTON_MS, signal, clock)
    }
  }

  #surround(surroundings: Surroundings): void {
    this.#surroundings = surroundings
    this.#network.surround(surroundings)
    this.#copyTurns.setConnected(surroundings.connected)
    if (this.#guest?.governor) this.#guest.governor.setSituation(surroundings)
    else this.#guest?.host.setPeers?.(surroundings.peers)
    this.#guest?.host.setMaxDelay?.(surroundings.maxDelayMs)
    this.#guest?.host.setLeaseRequired?.(surroundings.areHostsAsked !== true)
  }

  #begin(): void {
    if (this.#running || !this.#setup || !this.#surroundings || this.#ended.signal.aborted) return
    this.#running = this.#serve(this.#setup, this.#surroundings).then(
      (reason) => this.#reporter.ended(reason),
      (error: unknown) =>
        this.#reporter.failed(
          explainError(error, (one) => remedyOfVms(one, this.#setup?.disk?.folder)),
        ),
    )
    void this.#running.then(() => this.end())
  }

  /**
   * Opens the links, leases and network port, and runs the role. Resolves with the reason when the
   * role ends.
   */
  async #serve(setup: HostSetup, surroundings: Surroundings): Promise<Error | undefined> {
    const { clock, near } = this.#deps
    const latest = (): Surroundings => this.#surroundings ?? surroundings
    const { leaseRelease, ...network } = await this.#network.open(setup, latest)
    const machine = await machineOf(setup, near.socketPath('release' as NodeId), latest)
    const deps = { ...network, clock, machine }
    this.#surround(latest())
    if (this.#ended.signal.aborted) return undefined
    return await ROLES[setup.survive ?? 'memory'](deps, {
      ...{ vm: this.#vm, setup, near, reporter: this.#reporter, leaseRelease },
      ...{ turns: this.#turns, copyTurns: this.#copyTurns },
      peers: () => this.#surroundings?.peers ?? [],
      silentSince: (node) => this.#network.watches.silentSince(node),
      volumeBytes: () => this.#control && this.#surroundings?.volumeBytes,
      daemonPid: () => this.#surroundings?.daemonPid,
      tell: (message) => this.#tell(message),
      adopt: (guest) => {
        // `run` stops only the guest that it knows, so nothing would stop one adopted after that.
        this.#ended.signal.throwIfAborted()
        this.#guest = guest
        this.#surround(latest())
        this.#commands.follow(guest)
        guest.host.addEventListener('machine', ({ detail }) =>
          lowerGuestPriority(detail.vcpuThreads),
        )
      },
    })
  }
}
