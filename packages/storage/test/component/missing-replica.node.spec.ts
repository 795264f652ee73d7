import { randomBytes } from 'node:crypto'
import {
  chmodSync,
  globSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'vitest'
import { holds } from '../storage-kit.ts'
import { eventually, NAME, startPair, type TestNode } from './nodes-kit.ts'

const data = randomBytes(2 ** 16)
const later = randomBytes(4_096)
const REFILLED = 'replica-missing: the replica of volume web was missing and has been copied again'

/** A rename takes the directory away at once, so that no repair can race with its removal. */
const takeAway = (path: string, node: TestNode): void => renameSync(path, `${node.folder}.away`)
const imageOf = ({ replica }: TestNode, { length }: Buffer): Buffer =>
  readFileSync(join(replica, 'image')).subarray(0, length)

// The tests mostly wait for the next check of a node.
describe.concurrent('a missing replica', () => {
  test.for([1, 2])(
    'is refilled when disks are emptied one after another, with copiesMin %i',
    async (copiesMin, { expect }) => {
      await using pair = await startPair(data, { copiesMin })
      for (const [node, other] of [pair.all, pair.all.toReversed()] as [TestNode, TestNode][]) {
        await node.stop()
        rmSync(node.folder, { recursive: true })
        await node.start()
        await other.until('healthy')
        expect(imageOf(node, data).equals(data)).toBe(true)
        await eventually(() => expect(node.faults).toBe(REFILLED))
      }
      expect(await pair.ann.reads(data)).toBe(true)
    },
  )

  test.for(['', 'image'])(
    'is refilled automatically on a running node when ./%s is gone',
    async (file, { expect }) => {
      await using pair = await startPair(data)
      takeAway(join(pair.bob.replica, file), pair.bob)
      await eventually(() => expect(pair.bob.faults).toBe(REFILLED))
      expect([imageOf(pair.bob, data).equals(data), pair.ann.faults]).toEqual([true, ''])
    },
  )

  test('is refilled when its image was truncated', async ({ expect }) => {
    await using pair = await startPair(data)
    truncateSync(join(pair.bob.replica, 'image'))
    await eventually(() => expect(pair.bob.faults).toBe(REFILLED))
    expect(imageOf(pair.bob, data).equals(data)).toBe(true)
  })

  test.for(['ann', 'bob'] as const)(
    'of %s is refilled while ann has the volume open',
    async (name, { expect }) => {
      await using pair = await startPair(data)
      await using used = await pair.ann.attach()
      takeAway(pair[name].replica, pair[name])
      await used.volume.write(0, later, { fua: true })
      await eventually(() => expect(pair[name].faults).toBe(REFILLED))
      await pair.ann.until('healthy')
      const all = Buffer.concat([later, data.subarray(later.length)])
      expect(imageOf(pair[name], all).equals(all)).toBe(true)
      expect(await holds(used.volume, 0, all)).toBe(true)
    },
  )

  test('stays readable while it is open and the last one', async ({ expect }) => {
    await using pair = await startPair(data)
    await using used = await pair.ann.attach()
    for (const node of pair.all) takeAway(node.replica, node)
    for (const node of pair.all)
      await eventually(() => expect(node.faults).toContain('no other replica in sync'))
    await pair.bob.until('unavailable', `copy what can still be read on ${pair.ann.id}`)
    expect(await holds(used.volume, 0, data)).toBe(true)
  })

  test('blocks mounting if it is the last one, until its disk is back', async ({ expect }) => {
    await using pair = await startPair(data)
    const { ann, bob } = pair
    await bob.stop()
    const copies = join(ann.folder, 'copies')
    takeAway(copies, ann)
    await expect(ann.attach()).rejects.toThrow(`the replica on ${ann.id} is missing`)
    await eventually(() => expect(ann.faults).toContain('the replica of volume web is missing'))
    renameSync(`${ann.folder}.away`, copies)
    await eventually(() => expect(ann.faults).toBe(''))
    expect(await ann.reads(data)).toBe(true)
  })

  test('does not bring old data back when its disk is mounted late', async ({ expect }) => {
    await using pair = await startPair(data)
    const { ann, bob } = pair
    const { replica } = bob
    takeAway(replica, bob)
    await ann.until('healthy')
    await ann.write(later)
    await bob.stop()
    rmSync(replica, { recursive: true })
    renameSync(`${bob.folder}.away`, replica)
    await bob.start()
    await ann.until('healthy')
    expect(imageOf(bob, later).equals(later)).toBe(true)
  })

  test("is not assumed present when its node's volume service cannot start", async (context) => {
    await using pair = await startPair(data)
    const { ann, bob } = pair
    await bob.stop()
    chmodSync(bob.folder, 0o755)
    await bob.start()
    const { state, message } = await ann.show()
    context.expect([state, message]).toEqual(['degraded', context.expect.stringContaining(bob.id)])
    await ann.running.refresh?.()
    context.expect(JSON.stringify(ann.running.status?.())).not.toContain('1 of 1 healthy')
    await eventually(() => context.expect(bob.faults).toMatch(/^volumes-stopped: .*mode 0755/))
  })

  test('is distinguished from an unreadable one, which is left alone', async ({ expect }) => {
    await using pair = await startPair(data)
    writeFileSync(join(pair.bob.replica, 'copy.json'), '{"version":2}')
    await eventually(() => expect(pair.bob.faults).toMatch(/^replica-unreadable: .*got 2/))
    expect((await pair.ann.show()).state).toBe('degraded')
  })
})

describe.concurrent('the loss of the last replica in sync', () => {
  test('is reported and can be accepted; a returning replica is set aside', async ({ expect }) => {
    await using pair = await startPair(data)
    const { ann, bob } = pair
    const accept = (from?: string) => ann.ask('volume.accept-loss', { name: NAME, from })
    expect(await ann.running.lostWith?.(bob.id, {})).toEqual([])
    await expect(accept()).rejects.toThrow('no loss to accept')
    await ann.stop()
    await bob.write(later)
    expect(await bob.running.lostWith?.(bob.id, {})).toEqual(['the data of volume web'])
    await bob.stop()
    await ann.start()
    const { message } = await ann.until('unavailable', `start ${bob.id}`)
    expect(message).toMatch(/behind since 2\S+ by about 4 KiB: mycelium volume accept-loss web$/)
    pair.removed.add(bob.id)
    expect((await ann.show()).message).not.toContain('start')
    pair.removed.clear()
    await expect(accept(bob.id)).rejects.toThrow('no replica on')
    expect(await eventually(accept)).toMatchObject({ node: ann.id, lost: { bytes: 4_096 } })
    expect(await ann.reads(data)).toBe(true)
    await bob.start()
    await ann.until('healthy')
    expect(imageOf(bob, data).equals(data)).toBe(true)
    await eventually(() => expect(bob.faults).toMatch(/^replica-set-aside: .* volume web [^\n]*$/))
    const [aside = ''] = globSync(`${bob.replica}.*.set-aside`)
    expect(readFileSync(join(aside, 'image')).subarray(0, later.length)).toEqual(later)
    rmSync(aside, { recursive: true })
    await eventually(() => expect(bob.faults).toBe(''))
  })
})

test('create warns when the volumes of a node can outgrow its disk', async ({ expect, skip }) => {
  await using pair = await startPair(data)
  const { bavail, bsize } = statfsSync(pair.root)
  const sizeBytes = Math.floor((bavail * bsize * 0.7) / 4_096) * 4_096
  skip(sizeBytes > 2 ** 42, 'the disk is larger than a volume can be')
  const wish = { sizeBytes, copies: 1, on: [pair.ann.id] }
  const create = (name: string) => pair.ann.ask('volume.create', { ...wish, name })
  expect((await create('one')).warnings).toBeUndefined()
  expect((await create('two')).warnings).toEqual([expect.stringContaining('can grow by')])
})
