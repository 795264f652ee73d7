import { KEY_BYTES_MAX, type Mutation, type NodeId, VALUE_BYTES_MAX } from '@mycelium/interface'
import { ByteWriter } from '@mycelium/raft/core'
import { describe, expect, it } from 'vitest'
import {
  MESSAGE_BYTES_MAX,
  OPERATION_BYTES_MAX,
  REASON_BYTES_MAX,
  REQUESTS_MAX,
} from '../src/constants.ts'
import {
  type Command,
  decodeAnswers,
  decodeCommand,
  decodeRequests,
  encodeAnswers,
  encodeCommand,
  encodeRequests,
  type PrimaryAnswer,
  type PrimaryRequest,
  SporesWireError,
} from '../src/index.ts'

const put = (key: string, value = new Uint8Array()): Mutation => ({ type: 'put', key, value })
const transact = (...success: Mutation[]): Extract<Command, { type: 'server' }> => {
  return { type: 'server', operation: { type: 'transact', transaction: { compare: [], success } } }
}
const execute: Extract<PrimaryRequest, { type: 'execute' }> = {
  type: 'execute',
  session: 300,
  sequence: 7,
  answeredBelow: 5,
  operation: {
    type: 'transact',
    transaction: {
      compare: [{ key: 'a', modRevision: 1n }],
      success: [{ type: 'put', key: 'é', value: Uint8Array.of(9), leaseId: 200n }],
      failure: [{ type: 'delete', range: { prefix: 'b' } }],
    },
  },
}
/**
 * Expects a command to survive a round trip. It compares bytes, because comparing long values takes
 * seconds.
 */
function expectSame(command: Command): void {
  const encoded = encodeCommand(command)
  expect(Buffer.compare(encodeCommand(decodeCommand(encoded)), encoded)).toBe(0)
}

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values)
const executed = [
  1, 0xac, 2, 7, 2, 0, 1, 1, 97, 0, 1, 1, 1, 2, 0xc3, 0xa9, 1, 9, 0xc8, 1, 1, 1, 2, 1, 1, 98,
]

const NODE = 'n' as NodeId

