/** When a session sends acknowledgments and credit, and when it lets them wait. */
import { describe, expect, it } from 'vitest'
import { ACKNOWLEDGMENT_DELAY_MS } from '../../src/core/session-constants.ts'
import { bulkState, data, fragments, SessionRig } from './session-rig.ts'

function delaying(links = 1): SessionRig {
  const rig = SessionRig.measured(links)
  rig.session.setAcknowledgmentDelay(ACKNOWLEDGMENT_DELAY_MS)
  return rig
}

describe('credit', () => {
  it('waits for the next acknowledgment while the peer can send its longest message', () => {
    const rig = SessionRig.measured(1)
    rig.frame(data())
    expect(rig.poll()).toEqual(['state'])
    rig.step({ type: 'consumed', priority: 'bulk', bytes: 4 })
    expect(rig.poll()).toEqual([])
    rig.frame(data({ sequence: 1 }))
    expect(rig.frames()).toMatchObject([{ state: bulkState(2, 4) }])
  })

  it('is sent at once if the peer may need it', () => {
    const rig = SessionRig.measured(1)
    // The window has 150 bytes, and the longest message 100.
    for (const frame of fragments(0, 51)) rig.frame(frame)
    rig.poll()
    rig.step({ type: 'consumed', priority: 'bulk', bytes: 51 })
    expect(rig.frames()).toMatchObject([{ state: bulkState(1, 51) }])
  })
})

describe('a delayed acknowledgment', () => {
  it('follows the next message', () => {
    const rig = delaying()
    rig.frame(data())
    expect(rig.poll()).toEqual([])
    rig.send(4)
    expect(rig.frames()).toMatchObject([{ type: 'data' }, { type: 'state', linkBytes: 4 }])
  })

  it('is sent alone after the delay, which further messages do not extend', () => {
    const rig = delaying()
    const dueAt = rig.now + ACKNOWLEDGMENT_DELAY_MS
    rig.frame(data())
    rig.tickAt(dueAt - 1)
    rig.frame(data({ sequence: 1 }))
    expect([rig.poll(), rig.session.nextDeadline()]).toEqual([[], dueAt])
    rig.tickAt(dueAt)
    expect(rig.session.nextDeadline()).toBeGreaterThan(dueAt)
    expect(rig.frames()).toMatchObject([{ state: bulkState(2) }])
  })

  it('is sent at once when a fragment of data has arrived', () => {
    const rig = delaying()
    const polls = [0, 1, 2, 3].map((sequence) => (rig.frame(data({ sequence })), rig.poll()))
    expect(polls).toEqual([[], [], [], ['state']])
  })

  it('is sent at once if the peer may lack room, or there is a second link', () => {
    const [tight, double] = [delaying(), delaying(2)]
    tight.frame(data({ priority: 'control' }))
    double.frame(data())
    expect([tight.poll(), double.poll()]).toEqual([['state'], ['state']])
  })

  it('may wait for longer, and the sender then waits as much longer before it asks', () => {
    const [sender, receiver] = [delaying(), delaying()]
    for (const { session } of [sender, receiver]) session.setAcknowledgmentDelay(800)
    const startedAt = sender.now
    sender.send(4)
    sender.poll()
    receiver.frame(data())
    expect([receiver.poll(), receiver.session.nextDeadline()]).toEqual([[], startedAt + 800])
    const stallsAt = startedAt + 90 + 800 - ACKNOWLEDGMENT_DELAY_MS
    expect(sender.session.nextDeadline()).toBe(stallsAt)
    sender.tickAt(stallsAt - 1)
    expect(sender.poll()).toEqual([])
    sender.tickAt(stallsAt)
    expect(sender.poll()).toEqual(['ping'])
  })

  it('can lower the round-trip time, but not raise it', () => {
    const rig = delaying()
    const { rttMs } = rig.session.counts
    rig.send(4)
    rig.poll()
    rig.now += 40
    rig.acknowledge(bulkState(1))
    expect(rig.session.counts.rttMs).toBe(rttMs)
    rig.send(4)
    rig.poll()
    rig.now += 1
    rig.acknowledge(bulkState(2))
    expect(rig.session.counts.rttMs).toBeLessThan(rttMs ?? 0)
  })
})
