/** Fixtures for the tests of the lease link to the leader. */
import type { Clock, NodeId } from '@mycelium/interface'
import { createMemoryTransports, type MemoryTransports } from '@mycelium/interface/testing'
import type { LeaseClientFrame, LeaseServerFrame } from '@mycelium/lease/core'
import { createSeededRandom, createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { expect } from 'vitest'
import { LeaderLink } from '../../src/leases/leader-link.ts'
import type { LeaderSource, LeaseTransport } from '../../src/client/ports.ts'
import type { LeaseLoop } from '../../src/leases/lease-loopback.ts'
import { LeaseLinks } from '../../src/leases/lease-links.ts'

export const [SELF, A, B] = ['self', 'a', 'b'] as NodeId[] as [NodeId, NodeId, NodeId]

/** A fake leader source that reports the leader that the test sets, and records what it is told. */
class Leaders implements LeaderSource {
  leader: NodeId | undefined
  readonly told: string[] = []
  #listener: ((leader: NodeId) => void) | undefined

  find(leader: NodeId): void {
    this.leader = leader
    this.#listener?.(leader)
  }

  follow(listener: (leader: NodeId) => void): () => void {
    this.#listener = listener
    return () => {
      this.#listener = undefined
    }
  }

  refused(node: NodeId, leader: NodeId | undefined): void {
    this.told.push(`${node} refused, ${leader ?? 'nobody'} leads`)
    if (this.leader !== node) return
    this.leader = undefined
    if (leader !== undefined) this.find(leader)
  }

  failed(node: NodeId): void {
    this.told.push(`${node} failed`)
    if (this.leader === node) this.leader = undefined
  }
}

/** A replica's end of a lease link, and the frames that it received. */
export class Member {
  readonly heard: string[] = []
  leader: NodeId | undefined
  readonly end: LeaseLinks

  constructor(clock: VirtualClock, transport: LeaseTransport, loop?: LeaseLoop) {
    const member = this
    this.end = new LeaseLinks({
      clock,
      transport,
      ...(loop && { loop }),
      server: {
        get leader() {
          return member.leader
        },
        epochFloor: () => 0n,
        leaseFrame: (from, frame) => this.heard.push(`${from} ${describeFrame(frame)}`),
        gone: (node) => this.heard.push(`${node} gone`),
      },
    })
  }
}

function describeFrame(frame: LeaseClientFrame): string {
  return 'cancel' in frame ? `cancels ${frame.cancel}` : `asks ${frame.id}`
}

/** A transport that drops outgoing messages while `isLossy` is set, or delays them. */
class LossyTransport implements LeaseTransport {
  readonly #inner: LeaseTransport
  readonly #clock: VirtualClock
  isLossy = false
  delayMs = 0
  sentCount = 0

  constructor(inner: LeaseTransport, clock: VirtualClock) {
    this.#clock = clock
    this.#inner = inner
  }

  get self(): NodeId {
    return this.#inner.self
  }

  get messageBytesMax(): number {
    return this.#inner.messageBytesMax
  }

  peers(): readonly NodeId[] {
    return this.#inner.peers()
  }

  send(to: NodeId, message: Uint8Array): boolean {
    this.sentCount++
    if (this.delayMs === 0) return this.isLossy || this.#inner.send(to, message)
    this.#clock.schedule(this.#clock.now() + this.delayMs, () => this.#inner.send(to, message))
    return true
  }

  addEventListener: LeaseTransport['addEventListener'] = (...listening) => {
    this.#inner.addEventListener(...listening)
  }
}

/** A lease link, two replicas, and the events that the link reported to its client. */
export class Scene implements AsyncDisposable {
  readonly clock: VirtualClock = createVirtualClock()
  readonly leaders = new Leaders()
  readonly network: MemoryTransports
  readonly own: LossyTransport
  readonly theirs: LossyTransport
  readonly a: Member
  readonly b: Member
  readonly link: LeaderLink
  readonly log: string[] = []
  /** How late the timers run that the link sets from now on, as in an overloaded process. */
  lateMs = 0

  constructor(loop?: LeaseLoop, isReliable?: boolean) {
    const { clock, leaders } = this
    this.network = createMemoryTransports({ clock }, [SELF, A, B])
    const [own, a, b] = this.network.transports
    if (own === undefined || a === undefined || b === undefined) throw new Error('no transports')
    this.own = new LossyTransport(own, clock)
    this.theirs = new LossyTransport(a, clock)
    this.a = new Member(clock, this.theirs)
    this.b = new Member(clock, b)
    const random = createSeededRandom(1)
    const late: Clock = {
      now: () => clock.now(),
      unixMs: () => clock.unixMs(),
      schedule: (at, callback) => clock.schedule(at + this.lateMs, callback),
    }
    this.link = new LeaderLink(
      { clock: late, random, leaders, transport: this.own, loop, isReliable },
      {
        onUp: () => this.log.push('up'),
        onDown: () => this.log.push('down'),
        onFrame: ({ id }) => this.log.push(`frame ${id}`),
      },
    )
  }

  /** Returns a scene whose link to `a` is up. */
  static async linked(isReliable?: boolean): Promise<Scene> {
    const scene = new Scene(undefined, isReliable)
    scene.a.end.inCharge(true)
    scene.leaders.leader = A
    scene.link.want()
    await scene.elapse(1)
    expect(scene.log).toEqual(['up'])
    scene.log.length = 0
    return scene
  }

  async elapse(ms: number): Promise<void> {
    await this.clock.advance(ms)
  }

  ask(id: number): void {
    this.link.send({ id, request: { op: 'read', name: 'n' } })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.link.close()
    this.a.end.stop()
    this.b.end.stop()
  }
}

export function reply(id: number): LeaseServerFrame {
  return { id, reply: { kind: 'renewed' } }
}
