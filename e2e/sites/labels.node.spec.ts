/** Tests sites and trust domains that labels name, with volumes on real daemons. */
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX, hookTimeout: TEST_MS_MAX })

const place = new Place()
const ann = new Machine(place, 'ann')
const bob = new Machine(place, 'bob')
const cat = new Machine(place, 'cat')
// No replica is replaced only because the machine is busy.
ann.settings = { volumeReplaceSeconds: 600, volumeSlowMs: 30_000 }

const type = (line: string) => mycelium(...line.split(' '), ...ann.at)
const run = (line: string) => must(...line.split(' '), ...ann.at)
const until = (line: string, text: string | RegExp) =>
  vi.waitFor(async () => expect((await type(line)).stdout).toMatch(text), PATIENCE)

beforeAll(async () => {
  await ann.found()
  for (const machine of [bob, cat]) await machine.join(ann, '--type', 'light')
  await until('nodes', /^ann[^]*^bob[^]*^cat/m)
  // A new volume waits only briefly for engines to start.
  for (const { at } of [bob, cat]) await must('volume', 'list', ...at)
})
afterAll(() => place[Symbol.asyncDispose]())

it('machines on one LAN have no sites', async () => {
  expect(await run('nodes')).not.toContain('SITE')
  expect(await run('capacity')).not.toContain('site')
})

it('replicas avoid sharing a trust domain, even against --avoid', async () => {
  await run('volume create old --size 4M --copies 2 --avoid cat')
  for (const name of ['ann', 'bob']) await run(`node set ${name} --label trust-rented`)
  await run('volume create data --size 4M --copies 2 --prefer ann --avoid cat')
  await ann.untilHealthyOn('data', [ann, cat])
  const { stderr } = await type('volume create secret --size 4M --copies 3 --class sensitive')
  expect(stderr).toContain('eligible for sensitive data: 2')
  await until('rebalance --plan', /volume old moves .* to cat, because that is in another trust/)
  await run('volume delete old')
})

it('a machine has one site and one trust domain', async () => {
  for (const [line, why] of Object.entries({
    'node set ann --label trust-mine': 'add --remove-label trust-rented',
    'node set ann --label site-a --label site-b': 'cannot have both site-a and site-b',
  }))
    expect((await type(line)).stderr).toContain(why)
})

it('labels name sites, of which the verdict says which may fail', async () => {
  await run('node set ann --label site-home')
  await run('node set bob --label site-home')
  await run('node set cat --label site-shed')
  await until('nodes', /^ann .* home [^]*^cat .* shed /m)
  await until('overview', /Of the sites, only shed may fail\.[^]*^home +no +the shared state/m)
  await until('capacity', /A round trip between the sites home and shed takes \d+ ms/)
  expect(await run('volume show data')).toMatch(/^sites +each write waits at least \d+ ms longer/m)
})

it('--sites gathers and spreads the replicas of a volume', async () => {
  expect(await run('volume change data --sites one')).toContain('--sites one')
  await until('rebalance --plan', 'from cat to bob, because that is in the site of the others.\n')
  await run('rebalance --yes')
  await ann.untilHealthyOn('data', [ann, bob])
  await run('volume change data --sites spread')
  await until('rebalance --plan', /from bob to cat, .* another site\. Then each write waits/)
  expect(await run('volume change data --sites default')).not.toContain('--sites')
})
