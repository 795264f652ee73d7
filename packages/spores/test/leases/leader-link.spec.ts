import { describe, expect, it } from 'vitest'
import {
  LEASE_BEAT_MS,
  LEASE_LINK_TIMEOUT_MS,
  LEASE_RELIABLE_BEAT_MS,
  LEASE_WELCOME_MS,
} from '../../src/leases/leader-link.ts'
import { LEASE_SILENT_MS } from '../../src/leases/lease-links.ts'
import { LeaseLoop } from '../../src/leases/lease-loopback.ts'
import { encodeLeaseMessage } from '../../src/leases/lease-wire.ts'
import { A, B, Member, reply, Scene, SELF } from './link-scene.ts'

describe('a link to the leader', () => {
  it('stays idle until want() is called', async () => {
    await using scene = new Scene()
    scene.a.end.inCharge(true)
    scene.leaders.leader = A
    scene.ask(1)
    await scene.elapse(5_000)
    expect(scene.link.isUp).toBe(false)
    expect([scene.log, scene.a.heard]).toEqual([[], []])
  })

  it('comes up when the leader accepts it, and carries frames both ways', async () => {
    await using scene = await Scene.linked()
    scene.ask(7)
    scene.link.send({ cancel: 3 })
    await scene.elapse(1)
    expect(scene.a.heard).toEqual(['self asks 7', 'self cancels 3'])
    scene.a.end.reply(SELF, reply(7))
    await scene.elapse(1)
    expect(scene.log).toEqual(['frame 7'])
  })

  it('stays up while idle', async () => {
    await using scene = await Scene.linked()
    await scene.elapse(10 * LEASE_SILENT_MS)
    expect(scene.link.isUp).toBe(true)
    expect(scene.log).toEqual([])
    expect(scene.a.heard).toEqual([])
  })

  it('never changes state synchronously within a call from its client', async () => {
    await using scene = new Scene()
    scene.a.end.inCharge(true)
    scene.leaders.leader = A
    scene.link.want()
    expect(scene.log).toEqual([])
    await scene.elapse(1)
    scene.network.disconnect(SELF, B)
    scene.own.isLossy = false
    scene.log.length = 0
    scene.network.disconnect(SELF, A)
    expect(scene.log).toEqual(['down'])
    scene.ask(1)
    expect(scene.log).toEqual(['down'])
  })

  it('follows a redirect from a member that is not the serving leader', async () => {
    await using scene = new Scene()
    scene.b.end.inCharge(true)
    scene.a.leader = B
    scene.leaders.leader = A
    scene.link.want()
    await scene.elapse(1)
    expect(scene.leaders.told).toEqual(['a refused, b leads'])
    expect(scene.log).toEqual(['up'])
    scene.ask(1)
    await scene.elapse(1)
    expect(scene.b.heard).toEqual(['self asks 1'])
  })

  it('comes up by itself when a member it contacted becomes the serving leader', async () => {
    await using scene = new Scene()
    scene.leaders.leader = A
    scene.link.want()
    await scene.elapse(1)
    expect(scene.leaders.told).toEqual(['a refused, nobody leads'])
    scene.a.end.inCharge(true)
    await scene.elapse(1)
    expect(scene.log).toEqual(['up'])
  })

  it('goes down when its member stops leading, and comes up at the next leader', async () => {
    await using scene = await Scene.linked()
    scene.b.end.inCharge(true)
    scene.a.leader = B
    scene.a.end.inCharge(false)
    await scene.elapse(1)
    expect(scene.log).toEqual(['down', 'up'])
    scene.ask(1)
    await scene.elapse(1)
    expect(scene.b.heard).toEqual(['self asks 1'])
  })

  it('goes down at once with its connection, and up when another leader is found', async () => {
    await using scene = await Scene.linked()
    scene.leaders.leader = undefined
    scene.network.disconnect(SELF, A)
    expect(scene.log).toEqual(['down'])
    expect(scene.a.heard).toEqual(['self gone'])
    scene.b.end.inCharge(true)
    scene.leaders.find(B)
    await scene.elapse(1)
    expect(scene.log).toEqual(['down', 'up'])
  })

  it('stays with its member until another has accepted it', async () => {
    await using scene = await Scene.linked()
    scene.leaders.find(B)
    await scene.elapse(1)
    expect(scene.log).toEqual([])
    expect(scene.link.isUp).toBe(true)
    scene.b.end.inCharge(true)
    await scene.elapse(1)
    expect(scene.log).toEqual(['down', 'up'])
  })

  it('goes down when its member stops responding', async () => {
    await using scene = await Scene.linked()
    scene.theirs.isLossy = true
    await scene.elapse(LEASE_LINK_TIMEOUT_MS - LEASE_BEAT_MS)
    expect(scene.log).toEqual([])
    await scene.elapse(2 * LEASE_BEAT_MS)
    expect(scene.log).toEqual(['down'])
    expect(scene.leaders.told).toEqual(['a failed'])
  })

  it("times out quickly on a member's first response", async () => {
    await using scene = new Scene()
    scene.theirs.isLossy = true
    scene.leaders.leader = A
    scene.link.want()
    await scene.elapse(LEASE_WELCOME_MS + 1)
    expect(scene.leaders.told).toEqual(['a failed'])
  })

  it.each([A, B])('reaches a leader whose welcomes all come late, and tries %s', async (tried) => {
    await using scene = new Scene()
    scene.a.end.inCharge(true)
    scene.b.leader = A
    scene.theirs.delayMs = 3 * LEASE_WELCOME_MS
    scene.leaders.leader = A
    scene.link.want()
    for (let round = 0; round < 10 && !scene.link.isUp; round++) {
      await scene.elapse(LEASE_WELCOME_MS + 1)
      scene.leaders.find(tried)
    }
    scene.ask(1)
    await scene.elapse(2 * LEASE_LINK_TIMEOUT_MS)
    expect(scene.log).toEqual(['up'])
    expect(scene.a.heard).toEqual(['self asks 1'])
  })

  it('reconnects when one of its frames was lost', async () => {
    await using scene = await Scene.linked()
    scene.own.isLossy = true
    scene.ask(1)
    scene.own.isLossy = false
    await scene.elapse(LEASE_BEAT_MS + 1)
    expect(scene.log).toEqual(['down', 'up'])
    expect(scene.a.heard).toEqual(['self gone'])
    scene.ask(1)
    await scene.elapse(1)
    expect(scene.a.heard).toEqual(['self gone', 'self asks 1'])
  })

  it('reconnects when a response was lost', async () => {
    await using scene = await Scene.linked()
    scene.theirs.isLossy = true
    scene.a.end.reply(SELF, reply(1))
    scene.theirs.isLossy = false
    await scene.elapse(LEASE_BEAT_MS + 1)
    expect(scene.log).toEqual(['down', 'up'])
  })

  it('does not reconnect while frames are in flight', async () => {
    await using scene = await Scene.linked()
    for (let beat = 0; beat < 20; beat++) {
      scene.ask(beat)
      scene.a.end.reply(SELF, reply(beat))
      await scene.elapse(LEASE_BEAT_MS / 3)
    }
    expect(scene.log.filter((line) => line === 'down')).toEqual([])
    expect(scene.a.heard).toHaveLength(20)
  })

  it("ignores frames that carry another link's id", async () => {
    await using scene = await Scene.linked()
    const [, a] = scene.network.transports
    a?.send(SELF, encodeLeaseMessage({ type: 'server', link: 12_345, frame: reply(9) }))
    await scene.elapse(1)
    expect(scene.log).toEqual([])
  })

  it('does nothing after it is closed', async () => {
    await using scene = await Scene.linked()
    await scene.link.close()
    await scene.link.close()
    scene.ask(1)
    scene.link.want()
    scene.leaders.find(B)
    scene.a.end.reply(SELF, reply(1))
    await scene.elapse(LEASE_BEAT_MS)
    expect(scene.link.isUp).toBe(false)
    expect([scene.log, scene.a.heard]).toEqual([[], []])
  })
})

