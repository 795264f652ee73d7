/** The active role. It mirrors active.ts and checkpoint-loop.ts. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { VmRecord } from '../../src/core/vm-record.ts'
import { Flusher } from './disk.ts'
import type { Host } from './host-types.ts'
import type { Guest } from './judge.ts'
import type { Lease } from './lease-client.ts'
import { OutputCommit } from './output-commit.ts'
import { after, note } from './events.ts'
import { StandbyLinks } from './standby-links.ts'

/** How long a move waits for each answer of the grantor. */
const MOVE_MS_MAX = 150

interface Move {
  readonly to: NodeId
  phase: 'wanted' | 'sent' | 'arrived'
  until: MonotonicMs
}

export class Active {
  readonly lease: Lease
  readonly links: StandbyLinks
  readonly #host: Host
  readonly #guest: Guest
  readonly #flusher: Flusher
  readonly #commit: OutputCommit
  #move: Move | undefined
  #isShuttingDown = false

  constructor(host: Host, guest: Guest, lease: Lease, record: VmRecord, kept: readonly NodeId[]) {
    const { scenario, clock, machine, isLeaseRequired } = host
    this.#host = host
    this.#guest = guest
    this.lease = lease
    const flusher = new Flusher(scenario, clock, guest, machine.disk)
    this.#flusher = flusher
    this.#commit = new OutputCommit(
      {
        ...{ scenario, clock, guest, lease, flusher, isLeaseRequired },
        confirmed: (channels) => this.links.confirmed(channels),
        late: () => this.links.dropAll('confirming'),
        blocked: () => this.links.dropAll('attached'),
        stopped: () => host.end('the guest has shut down'),
      },
      record,
      kept,
    )
    this.links = new StandbyLinks(host, this.#commit, lease.epoch, kept)
  }

  start(): void {
    if (this.lease.isLost) return this.#deposed()
    this.lease.onLost = () => this.#deposed()
    this.#commit.start()
  }

  /** Lets the guest take a step, and does what else is due. */
  poll(): void {
    const { scenario, clock } = this.#host
    const hasDeadline =
      !this.#guest.lasts || scenario.code.shellBug === 'the guard kills at the deadline'
    if (hasDeadline && !this.lease.isInTime) return this.#host.end('the guard ends the guest')
    if (this.#isShuttingDown) return
    const move = this.#move
    if (move === undefined || move.phase === 'wanted') {
      scenario.judge.step(this.#guest)
      this.#flusher.flush(this.#commit.isHeld)
      this.#commit.print()
    }
    this.links.poll()
    if (move?.phase === 'arrived') {
      const { hasDeparted, inSync } = this.#commit.core
      if (hasDeparted && inSync.includes(move.to)) this.#handOver(move.to)
      else if (hasDeparted || clock.now() >= move.until) this.#stay()
    } else if (this.links.canSend && scenario.world.random.below(4) > 0) this.#checkpoint(move)
  }

  move(to: NodeId): void {
    if (this.#commit.core.inSync.includes(to)) this.#move ??= { to, phase: 'wanted', until: 0 }
  }

  shutDown(): void {
    this.#isShuttingDown = true
    this.#commit.protect({ type: 'shutdown', isCaptured: false })
  }

  /** Stops the guest and its replication. */
  finish(): void {
    this.#commit.isOver = true
    this.lease.onLost = () => {}
    this.#host.active = undefined
    this.links.close()
  }

  #checkpoint(move: Move | undefined): void {
    const { clock, id: node } = this.#host
    if (move !== undefined) {
      move.phase = 'sent'
      const target = !this.#host.isReleased && { to: move.to, checkpoint: this.#commit.openEpoch }
      const departure = { node, ...target, stoppedAt: clock.now(), bootId: node }
      this.#commit.protect({ type: 'depart', departure })
    }
    this.links.send(this.#guest.memory, (by) => {
      if (move === undefined) return
      if (!by.includes(move.to)) return this.#stay()
      move.phase = 'arrived'
      move.until = clock.now() + MOVE_MS_MAX
    })
  }

  #stay(): void {
    note(this.#host.scenario, this.#host.id, 'move: cancelled')
    this.#move = undefined
    this.#commit.protect({ type: 'stay' })
  }

  #handOver(to: NodeId): void {
    const { scenario, clock, id } = this.#host
    note(scenario, id, 'move: handed over')
    this.finish()
    const goOn = (): void => {
      cancel()
      this.lease.change({ op: 'release' })
      this.#keep()
    }
    const cancel = after(clock, MOVE_MS_MAX, goOn)
    this.lease.change({ op: 'transfer', to }, goOn)
  }

  #deposed(): void {
    const { scenario, id } = this.#host
    const endsAtOnce = scenario.code.shellBug === 'a deposed host ends at once'
    if (!this.#guest.lasts || this.#isShuttingDown || endsAtOnce) {
      return this.#host.end('the lease is lost')
    }
    note(scenario, id, 'a deposed host keeps its guest')
    this.finish()
    this.#keep()
  }

  #keep(): void {
    this.#flusher.whenSettled(() => this.#host.regain(this.#guest))
  }
}
