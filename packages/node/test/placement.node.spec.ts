/** Tests labels and placement rules with volumes, on real daemons. */
import type { MemberStatus } from '@mycelium/component'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { must, mycelium, Place } from './commands-kit.ts'
import { Machine, PATIENCE, TEST_MS_MAX } from './volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX, hookTimeout: TEST_MS_MAX })

const place = new Place()
const ann = new Machine(place, 'ann')
const bob = new Machine(place, 'bob')
const cat = new Machine(place, 'cat')
const dan = new Machine(place, 'dan')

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
afterAll(() => place[Symbol.asyncDispose]())

it('labels are set, shown on other nodes, and kept over a change of name', async () => {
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
