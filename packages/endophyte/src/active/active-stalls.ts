import type { BulkChannelProvider, Clock, NodeId } from '@mycelium/interface'
import { STANDBY_WAIT_MS_MAX, type StallEffect, type StallFacts } from '../core/active/stalls.ts'
import type { DiskRequests } from '../disk/disk-requests.ts'
import { NotInSyncError } from '../errors.ts'
import type { EndophyteEvents, VmConfig } from '../host-types.ts'
import type { OutputCommit } from '../checkpoint/output-commit.ts'
import { StallWatch } from './stall-watch.ts'
import { StandbyChecks } from '../standby/standby-checks.ts'
import type { StandbyLinks } from './standby-links.ts'
import type { StatusLines } from '../status-lines.ts'

export interface ActiveStallsDeps {
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  /** Aborts when the guest no longer runs here. */
  readonly signal: AbortSignal
  readonly commit: OutputCommit
  readonly standbys: StandbyLinks
  readonly lines: StatusLines
  /** The requests to the own disk, if the guest has one. */
  readonly requests: DiskRequests | undefined
  /** Returns true while a checkpoint waits for the standbys. */
  isSending(): boolean
  /** Called when a standby should take over, because the own disk hangs. */
  handOver(): void
  emit<Name extends 'excluded' | 'disk-hung'>(name: Name, detail: EndophyteEvents[Name]): void
}

/** Acts on hung disks and stalled standbys: the I/O shell around {@link StallWatch}. */
export class ActiveStalls {
  readonly #deps: ActiveStallsDeps
  readonly #watch: StallWatch
  readonly #checks: StandbyChecks
  /** The status line of each standby that is excluded. */
  readonly #reasons = new Map<NodeId, string>()

  constructor(deps: ActiveStallsDeps, { vm, unprotected, outputCommit }: VmConfig) {
    this.#deps = deps
    const { clock, signal, requests, commit, standbys, isSending } = deps
    this.#checks = new StandbyChecks(deps, vm)
    this.#watch = new StallWatch(
      {
        ...{ clock, signal },
        isWaiting: () =>
          isSending() ||
          (commit.isDiskWaiting && standbys.hasChannels) ||
          requests?.waitsSince !== undefined,
        facts: () => this.#facts(),
        perform: (effect) => this.#perform(effect),
      },
      { mustHold: unprotected === 'hold', isBestEffort: outputCommit === 'best-effort' },
    )
    if (requests) requests.changed = () => this.review()
  }

  /** Call it when a wait for the standbys begins or ends. */
  review(): void {
    this.#watch.review()
  }

  isExcluded(peer: NodeId): boolean {
    return this.#watch.isExcluded(peer)
  }

  timedOut(peer: NodeId): void {
    this.#watch.timedOut(peer)
  }

  /** Call it when an update of the record is committed. */
  updated(): void {
    const { commit, lines, requests } = this.#deps
    // The reason follows the line that says that the guest is unprotected, and so stays in view.
    for (const [peer, reason] of this.#reasons) lines.say(reason, `excluded ${peer}`)
    if (requests) for (const peer of commit.inSync) this.#checks.prepare(peer)
  }

  #facts(): Omit<StallFacts, 'now'> {
    const { commit, standbys, requests, isSending } = this.#deps
    commit.leaseTimer.check()
    // A standby that is being filled may take its time while the guest does not wait for it.
    const isGuestWaiting = (isSending() && commit.isHeld) || commit.isDiskWaiting
    return {
      isLeaseInTime: commit.leaseTimer.isInTime,
      peers: standbys.peers,
      owing: isGuestWaiting ? standbys.owing() : new Map(),
      successors: commit.successors.filter((id) => standbys.hasCheckpoint(id)),
      diskWaitsSince: requests?.waitsSince,
    }
  }

  #perform(effect: StallEffect): void {
    const { standbys, lines, emit, handOver } = this.#deps
    switch (effect.type) {
      case 'check': {
        const { peer } = effect
        return void this.#checks.check(peer).then((result) => this.#watch.checked(peer, result))
      }
      case 'drop':
        return this.#drop(effect.peer, effect.probationMs)
      case 'readmit':
        this.#reasons.delete(effect.peer)
        lines.over(`excluded ${effect.peer}`)
        emit('excluded', { id: effect.peer })
        return standbys.redial(effect.peer)
      case 'disk':
        emit('disk-hung', { isPresent: effect.isHung })
        return lines.say(`the disk of the guest ${effect.isHung ? 'hangs' : 'works again'}`)
      case 'hand-over':
        return handOver()
    }
  }

  #drop(id: NodeId, probationMs: number): void {
    const { standbys, requests, emit } = this.#deps
    const channel = standbys.channelTo(id)
    const isDiskSuspected = requests !== undefined && channel?.state === 'open'
    const cause = isDiskSuspected
      ? 'its disk hangs or its machine is overloaded'
      : 'its host process is stopped or overloaded'
    const reason = `it made no progress for ${STANDBY_WAIT_MS_MAX / 1_000} s, because ${cause}`
    const remedy = `It returns once it has responded promptly for ${probationMs / 1_000} s`
    this.#reasons.set(id, `${id} was dropped as a standby: ${reason}. ${remedy}`)
    emit('excluded', { id, reason })
    channel?.abort(new NotInSyncError(reason))
  }
}
