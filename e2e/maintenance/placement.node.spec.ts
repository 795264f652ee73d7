/** Tests labels, placement rules, `rebalance` and `capacity` with volumes, on real daemons. */
import { askCommand, type MemberStatus, socketIn } from '@mycelium/component'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { KillableMachine } from '../support/killable-machine.ts'
import { Machine, PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX, hookTimeout: TEST_MS_MAX })

const place = new Place()
const ann = new Machine(place, 'ann')
const bob = new Machine(place, 'bob')
const cat = new Machine(place, 'cat')
const dan = new KillableMachine(place, 'dan')
// No replica is replaced only because the machine is busy.
ann.settings = { zone: 'north', volumeReplaceSeconds: 600, volumeSlowMs: 30_000 }

const words = (line: string): string[] => line.split(' ').map((word) => word.replace("''", ''))
const type = (line: string, { at } = ann) => mycelium(...words(line), ...at)
const run = (line: string, { at } = ann) => must(...words(line), ...at)
const until = (line: string, text: string | RegExp, machine = ann) =>
  vi.waitFor(async () => expect((await type(line, machine)).stdout).toMatch(text), PATIENCE)

beforeAll(async () => {
  await ann.found()
  await bob.join(ann, '--type', 'light')
  await cat.join(ann, '--type', 'light')
  await dan.join(ann, '--type', 'light')
  await until('nodes', /^ann[^]*^bob[^]*^cat[^]*^dan/m)
})
afterAll(async () => {
  await dan.stop()
  await place[Symbol.asyncDispose]()
})

it('labels are set, shown on other nodes, and kept over a change of name', async () => {
  expect(await run('capacity')).toContain('Any one machine may fail, except ann.\n')
  expect(await run('rebalance')).toBe('Nothing needs to move.\n')
  expect(await run('nodes')).not.toContain('LABELS')
  expect(await run('node set bob --label ssd --label loud')).toBe('bob has the labels loud, ssd\n')
  await run('node set cat --label ssd')
  await run('node set dan --label ssd --name don')
  await run('node set don --name dan')
  await until('nodes', /^bob .* loud,ssd [^]*^dan .* ssd /m, cat)
  const { members } = JSON.parse(await run('nodes -o json')) as { members: MemberStatus[] }
  expect(members.find(({ name }) => name === 'bob')?.labels).toEqual(['loud', 'ssd'])
})

const labels = (count: number): string =>
  Array.from({ length: count }, (_, index) => `--label l${index}`).join(' ')

it.each([
  ['node set bob', 'specify what to change'],
  ['node set bob --label SSD', 'must be 1 to 63 of a-z'],
  ['node set bob --label cat', "cat cannot be both a label and a node's name"],
  ['node set bob --name ssd', "ssd cannot be both a label and a node's name"],
  ['node set bob --remove-label hdd', 'bob has no label hdd: it has loud, ssd'],
  ['node set bob --label ssd --remove-label ssd', 'both added and removed'],
  [`node set bob ${labels(15)}`, 'at most 16 labels'],
  ['volume create web --size 1M --require sdd', 'The labels are loud, ssd'],
  ['volume create web --size 1M --require ssd --require ann', 'meets --require ssd --require ann'],
  ['volume create web --size 1M --require loud --copies 2', 'meeting --require: 1'],
  ['volume create web --size 1M --prefer a,b', 'is not a label, a node name or an id'],
])('refuses %s', async (line, why) => {
  const { exitCode, stderr } = await type(line)
  expect(stderr).toContain(why)
  expect(exitCode).toBeGreaterThan(1)
})

it('replicas follow the rules, also in a clone', async () => {
  // A new volume waits only briefly for engines to start.
  for (const machine of [bob, cat, dan]) await run('volume list', machine)
  await run('volume create data --size 4M --copies 2 --require ssd --avoid loud')
  await ann.untilHealthyOn('data', [cat, dan])
  await ann.use('data', 'write -P 7 0 1M')
  await run('snapshot data one')
  await run('clone data copy')
  expect(await run('volume show copy')).toMatch(/^rules +--require ssd --avoid loud$/m)
  await ann.untilHealthyOn('copy', [cat, dan])
  await run('volume delete copy')
})

