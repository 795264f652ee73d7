/**
 * Simulates both ends of a session on a faulty network with 1 to 4 paths of different speeds.
 * Connections break at any byte (in one or both directions, detected or not), freeze, or corrupt
 * frame headers. Connects are slow, fail or arrive out of order. Paths come and go, consumers are
 * slow, and released memory is overwritten at once. No message may be lost, duplicated, reordered
 * or corrupted, and neither end may exceed its window.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { STRATEGIES } from '../src/core/link-scheduler.ts'
import { ACKNOWLEDGMENT_DELAY_MS } from '../src/core/session-constants.ts'
import { Session } from '../src/core/session.ts'
import type { SessionConfig } from '../src/core/session-config.ts'
import {
  FAULTS_END_MS,
  FREEZE_MS_MAX,
  LIMITS,
  MESSAGES_PER_CLASS,
  PATHS_MAX,
  PRIORITIES,
  TIMES,
} from './sim-config.ts'
import { SimConnections } from './sim-connections.ts'
import { SimEnd } from './sim-end.ts'
import type { SimMessage } from './sim-stream.ts'
import { SimUser } from './sim-user.ts'

export const name = 'session'

const STEPS_MAX = 300_000
const STEP_MS = 20
/** The time within which data lost on an undetected dead link must be resent and acknowledged. */
const REST_MS_MAX: number = 3 * TIMES.keepAliveMs

/**
 * Runs one seed.
 * @throws {AssertionError} if a message was lost, duplicated, reordered or corrupted
 */
export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const { clock, random, coverage } = world
  // Swarm testing: some seeds have a grace period that bad luck can exceed, and some a crash.
  const graceMs = random.below(5) === 0 ? 400 : 60_000
  // With a long silence timeout, a link is dropped for stalling instead.
  const silenceMs = random.below(4) === 0 ? 2_000 : 300
  const crashes = random.below(8) === 0
  const pathCount = 1 + random.below(PATHS_MAX)
  const strategy = STRATEGIES[random.below(STRATEGIES.length)] ?? 'adaptive'
  coverage.hit(strategy)
  const opener = new SimUser(world, 'opener')
  const acceptor = new SimUser(world, 'acceptor')
  opener.peer = acceptor
  acceptor.peer = opener
  const make = (user: SimUser, role: 'opener' | 'acceptor'): SimEnd => {
    const config: SessionConfig = { ...LIMITS, ...TIMES, silenceMs, graceMs, role, strategy }
    const allocate = (bytes: number): Uint8Array => user.allocate(bytes)
    const session = new Session<SimMessage>({ random: random.fork(role), allocate }, config)
    // A fork leaves the other random choices of a seed as they are.
    const delayMs =
      random.fork(`${role} delays long`).below(4) === 0 ? 800 : ACKNOWLEDGMENT_DELAY_MS
    session.setAcknowledgmentDelay(random.fork(`${role} delays`).below(2) === 0 ? delayMs : 0)
    return new SimEnd(world, user.name, session, {
      effect: (effect) => {
        user.on(effect)
        if (effect.type === 'connect') connections.connect(effect.link, effect.path)
      },
      free: (message) => user.release(message),
    })
  }
  const makeAcceptor = (): SimEnd => make(acceptor, 'acceptor')
  const connections = new SimConnections(world, opener, acceptor, makeAcceptor, pathCount)
  opener.end = make(opener, 'opener')
  opener.end.execute(
    opener.end.session.start(
      clock.now(),
      Array.from({ length: pathCount }, () => ({})),
    ),
  )
  changePaths(world, opener.end, pathCount)
  changeIdleTimes(world, [opener, acceptor])
  opener.begin()
  acceptor.begin()
  if (crashes) {
    clock.schedule(random.below(FAULTS_END_MS), () => {
      if (acceptor.end === undefined) return // There is no acceptor to crash yet.
      coverage.hit('crash')
      acceptor.end.crash()
    })
  }
  clock.advanceSync(FAULTS_END_MS, { stepsMax: STEPS_MAX })
  connections.stopFaults()
  clock.advanceSync(FREEZE_MS_MAX, { stepsMax: STEPS_MAX })
  deliver(world, [opener, acceptor], connections)
  finish(world, opener, acceptor, connections)
  return world.result()
}

/**
 * On some seeds, lets idle links ping rarely. A long interval may delay a report that was lost on
 * a dead link, so only a short one outlasts the faults.
 */
