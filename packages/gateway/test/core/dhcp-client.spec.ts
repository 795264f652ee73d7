import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { createSeededRandom } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { type Binding, DhcpClient } from '../../src/core/dhcp-client.ts'
import {
  CLIENT,
  readSent,
  type Reply,
  replyBytes,
  secondsOption,
  type Sent,
  SERVER,
  serverFrame,
} from '../dhcp-frames.ts'

const HOUR = secondsOption(51, 3_600)
const TYPES = { offer: 2, ack: 5, nak: 6 }
const KNOWN: Binding = {
  ...{ address: '192.0.2.9', server: SERVER.address, serverMac: SERVER.mac },
  ...{ startedAt: 0, seconds: 3_600, renewSeconds: 1_800, rebindSeconds: 3_150 },
}
const RENEW = 'request from 192.0.2.9 to 192.0.2.1'
const REBIND = 'request from 192.0.2.9'

/** A client on a virtual clock, with a record of what it has sent. */
class Lan {
  readonly client: DhcpClient
  readonly sent: (Sent & { readonly at: number })[] = []
  now = 0

  constructor(known?: Binding) {
    const init = { ...CLIENT, subnet: '192.0.2.2/24', known }
    this.client = new DhcpClient(createSeededRandom(1), init, 0)
    this.runUntil(0)
  }

  get last(): string | undefined {
    return this.sent.at(-1)?.line
  }

  record(frame: Uint8Array | undefined): void {
    if (frame) this.sent.push({ ...readSent(frame), at: this.now })
  }

  runUntil(seconds: number): this {
    for (let steps = 0; this.client.nextDeadline() <= seconds * 1_000; steps++) {
      expect(steps).toBeLessThan(1_000)
      this.now = Math.max(this.now, this.client.nextDeadline())
      this.record(this.client.tick(this.now))
    }
    this.now = seconds * 1_000
    return this
  }

  answer(type: keyof typeof TYPES, more: Partial<Reply> & { server?: string } = {}): this {
    const { server = SERVER.address, options: others = HOUR, xid = this.sent.at(-1)!.xid } = more
    const options = [53, 1, TYPES[type], 54, 4, ...ipv4Bytes(server), ...others]
    this.record(this.client.hear(serverFrame(replyBytes({ ...more, xid, options })), this.now))
    return this
  }
}

const bound = (options = HOUR): Lan => new Lan().answer('offer').answer('ack', { options })

it('requests the first offer, under a stable identifier and its name', () => {
  const { sent, client } = bound()
  expect(sent.map(({ line }) => line)).toEqual(['discover', 'request for 192.0.2.9 of 192.0.2.1'])
  expect(sent[1]?.xid).toBe(sent[0]?.xid)
  for (const { options } of sent) {
    expect(options.get(61)?.toString('hex')).toBe('01' + '020000000001')
    expect(String(options.get(12))).toBe('photos')
  }
  expect(client.lease).toEqual(KNOWN)
})

it('backs off from 4 s to 64 s, and reports the silence after 20 s', () => {
  const lan = new Lan().runUntil(19)
  expect([19_000, 20_000].map((now) => lan.client.isUnanswered(now))).toEqual([false, true])
  const times = lan.runUntil(200).sent.map(({ at }) => at)
  const gaps = times.slice(1).map((at, index) => Math.round((at - times[index]!) / 4_000) * 4)
  expect(gaps).toEqual([4, 8, 16, 32, 64, 64])
  expect(lan.answer('offer').answer('ack').client.isUnanswered(lan.now)).toBe(false)
})

it('starts again if an offer is never confirmed', () => {
  const lines = new Lan().answer('offer').runUntil(64).sent
  expect(lines.slice(1, 6).map(({ line }) => line[0])).toEqual(['r', 'r', 'r', 'r', 'd'])
})

it.each<[string, Partial<Reply>]>([
  ['another transaction', { xid: 7 }],
  ['another client', { mac: '02:00:00:00:00:02' }],
  ['another subnet', { address: '198.51.100.9' }],
  ['the broadcast address', { address: '192.0.2.255' }],
  ['the network address', { address: '192.0.2.0' }],
  ['a truncated option', { options: [...HOUR, 58, 4, 0] }],
])('ignores a reply with %s', (_, odd) => {
  expect(new Lan().answer('offer', odd).last).toBe('discover')
  expect(new Lan().answer('offer').answer('ack', odd).client.lease).toBeUndefined()
})

it('takes no lease that it has not requested, or that has no usable duration', () => {
  expect(new Lan().answer('ack').client.lease).toBeUndefined()
  expect(new Lan().answer('offer').answer('ack', { server: '192.0.2.3' }).client.lease).toBe(
    undefined,
  )
  expect(bound([]).client.lease).toBeUndefined()
  expect([9, 10].map((time) => bound(secondsOption(51, time)).client.lease?.seconds)).toEqual([
    undefined,
    10,
  ])
  expect(bound().answer('nak').client.lease).toEqual(KNOWN)
})

