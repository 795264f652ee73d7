/** Tests the verdict, the history and alerts on three real daemons. */
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { startMailReceiver, startWebReceiver } from './receivers.ts'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { KillableMachine } from '../support/killable-machine.ts'
import { Machine, PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'
import { filesContaining } from '../../packages/node/test/stored-files.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX, hookTimeout: TEST_MS_MAX })

const program = process.argv[1]!
const place = new Place()
const web = await startWebReceiver()
// The machine ann is the first sender of alerts.
const ann = new KillableMachine(place, 'ann')
const bob = new Machine(place, 'bob')
const cat = new Machine(place, 'cat')
const HOOK = '/hook/secret-path'
const WELL = 'All is well. Any one machine may fail.'

const words = (line: string): string[] =>
  line.replace('WEB', web.base).replace('TLS', web.base.replace(':', 's:')).split(' ')
const type = (line: string, { at }: Machine = bob) => mycelium(...words(line), ...at)
const run = (line: string, { at }: Machine = bob) => must(...words(line), ...at)
const until = (line: string, text: string | RegExp, machine: Machine = bob) =>
  vi.waitFor(async () => expect((await type(line, machine)).stdout).toMatch(text), PATIENCE)

/** Returns the states of the messages about a finding. A busy machine may cause others too. */
function toldOf(key: string, from = 0): string[] {
  type Message = { id: string; state: string; findings: { key: string }[] }
  const all = web
    .at(HOOK)
    .slice(from)
    .map(({ body }) => JSON.parse(body) as Message)
  const begun = all.filter(({ findings }) => findings.some((one) => one.key === key))
  return all.filter(({ id }) => begun.some((one) => one.id === id)).map(({ state }) => state)
}
const untilTold = (key: string, from: number, ...states: string[]) =>
  vi.waitFor(() => expect(toldOf(key, from)).toEqual(states), PATIENCE)

beforeAll(async () => {
  process.argv[1] = BUNDLE // A daemon starts its mail process as this program.
  place.put('etc/config.yaml', 'alertDelaySeconds: 2')
  await ann.found()
})
afterAll(async () => {
  await ann.stop()
  await place[Symbol.asyncDispose]()
  await web[Symbol.asyncDispose]()
  process.argv[1] = program
})

it('a receiver gets a test message, and its URL and token are stored only sealed', async () => {
  await until('status', /^verdict {2}All is well, but no machine may fail\.\n/, ann)
  expect(await run('alert list', ann)).toContain('Nobody is told')
  const url = place.put('url', `\uFEFF"${web.base}${HOOK}"\r\n`)
  const token = place.put('bearer', 'secret-token\r\n')
  await run(`alert add webhook --url-file ${url} --token-file ${token}`, ann)
  expect(web.at(HOOK)).toMatchObject([{ authorization: 'Bearer secret-token' }])
  await until('alert list', /^webhook +webhook +127[\d.:]+\n\nann sends now/m, ann)
  expect(filesContaining(place.path('ann'), 'secret-path', 'secret-token')).toEqual([])
})

it('three machines are well, and each may fail', async () => {
  await bob.join(ann)
  await cat.join(ann)
  // Bob may not be connected to Cat yet.
  await vi.waitFor(() => run('volume create data --size 4M --copies 3'), PATIENCE)
  await until('overview', new RegExp(`^${WELL}[^]*^data +volume +running [^]*^cat +up +yes `, 'm'))
  await until('alert test', 'webhook: delivered', cat)
})

it.each([
  ['alert add webhook WEB/other', 'named webhook already'],
  ['alert add ntfy WEB', 'must end with the topic'],
  ['alert add ntfy localhost/topic', 'must begin with https://'],
  ['alert add ntfy http://me:word@localhost/topic', 'give it with --login-file'],
  ['alert add ntfy WEB/moved', 'was not added, because the test failed: it responded with 302'],
  ['alert add ntfy TLS/a', 'does not begin with TLS'],
  ['alert add ntfy WEB/a --url-file b', 'either a URL or --url-file'],
  ['alert add ntfy WEB/a --to me@example.org', 'only mail takes'],
  ['alert add mail smtp://localhost', 'give --to'],
  ['alert add mail smtp://localhost --to me', 'is not a mail address'],
  ['alert remove ntfy', 'no receiver named ntfy'],
  ['alert test ntfy', 'no receiver named ntfy'],
  ['events --since yesterday', 'yesterday is no time'],
  ['events --limit 1001', 'from 1 to 1000'],
])('refuses %s', async (line, why) => {
  web.refusals.set('/moved', 302)
  const { exitCode, stderr } = await type(line)
  expect(stderr).toContain(why)
  expect(exitCode).toBeGreaterThan(1)
})

it('sends by ntfy and by mail, and never sends the password of mail in plaintext', async () => {
  const login = `--login-file ${place.put('login', 'me\r\nword\r\n')}`
  await run(`alert add ntfy WEB/topic ${login}`)
  const [{ url, authorization, body } = {}] = web.at('/topic')
  expect(url?.search).toBe('?title=garden%3A+test+alert&priority=3')
  expect([authorization, body]).toEqual([
    `Basic ${btoa('me:word')}`,
    expect.stringContaining('Now: '),
  ])
  await using mail = await startMailReceiver()
  const add = `alert add mail ${mail.url} --to a@example.org,b@example.org`
  expect((await type(`${add} ${login}`)).stderr).toContain('STARTTLS')
  await run(add)
  expect(mail.logins).toEqual([])
  expect(mail.mails[0]).toMatch(/^To: a@example.org, b@example.org\r\nSubject: garden: test alert/m)
  for (const name of ['ntfy', 'mail']) await run(`alert remove ${name}`)
})

it('the death of the sender gives one alert, and its return one more message', async () => {
  await until('alert list', /:\d+\n\n\w+ sends now/)
  const from = web.at(HOOK).length
  await ann.stop()
  await untilTold(`unreachable/${ann.node}`, from, 'begun')
  await until(
    'overview',
    /^ann is unreachable\. .* No further machine may fail\.[^]*data lacks protection/,
  )
  expect((await type('overview')).exitCode).toBe(1)
  await until('events ann', '! ann became unreachable.')
  await until('events data', '! The volume data is degraded')
  await ann.start()
  await untilTold(`unreachable/${ann.node}`, from, 'begun', 'ended')
})

it('the history is whole on the machine that was off, and tells each thing once', async () => {
  await until('events ANN', 'ann is reachable again.', ann)
  expect((await run('events ann', ann)).match(/ann started|ann became unreachable/g)).toEqual([
    'ann started',
    'ann became unreachable',
    'ann started',
  ])
  await until('events data --since 1h', /was created[^]* is healthy again/, ann)
  expect(await run('events --before 2001-01-01')).toBe('There are no such events.\n')
  expect(await run('events -n 1')).toMatch(/^\d{4}-\d\d-\d\d [\d:]{8} .*\n$/)
})

it('a heartbeat repeats, and its failure is a fault until it is delivered', async () => {
  await run('alert heartbeat WEB/ping')
  await vi.waitUntil(() => web.at('/ping').length > 1, PATIENCE)
  web.refusals.set('/ping', 503)
  expect(await type('alert test heartbeat')).toMatchObject({ exitCode: 1 })
  await until('status', /receiver heartbeat at .* was not delivered: it responded with 503/, ann)
  web.refusals.clear()
  await until('status', WELL)
})

it('a node without a majority says so itself, and still has the history', async () => {
  await ann.stop()
  await cat.stop()
  const from = web.at(HOOK).length
  await untilTold('no-majority', from, 'begun')
  expect((await type('overview')).stdout).toMatch(
    /^ann is unreachable\. bob reaches no working majority/,
  )
  const { stdout, stderr } = await type('events data')
  expect([stdout, stderr]).toEqual([
    expect.stringContaining('created'),
    expect.stringContaining('may be missing'),
  ])
  await cat.start()
  await untilTold('no-majority', from, 'begun', 'ended')
})

it('a revoked node names that as the cause', async () => {
  await ann.start()
  await run('revoke cat')
  await until('overview', /^\w+ has been removed from the network\. It is not known/, cat)
})
