import { describe, expect, it } from 'vitest'
import { STRATEGIES } from '../../src/core/link-scheduler.ts'
import {
  bulkState,
  data,
  type Effect,
  only,
  SessionRig,
  typesOf,
  welcome,
  zero,
} from './session-rig.ts'

describe('several links: opening', () => {
  it('the first link that responds opens the session; the others join it', () => {
    const rig = new SessionRig()
    expect(rig.session.start(0, [{}, {}])).toEqual([
      { type: 'connect', link: 1, path: 0 },
      { type: 'connect', link: 2, path: 1 },
    ])
    expect(rig.greet(2)).toEqual([{ type: 'opened' }, { type: 'link-up', link: 2, path: 1 }])
    rig.step({ type: 'connected', link: 1 })
    expect(rig.next(only(1))).toMatchObject({ frame: { type: 'hello', path: 0, fresh: false } })
    expect(rig.frame(welcome, 1)).toEqual([{ type: 'link-up', link: 1, path: 0 }])
    expect(rig.session.counts.linksUp).toBe(2)
  })

  it('fails when the last path has failed', () => {
    const rig = new SessionRig()
    rig.session.start(0, [{}, {}])
    expect(rig.cut(2)).toEqual([])
    expect(rig.cut(1)).toMatchObject([{ type: 'over', end: { by: 'loss', why: 'cut' } }])
  })
})

describe('several links: losing one', () => {
  it('does not suspend while others remain; fragments in flight move to them', () => {
    const rig = SessionRig.measured(2)
    rig.send(40)
    expect(rig.fragments(only(1))).toEqual(['1 0/0', '1 0/16', '1 0/32'])
    rig.frame({ type: 'state', state: zero, linkBytes: 16 }, 1)
    expect(rig.fragments()).toEqual([])
    expect(rig.cut(1)).toEqual([
      { type: 'link-down', link: 1, path: 0, why: 'cut' },
      { type: 'connect', link: 3, path: 0 },
    ])
    expect(rig.session.linkUp).toBe(true)
    expect(rig.fragments()).toEqual(['2 0/16', '2 0/32'])
    expect(rig.session.counts.resentBytes).toBe(24)
  })

  it('losing the last link suspends once, and the first to reconnect resumes', () => {
    const rig = SessionRig.measured(2)
    expect(typesOf(rig.cut(1))).toEqual(['link-down', 'connect'])
    expect(typesOf(rig.cut(2))).toEqual(['link-down', 'suspended', 'connect'])
    expect(rig.session.linkUp).toBe(false)
    rig.now = 50
    expect(rig.greet(4)).toEqual([
      { type: 'link-up', link: 4, path: 1 },
      { type: 'resumed', gapMs: 30 },
    ])
    expect(rig.greet(3)).toEqual([{ type: 'link-up', link: 3, path: 0 }])
  })

  it('with isRefusalFinal, ends the session if no link is left and connects are refused', () => {
    const rig = SessionRig.measured(2, { isRefusalFinal: true })
    const refuse = (effects: readonly Effect[]): string[] =>
      effects.flatMap((effect) => {
        if (effect.type !== 'connect') return []
        const { link } = effect
        return typesOf(rig.step({ type: 'disconnected', link, why: 'refused', isRefused: true }))
      })
    expect(refuse(rig.cut(1))).toEqual([]) // The other link still works.
    expect(refuse(rig.cut(2))).toEqual(['over'])
  })

  it('a link starts degraded after three losses on its path, unless the path is replaced', () => {
    const rig = SessionRig.measured(2)
    const healths = (): unknown => rig.session.links().map(({ path, health }) => [path, health])
    for (const link of [1, 3, 4]) {
      expect(healths()).toContainEqual([0, 'healthy'])
      const isAtOnce = typesOf(rig.cut(link)).includes('connect')
      if (!isAtOnce) rig.tickAt(rig.now + 1_000)
      rig.greet(Math.max(3, link + 1))
    }
    expect(healths()).toEqual([
      [1, 'healthy'],
      [0, 'degraded'],
    ])
    rig.step({ type: 'path-added', path: 0 })
    rig.greet(6)
    expect(healths()).toContainEqual([0, 'healthy'])
  })

  it('a protocol violation closes only its link', () => {
    const rig = SessionRig.measured(2)
    expect(rig.frame(data({ totalBytes: 101 }), 2)).toMatchObject([
      { type: 'disconnect', link: 2, why: expect.stringMatching(/broke the protocol/) as string },
      { type: 'link-down', link: 2 },
      { type: 'connect', link: 3, path: 1 },
    ])
    expect(typesOf(rig.frame(data(), 1))).toEqual(['deliver'])
  })

  it('a silent link is closed without affecting the others', () => {
    const rig = SessionRig.measured(2, { keepAliveMs: 100, silenceMs: 300 })
    for (const now of [120, 220, 250]) expect(rig.tickAt(now)).toEqual([])
    rig.frame({ type: 'ping', token: 1 }, 1)
    expect(rig.tickAt(319)).toEqual([])
    expect(rig.tickAt(320)).toMatchObject([
      { type: 'disconnect', link: 2, why: 'the peer is silent' },
      { type: 'link-down', link: 2 },
      { type: 'connect', path: 1 },
    ])
    expect(rig.session.counts.linksUp).toBe(1)
  })

  it('data that another link has delivered meanwhile is not resent', () => {
    const rig = SessionRig.measured(2)
    rig.send(30)
    rig.fragments(only(1))
    rig.acknowledge(bulkState(1), 2)
    rig.cut(1)
    expect(rig.fragments()).toEqual([])
  })
})

