import type { CommandContext } from '@mycelium/component/cli'
import type { GuestFiles, QemuAccelerator, QemuProbe } from '@mycelium/endophyte'
import { guestKernelArguments } from '@mycelium/images'
import type { Clock } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { HostEvent } from '../internal/host-protocol.ts'
import { Cluster } from './cluster.ts'
import { EventLog } from './event-log.ts'
import { GuestLife } from './guest-life.ts'
import type { HostProcess } from './host-process.ts'
import type { DemoOptions } from './options.ts'
import { type DemoReport, type EpochSample, type KillReport, makeReport } from './report.ts'
import { describeKill, LiveView } from './view.ts'

/** The TTL of the VM's lease. It is renewed after a third, so a host may stall for the rest. */
const LEASE_TTL_MS = 2_000

/** The interval at which the guest prints its counter. */
const TICK_MS = 20

/** How many checkpoints with page hashes must be acknowledged before a kill. */
const HASHED_EPOCHS_MIN = 2

/** The timeout of each wait. A slow machine takes a minute to boot. */
export const PATIENCE_MS = 120_000

/** How long the killed guest is watched after its lease has gone to another host. */
const WATCH_MS = 250

/** A guest counts as hung if its counter is unchanged for this long and this many checkpoints. */
const HANG = { ms: 3_000, epochs: 5 } as const

export interface DemoDeps {
  readonly clock: Clock
  readonly context: CommandContext
  readonly qemu: QemuProbe
  readonly accelerator: QemuAccelerator
  readonly guest: GuestFiles
  /** An empty directory with mode 0700, which the caller removes. */
  readonly folder: string
}

/** The memory drill: runs a lease server, an active host and a standby, and kills the active. */
export class Demo implements AsyncDisposable {
  readonly #deps: DemoDeps
  readonly #options: DemoOptions
  readonly #view: LiveView
  readonly #log: EventLog | undefined
  readonly #cluster: Cluster
  readonly #epochs: EpochSample[] = []
  readonly #failures: string[] = []
  #mismatchPages = 0
  #guestErrors = 0
  #secondCopies = 0
  /** The host that was killed last. */
  #killed: HostProcess | undefined
  /** Watches the killed guest from the moment when another host gets the lease. */
  #oldGuest: GuestLife | undefined
  /** Aborts when the drill cannot continue. */
  readonly #broken = new AbortController()
  #protectedMs = 0
  #protectedEpochs = 0
  #random: number