it('a change keeps the other lists, and a broken rule is shown but moves nothing', async () => {
  expect(await run("volume change data --avoid '' --prefer cat")).toContain(
    'rules of data: --require ssd --prefer cat\n',
  )
  await run('node set dan --remove-label ssd')
  await until('status', 'the volume data is on dan, but it lacks the required label ssd')
  await ann.untilHealthyOn('data', [cat, dan])
})

it('rebalance shows its plan, needs consent, and moves the replica with its data', async () => {
  const line = 'of the volume data moves from dan to bob, because dan does not meet its --require.'
  expect(await run('rebalance --plan')).toBe(`1. A replica ${line}\nNothing was done.\n`)
  expect((await type('rebalance')).stderr).toContain('give --yes')
  expect((await type('rebalance --yes', cat)).stderr).toContain('run this on a full node')
  await ann.untilHealthyOn('data', [cat, dan])
  expect(await run('rebalance --yes')).toContain('The move is done.')
  const { state, copies } = await ann.ask('volume.show', { name: 'data' })
  expect([state, copies.map(({ name }) => name).sort()]).toEqual(['healthy', ['bob', 'cat']])
  await ann.use('data', 'read -P 7 0 1M')
  await until('status', /^(?![^]*required label)/)
  expect(await run('rebalance')).toBe('Nothing needs to move.\n')
})

it('rebalance says what cannot move, and a move that is out of date is refused', async () => {
  await run('node set bob --remove-label ssd')
  expect(await type('rebalance --yes')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('stays on bob against --require, because no other') as unknown,
  })
  const move = (kind: string, from: string, to: string) =>
    askCommand(socketIn(place.path('ann')), 'placement.move', { kind, name: 'data', from, to })
  await expect(move('replica', 'dan', 'ann')).rejects.toThrow('have changed')
  await expect(move('replica', 'bob', 'dan')).rejects.toThrow('cannot take a replica')
  await expect(move('pod', 'bob', 'dan')).rejects.toThrow('nothing of the kind pod')
})

it('capacity foretells what happens when a machine is killed', async () => {
  await run('volume create easy --size 4M --copies 2 --prefer dan')
  await run('volume create tight --size 4M --copies 2 --require dan --require cat')
  await run('volume create solo --size 4M --copies 1 --require dan')
  const before = await ann.ask('volume.list', {})
  expect(
    before.volumes.filter(({ copies }) => copies.some(({ name }) => name === 'dan')),
  ).toHaveLength(3)
  const told = await run('capacity', bob)
  expect(told).toContain('Without ann, the shared state has no majority')
  expect(told).toContain('No zone may fail.\nWithout the zone north, the shared state')
  expect(told.match(/^Without dan.*/gm)).toEqual([
    'Without dan, the volume solo is unavailable: no other replica is in sync.',
    'Without dan, the volume tight has 1 of 2 replicas: ' +
      'no other machine that meets its --require can store one.',
  ])
  expect(JSON.parse(await run('capacity -o json'))).toMatchObject({
    machines: {
      3: {
        name: 'dan',
        isSurvived: false,
        shortfalls: [{ severity: 'stopped' }, { severity: 'weakened' }],
      },
    },
  })
  await dan.stop()
  // With the settings of the test kit, a lost replica is replaced within seconds.
  ann.settings = {}
  await ann.stop()
  await ann.start()
  await vi.waitFor(async () => {
    const { volumes } = await ann.ask('volume.list', {})
    const found = volumes.map(
      ({ name, state, copies }) =>
        `${name} ${state} ${copies.filter(({ isReached }) => isReached).length}`,
    )
    expect(found).toEqual([
      'data healthy 2',
      'easy healthy 2',
      'solo unavailable 0',
      'tight degraded 1',
    ])
  }, PATIENCE)
  await until('capacity', 'dan is unreachable, and counts as lost already.')
})

it('capacity foretells the loss of the majority, and status then says what goes on', async () => {
  expect(await run('capacity')).toContain('Without ann, the shared state has no majority')
  await ann.stop()
  await until('status', /^managers +no majority in reach, .* runs security and monitoring$/m, bob)
})