describe('several links: a stalled link', () => {
  it('has its fragments in flight moved to the others, and gets no new ones', () => {
    const rig = SessionRig.measured(2)
    rig.send(40)
    expect(rig.fragments(only(1))).toHaveLength(3)
    expect(rig.session.nextDeadline()).toBe(20 + 90)
    rig.tickAt(109)
    expect(rig.session.links()[0]).toMatchObject({ health: 'healthy', stalls: 0 })
    rig.tickAt(110)
    expect(rig.session.links()[0]).toMatchObject({ health: 'degraded', stalls: 1 })
    rig.fragments()
    rig.send(10)
    expect(rig.fragments(only(1))).toEqual([])
    expect(rig.fragments()).toEqual(['2 1/0'])
  })

  it('has each fragment moved only once', () => {
    const rig = SessionRig.measured(2)
    rig.send(40)
    rig.fragments(only(1))
    rig.tickAt(110)
    expect(rig.fragments()).toEqual(['2 0/0', '2 0/16', '2 0/32'])
    rig.tickAt(115)
    expect(rig.fragments()).toEqual([])
    rig.cut(1)
    expect(rig.fragments()).toEqual([])
  })

  it('is usable again after one byte of progress, without further retransmission', () => {
    const rig = SessionRig.measured(2)
    rig.send(40)
    rig.fragments(only(1))
    rig.tickAt(110)
    rig.fragments()
    rig.now = 115
    rig.frame({ type: 'state', state: zero, linkBytes: 1 }, 1)
    rig.send(10)
    expect(rig.fragments(only(1))).toEqual(['1 1/0'])
  })

  it('is never the last working link, since there is no alternative', () => {
    const rig = SessionRig.measured(2)
    rig.send(40)
    rig.fragments(only(1))
    rig.tickAt(110)
    expect(rig.fragments()).toHaveLength(3) // Now they are in flight on link 2 as well.
    rig.tickAt(400)
    expect(rig.session.links().map(({ stalls }) => stalls)).toEqual([1, 0])
    const alone = SessionRig.measured(1)
    alone.send(40)
    alone.fragments()
    alone.tickAt(9_000)
    expect(alone.session.links()[0]).toMatchObject({ stalls: 0 })
  })

  it('if it is the only link, all other paths are tried at once and again until it moves', () => {
    const rig = SessionRig.measured(1)
    rig.step({ type: 'path-added', path: 1 })
    rig.cut(2)
    rig.send(40)
    rig.fragments()
    expect(rig.session.nextDeadline()).toBe(110)
    expect(rig.tickAt(110)).toEqual([{ type: 'connect', link: 3, path: 1 }])
    rig.cut(3)
    expect(rig.session.nextDeadline()).toBeLessThanOrEqual(110 + 20)
    rig.acknowledge(bulkState(1), 1)
    rig.tickAt(130)
    rig.cut(4)
    expect(rig.session.nextDeadline()).toBeGreaterThanOrEqual(130 + 100)
    expect(rig.session.failedPaths).toEqual([{ path: 1, failures: 3, why: 'cut' }])
  })

  it('is pinged if the stall is noticed late, and closed if it does not respond', () => {
    const rig = SessionRig.measured(2, { keepAliveMs: 100 })
    rig.tickAt(120)
    expect(rig.poll()).toContain('ping')
    rig.send(10)
    rig.fragments(only(1))
    expect(rig.tickAt(5_000)).toEqual([]) // This process was paused.
    expect(rig.next(only(1))).toMatchObject({ frame: { type: 'ping', token: 5_000 } })
    rig.frame({ type: 'pong', token: rig.now }, 2)
    expect(rig.tickAt(5_089)).toEqual([])
    expect(rig.tickAt(5_090)).toMatchObject([
      { type: 'disconnect', why: 'the link stalled' },
      {},
      {},
    ])
  })

  it('is closed if it stays stalled and silent', () => {
    const rig = SessionRig.measured(2)
    rig.send(10)
    rig.fragments(only(1))
    rig.tickAt(110)
    rig.acknowledge(bulkState(1), 2)
    expect(rig.tickAt(519)).toEqual([])
    expect(rig.tickAt(520)).toMatchObject([
      { type: 'disconnect', link: 1, why: 'the link stalled' },
      { type: 'link-down', link: 1 },
      { type: 'connect', path: 0 },
    ])
  })

  it('is bypassed for session state, which is sent over a working link', () => {
    const rig = SessionRig.measured(2)
    rig.send(10)
    rig.fragments(only(1))
    rig.tickAt(110)
    rig.all()
    rig.frame(data(), 2)
    rig.step({ type: 'consumed', priority: 'bulk', bytes: 4 })
    expect(rig.all(only(1))).toEqual([])
    expect(rig.all()).toMatchObject([{ link: 2, frame: { type: 'state', linkBytes: 4 } }])
  })
})

