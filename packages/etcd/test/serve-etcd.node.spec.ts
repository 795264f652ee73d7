/** Tests behavior that differs from etcd's, or that is too slow in etcd to compare. */
import { once } from 'node:events'
import { connect } from 'node:http2'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { createSystemClock } from '@mycelium/interface/system'
import type { KeySpace } from '@mycelium/spores'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { PROGRESS_EVERY_MS } from '../src/constants.ts'
import { certifyClient, createAuthority } from '../src/index.ts'
import { CLIENT, Kit, openWatch, SERVER } from './etcd-kit.ts'

const ALL = { key: Buffer.of(0), range_end: Buffer.of(0) }
const MIB = 2 ** 20

let kit: Kit
let spaceOf: (name: string) => KeySpace

beforeAll(async () => {
  kit = new Kit()
  spaceOf = (await kit.keepers(1))[0]!
})
afterAll(() => kit[Symbol.asyncDispose]())

function put(space: KeySpace, keys: readonly string[], bytes = 1): Promise<unknown> {
  const value = new Uint8Array(bytes)
  const success = keys.map((key) => ({ type: 'put', key, value, lease: 0n }) as const)
  return space.execute({ type: 'transact', compare: [], success, failure: [] })
}

/** Returns a clock whose timers fire when the test says so. */
function handClock() {
  const due = new Set<() => void>()
  const schedule = (_: number, run: () => void) => (due.add(run), () => void due.delete(run))
  const tick = (): void => {
    for (const run of [...due]) if (due.delete(run)) run()
  }
  return { clock: { ...createSystemClock(), now: () => PROGRESS_EVERY_MS, schedule }, tick }
}

it('accepts only admitted clients with a certificate from its CA', async () => {
  let isAdmitted = true
  const target = await kit.serve({ space: spaceOf('door'), admits: () => isAdmitted })
  const { ca } = CLIENT
  expect(await text(await target.http('/version'))).toContain('"etcdcluster":"3.5.0"')
  for (const stranger of [{ ca }, { ...certifyClient(createAuthority(), 'test'), ca }, SERVER]) {
    await expect(target.http('/version', undefined, stranger)).rejects.toThrow()
  }
  isAdmitted = false
  await expect(target.http('/version')).rejects.toThrow()
})

it('accepts a 1.5 MiB value, and keeps more history than kv does', async () => {
  const space = spaceOf('long')
  const { client } = await kit.serve({ space })
  const value = Buffer.alloc(1.5 * MIB, 'abc')
  await client.put('long').value(value)
  await Promise.all(Array.from({ length: 12 }, () => put(space, ['long'], 1.5 * MIB)))
  for (let round = 0; round < 3; round++) {
    await Promise.all(Array.from({ length: 4_000 }, () => put(space, ['short'])))
  }
  const { kvs, header } = await client.get('long').revision(2).exec()
  expect([header.revision, kvs[0]?.value.equals(value)]).toEqual(['12014', true])
})

it('sends a slow watcher every event in order, or reports the compaction', async () => {
  const space = spaceOf('slow')
  const target = await kit.serve({ space })
  const body = JSON.stringify({ create_request: { key: 'AA==', range_end: 'AA==' } })
  const [first, second] = [
    await target.http('/v3/watch', body),
    await target.http('/v3/watch', body),
  ]
  // Write more than the socket buffers hold.
  for (let count = 0; count < 40; count++) await put(space, ['a'], MIB)
  const read = async (response: typeof first): Promise<number[]> => {
    const seen: number[] = []
    for await (const line of createInterface(response)) {
      const { result } = JSON.parse(line) as {
        result: { events?: { kv: { mod_revision: string } }[]; compact_revision?: string }
      }
      seen.push(...(result.events ?? []).map(({ kv }) => Number(kv.mod_revision)))
      if (result.compact_revision) seen.push(-Number(result.compact_revision))
      if (Math.abs(seen.at(-1) ?? 0) === 41) break
    }
    response.on('error', () => {}).destroy()
    return seen
  }
  const all = Array.from({ length: 40 }, (_, at) => at + 2)
  expect(await read(first)).toEqual(all)
  await space.execute({ type: 'compact', revision: 41 })
  const cut = await read(second)
  expect(cut).toEqual([...all.slice(0, cut.length - 1), -41])
})

