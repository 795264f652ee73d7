import type { MessageTransport, NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import type { Entry, Message, MessageOf } from '../src/index.ts'
import {
  CHUNK_TIMEOUT_MS,
  CHUNKS_IN_FLIGHT_MAX,
  nodeOf,
  PeerLinks,
  SNAPSHOTS_SENDING_MAX,
  WAITING_BYTES_MAX,
} from '../src/peer-link.ts'
import { decodeBatch, decodeChunk } from '../src/peer-wire.ts'
import { bytes, startOf } from './member-group.ts'

const MIB = 2 ** 20

function append(
  index: number,
  size: number,
  { to = 'b/1', data = new Uint8Array(size) } = {},
): MessageOf<'append'> {
  const entry: Entry = { term: 1, index, kind: 'normal', data }
  const previous = { term: 1, index: index - 1 }
  return { type: 'append', from: 'a/1', to, term: 1, previous, entries: [entry], commit: 0 }
}

function snapshotTo(to: string): MessageOf<'snapshot'> {
  return { type: 'snapshot', from: 'a/1', to, term: 1, snapshot: startOf(['a/1']) }
}

/** Creates the links from `a`, and records what the other nodes receive. */
function setUp({ names = ['a', 'b'], messageBytesMax = 4_096 } = {}) {
  const clock = createVirtualClock()
  const init = { messageBytesMax, queueBytesMax: 64 * MIB }
  const { transports } = createMemoryTransports({ clock }, names as NodeId[], init)
  const [transport] = transports as [MessageTransport]
  const seen: Message[] = []
  const pieces: { readonly number: number; readonly answer: () => void }[] = []
  let [asked, batches] = [0, 0]
  for (const other of transports.slice(1)) {
    other.addEventListener('message', ({ detail: { message } }) => {
      batches++
      seen.push(...(decodeBatch(message, bytes('g')) ?? []))
    })
    other.handle(async (_, message) => {
      asked++
      const { promise, resolve } = Promise.withResolvers<Uint8Array>()
      const number = decodeChunk(message, bytes('g'))?.number ?? -1
      pieces.push({ number, answer: () => resolve(new Uint8Array()) })
      return await promise
    })
  }
  const unreachable: string[] = []
  const snapshots: string[] = []
  const links = new PeerLinks({
    clock,
    random: createSeededRandom(1),
    transport,
    group: bytes('g'),
    onUnreachable: (to) => unreachable.push(to),
    onSnapshot: (to, error) => {
      snapshots.push(`${to} ${error instanceof Error ? error.message : 'received'}`)
    },
  })
  const answerAll = async (): Promise<void> => {
    for (;;) {
      await clock.advance(0)
      if (pieces.length === 0) return
      for (const { answer } of pieces.splice(0)) answer()
    }
  }
  const counts = (): unknown => ({ asked, batches })
  return { links, clock, seen, pieces, unreachable, snapshots, answerAll, counts }
}

describe('links to other members', () => {
  it('take the node id from the part before the slash', () => {
    expect([nodeOf('node/disk'), nodeOf('node')]).toEqual(['node', 'node'])
  })

  it('pack the messages of a turn into as few as possible', async () => {
    const { links, clock, seen, counts } = setUp()
    const all = Array.from({ length: 30 }, (_, at) => append(at + 2, 300))
    links.send('b/1', all)
    await clock.advance(0)
    expect(seen).toEqual(all)
    // Each batch holds twelve messages of about 330 bytes.
    expect(counts()).toEqual({ asked: 0, batches: 3 })
  })

  it('queue only appends behind a long message', async () => {
    const { links, clock, seen, pieces, answerAll } = setUp()
    const [long, short, heartbeat] = [
      append(2, 20_000),
      append(3, 10),
      { type: 'heartbeat', from: 'a/1', to: 'b/1', term: 1, commit: 0, round: 1 } as const,
    ]
    links.send('b/1', [long, short, heartbeat])
    await clock.advance(0)
    expect(seen).toEqual([heartbeat])
    expect(pieces.map(({ number }) => number)).toEqual([0, 1, 2])
    await answerAll()
    expect(seen).toEqual([heartbeat, short])
    links.send('b/1', [append(4, 10)])
    await clock.advance(0)
    expect(seen).toHaveLength(3)
  })

  it('limit the chunks in flight, and read snapshot parts only as they are sent', async () => {
    const { links, clock, pieces, snapshots, answerAll } = setUp()
    let taken = 0
    function* parts(): Iterable<Uint8Array> {
      for (; taken < 20; taken++) yield new Uint8Array(4_000)
    }
    links.sendSnapshot(snapshotTo('b/1'), parts())
    await clock.advance(0)
    expect(pieces).toHaveLength(CHUNKS_IN_FLIGHT_MAX)
    expect(taken).toBeLessThanOrEqual(CHUNKS_IN_FLIGHT_MAX + 2)
    pieces.shift()?.answer()
    await clock.advance(0)
    expect(pieces).toHaveLength(CHUNKS_IN_FLIGHT_MAX)
    await answerAll()
    expect([taken, snapshots]).toEqual([20, ['b/1 received']])
  })

  it('abandon a long message that stalls, and close its parts iterator', async () => {
    const { links, clock, pieces, snapshots } = setUp()
    let isEnded = false
    function* parts(): Iterable<Uint8Array> {
      try {
        for (;;) yield new Uint8Array(4_000)
      } finally {
        isEnded = true
      }
    }
    links.sendSnapshot(snapshotTo('b/1'), parts())
    await clock.advance(CHUNK_TIMEOUT_MS - 1)
    pieces.shift()?.answer()
    await clock.advance(CHUNK_TIMEOUT_MS - 1)
    expect(snapshots).toEqual([])
    await clock.advance(1)
    expect([snapshots, isEnded]).toEqual([['b/1 no chunk was acknowledged in 10000 ms'], true])
  })

  it('limit concurrent snapshots, send one per member, and skip obsolete ones', async () => {
    const names = Array.from({ length: SNAPSHOTS_SENDING_MAX + 2 }, (_, at) => `n${at}`)
    const { links, clock, snapshots, answerAll } = setUp({ names })
    const ids = names.slice(1).map((name) => `${name}/1`)
    for (const id of ids) links.sendSnapshot(snapshotTo(id), [new Uint8Array(9_000)])
    expect(snapshots).toEqual([`${ids.at(-1)} too many snapshots are in flight`])
    await answerAll()
    expect(snapshots.slice(1)).toEqual(ids.slice(0, -1).map((id) => `${id} received`))
    links.sendSnapshot(snapshotTo('n1/1'), [new Uint8Array(9_000)])
    await clock.advance(0)
    links.cancel()
    await clock.advance(0)
    expect(snapshots.at(-1)).toBe('n1/1 not leader any more')
    links.sendSnapshot(snapshotTo('n1/1'), [])
    await links.close()
    expect(snapshots.at(-1)).toMatch(/^n1\/1 (?:the member is stopping|not leader any more)$/)
    links.sendSnapshot(snapshotTo('n2/1'), [])
    links.send('n2/1', [append(2, 10, { to: 'n2/1' })])
    expect(snapshots.at(-1)).toBe('n2/1 the member is stopping')
  })

  it('report an unreachable member', async () => {
    const { links, clock, unreachable } = setUp()
    links.send('c/1', [append(2, 10)])
    links.send('c/1', [append(2, 10_000)])
    await clock.advance(0)
    expect(unreachable).toEqual(['c/1', 'c/1'])
  })

  it('limit how much is queued', async () => {
    const { links, unreachable } = setUp({ messageBytesMax: MIB })
    // The first message leaves at once. The other two exceed the limit because of their headers.
    const data = new Uint8Array(WAITING_BYTES_MAX / 2)
    for (let index = 2; index < 5; index++) links.send('b/1', [append(index, 0, { data })])
    expect(unreachable).toEqual(['b/1'])
    await links.close()
  })
})