describe('several links: late fragments', () => {
  for (const strategy of STRATEGIES) {
    if (strategy === 'redundant') continue // It already sends everything over two links.
    it(`${strategy}: are resent over the other link, once`, () => {
      const rig = SessionRig.measured(2, { strategy })
      // Link 1 has the shorter round trip, the larger weight, and the first turn.
      rig.now = 21
      rig.frame({ type: 'ping', token: 1 }, 2)
      rig.send(10)
      expect(rig.fragments(only(1))).toEqual(['1 0/0'])
      rig.now = 60
      expect(rig.fragments()).toEqual(['2 0/0'])
      expect(rig.fragments()).toEqual([])
      expect(rig.acknowledge(bulkState(1), 1)).toMatchObject([{ type: 'released' }])
      expect(rig.acknowledge(bulkState(1), 2)).toEqual([])
      expect(rig.session.counts.resentBytes).toBe(10)
    })
  }

  it('are sent after new fragments, and fragments that are on time are not resent', () => {
    const rig = SessionRig.measured(2)
    rig.send(10)
    rig.fragments(only(1))
    rig.now = 40 // The limit is twice the one-way delay and the (empty) queue, plus 10 ms.
    expect(rig.fragments()).toEqual([])
    rig.now = 60
    rig.send(5)
    expect(rig.fragments(only(2))).toEqual(['2 1/0', '2 0/0'])
  })
})

