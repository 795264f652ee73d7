/** Key spaces among replicas with disks, some of which run the previous version. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { createClockOver } from '@mycelium/interface/system'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createPrimary, decodeRequests, foundGroup, OPEN_POLICY } from '../../src/index.ts'

const PATIENCE = { timeout: 60_000, interval: 20 }
const NAMES = ['one', 'two', 'three'] as unknown as readonly NodeId[]
/** The clock runs ten times as fast, to shorten timeouts of several seconds. */
const SPEED = 10

const PUT = (key: string, lease = 0n) => {
  const success = [{ type: 'put', key, value: Uint8Array.of(1), lease } as const]
  return { type: 'transact', compare: [], success, failure: [] } as const
}

/** Mimics the previous release, which cannot decode a request of an unknown kind. */
function ofRelease(transport: MessageTransport, refused: () => void): MessageTransport {
  const handle: MessageTransport['handle'] = (handler) =>
    transport.handle((from, message, options) => {
      if (decodeRequests(message).every(({ request }) => !request.type.startsWith('space'))) {
        return handler(from, message, options)
      }
      refused()
      throw new Error('a number is above 7')
    })
  return new Proxy(transport, {
    get: (target, name) => {
      const member: unknown = name === 'handle' ? handle : Reflect.get(target, name)
      return typeof member === 'function' ? (member.bind(target) as unknown) : member
    },
  })
}

async function makeGroup() {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-spaces-'))
  const real = createClockOver(() => performance.now())
  const clock = {
    ...real,
    now: () => SPEED * real.now(),
    schedule: (at: number, run: () => void) => real.schedule(at / SPEED, run),
  }
  const network = () => createMemoryTransports({}, NAMES, { messageBytesMax: 2 ** 21 }).transports
  const [raft, primary, leases] = [network(), network(), network()]
  const started: AsyncDisposable[] = []
  onTestFinished(async () => {
    for (const node of started) await node[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true })
  })
  await foundGroup({}, { folder: join(folder, '0'), self: NAMES[0]! })
  /** @param refused - if given, the node behaves like the previous release */
  return async (at: number, refused?: () => void) => {
    const own = refused ? ofRelease(primary[at]!, refused) : primary[at]!
    const transports = { raft: raft[at]!, primary: own, leases: leases[at]! }
    const init = { folder: join(folder, `${at}`), tickMs: 500 }
    const node = createPrimary({ clock, transports, policy: OPEN_POLICY }, init)
    started.push(node)
    await node.start()
    const until = (phase: string) => vi.waitUntil(() => node.status().phase === phase, PATIENCE)
    return Object.assign(node, { until, space: node.keySpace('test') })
  }
}

it('key spaces are not enabled beside an older replica, and admit none afterwards', async () => {
  const start = await makeGroup()
  const [one, older] = [await start(0), await start(1, () => {})]
  await older.until('member')
  await expect(one.space.execute(PUT('a'))).rejects.toThrow('which are older or unreachable: two')
  await older.stop()
  const two = await start(1)
  await two.until('member')
  await vi.waitFor(() => two.space.execute(PUT('a')), PATIENCE)

  let refusals = 0
  const late = await start(2, () => refusals++)
  await vi.waitUntil(() => refusals >= 3, PATIENCE)
  expect((await one.members()).members).toHaveLength(2)
  await late.put('kv/a', 'it asks others')
  await late.stop()
  const three = await start(2)
  await three.until('member')
  await three.space.catchUp()
  expect(three.space.view.changesOf(2)).toMatchObject([{ key: 'a' }])
})

it('key spaces report a leader that runs an older version', async () => {
  const start = await makeGroup()
  await start(0, () => {})
  const two = await start(1)
  await two.until('member')
  await expect(two.space.execute(PUT('a'))).rejects.toThrow(
    'its leader, which is older or unreachable: one',
  )
  expect(await two.space.timeOf(1n, { isRenewal: false })).toBeUndefined()
})

it('a lease lasts while it is renewed, and expires under the next leader', async () => {
  const start = await makeGroup()
  const [one, two, three] = [await start(0), await start(1), await start(2)]
  await vi.waitUntil(async () => {
    return (await one.members()).members.filter(({ role }) => role !== 'learner').length === 3
  }, PATIENCE)
  const { space } = two
  await space.execute({ type: 'grant', lease: 7n, ttlSeconds: 20 })
  await space.execute(PUT('a', 7n))
  const leftMs = async (isRenewal: boolean) => (await space.timeOf(7n, { isRenewal }))?.leftMs ?? 0
  await vi.waitUntil(async () => (await leftMs(false)) < 19_000, PATIENCE)
  expect(await leftMs(true)).toBe(20_000)
  await one.stop()
  await vi.waitUntil(() => three.space.view.revision === 3, PATIENCE)
  expect(three.space.view.changesOf(3)).toMatchObject([{ key: 'a', version: 0 }])
  expect(await space.timeOf(7n, { isRenewal: true })).toBeUndefined()
})
