/**
 * Keeps one running guest within what its machines have granted, and asks them for what it needs.
 * It belongs to the guest's active host, and lasts for one lease. ADR 139 has the reasons.
 *
 * The guest holds what it could use here or after a takeover. That grows only when this machine and
 * every standby have granted it. It shrinks only when the standbys have a checkpoint in which the
 * balloon has the difference.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { type MemoryClaim, type MemoryGrant, STEP_MEBIBYTES, stepUp } from './memory-claims.ts'

/** What a guest gets above its need: room for hot files, and to grow until that is noticed. */
const MARGIN_MEBIBYTES = 80
/** What a busy guest wants above what it has in use. */
const HEADROOM_MEBIBYTES = 384
/** A guest may pass its grant by this much, since its driver moves the balloon in batches. */
const SLACK_MEBIBYTES = STEP_MEBIBYTES
/** A guest whose memory grows by this much between two samples is busy. */
const GROWTH_MEBIBYTES_MIN = 8
/**
 * So is one that uses this share of a core for this long. That its vCPUs want to run proves
 * nothing, since those of an idle guest wait for a CPU on a busy machine.
 */
const COMPUTING = { share: 0.4, ms: 1_500 } as const
/** A balloon deflates by no less, unless the guest needs that. Each move costs checkpoints. */
const SURPLUS_MEBIBYTES_MIN = 4 * STEP_MEBIBYTES
/** The rate of growth at which a guest must not use up its free memory between two samples. */
const MEBIBYTES_PER_MS = 0.5
const SAMPLE_MS = { min: 200, max: 2_000 } as const
/** The balloon is read this often while something changes, and ever more rarely after that. */
const READ_MS = { min: 500, max: 20_000 } as const
/** How long a guest counts as busy after the last sign of it. */
const BUSY_MS = 30_000
/** A peak counts for between one and two of these periods. A boot's grant lasts for one. */
const PEAK_MS = 60_000
const RETRY_MS = { min: 1_000, max: 8_000 } as const

export interface GuestGrantInit {
  readonly self: NodeId
  readonly epoch: string
  readonly ceilingMebibytes: number
  /** What it needs at least in the first minute after a boot. */
  readonly bootMebibytes: number
  /** False if the guest is already running, as after a takeover. */
  readonly isBoot: boolean
}

/** A reading of the balloon, in MiB. */
export interface GuestReading {
  /** The size that was last asked of the balloon before this reading, if any. */
  readonly asked: number | undefined
  readonly size: number
  /** The guest's `MemTotal` and `MemAvailable`, if it has reported them. */
  readonly guest?: { readonly total: number; readonly available: number } | undefined
}

/** The other hosts of the guest. */
export interface Standbys {
  readonly inSync: readonly NodeId[]
  /** Those whose daemons can be reached. */
  readonly reachable: readonly NodeId[]
}

export class GuestGrant {
  /** The size that the balloon must be set to. It is undefined until that is known. */
  target: number | undefined
  burstMebibytes: number = Infinity
  readonly #init: GuestGrantInit
  #bootMebibytes: number
  #held: number | undefined
  /** What each other machine is known to keep for the guest. */
  readonly #covered = new Map<NodeId, number>()
  /** The machines whose answers to the last claim may be from before their failure. */
  readonly #lostSinceClaim = new Set<NodeId>()
  /** What the guest will hold once a checkpoint that began after `at` has arrived. */
  #release: { readonly mebibytes: number; readonly at: MonotonicMs } | undefined
  #allocated = 0
  #size: number | undefined
  /** The size if the balloon has stopped moving, or else 0. */
  #sizeAtRest = 0
  /** The start of the time over which the guest's CPU time is compared. */
  #computed: { readonly at: MonotonicMs; readonly vcpuMs: number } | undefined
  #peaks: { now?: number; before?: number; until: MonotonicMs }
  #wanted = { mebibytes: 0, until: -Infinity }
  #read = { at: -Infinity, intervalMs: 0 }
  /** The last claim, and whether it still waits for its answers. */
  #claim: MemoryClaim | undefined
  #isAsking = false
  #claimAt: MonotonicMs = -Infinity
  #retryMs: number = RETRY_MS.min
  /** When the guest got the grant for its boot. */
  #runsSince: MonotonicMs

  constructor(init: GuestGrantInit, now: MonotonicMs) {
    this.#init = init
    this.#bootMebibytes = init.bootMebibytes
    this.#held = init.isBoot ? 0 : undefined
    this.#peaks = { until: now + PEAK_MS }
    this.#runsSince = init.isBoot ? Infinity : -Infinity
  }