describe('a command', () => {
  it('has the bytes that other versions expect', () => {
    expect(encodeCommand({ ...execute, type: 'client', node: NODE })).toEqual(
      bytes(1, 1, 110, ...executed.slice(1)),
    )
    expect(encodeCommand({ type: 'open-session', node: NODE })).toEqual(bytes(0, 1, 110))
    expect(encodeCommand(transact(put('a')))).toEqual(bytes(2, 0, 0, 1, 0, 1, 97, 0, 0))
    expect(encodeCommand({ type: 'compact', revision: 200n })).toEqual(bytes(3, 0xc8, 1))
    expect(encodeCommand({ type: 'restored', generation: 5 })).toEqual(bytes(4, 5))
    const grant = { type: 'server', operation: { type: 'grant', ttlMs: 1_000 } } as const
    expect(encodeCommand(grant)).toEqual(bytes(2, 1, 0xe8, 7))
  })

  it.each([
    ['nothing', []],
    ['no such command', [9]],
    ['left over', [0, 1, 110, 0]],
    ['a node without a name', [0, 0]],
    ['cut off', [1, 1, 110, ...executed.slice(1, -1)]],
    ['an operation number below what is answered', [1, 1, 110, 1, 3, 3, 1, 0xe8, 7]],
    ['an empty key', [2, 0, 0, 1, 0, 0, 0, 0]],
    ['a key that is not UTF-8', [2, 0, 0, 1, 0, 1, 0xff, 0, 0]],
    ['a time to live that is too short', [2, 1, 0xe7, 7]],
    ['a generation beyond 32 bits', [4, 0x80, 0x80, 0x80, 0x80, 0x10]],
    ['more mutations than may be', [2, 0, 0, 0x81, 1, ...new Array<number>(200).fill(0)]],
    ['more mutations than bytes', [2, 0, 0, 0x80, 1]],
  ])('is refused: %s', (_, wrong) => {
    expect(() => decodeCommand(bytes(...wrong))).toThrow(SporesWireError)
  })

  it('accepts keys and values up to their size limits', () => {
    const most = transact(put('k'.repeat(KEY_BYTES_MAX), new Uint8Array(VALUE_BYTES_MAX)))
    expectSame(most)
    for (const wrong of [
      put('k'.repeat(KEY_BYTES_MAX + 1)),
      put(''),
      put('\ud800'),
      put('k', new Uint8Array(VALUE_BYTES_MAX + 1)),
    ]) {
      expect(() => encodeCommand(transact(wrong))).toThrow(RangeError)
    }
    const longest = encodeCommand(transact(put('k', new Uint8Array(VALUE_BYTES_MAX))))
    // The length 2^20 is encoded as 80 80 40. This adds one and leaves the other bytes alone.
    longest[longest.indexOf(0x40) - 2] = 0x81
    expect(() => decodeCommand(longest)).toThrow(/above 1048576/)
  })

  it('is limited in its number of mutations and its total size', () => {
    const many = Array.from({ length: 129 }, (_, at) => put(`${at}`))
    expect(decodeCommand(encodeCommand(transact(...many.slice(1))))).toBeDefined()
    expect(() => encodeCommand(transact(...many))).toThrow(RangeError)
    const half = new Uint8Array(OPERATION_BYTES_MAX / 2)
    expect(() => encodeCommand(transact(put('a', half), put('b', half)))).toThrow(
      /^operation must have at most/,
    )
    const two = transact(put('a', half.subarray(50)), put('b', half.subarray(50)))
    expectSame(two)
  })

  it('must have valid arguments', () => {
    const client = { ...execute, type: 'client', node: NODE } as const
    for (const wrong of [
      { ...client, sequence: 0, answeredBelow: 0 },
      { ...client, answeredBelow: 8 },
      { ...client, session: -1 },
      { type: 'restored', generation: 2 ** 32 },
      { type: 'server', operation: { type: 'grant', ttlMs: 999 } },
      { type: 'server', operation: { type: 'grant', ttlMs: 86_400_001 } },
      { type: 'server', operation: { type: 'revoke', leaseId: 2n ** 64n } },
    ] as const) {
      expect(() => encodeCommand(wrong)).toThrow(RangeError)
    }
  })
})

describe('requests', () => {
  it("have the bytes that other versions expect, and yield the command's bytes", () => {
    const message = encodeRequests([{ type: 'members' }, execute, { type: 'open-session' }])
    expect(message).toEqual(bytes(3, 5, ...executed, 0))
    const found = decodeRequests(message)
    expect(found.map(({ request }) => request.type)).toEqual(['members', 'execute', 'open-session'])
    expect(found.map((one) => [...one.bytes])).toEqual([[5], executed, [0]])
    expect(encodeRequests([])).toEqual(bytes(0))
  })

  it('are limited in number and size', () => {
    const many = new Array<PrimaryRequest>(REQUESTS_MAX + 1).fill({ type: 'members' })
    expect(decodeRequests(encodeRequests(many.slice(1)))).toHaveLength(REQUESTS_MAX)
    expect(() => encodeRequests(many)).toThrow(RangeError)
    const large = { ...execute, operation: transact(put('a', new Uint8Array(2 ** 20))).operation }
    expect(() => encodeRequests([large, large, large, large])).toThrow(/^message must have at most/)
    expect(() => decodeRequests(new Uint8Array(MESSAGE_BYTES_MAX + 1))).toThrow(SporesWireError)
  })

  it('limit the size of an operation, even if the message has room', () => {
    const writer = new ByteWriter()
    // One request: an execution of a transaction with two values of a MiB.
    for (const number of [1, 1, 1, 1, 0, 0, 0, 2]) writer.number(number)
    for (const key of ['a', 'b']) {
      writer.number(0)
      writer.text(key, { max: 1 })
      writer.bytes(new Uint8Array(VALUE_BYTES_MAX))
    }
    writer.flag(false)
    expect(() => decodeRequests(writer.result)).toThrow(/an operation is too long/)
  })

  it('must have valid arguments', () => {
    const range = { type: 'range', range: { prefix: '' }, isLinearizable: true } as const
    const poll = { type: 'poll', range: { prefix: '' }, from: 1n } as const
    const node = 'x'.repeat(129) as NodeId
    for (const wrong of [
      { ...range, limit: 0 },
      { ...range, limit: 10_001 },
      { ...poll, waitMs: 60_001 },
      { type: 'change-members', change: { type: 'add', node } },
      { type: 'attach', candidate: { raftId: '', maySteer: true, uptimeMs: 0 } },
    ] as const) {
      expect(() => encodeRequests([wrong])).toThrow(RangeError)
    }
    // A limit of 0, a wait of 60,001 ms.
    expect(() => decodeRequests(bytes(1, 2, 1, 0, 0, 0, 1))).toThrow(SporesWireError)
    expect(() => decodeRequests(bytes(1, 4, 1, 0, 1, 0xe1, 0xd4, 3))).toThrow(SporesWireError)
  })
})