function changeIdleTimes({ clock, random, coverage }: World, users: readonly SimUser[]): void {
  const own = random.fork('idle times')
  if (own.below(3) !== 0) return
  const lasting = [undefined, 1.5 * TIMES.keepAliveMs]
  const set = (at: number, user: SimUser, among: readonly (number | undefined)[]): void => {
    const ms = among[own.below(among.length)]
    clock.schedule(at, () => {
      if (ms !== undefined) coverage.hit('idle time set')
      user.end?.step({ type: 'idle-keep-alive', ms })
    })
  }
  for (const user of users) {
    for (let at = 0; at < FAULTS_END_MS; at += own.below(800)) set(at, user, [...lasting, 5_000])
    set(FAULTS_END_MS, user, lasting)
  }
}

/** On some seeds, removes a path and adds it back, or adds a new one. */
function changePaths(world: World, opener: SimEnd, pathCount: number): void {
  const { clock, random, coverage } = world
  if (random.below(3) !== 0) return
  const isNew = pathCount < PATHS_MAX && random.below(2) === 0
  const path = isNew ? pathCount : 0
  if (!isNew) {
    clock.schedule(random.below(1_000), () => opener.step({ type: 'path-removed', path }))
  }
  clock.schedule(1_000 + random.below(1_000), () => {
    coverage.hit(isNew ? 'path added' : 'path changed')
    opener.step({ type: 'path-added', path })
  })
}

/** Checks liveness: while a link works, deliveries must continue until all have arrived. */
function deliver(
  { clock, coverage }: World,
  users: readonly SimUser[],
  connections: SimConnections,
): void {
  const endsAt = clock.now() + 20_000
  const all = users.length * PRIORITIES.length * MESSAGES_PER_CLASS
  let movedAt = clock.now()
  for (let before = -1; clock.now() < endsAt;) {
    const delivered = users.reduce((sum, { got }) => sum + got.control + got.bulk, 0)
    if (delivered > before || delivered === all || !connections.areGood) movedAt = clock.now()
    before = delivered
    const restedMs = clock.now() - movedAt
    assert.ok(restedMs <= REST_MS_MAX, `nothing came for ${restedMs} ms, and a link works`)
    if (restedMs > TIMES.keepAliveMs) coverage.hit('rested beside a link that works')
    clock.advanceSync(STEP_MS, { stepsMax: STEPS_MAX })
  }
}

/**
 * Checks liveness: on a healed network everything arrives, both ends finish, and the session
 * closes.
 */
function finish(
  world: World,
  opener: SimUser,
  acceptor: SimUser,
  connections: SimConnections,
): void {
  const crashed = acceptor.end?.isAlive === false
  const { clock, random, coverage } = world
  const failed = opener.over !== undefined || acceptor.over !== undefined
  if (failed || crashed || acceptor.end === undefined) {
    coverage.hit('lost session')
    clock.advanceSync(120_000, { stepsMax: STEPS_MAX })
    assert.ok(opener.over !== undefined, 'the opener never learned of the loss')
    assert.ok(crashed || acceptor.end === undefined || acceptor.over !== undefined, 'half open')
    return
  }
  checkAllDelivered(opener)
  checkAllDelivered(acceptor)
  for (const user of [opener, acceptor]) user.finishSending()
  clock.advanceSync(2_000, { stepsMax: STEPS_MAX })
  assert.ok(opener.peerEnded && acceptor.peerEnded, 'an end did not arrive')
  opener.end?.step({ type: 'close' })
  if (random.below(3) === 0) {
    coverage.hit('cut while it closes')
    clock.schedule(clock.now() + random.below(20), () => connections.breakAll())
  }
  clock.advanceSync(2_000, { stepsMax: STEPS_MAX })
  assert.deepEqual([opener.over, acceptor.over], [{ by: 'local' }, { by: 'peer' }])
  coverage.hit('everything delivered')
  coverage.hit('bytes resent', opener.end?.session.counts.resentBytes ?? 0)
}

function checkAllDelivered(user: SimUser): void {
  for (const priority of PRIORITIES) {
    const peerGot = user.peer?.got[priority]
    assert.equal(peerGot, MESSAGES_PER_CLASS, `${priority} of ${user.name} arrived`)
    for (const message of user.sent[priority]) {
      assert.equal(message.releasedCount, 1, `${priority} ${message.number} is not released`)
      assert.equal(message.rejectedCount, 0)
    }
  }
}