it('reads options from the file and sname fields only if they are overloaded', () => {
  const acked = (options: number[]) =>
    new Lan().answer('offer').answer('ack', { options, file: HOUR, sname: secondsOption(58, 70) })
  expect(acked([52, 1, 3]).client.lease).toMatchObject({ seconds: 3_600, renewSeconds: 70 })
  expect(acked([]).client.lease).toBeUndefined()
})

it('renews at T1, rebinds at T2, and gives the address up when the lease ends', () => {
  const lan = bound().runUntil(3_599)
  const firstOf = (wanted: string) => lan.sent.find(({ line }) => line === wanted)?.at
  expect([RENEW, REBIND].map(firstOf)).toEqual([1_800_000, 3_150_000])
  expect(lan.client.lease).toEqual(KNOWN)
  expect(lan.client.isUnanswered(lan.now)).toBe(true)
  expect(lan.runUntil(3_600).client.lease).toBeUndefined()
  expect(lan.last).toBe('discover for 192.0.2.9')
})

it('counts an extension from its request, and accepts another server only when rebinding', () => {
  const lan = bound().runUntil(1_802)
  expect(lan.client.isUnanswered(lan.now)).toBe(false)
  expect(lan.answer('nak', { server: '192.0.2.3' }).client.lease).toEqual(KNOWN)
  expect(lan.answer('ack').client.lease?.startedAt).toBe(1_800_000)
  lan.runUntil(4_951).answer('ack', { server: '192.0.2.3' })
  expect(lan.client.lease).toMatchObject({ server: '192.0.2.3', startedAt: 4_950_000 })
})

it.each([
  [600, 900, [600, 900]],
  [900, 600, [600, 600]],
  [0, 3_600, [1_800, 3_150]],
  [1, 2, [3, 3]],
])('makes sense of T1 = %i s and T2 = %i s', (renew, rebind, meant) => {
  const { lease } = bound([
    ...HOUR,
    ...secondsOption(58, renew),
    ...secondsOption(59, rebind),
  ]).client
  expect([lease?.renewSeconds, lease?.rebindSeconds]).toEqual(meant)
})

it('never renews an infinite lease', () => {
  const { client } = bound(secondsOption(51, 0xffff_ffff))
  expect(client.lease?.address).toBe('192.0.2.9')
  expect(client.nextDeadline()).toBe(Infinity)
})

it('uses a known lease at once, requests it again, and keeps it if nobody answers', () => {
  const lan = new Lan(KNOWN)
  expect([lan.client.lease, lan.last]).toEqual([KNOWN, 'request for 192.0.2.9'])
  expect(lan.runUntil(1_799).sent).toHaveLength(4)
  expect([lan.runUntil(1_800).last, lan.client.lease]).toEqual([RENEW, KNOWN])
})

it('does not use a known lease that has ended, or that is of another subnet', () => {
  const ended = new Lan({ ...KNOWN, startedAt: -3_600_000 })
  expect([ended.client.lease, ended.last]).toEqual([undefined, 'discover for 192.0.2.9'])
  const moved = new Lan({ ...KNOWN, address: '198.51.100.9' })
  expect([moved.client.lease, moved.last]).toEqual([undefined, 'discover'])
  expect(new Lan({ ...KNOWN, startedAt: -3_599_000 }).runUntil(1).client.lease).toBeUndefined()
})

it('drops a refused lease at once, and slows down if a server keeps refusing', () => {
  const lan = new Lan(KNOWN).answer('nak')
  expect(lan.client.lease).toBeUndefined()
  const waits = Array.from({ length: 8 }, () => {
    const seconds = (lan.client.nextDeadline() - lan.now) / 1_000
    lan.runUntil(lan.now / 1_000 + seconds)
    lan.answer('offer').answer('nak')
    return seconds
  })
  expect(waits).toEqual([1, 2, 4, 8, 16, 32, 64, 64])
})

it('declines an address that is in use, and waits longer after ten conflicts', () => {
  const lan = bound()
  const waits = Array.from({ length: 10 }, () => {
    lan.record(lan.client.decline(lan.now))
    expect([lan.last, lan.client.lease]).toEqual(['decline for 192.0.2.9 of 192.0.2.1', undefined])
    const seconds = (lan.client.nextDeadline() - lan.now) / 1_000
    expect(lan.runUntil(lan.now / 1_000 + seconds).last).toBe('discover')
    lan.answer('offer').answer('ack')
    return seconds
  })
  expect(waits.slice(-2)).toEqual([10, 60])
})

it('releases its address, and then stays silent', () => {
  const lan = bound()
  lan.record(lan.client.release())
  expect(lan.runUntil(9_999).last).toBe('release from 192.0.2.9 of 192.0.2.1 to 192.0.2.1')
  expect([lan.client.release(), lan.client.decline(lan.now)]).toEqual([undefined, undefined])
})

it('refuses a host name that is not one label', () => {
  const init = { ...CLIENT, hostName: 'a'.repeat(64), subnet: '192.0.2.2/24' }
  expect(() => new DhcpClient(createSeededRandom(1), init, 0)).toThrow(/^hostName must be/)
})