describe('several links: paths', () => {
  it('an added path is tried immediately; a removed one is not retried', () => {
    const rig = SessionRig.measured(1)
    expect(rig.step({ type: 'path-added', path: 5, weight: 2 })).toEqual([
      { type: 'connect', link: 2, path: 5 },
    ])
    rig.greet(2)
    rig.step({ type: 'path-removed', path: 5 })
    rig.send(10)
    expect(rig.fragments(only(2))).toEqual(['2 0/0']) // The removed path's link keeps working.
    expect(rig.cut(2)).toMatchObject([{ type: 'link-down', link: 2 }])
    expect(rig.fragments()).toEqual(['1 0/0'])
    expect(typesOf(rig.tickAt(20_000))).not.toContain('connect')
  })

  it('a path whose target changed is tried immediately, alongside its existing link', () => {
    const rig = SessionRig.measured(2)
    const changed = { type: 'path-added', path: 0, weight: 3 } as const
    expect(rig.step(changed)).toEqual([{ type: 'connect', link: 3, path: 0 }])
    expect(rig.greet(3)).toEqual([{ type: 'link-up', link: 3, path: 0 }])
    // The peer drops the old link for the new one, as it should, so nothing is retried.
    expect(rig.cut(1)).toEqual([{ type: 'link-down', link: 1, path: 0, why: 'cut' }])
    expect(rig.session.counts.linksUp).toBe(2)
    rig.step(changed)
    rig.step({ type: 'tick' }) // Link 3 is new, so it pings.
    expect(rig.session.nextDeadline()).toBe(rig.now + 50) // This is the connect timeout.
    expect(rig.cut(4)).toEqual([])
    const deadline = rig.session.nextDeadline() ?? NaN
    expect(deadline).toBeGreaterThanOrEqual(rig.now + 100)
    // Losing the old link does not affect the retry of the new path.
    expect(rig.cut(3)).toMatchObject([{ type: 'link-down', link: 3 }])
    expect(rig.session.nextDeadline()).toBe(deadline)
    expect(rig.tickAt(deadline)).toMatchObject([{ type: 'connect', link: 5, path: 0 }])
  })

  it('a refused second link does not affect the session, and is retried with backoff', () => {
    const rig = SessionRig.measured(1)
    rig.step({ type: 'path-added', path: 1 })
    for (let link = 2, waitMs = 200; link < 5; link++, waitMs *= 1.5) {
      rig.step({ type: 'connected', link })
      rig.next(only(link))
      expect(rig.frame({ type: 'refused', reason: 'queue-full' }, link)).toEqual([
        { type: 'disconnect', link, why: 'refused: queue-full' },
      ])
      const at = rig.session.nextDeadline() ?? NaN
      expect(at - rig.now).toBeGreaterThanOrEqual(waitMs / 2)
      expect(at - rig.now).toBeLessThanOrEqual(waitMs)
      expect(rig.tickAt(at)).toEqual([{ type: 'connect', link: link + 1, path: 1 }])
    }
    expect(rig.session.linkUp).toBe(true)
  })
})

describe('several links: at the acceptor', () => {
  const attach = (link: number, path: number, attempt: number) =>
    ({ type: 'attached', link, path, attempt, state: zero }) as const

  function acceptor({ isRefusalFinal = false } = {}): SessionRig {
    const rig = new SessionRig({ role: 'acceptor', strategy: 'least-connections', isRefusalFinal })
    expect(rig.session.start(0)).toEqual([])
    expect(rig.step(attach(1, 0, 2))).toEqual([
      { type: 'opened' },
      { type: 'link-up', link: 1, path: 0 },
    ])
    return rig
  }

  it('waits for a new link even with isRefusalFinal, since nobody has refused it', () => {
    const rig = acceptor({ isRefusalFinal: true })
    expect(typesOf(rig.cut(1))).toEqual(['link-down', 'suspended'])
    expect(typesOf(rig.step(attach(2, 0, 3)))).toEqual(['link-up', 'resumed'])
  })

  it('a new path adds a link; the same path replaces its link without interruption', () => {
    const rig = acceptor()
    expect(rig.step(attach(2, 1, 1))).toEqual([{ type: 'link-up', link: 2, path: 1 }])
    rig.send(10)
    expect(rig.fragments(only(2))).toEqual(['2 0/0'])
    expect(rig.step(attach(3, 1, 4))).toMatchObject([
      { type: 'link-up', link: 3, path: 1 },
      { type: 'disconnect', link: 2, why: 'a newer connection came' },
      { type: 'link-down', link: 2, path: 1 },
    ])
    expect(rig.fragments(only(3))).toEqual(['3 0/0'])
    expect(rig.session.counts.linksUp).toBe(2)
  })

  it('a late connection does not replace a newer one on the same path', () => {
    const rig = acceptor()
    for (const attempt of [1, 2]) {
      expect(rig.step(attach(9, 0, attempt))).toEqual([
        { type: 'disconnect', link: 9, why: 'a newer connection came before it' },
      ])
    }
    expect(typesOf(rig.step(attach(9, 1, 1)))).toEqual(['link-up'])
  })

  it('the welcome on a new link acknowledges everything received over any link', () => {
    const rig = acceptor()
    rig.frame(data(), 1)
    rig.step(attach(2, 1, 1))
    expect(rig.next(only(2))).toMatchObject({
      link: 2,
      frame: { type: 'welcome', state: bulkState(1) },
    })
  })
})
