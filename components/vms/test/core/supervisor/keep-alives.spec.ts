import type { NodeId } from '@mycelium/interface'
import { createWorld, type World } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { KeepAlives, PROBE_WAIT_MS, RETRY_MS } from '../../../src/core/supervisor/keep-alives.ts'

const QUIET_MS = 120
const SEEDS = Array.from({ length: 50 }, (_, seed) => seed)

it('keeps the last sign of life of a machine that has gone silent', () => {
  const [self, other] = ['a', 'b'] as [NodeId, NodeId]
  const core = new KeepAlives(self, QUIET_MS)
  core.setPartners([other])
  core.heard(other, 50)
  expect(core.silentSince(other)).toBeUndefined()
  for (const now of [1_000, 2_000]) core.tick(now)
  expect(core.silentSince(other)).toBe(50)
})

/** A daemon on a path whose messages take 1 to 10 ms. */
class Daemon {
  readonly id: NodeId
  readonly #world: World
  #core: KeepAlives | undefined
  #cancel = (): void => {}
  other: Daemon = this
  isCut = false
  sentCount = 0
  /** The times at which the other ceased to be heard. */
  readonly lostAt: number[] = []

  constructor(world: World, id: string) {
    this.#world = world
    this.id = id as NodeId
  }

  get hears(): boolean {
    return this.#core?.isHeard(this.other.id) === true
  }

  start(): void {
    this.#core = new KeepAlives(this.id, QUIET_MS)
    this.#core.setPartners([this.id, this.other.id, this.other.id])
    this.#arm()
  }

  stop(): void {
    this.#core = undefined
    this.#cancel()
  }

  #send(isPing: boolean): void {
    const { clock, random } = this.#world
    this.sentCount++
    clock.schedule(clock.now() + 1 + random.below(10), () => {
      if (!this.isCut) this.other.#receive(isPing)
    })
  }

  #receive(isPing: boolean): void {
    if (this.#core === undefined) return
    if (isPing) this.#send(false)
    this.#core.heard(this.other.id, this.#world.clock.now())
    this.#arm()
  }

  #arm(): void {
    const { clock } = this.#world
    const at = this.#core?.nextDeadline() ?? Infinity
    this.#cancel()
    if (at === Infinity) return
    this.#cancel = clock.schedule(Math.max(at, clock.now()), () => {
      const { pings = [], isChanged } = this.#core?.tick(clock.now()) ?? {}
      if (isChanged) this.lostAt.push(clock.now())
      if (pings.length > 0) this.#send(true)
      this.#arm()
    })
  }
}

/** Returns two daemons that have heard each other for a while. */
function pairOf(seed: number): { world: World; both: readonly [Daemon, Daemon] } {
  const world = createWorld({ seed })
  const both = [new Daemon(world, 'a'), new Daemon(world, 'b')] as const
  ;[both[0].other, both[1].other] = [both[1], both[0]]
  for (const one of both) one.start()
  world.clock.advanceSync(5_000 + world.random.below(1_000))
  expect(both.map(({ hears, lostAt }) => [hears, lostAt])).toEqual(both.map(() => [true, []]))
  return { world, both }
}

it('reports a cut at both ends within the quiet time', () => {
  for (const seed of SEEDS) {
    const { world, both } = pairOf(seed)
    const cutAt = world.clock.now()
    for (const one of both) one.isCut = true
    world.clock.advanceSync(QUIET_MS)
    for (const { lostAt } of both) expect(lostAt[0], `seed ${seed}`).toBeGreaterThan(cutAt)
  }
})

it.each([0, 1] as const)('hears daemon %i again after its restart', (index) => {
  for (const seed of SEEDS) {
    const { world, both } = pairOf(seed)
    both[index].stop()
    world.clock.advanceSync(QUIET_MS + 10 + world.random.below(5_000))
    expect(both[index].other.hears).toBe(false)
    both[index].start()
    world.clock.advanceSync(RETRY_MS + 20)
    expect(
      both.map(({ hears }) => hears),
      `seed ${seed}`,
    ).toEqual([true, true])
  }
})

it('pings a daemon that never responds once a second', () => {
  const { world, both } = pairOf(0)
  both[1].stop()
  world.clock.advanceSync(2 * RETRY_MS)
  both[0].sentCount = 0
  world.clock.advanceSync(60 * RETRY_MS)
  expect(both[0].sentCount).toBe(60)
})

/** Returns the keep-alive of `a`, which last heard `b` at the time 0. */
function afterOneResponse(): { core: KeepAlives; other: NodeId } {
  const [core, other] = [new KeepAlives('a' as NodeId, QUIET_MS), 'b' as NodeId]
  core.setPartners([other])
  core.heard(other, 0)
  return { core, other }
}

it('hears a machine whose daemon is late, for as long as its kernel answers', () => {
  const { core, other } = afterOneResponse()
  const probeMs = QUIET_MS - PROBE_WAIT_MS
  for (let now = 1; now <= 10 * probeMs + QUIET_MS; now++) {
    expect(core.isHeard(other), `at ${now} ms`).toBe(true)
    core.tick(now)
    if (now % probeMs === 0 && now <= 10 * probeMs) core.answered(other, now)
  }
  core.answered(other, 20 * probeMs)
  expect(core.isHeard(other)).toBe(false)
})

it('leaves time for a probe when this daemon is late itself', () => {
  const { core, other } = afterOneResponse()
  expect(core.tick(900).isChanged).toBe(false)
  expect(core.nextDeadline()).toBe(900 + PROBE_WAIT_MS)
  expect(core.tick(900 + PROBE_WAIT_MS).isChanged).toBe(true)
  expect(core.heardAt(other)).toBeUndefined()
})

it('hears only partners, and says when a heard one is removed', () => {
  const [self, partner, stranger] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
  const core = new KeepAlives(self, QUIET_MS)
  expect(core.setPartners([partner])).toBe(false)
  expect([partner, partner, stranger].map((node) => core.heard(node, 0))).toEqual([
    ...[true, false, false],
  ])
  expect(core.setPartners([partner])).toBe(false)
  expect(core.setPartners([])).toBe(true)
  expect([core.isHeard(partner), core.nextDeadline()]).toEqual([false, Infinity])
})
