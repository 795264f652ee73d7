import { encode } from 'cborg'
import { describe, expect, it } from 'vitest'
import type { NodeId } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import { LINKS_MAX } from '../src/core/session-constants.ts'
import {
  decodeAnswer,
  decodeRequest,
  encodeAnswer,
  encodeRequest,
  INTRODUCTION_BYTES_MAX,
  INTRODUCTION_VERSION,
  type IntroductionAnswer,
  type IntroductionRequest,
} from '../src/introduction-wire.ts'

const sixteen = Uint8Array.from({ length: 16 }, (_, index) => index)
const token = Uint8Array.from({ length: 32 }, (_, index) => 255 - index)
const requests: readonly IntroductionRequest[] = [
  { op: 'open', session: sixteen, purpose: 'ram/vm/é' },
  { op: 'where' },
  { op: 'relay', id: sixteen, to: 'node-b' as NodeId },
  { op: 'open', session: sixteen, purpose: 'p', version: INTRODUCTION_VERSION },
  { op: 'where', version: 255 },
]
const answers: readonly IntroductionAnswer[] = [
  { token, hosts: ['192.0.2.1', 'fe80::1%eth0'], port: 65_535 },
  { hosts: [], port: 0 },
  { hosts: [], port: 0, webSockets: [] },
  { hosts: [], port: 0, webSockets: ['ws://[fd00::1]:80', `wss://${'h'.repeat(253)}:65535`] },
  { hosts: Array.from({ length: LINKS_MAX }, () => 'h'.repeat(64)), port: 1 },
]
const wrongAddresses = [
  'http://host',
  'ws://',
  'ws://host/path',
  'ws://host?query',
  'ws://host#part',
  'ws://user@host',
  'ws://host:65536',
  'ws://ho st',
  'ws://host\\path',
  `ws://${'h'.repeat(266)}`,
  1,
]
const refused = expect.objectContaining({ code: 'ERR_RHIZOMORPH_INTRODUCTION' }) as Error

describe('introduction wire format', () => {
  it('round-trips', () => {
    for (const request of requests) expect(decodeRequest(encodeRequest(request))).toEqual(request)
    for (const answer of answers) expect(decodeAnswer(encodeAnswer(answer))).toEqual(answer)
  })

  it('refuses requests past each limit', () => {
    const open = { op: 'open', session: sixteen, purpose: 'p' }
    const relay = { op: 'relay', id: sixteen, to: 'n' }
    expect(decodeRequest(encode({ ...open, purpose: 'p'.repeat(256) }))).toBeDefined()
    expect(decodeRequest(encode({ ...relay, to: 'n'.repeat(128) }))).toBeDefined()
    const bad: readonly unknown[] = [
      { ...open, purpose: 'p'.repeat(257) },
      { ...open, purpose: '' },
      { ...open, purpose: 7 },
      { ...open, session: sixteen.subarray(1) },
      { ...open, session: 'sixteen' },
      { ...open, more: 1 },
      { ...relay, to: 'é'.repeat(65) },
      { ...relay, id: token },
      { op: 'where', to: 'n' },
      { op: 'where', version: 1 },
      { op: 'where', version: 256 },
      { op: 'where', version: 2.5 },
      { op: 'where', version: '2' },
      { ...relay, version: 2 },
      { op: 'close' },
      {},
      [],
      null,
      'open',
      sixteen,
    ]
    for (const value of bad) expect(() => decodeRequest(encode(value))).toThrow(refused)
  })

  it('refuses responses past each limit', () => {
    const answer = { hosts: ['h'], port: 1 }
    const bad: readonly unknown[] = [
      { ...answer, hosts: Array.from({ length: LINKS_MAX + 1 }, () => 'h') },
      { ...answer, hosts: ['h'.repeat(65)] },
      { ...answer, hosts: [''] },
      { ...answer, hosts: [1] },
      { ...answer, hosts: 'h' },
      { ...answer, port: -1 },
      { ...answer, port: 65_536 },
      { ...answer, port: 1.5 },
      { ...answer, token: sixteen },
      { ...answer, webSockets: 'ws://h' },
      { ...answer, webSockets: Array.from({ length: LINKS_MAX + 1 }, () => 'ws://h') },
      ...wrongAddresses.map((address) => ({ ...answer, webSockets: [address] })),
      { ...answer, more: 1 },
      { port: 1 },
      [],
    ]
    for (const value of bad) expect(() => decodeAnswer(encode(value))).toThrow(refused)
  })

  it('refuses oversized input before decoding it', () => {
    const head = Uint8Array.of(0xa1, 0x62, 0x6f, 0x70) // {"op": ...
    const long = (bytes: number): Uint8Array => Buffer.concat([head, new Uint8Array(bytes - 4)])
    expect(() => decodeRequest(long(INTRODUCTION_BYTES_MAX + 1))).toThrow('too long')
    expect(() => decodeRequest(long(INTRODUCTION_BYTES_MAX))).toThrow('not CBOR')
  })

  it('is strict: no duplicates, no indefinite lengths, no trailing bytes', () => {
    const where = Buffer.from(encodeRequest({ op: 'where' }))
    const pair = where.subarray(1)
    const bad = [
      Buffer.concat([Buffer.of(0xa2), pair, pair]),
      Buffer.concat([Buffer.of(0xbf), pair, Buffer.of(0xff)]),
      Buffer.concat([where, where]),
      where.subarray(0, -1),
      Buffer.alloc(0),
    ]
    for (const bytes of bad) expect(() => decodeRequest(bytes)).toThrow(refused)
  })

  it('corrupt and random bytes yield a decoded value or the coded error', () => {
    const random = createSeededRandom(1)
    let refusals = 0
    for (let input = 0; input < 20_000; input++) {
      const whole = Buffer.from(
        encodeRequest(requests[random.below(requests.length)] ?? { op: 'where' }),
      )
      const at = random.below(whole.byteLength)
      whole.writeUInt8(whole.readUInt8(at) ^ (1 << random.below(8)), at)
      for (const decode of [decodeRequest, decodeAnswer]) {
        try {
          decode(random.below(2) === 0 ? whole : random.bytes(1 + random.below(30)))
        } catch (error) {
          if ((error as { code?: string }).code !== 'ERR_RHIZOMORPH_INTRODUCTION') throw error
          refusals++
        }
      }
    }
    expect(refusals).toBeGreaterThan(20_000)
  })
})
