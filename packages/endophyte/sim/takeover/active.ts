/** The simulated guest, guard and checkpoints around the real {@link ActiveCore}. */
import assert from 'node:assert/strict'
import type { CheckpointName, NodeId } from '@mycelium/interface'
import type { ActiveEffect, ActiveInput, EndEffect } from '../../src/core/active/active-steps.ts'
import { ActiveCore } from '../../src/core/active/active.ts'
import { guardDeadline } from '../../src/core/lease/lease-request.ts'
import type { VmRecord } from '../../src/core/vm-record.ts'
import type { StallWatch } from '../../src/active/stall-watch.ts'
import { Flusher } from './disk.ts'
import { after, note } from './events.ts'
import type { Host } from './host-types.ts'
import type { Guest } from './judge.ts'
import type { Lease } from './lease-client.ts'
import { OutputCommit } from './output-commit.ts'
import { VM } from './setup.ts'
import { watchStalls } from './stalls.ts'
import { StandbyLinks } from './standby-links.ts'

/** How long a handover waits for the answer to its transfer. */
const TRANSFER_MS_MAX = 150
const NOT_ARRIVED = new Error('no standby has the last checkpoint')

/** The request for a final checkpoint, after which the guest stays paused. */
interface Leaving {
  /** The target of a move. It is undefined for a shutdown. */
  readonly to: NodeId | undefined
  isCaptured: boolean
  /** The final checkpoint of a move, if this host goes on as a standby. */
  kept?: CheckpointName
}

export class Active {
  readonly links: StandbyLinks
  readonly #host: Host
  readonly #guest: Guest
  readonly #lease: Lease
  readonly #core = new ActiveCore(VM)
  readonly #flusher: Flusher
  readonly #commit: OutputCommit
  readonly #stalls: StallWatch
  readonly #stopping = new AbortController()
  #leaving: Leaving | undefined
  #takesCheckpoints = true