  constructor(deps: DemoDeps, options: DemoOptions) {
    this.#deps = deps
    this.#options = options
    this.#view = new LiveView(deps.context)
    this.#random = options.seed
    const { qemu, accelerator, guest, folder } = deps
    const { memory, interval, load, workingSet, seed, corrupt, hang, tier, compression } = options
    this.#cluster = new Cluster(
      {
        folder,
        onEvent: (host, event) => {
          this.#heard(host, event)
        },
      },
      {
        vm: 'demo',
        qemu,
        accelerator,
        guest,
        kernelArguments: guestKernelArguments(qemu.architecture, {
          memoryMebibytes: workingSet,
          pagesPerTick: Math.ceil((load * TICK_MS) / interval),
          tickMs: TICK_MS,
          seed,
          ...(corrupt !== undefined && { corruptAtTick: corrupt }),
          ...(hang !== undefined && { hangAtTick: hang }),
        }),
        memoryBytes: memory * 2 ** 20,
        vcpus: options.cpus,
        intervalMs: interval,
        // The guest prints constantly, which would otherwise override the requested interval.
        outputIntervalMs: interval,
        ttlMs: LEASE_TTL_MS,
        ...(tier && { tier }),
        ...(compression && { compression }),
      },
    )
    if (options.log !== undefined) {
      this.#log = new EventLog(options.log, (line) => {
        this.#view.note(line)
      })
    }
  }

  /** Runs the drill. Rejects if a process does not start or the guest does not boot. */
  async run(): Promise<DemoReport> {
    const { context } = this.#deps
    await this.#cluster.startLeaseServer(this.#waitSignal())
    let active = this.#cluster.startHost('active')
    let standby = this.#cluster.startHost('backup')
    context.progress(
      `${active.id} (pid ${active.pid}) boots a guest of ${this.#options.memory} MiB; ` +
        `${standby.id} (pid ${standby.pid}) will be its standby`,
    )
    await active.until(() => active.firstTick, this.#waitSignal(), 'the first output of the guest')
    await this.#protect(active, standby)
    const kills: KillReport[] = []
    for (let number = 1; number <= this.#options.kills; number++) {
      await this.#replicate(active, this.#options.seconds * 1000)
      const kill = await this.#kill(number, active, standby)
      if (kill === undefined) break
      kills.push(kill)
      active = standby
      standby = this.#cluster.startHost('backup')
      await this.#protect(active, standby)
    }
    // After a failed takeover no guest is left.
    const isAlive = kills.length === this.#options.kills
    if (isAlive) {
      await this.#replicate(active, this.#options.seconds * 1000)
      await this.#expectCounting(active)
    }
    this.#view.end()
    this.#guestErrors = Math.max(this.#guestErrors, active.guestErrors)
    return makeReport({
      accel: active.accelerator,
      tracker: active.tracker,
      guestMemoryBytes: this.#options.memory * 2 ** 20,
      intervalMs: this.#options.interval,
      seed: this.#options.seed,
      protectedMs: this.#protectedMs,
      protectedEpochs: this.#protectedEpochs,
      epochs: this.#epochs,
      kills,
      killsWanted: this.#options.kills,
      guestErrors: this.#guestErrors,
      ramMismatchPages: this.#mismatchPages,
      secondCopies: this.#secondCopies,
      failures: this.#failures,
    })
  }

  async stop(): Promise<void> {
    this.#view.end()
    await this.#cluster.stop()
    await this.#log?.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  #heard(host: HostProcess, event: HostEvent): void {
    this.#log?.write(host.id, event)
    if (event.type !== 'event') return
    switch (event.name) {
      case 'status':
        this.#view.note(`${host.id}: ${event.detail.text}`)
        break
      case 'reset':
        this.#broken.abort(
          new Error(
            'the guest restarted by itself: its kernel panicked, perhaps ' +
              'because --memory is too small for --working-set',
          ),
        )
        break
      case 'refused-takeover':
        this.#view.note(`${host.id}: ${event.detail.text}`)
        break
      case 'epoch':
        this.#epochs.push(event.detail)
        this.#mismatchPages += event.detail.mismatchPages ?? 0
        this.#view.epoch(host, event.detail)
        break
      case 'lease':
        if (this.#killed !== undefined && host !== this.#killed) {
          this.#oldGuest ??= new GuestLife(this.#killed.qemuPid, this.#killed.vcpuThreads)
        }
        break
      case 'applied':
      case 'backup':
      case 'console':
      case 'copy':
      case 'disk-hung':
      case 'excluded':
      case 'fault':
      case 'in-sync':
      case 'lease-pause':
      case 'machine':
      case 'moved':
      case 'output':
      case 'pacing':
      case 'stayed':
      case 'takeover':
      case 'tracker':
        break
    }
  }

  // ---- acts ------------------------------------------------------------------------------------

  async #protect(active: HostProcess, standby: HostProcess): Promise<void> {
    const { clock } = this.#deps
    const startedAt = clock.now()
    await standby.until(() => standby.isReady, this.#waitSignal(), 'its waiting QEMU')
    active.tell({ type: 'peers', peers: [standby.id] })
    await active.until(
      () => active.inSync.includes(standby.id),
      this.#waitSignal(),
      `protection by ${standby.id}`,
    )
    const seconds = ((clock.now() - startedAt) / 1000).toFixed(1)
    this.#view.note(`protected: ${standby.id} holds the memory of ${active.id}, after ${seconds} s`)
  }

  /** Lets replication run for `ms`, and for at least one checkpoint. */
  async #replicate(active: HostProcess, ms: number): Promise<void> {
    const { clock } = this.#deps
    const startedAt = clock.now()
    const before = active.lastEpoch?.name
    const count = this.#epochs.length
    await active.until(
      () => {
        return clock.now() - startedAt >= ms && active.lastEpoch?.name !== before
      },
      this.#waitSignal(ms),
      'a checkpoint',
    )
    this.#protectedMs += clock.now() - startedAt
    this.#protectedEpochs += this.#epochs.length - count
  }

  /** Checkpoints go on even if the guest hangs, so only its counter shows that it still runs. */
  async #expectCounting(active: HostProcess): Promise<void> {
    const { clock } = this.#deps
    const before = { tick: active.lastTick?.tick, at: clock.now(), epochs: this.#epochs.length }
    const hasCounted = (): boolean => active.lastTick?.tick !== before.tick
    const isLate = (): boolean =>
      clock.now() - before.at >= HANG.ms && this.#epochs.length - before.epochs >= HANG.epochs
    const waitSignal = this.#waitSignal(HANG.epochs * this.#options.interval)
    await active.until(() => hasCounted() || isLate(), waitSignal, 'output of the guest')
    if (!hasCounted())
      this.#failures.push(`the guest hangs: its counter is stuck at ${before.tick}`)
  }

  async #kill(
    number: number,
    active: HostProcess,
    standby: HostProcess,
  ): Promise<KillReport | undefined> {
    const { clock } = this.#deps
    // From now on every checkpoint carries the hashes of all memory, so the standby has verified
    // whichever turns out to be the last.
    active.tell({ type: 'hashing', isOn: true })
    let hashed = 0
    let counted: string | undefined
    await active.until(
      () => {
        const epoch = active.lastEpoch
        if (epoch?.mismatchPages === undefined || epoch.name === counted) return false
        counted = epoch.name
        return ++hashed >= HASHED_EPOCHS_MIN
      },
      this.#waitSignal(),
      'a checkpoint with page hashes',
    )
    // Kill at a random point: during a pause, during a transfer, or between checkpoints.
    await this.#wait(this.#draw(this.#options.interval * 2))
    const { qemuPid } = active
    this.#killed = active
    this.#oldGuest = undefined
    const killedAt = clock.now()
    active.kill('SIGKILL')
    killProcess(qemuPid)
    this.#view.note(
      `kill ${number} of ${this.#options.kills}: SIGKILL to ${active.id} ` +
        `(pid ${active.pid}) and to its QEMU (pid ${qemuPid})`,
    )
    await active.exited
    try {
      await standby.until(
        () => standby.takeover ?? standby.refusal,
        this.#waitSignal(),
        'the takeover',
      )
      const { takeover, refusal } = standby
      if (takeover === undefined) throw new Error(refusal)
      const first = await standby.until(
        () => standby.firstTick,
        this.#waitSignal(),
        'output of the guest',
      )
      await this.#watch()
      this.#mismatchPages += this.#mismatches(active, standby, takeover)
      this.#guestErrors = Math.max(this.#guestErrors, active.guestErrors)
      const report: KillReport = {
        detectMs: Math.round(takeover.missedAt - killedAt),
        leaseMs: Math.round(takeover.grantedAt - takeover.missedAt),
        loadMs: Math.round(takeover.loadedAt - takeover.grantedAt),
        firstOutputMs: Math.round(first.at - takeover.loadedAt),
        totalMs: Math.round(first.at - killedAt),
        ticksLost: (active.lastTick?.tick ?? 0) - first.tick,
      }
      for (const line of describeKill(report, takeover, active.lastTick?.tick, first.tick)) {
        this.#view.note(line)
      }
      return report
    } catch (error) {
      if (this.#deps.context.signal.aborted || this.#broken.signal.aborted) throw error
      const text = messageOf(error)
      this.#failures.push(`kill ${number} was not survived: ${text}`)
      return undefined
    }
  }

  /** Counts the pages that differed when the standby applied the checkpoint, and after loading. */
  #mismatches(
    active: HostProcess,
    standby: HostProcess,
    { epoch, mismatchPages: afterLoad }: NonNullable<HostProcess['takeover']>,
  ): number {
    const applied = standby.lastApplied
    if (applied?.name !== epoch || applied.mismatchPages === undefined) {
      this.#failures.push(`checkpoint ${epoch} was not compared`)
      return 0
    }
    if (afterLoad === undefined) this.#failures.push('the loaded memory was not compared')
    // The checkpoint's mismatches are already counted if its acknowledgement was reported.
    const isCounted = active.lastEpoch?.name === epoch
    return (isCounted ? 0 : applied.mismatchPages) + (afterLoad ?? 0)
  }

  /** Checks that the killed guest uses no CPU time after its lease has gone to another host. */
  async #watch(): Promise<void> {
    await this.#wait(WATCH_MS)
    if (this.#oldGuest === undefined) this.#failures.push('the killed guest was not watched')
    else if (this.#oldGuest.hasRun) this.#secondCopies++
  }

  /**
   * Returns the signal for one wait, which aborts with the drill or `ms` after the usual timeout.
   */
  #waitSignal(ms = 0): AbortSignal {
    const { signal } = this.#deps.context
    return AbortSignal.any([signal, this.#broken.signal, AbortSignal.timeout(PATIENCE_MS + ms)])
  }

  async #wait(ms: number): Promise<void> {
    const { clock, context } = this.#deps
    await pause(ms, context.signal, clock)
    context.signal.throwIfAborted()
  }

  /** Returns a random number below `bound`, from a linear congruential generator (Knuth, MMIX). */
  #draw(bound: number): number {
    const next = BigInt(this.#random) * 6_364_136_223_846_793_005n + 1_442_695_040_888_963_407n
    this.#random = Number(BigInt.asUintN(64, next) >> 32n)
    return (this.#random / 2 ** 32) * bound
  }
}

function killProcess(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // The guard has already killed it.
  }
}