  /** True if the guest uses more than it was granted, and must be paused. */
  get isExceeded(): boolean {
    return this.#allocated > (this.#held || Infinity) + SLACK_MEBIBYTES
  }

  /** True if the guest has lately grown or computed. */
  get isBusy(): boolean {
    return this.#wanted.mebibytes > 0
  }

  /** True if the guest has given memory back, which its machines keep until a checkpoint. */
  get isReleasing(): boolean {
    return this.#release !== undefined
  }

  /** When the next sample is due after this one. */
  get sampleMs(): number {
    if (this.target === this.#init.ceilingMebibytes) return SAMPLE_MS.max
    const ms = ((this.target ?? 0) - this.#allocated) / MEBIBYTES_PER_MS
    return Math.min(SAMPLE_MS.max, Math.max(SAMPLE_MS.min, ms))
  }

  /** Returns true if the node keeps all that the guest holds, so that it may become a standby. */
  admits(node: NodeId): boolean {
    return (this.#covered.get(node) ?? 0) >= (this.#held || Infinity)
  }

  /** Takes the MiB of the guest's RAM that are in use on this host, and its CPU time so far. */
  sampled(allocated: number, vcpuMs: number, now: MonotonicMs): void {
    const hasComputed = this.#hasComputed(vcpuMs, now)
    const hasGrown = this.#allocated > 0 && allocated >= this.#allocated + GROWTH_MEBIBYTES_MIN
    this.#allocated = allocated
    if (hasGrown || hasComputed) {
      const mebibytes = Math.max(this.#wanted.mebibytes, stepUp(allocated + HEADROOM_MEBIBYTES))
      this.#wanted = { mebibytes, until: now + BUSY_MS }
      this.#read.intervalMs = READ_MS.min
    } else if (now >= this.#wanted.until) this.#wanted.mebibytes = 0
    if (this.isExceeded) this.#needs(allocated, now)
  }

  isReadingDue(now: MonotonicMs): boolean {
    return now >= this.#read.at + this.#read.intervalMs
  }

  read({ asked, size, guest }: GuestReading, now: MonotonicMs): void {
    const isAtRest = size === this.#size
    const intervalMs = isAtRest ? Math.min(READ_MS.max, 2 * this.#read.intervalMs) : READ_MS.min
    this.#read = { at: now, intervalMs }
    this.#size = size
    // A guest without a driver claims its whole size.
    const driven = guest ? size : Math.max(this.#init.bootMebibytes, this.#allocated)
    this.#sizeAtRest = isAtRest ? Math.ceil(driven) : 0
    // What the kernel has set aside at its boot is known only while the balloon does not move.
    const usual = 40 + this.#init.ceilingMebibytes / 64
    const seen = guest && isAtRest ? size - guest.total : 0
    const kernel = Math.min(usual + 2 * STEP_MEBIBYTES, Math.max(usual, seen))
    this.#needs(guest ? guest.total - guest.available + kernel : this.#allocated, now)
    if (asked === undefined || asked !== this.target) return
    // A host with large pages frees less than the balloon has. The guest must keep its slack there.
    const mebibytes = Math.ceil(Math.max(asked, size, this.#allocated))
    // An earlier release stands, or frequent readings could outrun slow checkpoints.
    if (mebibytes < (this.#held ?? 0)) this.#release ??= { mebibytes, at: now }
  }

  /**
   * Reports that all standbys in sync have a checkpoint that began at this time. Without a standby,
   * that holds for the present.
   */
  checkpointed(startedAt: MonotonicMs): void {
    if (this.#release === undefined || startedAt < this.#release.at) return
    this.#held &&= Math.min(this.#held, this.#release.mebibytes)
    this.#release = undefined
    this.#read.intervalMs = READ_MS.min
  }

  /** Makes a claim due, because a machine has asked for one or the standbys have changed. */
  review(): void {
    this.#claimAt = -Infinity
  }

  /** Reports a standby that has gone. Its machine may forget its grant. */
  lost(node: NodeId): void {
    this.#covered.delete(node)
    this.#lostSinceClaim.add(node)
    this.review()
  }

  /** Returns a claim to send to all hosts, if one is due. {@link answered} must follow it. */
  claim(inSync: readonly NodeId[], now: MonotonicMs): MemoryClaim | undefined {
    const { now: peak, before = 0 } = this.#peaks
    const boot = now < this.#runsSince + PEAK_MS ? this.#bootMebibytes : 0
    const figures = {
      heldMebibytes: this.#held,
      neededMebibytes: peak === undefined ? boot || undefined : Math.max(boot, peak, before),
      wantedMebibytes: this.#wanted.mebibytes,
    }
    const last = this.#claim
    const isSame =
      last?.heldMebibytes === figures.heldMebibytes &&
      last?.neededMebibytes === figures.neededMebibytes &&
      last?.wantedMebibytes === figures.wantedMebibytes
    if (this.#isAsking || (isSame && now < this.#claimAt)) return undefined
    this.#isAsking = true
    this.#lostSinceClaim.clear()
    this.#claimAt = Infinity
    const { self, epoch } = this.#init
    const admitted = [...this.#covered.keys()].filter((node) => this.admits(node))
    const holders = [...new Set([self, ...inSync, ...admitted])]
    this.#claim = { epoch, serial: (last?.serial ?? 0) + 1, holders, ...figures }
    return this.#claim
  }

  /** Takes the answers to the last claim. A machine that has not answered in time has none. */
  answered(all: ReadonlyMap<NodeId, MemoryGrant>, standbys: Standbys, now: MonotonicMs): void {
    this.#isAsking = false
    const grants = new Map([...all].filter(([node]) => !this.#lostSinceClaim.has(node)))
    // A machine whose answer was lost may have reduced its grant to what the claim held.
    const claimed = this.#claim?.heldMebibytes ?? 0
    for (const [node, was] of this.#covered) this.#covered.set(node, Math.min(was, claimed))
    for (const [node, { grantedMebibytes }] of grants) this.#covered.set(node, grantedMebibytes)
    const former = grants.get(this.#init.self)?.formerMebibytes ?? 0
    this.#bootMebibytes = Math.max(this.#bootMebibytes, former)
    const required = [this.#init.self, ...standbys.inSync]
    if ([...required, ...standbys.reachable].every((node) => grants.has(node))) {
      this.#retryMs = RETRY_MS.min
    } else {
      this.#claimAt = Math.min(this.#claimAt, now + this.#retryMs)
      this.#retryMs = Math.min(RETRY_MS.max, 2 * this.#retryMs)
    }
    const grantOf = (node: NodeId): number => grants.get(node)?.grantedMebibytes ?? 0
    // Each machine has kept at least what the checkpoint of the takeover held. If one cannot say
    // how much that is, the balloon shows it.
    const kept = required.map((node) => grantOf(node) || this.#sizeAtRest)
    this.#held ??= Math.min(...kept) || undefined
    const held = this.#held
    if (held === undefined || grants.size === 0) return
    const joining = [...grants.keys()].filter((node) => grantOf(node) >= Math.max(1, held))
    const granted = Math.max(held, Math.min(...[...required, ...joining].map(grantOf)))
    const answers = [...grants.values()]
    this.burstMebibytes = Math.min(...answers.map(({ burstMebibytes }) => burstMebibytes))
    if (granted > 0) this.#aim(Math.min(granted, ...answers.map((one) => one.shareMebibytes)), now)
  }

  #hasComputed(vcpuMs: number, now: MonotonicMs): boolean {
    const from = this.#computed
    if (from && now < from.at + COMPUTING.ms) return false
    // Inflating the balloon keeps a vCPU busy too.
    const isInflating = (this.#size ?? 0) > (this.target ?? Infinity)
    this.#computed = isInflating ? undefined : { at: now, vcpuMs }
    return !!from && !isInflating && vcpuMs - from.vcpuMs >= COMPUTING.share * (now - from.at)
  }

  /** True if the guest does as well without growing to this size. */
  #isSurplus(target: number): boolean {
    const { neededMebibytes = Infinity, wantedMebibytes = 0 } = this.#claim ?? {}
    const present = this.target ?? 0
    if (present < Math.max(neededMebibytes, wantedMebibytes)) return false
    const worthwhile = Math.min(present + SURPLUS_MEBIBYTES_MIN, this.#init.ceilingMebibytes)
    return target > present && target < worthwhile
  }

  #aim(target: number, now: MonotonicMs): void {
    if (target === this.target || this.#isSurplus(target)) return
    this.#computed = undefined
    if (target > (this.target ?? 0)) this.#release = undefined
    this.target = target
    this.#held = Math.max(this.#held ?? 0, target)
    this.#read.intervalMs = READ_MS.min
    this.#runsSince = Math.min(this.#runsSince, now)
  }

  #needs(mebibytes: number, now: MonotonicMs): void {
    const needed = Math.min(this.#init.ceilingMebibytes, stepUp(mebibytes + MARGIN_MEBIBYTES))
    const { now: peak = 0, until } = this.#peaks
    if (now >= until) this.#peaks = { now: needed, before: peak, until: now + PEAK_MS }
    else this.#peaks.now = Math.max(peak, needed)
  }
}