describe('a link from a member to itself', () => {
  it('needs no connection', async () => {
    const loop = new LeaseLoop()
    await using scene = new Scene(loop)
    const own = new Member(scene.clock, scene.own, loop)
    own.end.inCharge(true)
    scene.leaders.leader = SELF
    scene.link.want()
    await scene.elapse(1)
    scene.ask(1)
    await scene.elapse(1)
    own.end.reply(SELF, reply(1))
    await scene.elapse(1)
    expect(scene.log).toEqual(['up', 'frame 1'])
    expect(own.heard).toEqual(['self asks 1'])
    own.end.stop()
    await scene.elapse(1)
    expect(scene.log).toEqual(['up', 'frame 1', 'down'])
    scene.leaders.find(SELF)
    await scene.elapse(1)
    expect(scene.leaders.told.at(-1)).toBe('self failed')
  })
})

describe('a link over a reliable transport', () => {
  it('greets the leader rarely while its requests are answered', async () => {
    await using scene = await Scene.linked(true)
    await scene.elapse(LEASE_RELIABLE_BEAT_MS)
    scene.own.sentCount = 0
    for (let id = 0; id < 30; id++) {
      scene.ask(id)
      await scene.elapse(1)
      scene.a.end.reply(SELF, reply(id))
      await scene.elapse(999)
    }
    expect(scene.own.sentCount).toBe(30 + 30_000 / LEASE_RELIABLE_BEAT_MS)
    expect(scene.log).not.toContain('down')
  })

  it.each([
    { isLossy: false, log: [] },
    { isLossy: true, log: ['down'] },
  ])('reads what a stall has held up before it judges its member: $log', async (one) => {
    await using scene = await Scene.linked(true)
    const stallMs = 2 * LEASE_LINK_TIMEOUT_MS
    scene.ask(1)
    await scene.elapse(LEASE_BEAT_MS - 2)
    // The process stalls after the next hello. Its timers run first, and then it reads the welcome.
    scene.lateMs = stallMs
    if (!one.isLossy) scene.theirs.delayMs = LEASE_BEAT_MS + stallMs + 10
    scene.theirs.isLossy = one.isLossy
    await scene.elapse(10)
    scene.lateMs = scene.theirs.delayMs = 0
    await scene.elapse(LEASE_BEAT_MS + stallMs + LEASE_BEAT_MS)
    expect(scene.log).toEqual(one.log)
  })

  it.each([
    { isAsked: true, downMs: LEASE_LINK_TIMEOUT_MS },
    { isAsked: false, downMs: LEASE_RELIABLE_BEAT_MS + LEASE_LINK_TIMEOUT_MS - LEASE_BEAT_MS },
  ])('goes down $downMs ms after its member stops responding', async ({ isAsked, downMs }) => {
    await using scene = await Scene.linked(true)
    await scene.elapse(LEASE_BEAT_MS)
    scene.theirs.isLossy = true
    if (isAsked) scene.ask(1)
    await scene.elapse(downMs - 10)
    expect(scene.log).toEqual([])
    await scene.elapse(20)
    expect(scene.log).toEqual(['down'])
  })
})