describe('responses', () => {
  const item = { key: 'a', value: bytes(7), createRevision: 1n, modRevision: 3n }

  it('have the bytes that other versions expect', () => {
    const list: readonly PrimaryAnswer[] = [
      { type: 'session', session: 5 },
      { type: 'result', result: { type: 'transacted', succeeded: true, revision: 9n } },
      { type: 'range', items: [item], more: true, revision: 4n },
      {
        type: 'changes',
        batches: [{ revision: 3n, changes: [{ key: 'a', current: item }, { key: 'b' }] }],
        next: 4n,
      },
      { type: 'failed', why: { code: 'not-leader' } },
    ]
    const message = bytes(
      ...[5, 0, 5],
      ...[1, 0, 1, 9],
      ...[2, 1, 1, 97, 1, 7, 1, 3, 1, 4],
      ...[4, 1, 3, 2, 1, 97, 1, 1, 7, 1, 1, 98, 0, 4],
      ...[8, 0, 0],
    )
    expect(encodeAnswers(list)).toEqual(message)
    expect(decodeAnswers(message)).toEqual(list)
  })

  it('decode to values that the reader owns', () => {
    const message = encodeAnswers([{ type: 'range', items: [item], more: false, revision: 4n }])
    const [answer] = decodeAnswers(message)
    message.fill(0)
    expect(answer).toMatchObject({ items: [item] })
  })

  it('must have consistent revisions', () => {
    const changes = (current: typeof item): PrimaryAnswer => {
      return {
        type: 'changes',
        batches: [{ revision: 3n, changes: [{ key: 'a', current }] }],
        next: 9n,
      }
    }
    expect(() => encodeAnswers([changes({ ...item, modRevision: 2n })])).toThrow(RangeError)
    expect(() => encodeAnswers([changes({ ...item, key: 'b' })])).toThrow(RangeError)
    const range = (createRevision: bigint): Uint8Array => {
      const items = [{ ...item, createRevision }]
      return encodeAnswers([{ type: 'range', items, more: false, revision: 4n }])
    }
    for (const wrong of [0n, 4n]) {
      expect(() => decodeAnswers(range(wrong))).toThrow(SporesWireError)
      expect(() =>
        decodeAnswers(encodeAnswers([changes({ ...item, createRevision: wrong })])),
      ).toThrow(SporesWireError)
    }
  })

  it('accept reasons up to the size limit', () => {
    const denied = (length: number): PrimaryAnswer => {
      return { type: 'failed', why: { code: 'denied', reason: 'x'.repeat(length) } }
    }
    const most = denied(REASON_BYTES_MAX)
    expect(decodeAnswers(encodeAnswers([most]))).toEqual([most])
    expect(() => encodeAnswers([denied(REASON_BYTES_MAX + 1)])).toThrow(RangeError)
  })

  it('are limited to the size of a message', () => {
    const large = { ...item, value: new Uint8Array(2 ** 20) }
    const range = { type: 'range', items: [large], more: false, revision: 4n } as const
    expect(decodeAnswers(encodeAnswers([range, range, range]))).toHaveLength(3)
    expect(() => encodeAnswers([range, range, range, range])).toThrow(/^message must have at most/)
  })
})
