import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import type { ConnectionName } from '../src/core/links.ts'

/** The dial and ping timeouts, which match those of the real fabric. */
const DIAL_TIMEOUT_MS = 10_000
const PING_TIMEOUT_MS = 5_000

/** The maximum one-way delay. It is long enough for faults to interrupt dials. */
export const ONE_WAY_MS_MAX = 150

/** A node, as the network sees it. */
interface ToyHost {
  readonly name: NodeId
  readonly ends: ReadonlyMap<ConnectionName, ToyEnd>
  readonly isAlive: boolean
  readonly incarnation: number
  die(): void
  accepts(peer: NodeId): boolean
  dialled(peer: NodeId): void
  opened(end: ToyEnd): void
  closed(end: ToyEnd): void
  pong(end: ToyEnd, roundTripMs: number): void
  silence(end: ToyEnd): void
}

/** One end of a connection, as its node sees it. */
export interface ToyEnd {
  readonly name: ConnectionName
  readonly node: ToyHost
  readonly incarnation: number
  readonly peer: NodeId
  readonly isOutbound: boolean
  isOpen: boolean
  isPinged: boolean
  /** True while the dialler's end does not exist yet. Pings wait for it. */
  isAwaited: boolean
  other: ToyEnd | undefined
}

/**
 * A simulated network of TCP-like connections. After a power loss or a partition, a connection
 * stays half open until it is pinged.
 */
export class ToyNet {
  readonly world: World
  readonly nodes = new Map<NodeId, ToyHost>()
  /** The share of connections, per mille, that close spontaneously soon after opening. */
  flapPerMille = 0
  #groups: readonly (readonly NodeId[])[] | undefined
  #nextName = 1

  constructor(world: World) {
    this.world = world
  }

  partition(groups: readonly (readonly NodeId[])[] | undefined): void {
    this.#groups = groups
    this.world.coverage.hit(groups === undefined ? 'healed' : 'partition')
  }

  dial(from: ToyHost, to: NodeId): void {
    const { incarnation } = from
    const target = this.nodes.get(to)
    assert.ok(target !== undefined)
    const ended = (): void => {
      if (from.incarnation === incarnation) from.dialled(to)
    }
    this.#later(() => {
      if (!this.#reaches(from.name, to)) {
        this.world.coverage.hit('dial into the void')
        this.#after(DIAL_TIMEOUT_MS, ended)
      } else if (!target.isAlive || !target.accepts(from.name)) {
        this.#later(ended)
      } else {
        this.#connect(from, target, incarnation, ended)
      }
    })
  }

  #connect(from: ToyHost, target: ToyHost, incarnation: number, ended: () => void): void {
    const theirs = this.#end(target, from.name, false)
    theirs.isAwaited = true
    // The dialler learns of the connection later, and may have crashed or been cut off by then.
    this.#later(() => {
      theirs.isAwaited = false
      if (from.incarnation !== incarnation) {
        this.world.coverage.hit('half open: dialler gone')
        return
      }
      if (!this.#reaches(from.name, target.name)) {
        this.world.coverage.hit('half open: cut while dialling')
        this.#after(DIAL_TIMEOUT_MS, ended)
        return
      }
      const ours = this.#end(from, target.name, true)
      ours.other = theirs
      theirs.other = ours
      from.opened(ours)
      ended()
      if (!theirs.isOpen) this.#tellClosed(ours)
      if (this.world.random.below(1_000) < this.flapPerMille) {
        this.world.coverage.hit('flap')
        this.#after(this.world.random.below(3_000), () => this.close(ours))
      }
    })
    target.opened(theirs)
  }

  close(end: ToyEnd): void {
    if (!end.isOpen) return
    end.isOpen = false
    end.node.closed(end)
    if (end.other !== undefined) this.#tellClosed(end.other)
  }

  ping(end: ToyEnd): void {
    assert.ok(!end.isPinged, 'two pings on one connection')
    end.isPinged = true
    const sentAt = this.world.clock.now()
    const done = (then: () => void): void => {
      end.isPinged = false
      if (end.isOpen) then()
    }
    const arrive = (): void => {
      const { other } = end
      if (end.isAwaited) {
        this.#later(arrive)
        return
      }
      const reached = this.#reaches(end.node.name, end.peer)
      if (reached && other?.isOpen === true) {
        this.#later(() => {
          if (!this.#reaches(end.node.name, end.peer)) {
            this.#after(PING_TIMEOUT_MS, () => done(() => end.node.silence(end)))
          } else {
            done(() => end.node.pong(end, this.world.clock.now() - sentAt))
          }
        })
      } else if (reached && this.nodes.get(end.peer)?.isAlive === true) {
        this.world.coverage.hit('half open: found out')
        done(() => this.close(end))
      } else {
        this.#after(PING_TIMEOUT_MS, () => done(() => end.node.silence(end)))
      }
    }
    this.#later(arrive)
  }

  /** Crashes a node. Its kernel closes the connections, except after a power loss. */
  crash(node: ToyHost, { isPowerLoss }: { readonly isPowerLoss: boolean }): void {
    this.world.coverage.hit(isPowerLoss ? 'power loss' : 'crash')
    const ends = [...node.ends.values()]
    node.die()
    for (const end of ends) {
      end.isOpen = false
      if (!isPowerLoss && end.other !== undefined) this.#tellClosed(end.other)
    }
  }

  #end(node: ToyHost, peer: NodeId, isOutbound: boolean): ToyEnd {
    const { incarnation } = node
    const name = this.#nextName++
    const flags = { isOpen: true, isPinged: false, isAwaited: false, other: undefined }
    return { name, node, incarnation, peer, isOutbound, ...flags }
  }

  #tellClosed(end: ToyEnd): void {
    this.#later(() => {
      if (!end.isOpen || !this.#reaches(end.node.name, end.peer)) return
      end.isOpen = false
      end.node.closed(end)
    })
  }

  #reaches(one: NodeId, other: NodeId): boolean {
    const groups = this.#groups
    if (groups === undefined) return true
    return groups.some((group) => group.includes(one) && group.includes(other))
  }

  #later(job: () => void): void {
    this.#after(1 + this.world.random.below(ONE_WAY_MS_MAX), job)
  }

  #after(ms: number, job: () => void): void {
    const { clock } = this.world
    clock.schedule(clock.now() + ms, job)
  }
}
