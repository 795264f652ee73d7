import { describe, expect, it } from 'vitest'
import type { SessionConfig } from '../../src/core/session-config.ts'
import { fragments, SessionRig, typesOf } from './session-rig.ts'

/** The rig pings every 100 ms, and drops a link after 300 ms of silence. */
const [KEEP_ALIVE_MS, SILENCE_MS, LONG_MS] = [100, 300, 10_000]

/** Returns a session whose peer was last heard at time 0. */
function idle(ms: number, init: Partial<SessionConfig> = {}): SessionRig {
  const rig = SessionRig.opened(1, init)
  rig.frame({ type: 'pong', token: 0 })
  rig.step({ type: 'idle-keep-alive', ms })
  return rig
}

/** Follows the deadlines while the peer is silent. */
function untilDropped(rig: SessionRig): { firstPingAt: number | undefined; droppedAt: number } {
  let firstPingAt: number | undefined
  for (let ticks = 0; ticks < 100; ticks++) {
    const effects = rig.tickAt(Math.max(rig.now, rig.session.nextDeadline() ?? Infinity))
    if (typesOf(effects).includes('link-down')) return { firstPingAt, droppedAt: rig.now }
    if (rig.poll().includes('ping')) firstPingAt ??= rig.now
  }
  throw new Error('the link was never dropped')
}

describe('an idle link', () => {
  it('is dropped as soon as ever if its interval is below the silence', () => {
    expect(untilDropped(idle(150))).toEqual({ firstPingAt: 150, droppedAt: SILENCE_MS })
  })

  it('gives the peer the usual time to answer after a long interval', () => {
    const droppedAt = LONG_MS + SILENCE_MS - KEEP_ALIVE_MS
    expect(untilDropped(idle(LONG_MS))).toEqual({ firstPingAt: LONG_MS, droppedAt })
  })

  it('sends no ping while the peer is heard', () => {
    const rig = idle(LONG_MS)
    rig.now = 4_000
    rig.frame({ type: 'ping', token: 1 })
    expect(rig.session.nextDeadline()).toBe(4_000 + LONG_MS)
  })

  it('is pinged as soon as a message goes unacknowledged', () => {
    const rig = idle(LONG_MS)
    rig.now = 4_000
    rig.send(1)
    expect(rig.poll()).toEqual(['data'])
    const stallsAt = 4_050
    const droppedAt = stallsAt + SILENCE_MS - KEEP_ALIVE_MS
    expect(untilDropped(rig)).toEqual({ firstPingAt: stallsAt, droppedAt })
  })

  it('is pinged under load, so that its round trip stays known', () => {
    const rig = idle(LONG_MS)
    rig.now = 4_000
    for (const frame of fragments(0, 32)) rig.frame(frame)
    rig.tickAt(4_000)
    expect(rig.poll()).toContain('ping')
  })

  it('counts its silence from when the interval is removed', () => {
    const rig = idle(LONG_MS)
    rig.now = 4_000
    rig.step({ type: 'idle-keep-alive', ms: undefined })
    const droppedAt = 4_000 + SILENCE_MS - KEEP_ALIVE_MS
    expect(untilDropped(rig)).toEqual({ firstPingAt: 4_000 + KEEP_ALIVE_MS, droppedAt })
  })

  it('costs no ping if the interval returns at once', () => {
    const rig = idle(LONG_MS)
    rig.now = 4_000
    rig.step({ type: 'idle-keep-alive', ms: undefined })
    rig.now += 50
    rig.step({ type: 'idle-keep-alive', ms: LONG_MS })
    const droppedAt = LONG_MS + SILENCE_MS - KEEP_ALIVE_MS
    expect(untilDropped(rig)).toEqual({ firstPingAt: LONG_MS, droppedAt })
  })
})
