import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { ask, socketIn } from '@mycelium/component'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, PATIENCE, qemuIo, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'
import { readFilesIn } from '../../packages/node/test/stored-files.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX, hookTimeout: TEST_MS_MAX })

// One network grows from test to test. Ann and Bob are full nodes, and Ann is the one voter.
const place = new Place()
place.put('etc/config.yaml', `components: ['${import.meta.dirname}/programs/knock-component.ts']`)
const ann = new Machine(place, 'ann')
const bob = new Machine(place, 'bob')
const rae = new Machine(place, 'rae')
ann.settings = bob.settings = { zone: 'north' }
rae.settings = { zone: 'south' }
beforeAll(() => ann.found())
afterAll(() => place[Symbol.asyncDispose]())

it('creates a volume on one machine', async () => {
  expect((await ann.type('list')).stdout).toContain('There are no volumes')
  expect((await ann.type('create secret --size 8M --encrypt')).stdout).toContain(
    '(8 MiB, encrypted): only 1 replica',
  )
  await ann.use('secret', 'write -P 65 0 1M')
})

it.each([
  ['create secret --size 1M', 'exists already'],
  ['create Web --size 1M', 'a-z, 0-9 and -'],
  ['create web --size 10', 'like 500M, 10G'],
  ['create web --size 1M --copies 2', 'nodes needed: 2, reachable: 1'],
  ['create web --size 1M --copies 1 --copies-min 2', 'cannot have only 1'],
  ['show web', 'there is no volume web'],
  ['resize secret --size 1M', 'can only grow'],
  ['change secret', 'specify what to change'],
])('refuses volume %s', async (words, why) => {
  const { exitCode, stderr } = await ann.type(words)
  expect(stderr).toContain(why)
  expect(exitCode).toBeGreaterThan(1)
})

it('exports metrics for the volume', async () => {
  await vi.waitFor(async () => {
    const { text } = await ask(socketIn(place.path('ann')), { method: 'GET', path: '/metrics' })
    expect(text.match(/(?<=^mycelium_volume_).*"secret".*/gm)).toEqual([
      'size_bytes{volume="secret"} 8388608',
      'copies_wanted{volume="secret"} 3',
      'copies_in_sync{volume="secret"} 1',
      'waiting{volume="secret"} 0',
      'lost_bytes{volume="secret"} 0',
    ])
  }, PATIENCE)
})

it('a volume is damaged while a block is bad on all replicas, until it is rewritten', async () => {
  await ann.type('create rotten --size 1M')
  await ann.use('rotten', 'write -P 1 0 8k')
  writeFileSync(`${ann.copiesOf('rotten')[0]}/image`, 'rot', { flag: 'r+' })
  const { exitCode, stdout } = await ann.type('scrub rotten')
  expect([exitCode, stdout]).toEqual([1, expect.stringContaining('4 KiB lost')])
  expect((await ann.type('show rotten')).stdout).toContain('damaged: 4 KiB are damaged on every')
  await ann.use('rotten', 'read -P 1 4k 4k', 'write -P 2 0 4k')
  expect((await ann.type('scrub rotten')).exitCode).toBe(0)
  await ann.untilHealthyOn('rotten', [ann])
  await ann.type('delete rotten')
})

const ROTATE = ['identity', 'rotate', '--what', 'node-key']

it.for([['leave'], ROTATE])('refuses %s on the node with the only replica', async (words) => {
  expect((await mycelium(...words, ...ann.at)).stderr).toContain('data of volume secret and 1 more')
})

it('places replicas on joining machines, and gives the key only to allowed nodes', async () => {
  await bob.join(ann)
  await rae.join(ann, '--type', 'rhizomorph')
  await ann.untilHealthyOn('secret', [ann, bob, rae])
  await vi.waitFor(() => bob.use('secret', 'read -P 65 0 1M'), PATIENCE)
  const stored = Buffer.concat([...readFilesIn(rae.copiesFolder).values()])
  expect([stored.length > 2 ** 20, stored.includes('A'.repeat(64))]).toEqual([true, false])
  await expect(rae.use('secret')).rejects.toThrow('may not use')
  const copy = basename(ann.copiesOf('secret')[0]!)
  const knocked = await mycelium('knock', 'at', '--node', ann.node, '--copy', copy, ...rae.at)
  expect(knocked.stderr).toContain('aborted by ann')
  expect((await rae.type('delete secret')).stderr).toContain('only full nodes')
  // Ann may not have heard Rae's name yet.
  await vi.waitFor(() => must('volume', 'change', 'secret', '--allow', 'rae', ...ann.at), PATIENCE)
  await rae.use('secret', 'read -P 65 0 1M')
})

it('spreads replicas across the zones configured on the nodes', async () => {
  for (const first of [ann, bob]) {
    const wish = { name: 'spread', sizeBytes: 2 ** 20, copies: 2, on: [first.node] }
    const { copies } = await ann.ask('volume.create', wish)
    expect(copies.map(({ node }) => node)).toEqual([first.node, rae.node])
    await ann.type('delete spread')
  }
})

it('uses the native data path between daemons', async ({ skip }) => {
  const name = 'secret'
  const { uri } = await bob.ask('volume.attach', { name, ttlMs: 60_000 })
  onTestFinished(async () => void (await bob.ask('volume.detach', { name })))
  const { dataPath } = await bob.ask('volume.show', { name })
  skip(dataPath.includes('io_uring'), dataPath)
  await vi.waitFor(async () => {
    await qemuIo(uri, ...Array.from({ length: 64 }, () => 'write -P 65 0 4k'))
    const { text } = await ask(socketIn(place.path('bob')), { method: 'GET', path: '/metrics' })
    expect(text).toMatch(/^mycelium_volume_native_requests_total [1-9]/m)
  }, PATIENCE)
})