  constructor(host: Host, guest: Guest, lease: Lease, record: VmRecord, kept: readonly NodeId[]) {
    const { scenario, clock, machine } = host
    this.#host = host
    this.#guest = guest
    this.#lease = lease
    const flusher = new Flusher(scenario, clock, guest, machine.disk)
    this.#flusher = flusher
    this.#commit = new OutputCommit(
      {
        ...{ scenario, clock, guest, lease, flusher, signal: this.#stopping.signal },
        leaseChanged: (isInTime) => this.links.leaseChanged(isInTime),
        confirmed: (channels) => this.links.confirmed(channels),
        blocked: (standbys) => this.links.detach(standbys),
        updated: () => this.#step({ type: 'tick' }),
        stopped: () => this.#step({ type: 'stopped' }),
      },
      record,
      kept,
    )
    this.links = new StandbyLinks(host, this.#commit, lease, kept)
    const parts = { host, flusher, commit: this.#commit, links: this.links }
    const handOver = (): void => this.#step({ type: 'disk-hung' })
    this.#stalls = watchStalls({ ...parts, signal: this.#stopping.signal, handOver })
  }

  start(): void {
    const { scenario, isLeaseRequired } = this.#host
    this.#commit.step({ type: 'best-effort', isOn: scenario.setup.isBestEffort })
    this.#commit.step({ type: 'lease-required', isOn: isLeaseRequired })
    this.#lease.onLost = () => this.#step({ type: 'lease-lost' })
    if (this.#lease.lost.aborted) this.#lease.onLost()
    this.#commit.step({ type: 'begin' })
  }

  /** Lets the guest take a step, and does what else is due. */
  poll(): void {
    const { scenario, clock } = this.#host
    const deadline = guardDeadline(this.#lease) ?? Infinity
    if (clock.now() >= deadline) return this.#host.end('the guard ends the guest')
    if (clock.now() >= (this.#core.nextDeadline() ?? Infinity)) this.#step({ type: 'tick' })
    const leaving = this.#leaving
    const isHeld = this.#commit.core.state === 'held'
    // A guest whose output is not held waits for its flushes.
    if (!isHeld && this.#host.machine.disk?.isHung) this.#flusher.flush(true)
    else if (leaving?.isCaptured !== true) {
      scenario.judge.step(this.#guest)
      this.#flusher.flush(isHeld)
      this.#commit.print()
    }
    this.links.poll(this.#stalls)
    if (leaving?.isCaptured === true || this.#core.isOver) return
    if (!this.#takesCheckpoints || this.links.isEmpty) this.#finishLeaving(leaving, [])
    else if (this.links.canSend && scenario.world.random.below(4) > 0) this.#checkpoint(leaving)
  }

  move(to: NodeId): void {
    const isInSync = this.#commit.core.protection.inSync.includes(to)
    if (isInSync) this.#leaving ??= { to, isCaptured: false }
  }

  shutDown(): void {
    this.#step({ type: 'shut-down' })
  }

  /** Stops the guest and its replication. */
  finish(): void {
    this.#stopping.abort('the guest no longer runs here')
    this.#host.active = undefined
    this.links.close()
  }

  #step(input: ActiveInput): void {
    if (this.#stopping.signal.aborted) return
    const { clock, machine, scenario } = this.#host
    const { inSync, hasDeparted } = this.#commit.core.protection
    const effects = this.#core.step(input, {
      ...{ now: clock.now(), lease: this.#lease, inSync, hasDeparted },
      hasDisk: machine.disk !== undefined,
      connected: this.links.attached,
    })
    scenario.world.coverage.hit(`active state: ${this.#core.state}`)
    if (input.type === 'disk-hung' && this.#core.isOver) this.#giveUp()
    for (const effect of effects) this.#perform(effect)
  }

  /** A host may give up its guest only while the stored record lets another one go on. */
  #giveUp(): void {
    const { scenario, id } = this.#host
    const { epoch, record } = scenario.grantor.lastGrant
    const isKept = epoch !== this.#lease.epoch || record?.inSync.some((one) => one !== id)
    assert.ok(isKept && !scenario.setup.isBestEffort, `ALIVE: ${id} hands its guest to nobody`)
    scenario.judge.ends(this.#guest, true)
  }

  #perform(effect: ActiveEffect): void {
    switch (effect.type) {
      case 'protect':
        return this.#commit.step(effect.input)
      case 'stay':
        note(this.#host.scenario, this.#host.id, 'move: cancelled')
        this.#leaving = undefined
        return
      case 'capture-last':
        if (this.#leaving) return this.#step({ type: 'captured-last', isCaptured: false })
        this.#leaving = { to: undefined, isCaptured: false }
        return
      case 'end-checkpoints':
        this.#takesCheckpoints = false
        return
      case 'show-disk-error':
        throw new Error('no simulated disk fails')
      case 'end':
        return this.#end(effect)
    }
  }

  #checkpoint(leaving: Leaving | undefined): void {
    const { clock, id: node, isReleased } = this.#host
    if (leaving !== undefined) leaving.isCaptured = true
    if (leaving?.to !== undefined) {
      const checkpoint = this.#commit.openEpoch
      const target = !isReleased && { to: leaving.to, checkpoint }
      // The other moves are those of a drained machine.
      const staying = !isReleased && checkpoint % 3 > 0 && { isStaying: true }
      if (staying) leaving.kept = { fencing: this.#lease.epoch, counter: checkpoint }
      const departure = { node, ...target, ...staying, stoppedAt: clock.now(), bootId: node }
      this.#step({ type: 'paused', departure })
    }
    this.links.send(this.#guest.memory, (by) => this.#finishLeaving(leaving, by))
  }

  /** Reports which standbys have got the final checkpoint, if one was asked for. */
  #finishLeaving(leaving: Leaving | undefined, by: readonly NodeId[]): void {
    if (leaving === undefined) return
    const { to } = leaving
    if (to === undefined) {
      const isCaptured = by.length > 0
      if (isCaptured) note(this.#host.scenario, this.#host.id, 'stop: with a final checkpoint')
      else this.#leaving = undefined
      this.#step({ type: 'captured-last', isCaptured })
    } else if (by.includes(to)) this.#step({ type: 'arrived', to })
    else this.#step({ type: 'not-arrived', error: NOT_ARRIVED })
  }

  #end({ reason, first }: EndEffect): void {
    const { scenario, clock, id } = this.#host
    if (first === undefined) return this.#host.end(reason?.message ?? 'the host was stopped')
    this.finish()
    const kept = first.type === 'transfer' ? this.#leaving?.kept : undefined
    const keep = (): void => this.#flusher.whenSettled(() => this.#host.regain(this.#guest, kept))
    if (first.type === 'save') {
      note(scenario, id, 'a deposed host keeps its guest')
      return keep()
    }
    note(scenario, id, 'move: handed over')
    let isReleased = false
    const release = (): void => {
      if (isReleased) return
      isReleased = true
      this.#lease.change({ op: 'release' })
      keep()
    }
    after(clock, TRANSFER_MS_MAX, release)
    this.#lease.change({ op: 'transfer', to: first.to }, release)
  }
}
