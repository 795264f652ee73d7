/** Tests that a session repeats credit, end and close frames over its other links. */
import { describe, expect, it } from 'vitest'
import { bulkState, data, fragments, only, SessionRig, typesOf, zero } from './session-rig.ts'

describe('several links: session state and shutdown frames', () => {
  it('credit is sent over the link that received last, since the other may have failed', () => {
    const rig = SessionRig.measured(2)
    for (const link of [2, 1]) {
      rig.now += 1
      const priority = 'control' // Its window is so small that each credit is needed.
      rig.frame(data({ priority, sequence: rig.session.counts.receivedBytes / 4 }), link)
      rig.all()
      rig.step({ type: 'consumed', priority, bytes: 4 })
      expect(rig.all()).toMatchObject([{ link, frame: { type: 'state' } }])
    }
  })

  it('state and end are repeated with each ping on each link until the end is confirmed', () => {
    const rig = SessionRig.measured(2, { keepAliveMs: 100 })
    rig.step({ type: 'end' })
    rig.all()
    const end = { type: 'end', control: 0, bulk: 0 }
    rig.tickAt(120)
    expect(rig.all(only(1)).map(({ frame }) => frame)).toMatchObject([
      { type: 'ping' },
      { type: 'state' },
      end,
    ])
    expect(rig.all(only(2)).map(({ frame }) => frame)).toContainEqual(end)
    rig.acknowledge({ ...zero, ended: true }, 1)
    rig.tickAt(220)
    expect(typesOf(rig.frames())).toEqual(['ping', 'state', 'ping', 'state'])
  })

  it('nothing is repeated with only one link, which is lossless while it is up', () => {
    const rig = SessionRig.measured(1, { keepAliveMs: 100 })
    rig.step({ type: 'end' })
    rig.all()
    rig.tickAt(120)
    expect(rig.poll()).toEqual(['ping'])
  })

  it('an end is resent when its link is lost or stalls, until it is acknowledged', () => {
    const rig = SessionRig.measured(3)
    rig.send(10)
    rig.fragments(only(1))
    rig.step({ type: 'end' })
    const end = { type: 'end', control: 0, bulk: 1 }
    expect(rig.all(only(1))).toMatchObject([{ link: 1, frame: end }])
    rig.tickAt(110) // Link 1 stalls.
    expect(rig.all(only(2)).map(({ frame }) => frame)).toContainEqual(end)
    rig.cut(2)
    expect(rig.all(only(3)).map(({ frame }) => frame)).toContainEqual(end)
    rig.acknowledge({ ...bulkState(1), ended: true }, 3)
    rig.cut(1)
    expect(typesOf(rig.frames())).not.toContain('end')
  })

  it('a close is sent only when everything is delivered, and resent if its link is lost', () => {
    const rig = SessionRig.measured(2)
    rig.send(10)
    rig.fragments(only(1))
    rig.step({ type: 'close' })
    expect(rig.poll()).toEqual([])
    rig.acknowledge(bulkState(1), 1)
    expect(rig.all(only(1))).toMatchObject([{ link: 1, frame: { type: 'close' } }])
    expect(rig.poll()).toEqual([])
    rig.cut(1)
    expect(rig.poll()).toContain('close')
    expect(rig.frame({ type: 'closed' }, 2)).toMatchObject([{ type: 'over', end: { by: 'local' } }])
  })

  it('an abort is sent over all links; a close is answered over the link it came on', () => {
    const rig = SessionRig.measured(2)
    rig.step({ type: 'abort' })
    expect(rig.all()).toEqual([
      { link: 1, frame: { type: 'abort' } },
      { link: 2, frame: { type: 'abort' } },
    ])
    const closed = SessionRig.measured(2)
    expect(closed.frame({ type: 'close' }, 2)).toMatchObject([
      { type: 'over', end: { by: 'peer' } },
    ])
    expect(closed.all()).toEqual([{ link: 2, frame: { type: 'closed' } }])
  })

  it('an end from the peer waits for messages still in flight on other links', () => {
    const rig = SessionRig.measured(2)
    const [first, second] = fragments(0, 20)
    if (first === undefined || second === undefined) throw new Error('two fragments')
    rig.frame(second, 1)
    expect(rig.frame({ type: 'end', control: 0, bulk: 1 }, 1)).toEqual([])
    expect(rig.frames()).toContainEqual(
      expect.objectContaining({ type: 'state', state: { ...zero, ended: true } }),
    )
    expect(typesOf(rig.frame(first, 2))).toEqual(['deliver', 'peer-ended'])
    expect(rig.frame({ type: 'end', control: 0, bulk: 1 }, 2)).toEqual([])
  })
})