it('refuses to revoke access from the node that is using the volume', async () => {
  const name = 'secret'
  await rae.ask('volume.attach', { name, ttlMs: 60_000 })
  await expect(ann.ask('volume.change', { name, allow: [] })).rejects.toThrow(`use on ${rae.node}`)
  await rae.ask('volume.detach', { name })
})

it('while one node uses a volume, another can resize and scrub it, but not take it', async () => {
  const name = 'secret'
  const { uri } = await bob.ask('volume.attach', { name })
  expect((await ann.type('resize secret --size 16M')).stdout).toContain('has 16 MiB')
  await qemuIo(uri, 'write -P 66 15M 1M')
  expect((await ann.type('scrub secret')).stdout).toContain('nothing was damaged')
  expect((await ann.type('show secret')).stdout).toMatch(/used on +bob/)
  expect((await ann.type('delete secret')).stderr).toContain('in use on bob')
  await expect(ann.use(name)).rejects.toThrow(`in use on ${bob.node}`)
  await expect(bob.use(name)).rejects.toThrow('in use on this node')
  await bob.ask('volume.detach', { name })
})

it("hands a detached volume to a waiting node, with the previous user's writes", async () => {
  const name = 'secret'
  const { uri } = await bob.ask('volume.attach', { name, ttlMs: 60_000 })
  const waiting = ann.ask('volume.attach', { name, wait: true })
  await qemuIo(uri, 'write -P 69 2M 4k')
  await bob.ask('volume.detach', { name })
  await qemuIo((await waiting).uri, 'read -P 69 2M 4k')
  await ann.ask('volume.detach', { name })
})

it('replaces an unreachable node, which later catches up and erases surplus replicas', async () => {
  await ann.ask('volume.create', {
    name: 'moved',
    sizeBytes: 2 ** 20,
    copies: 2,
    on: [ann.node, rae.node],
  })
  await ann.type('create gone --size 1M')
  await ann.use('moved', 'write -P 67 0 1M')
  await rae.stop()
  expect((await mycelium(...ROTATE, ...rae.at)).stderr).toContain('start the daemon to see')
  mkdirSync(`${rae.copiesFolder}/aaa-unknown.${'0'.repeat(32)}`)
  const { uri, continuity } = await ann.ask('volume.attach', { name: 'secret' })
  await qemuIo(uri, 'write -P 68 0 1M')
  await ann.ask('volume.detach', { name: 'secret' })
  await Promise.all([ann.type('delete gone'), ann.untilHealthyOn('moved', [ann, bob])])
  await vi.waitFor(
    async () =>
      expect(await must('status', ...ann.at)).toContain('secret: 2 of 3 replicas in sync'),
    PATIENCE,
  )
  const counts = (): number[] =>
    ['gone', 'moved', 'secret', 'aaa'].map((name) => rae.copiesOf(name).length)
  expect(counts()).toEqual([1, 1, 1, 1])
  await rae.start()
  await ann.untilHealthyOn('secret', [ann, bob, rae])
  await vi.waitFor(() => expect(counts()).toEqual([0, 0, 1, 1]), PATIENCE)
  // Background maintenance does not count as another user of the volume.
  await ann.ask('volume.attach', { name: 'secret', resume: continuity })
  await ann.ask('volume.detach', { name: 'secret' })
  await rae.use('secret', 'read -P 68 0 1M')
  await bob.use('moved', 'read -P 67 0 1M')
  await expect(ann.ask('volume.attach', { name: 'secret', resume: continuity })).rejects.toThrow(
    'may have lost writes',
  )
})

it("drops a revoked node's replicas, and names the volumes that only it had", async () => {
  await ann.untilHealthyOn('secret', [ann, bob, rae])
  await ann.type(`create alone --size 1M --copies 1 --on ${rae.node}`)
  const said = await must('revoke', rae.node, ...ann.at)
  expect(said.match(/only node with .*/g)).toEqual(['only node with the data of volume alone.'])
  expect((await ann.type('show alone')).stdout).toMatch(/unavailable: .*To do: delete the volume/)
  await ann.type('delete alone')
  await ann.untilHealthyOn('secret', [ann, bob])
})

it('accept-loss continues with a stale replica when the in-sync one is lost', async () => {
  await ann.untilHealthyOn('moved', [ann, bob])
  await bob.stop()
  await ann.use('moved', 'write -P 70 0 4k')
  rmSync(ann.copiesOf('moved')[0]!, { recursive: true })
  await bob.start()
  await vi.waitFor(async () => {
    const { stdout } = await ann.type('show moved')
    expect(stdout).toMatch(/^ann +missing/m)
    expect(stdout).toMatch(/^bob +stale, behind since/m)
    expect(stdout).toContain('volume accept-loss moved')
  }, PATIENCE)
  const said = await vi.waitFor(() => must('volume', 'accept-loss', 'moved', ...ann.at), PATIENCE)
  expect(said).toContain('by about 4 KiB, and those writes are lost')
  await ann.untilHealthyOn('moved', [ann, bob])
  await ann.use('moved', 'read -P 67 0 1M')
  await ann.untilHealthyOn('secret', [ann, bob])
})

it("rotates a node's key if others have its volumes, or with --force if none do", async () => {
  await ann.untilHealthyOn('moved', [ann, bob])
  await must(...ROTATE, ...bob.at)
  await must(...ROTATE, '--force', ...ann.at)
})