it('loses no event to a compaction applied in the same batch', async () => {
  const space = spaceOf('same turn')
  using watch = await openWatch(await kit.serve({ space }))
  watch.write({ create_request: { ...ALL, prev_kv: true } })
  await watch.next()
  await Promise.all([
    put(space, ['a']),
    put(space, ['a']),
    space.execute({ type: 'compact', revision: 3 }),
  ])
  const { events } = await watch.next()
  expect(events.map(({ prev_kv }) => prev_kv?.mod_revision)).toEqual([undefined, '2'])
})

it('splits a large revision into fragments on request', async () => {
  const space = spaceOf('fragments')
  for (const key of ['a', 'b', 'c']) await put(space, [key], MIB)
  const target = await kit.serve({ space })
  using watch = await openWatch(target)
  watch.write({ create_request: { ...ALL, prev_kv: true, fragment: true } })
  await watch.next()
  await target.client.delete().all()
  const parts = [await watch.next(), await watch.next(), await watch.next()]
  expect(parts).toMatchObject([true, true, false].map((fragment) => ({ fragment, events: [{}] })))
})

it("sends progress notifications, but none before a watch's start revision", async () => {
  const space = spaceOf('progress')
  const { clock, tick } = handClock()
  using watch = await openWatch(await kit.serve({ space, clock }))
  watch.write({
    create_request: { key: Buffer.from('a'), start_revision: 4, progress_notify: true },
  })
  watch.write({ progress_request: {} })
  watch.write({ create_request: { key: Buffer.from('b') } })
  expect([await watch.next(), await watch.next()]).toMatchObject([
    { created: true },
    { created: true },
  ])
  tick()
  await put(space, ['other'])
  await put(space, ['other'])
  expect(await watch.next()).toMatchObject({ watch_id: '-1', header: { revision: '3' } })
  await put(space, ['other'])
  tick()
  const { watch_id, header, events } = await watch.next()
  expect([Number(watch_id), header.revision, events]).toEqual([0, '4', []])
})

it('ends watches that require a leader, and is unhealthy, when the replica is gone', async () => {
  const own = new Kit()
  const space = (await own.keepers(1))[0]!('gone')
  const { clock, tick } = handClock()
  const target = await kit.serve({ space, clock })
  const { ca, cert, key } = CLIENT
  const session = connect(target.url, { ca, cert, key })
  const path = '/etcdserverpb.Watch/Watch'
  const call = session.request({ ':method': 'POST', ':path': path, hasleader: 'true' })
  call.write(Buffer.of(0, 0, 0, 0, 2, 0x0a, 0))
  await once(call, 'data')
  await own[Symbol.asyncDispose]()
  tick()
  const [trailers] = (await once(call.resume(), 'trailers')) as [object]
  session.destroy()
  expect(trailers).toMatchObject({
    'grpc-status': '14',
    'grpc-message': 'etcdserver:%20no%20leader',
  })
  expect((await target.http('/health')).statusCode).toBe(503)
  expect(await text(await target.http('/v3/kv/put', '{"key":"YQ=="}'))).toContain('not a replica')
})

it('lists itself by the URL used, lists other members, and rejects unsupported calls', async () => {
  const others = () => [{ node: 'other', urls: ['https://other:1'] }]
  const target = await kit.serve({ space: spaceOf('members'), others })
  const ask = async (path: string, body = '{}'): Promise<unknown> =>
    JSON.parse(await text(await target.http(`/v3/${path}`, body)))
  expect(await ask('cluster/member/list')).toMatchObject({
    members: [{ clientURLs: [target.url] }, { name: 'other', clientURLs: ['https://other:1'] }],
  })
  expect(await target.client.maintenance.status()).toMatchObject({ version: '3.5.21', errors: [] })
  await target.client.maintenance.defragment()
  await expect(target.client.auth.authEnable()).rejects.toThrow('AuthEnable is not served here')
  expect(await ask('auth/authenticate')).toMatchObject({ code: 9 })
  expect(await ask('maintenance/alarm', '{"action":"ACTIVATE"}')).toMatchObject({ code: 12 })
})
