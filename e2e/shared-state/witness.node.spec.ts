/** Tests `mycelium witness` on one network. Each test continues from the previous one's state. */
import { mkdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { ask } from '@mycelium/component'
import type { CommandResult } from '@mycelium/drills/testing'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { createLogger } from '../../packages/node/src/daemon/logger.ts'
import { TestStore } from './bucket-kit.ts'
import { mycelium, Place, untilNamed } from '../../packages/node/test/commands-kit.ts'
import { filesContaining } from '../../packages/node/test/stored-files.ts'

const PATIENCE = { timeout: 60_000, interval: 100 }
/** A marker that both halves of every credential contain. */
const SECRET = 'hush-hush'
const WELL = '2 voters and a witness, tolerates 1 failure'

let home: Place
const store = new TestStore()
const daemons = new Map<string, Daemon>()
/** Everything that commands and logs have printed. */
let said = ''

async function at(name: string, ...args: string[]) {
  const outcome = await mycelium(...args, '--data-dir', home.path(name))
  said += outcome.stdout + outcome.stderr
  return outcome
}

async function must(name: string, ...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await at(name, ...args)
  expect(exitCode, stderr).toBe(0)
  return stdout
}

async function start(name: string): Promise<void> {
  const write = (line: string): void => void (said += line)
  const logger = createLogger({ level: 'trace', form: 'json', write, unixMs: Date.now })
  const peers = [...daemons.values()].flatMap(({ status }) => status.listening)
  daemons.set(name, await home.start(name, { peers, nodeName: name }, { logger }))
}

async function stop(name: string): Promise<void> {
  await daemons.get(name)?.[Symbol.asyncDispose]()
  daemons.delete(name)
}

async function admit(name: string, ...args: string[]): Promise<void> {
  const token = await must('a', 'token', 'create', ...args)
  await must(name, 'join', '--token-file', home.put('token', token))
  await start(name)
}

async function untilStatus(name: string, words: string | RegExp): Promise<void> {
  await vi.waitFor(async () => expect((await at(name, 'status')).stdout).toMatch(words), PATIENCE)
}

async function placesAt(name: string): Promise<CommandResult<'place.list'>['places']> {
  const text = await must(name, 'place', 'list', '-o', 'json')
  return (JSON.parse(text) as CommandResult<'place.list'>).places
}

function login(text = `${store.key}:${SECRET}:/+ü\n`): string[] {
  return ['--login-file', home.put('login', text)]
}

beforeAll(async () => {
  home = new Place()
  store.key = `first-${SECRET}`
  await store.start()
  await must('a', 'init', '--name', 'garden')
  await start('a')
  await untilNamed(...daemons.values())
})

afterAll(async () => {
  await home[Symbol.asyncDispose]()
  store[Symbol.dispose]()
})

it('reports when a member machine serves the witness itself', async () => {
  const added = await must('a', 'place', 'add', store.urlOf('garden'), ...login())
  expect(added).toContain('one machine raced against itself to create 50 files')
  expect(added).toContain('served by a itself')
  expect(added).toContain('keep it out of backups')
  await untilStatus('a', /^witness +s3:.*so only the other may fail$/m)
})

it('a node that joins later gets the credentials, and the witness gets its vote', async () => {
  await admit('b')
  await untilNamed(...daemons.values())
  for (const name of ['a', 'b']) await untilStatus(name, WELL)
  await untilStatus('b', 'has the vote, served by the computer that both nodes run on')
  expect(await must('b', 'place')).toMatch(/^\w{16} +s3:\S+ +yes +sealed +(a b|b a)\b/m)
})

it('refuses an unsuitable witness with a one-line error', async () => {
  const refuses = async (exitCode: number, words: string, ...args: string[]): Promise<void> => {
    const outcome = await at('b', 'place', ...args)
    expect(outcome.stderr.trim().split('\n')).toEqual([expect.stringContaining(words)])
    expect(outcome.exitCode).toBe(exitCode)
  }
  const url = store.urlOf('other')
  await refuses(1, 'it let two writers create', 'add', store.urlOf('careless'), ...login())
  await refuses(3, 'responded with 403', 'add', url, ...login(`wrong-${SECRET}:${SECRET}`))
  await refuses(3, 'responded with 403', 'add', url, '--anonymous')
  await refuses(3, 'no such directory. To do: mount the share', 'add', home.path('missing'))
  await refuses(2, 'must not contain credentials', 'add', url.replace('//', `//me:${SECRET}@`))
  await refuses(2, 'HTTP is read-only', 'add', url.replace(/.*=/, ''))
  await refuses(2, 'give --login-file', 'add', url)
  await refuses(2, 'must be USER:PASSWORD', 'add', url, ...login(SECRET))
  await refuses(2, 'longer than', 'add', url, ...login(`me:${SECRET.repeat(300)}`))
  await refuses(2, 'left out for a directory', 'add', home.folder, ...login())
  await refuses(2, 'no such witness', 'remove', url)
  for (const wrong of [{ password: [SECRET] }, { password: SECRET }]) {
    const body = JSON.stringify({ url, ...wrong })
    const request = { method: 'POST', path: '/v1/commands/place.add', body } as const
    const { status, text } = await ask(home.path('b/mycelium.sock'), request)
    said += text
    expect(status, text).toBe(400)
  }
  expect(await placesAt('b')).toHaveLength(1)
})

it('a light node can list the witnesses, but cannot change them', async () => {
  await admit('c', '--type', 'rhizomorph')
  await vi.waitFor(async () => expect(await placesAt('c')).toHaveLength(1), PATIENCE)
  expect((await at('c', 'place', 'add', home.folder)).stderr).toContain('only authorities')
  expect((await at('c', 'place', 'remove', store.urlOf('garden'))).stderr).toContain('authorities')
  await stop('c')
})

it('reports rejected credentials, and accepts new ones', async () => {
  store.key = `second-${SECRET}`
  await untilStatus('a', /cannot use the witness.*403/)
  const twoLines = login(`${store.key}\r\n${SECRET}\r\n`)
  const added = await must('b', 'place', 'add', store.urlOf('garden'), ...twoLines)
  expect(added).toContain('two machines raced')
  for (const name of ['a', 'b']) await untilStatus(name, WELL)
})

it('one machine keeps working alone, even after its own restart', async () => {
  await stop('a')
  await untilStatus('b', 'is running alone')
  await stop('b')
  await start('b')
  await untilStatus('b', /is running alone.*is the leader/)
  await must('b', 'kv', 'put', 'written', 'alone')
  expect((await at('b', 'place', 'add', home.folder)).stderr).toContain(
    'did not join the witness test',
  )
})

it('a machine running alone accepts new credentials', async () => {
  const [before] = await placesAt('b')
  const added = await must('b', 'place', 'add', store.urlOf('garden'), ...login())
  expect(added).toContain('one machine raced')
  expect(await placesAt('b')).toEqual([before])
})

it('a machine running alone recovers a lost witness list from its own state', async () => {
  await stop('b')
  rmSync(home.path('b/places.json'))
  await start('b')
  await untilStatus('b', /is running alone.*is the leader/)
})

it('a damaged witness list is restored from the shared state', async () => {
  home.put('a/places.json', '[{"id":')
  await start('a')
  await untilStatus('a', WELL)
  expect(await must('a', 'kv', 'get', 'written')).toContain('alone')
  expect(statSync(home.path('a/places.json')).mode & 0o777).toBe(0o600)
})

it('no output, log, audit log, support bundle or node file contains the credentials', async () => {
  expect(await must('b', 'audit', 'show')).toContain('command:place-add')
  await must('b', 'support-bundle', home.path('bundle'))
  const bundle = gunzipSync(readFileSync(home.path('bundle'))).toString()
  expect(bundle).toContain(store.urlOf('garden'))
  expect(`${said}\n${bundle}`.split('\n').filter((line) => line.includes(SECRET))).toEqual([])
  expect(['a', 'b', 'c'].flatMap((name) => filesContaining(home.path(name), SECRET))).toEqual([])
})

it('the vote of a removed witness passes to the next one', async () => {
  mkdirSync(home.path('nas'))
  await must('a', 'place', 'add', home.path('nas'))
  const [first] = await placesAt('a')
  expect(first).toMatchObject({ url: store.urlOf('garden'), hasVote: true })
  await must('a', 'place', 'remove', first?.id ?? '')
  await untilStatus('b', new RegExp(`${WELL}.*\nwitness +file:.*has the vote`))
})

it('reports an unmounted witness directory; with no witness there is one voter', async () => {
  renameSync(home.path('nas'), home.path('unmounted'))
  mkdirSync(home.path('nas'))
  await untilStatus('a', 'may not be mounted')
  await must('a', 'place', 'remove', home.path('nas'))
  await untilStatus('a', /^state +1 voter/m)
  await must('b', 'kv', 'put', 'written', 'without')
})

it('a machine running alone keeps a removed witness until that has lost its vote', async () => {
  await must('a', 'place', 'add', store.urlOf('garden'), ...login())
  await untilStatus('a', WELL)
  await stop('b')
  await untilStatus('a', /is running alone.*is the leader/)
  await must('a', 'place', 'remove', store.urlOf('garden'))
  await stop('a')
  await start('a')
  expect(await placesAt('a')).toEqual([])
  await untilStatus('a', /^state +1 voter.*is the leader/m)
  await expect.poll(() => readFileSync(home.path('a/places.json'), 'utf8'), PATIENCE).toBe('[]')
})

it('a full node that is made a light node loses the credentials', async () => {
  await start('b')
  await untilStatus('b', /^state +1 voter/m)
  await must('a', 'place', 'add', store.urlOf('garden'), ...login())
  await untilStatus('b', WELL)
  await must('a', 'node', 'type', 'b', 'light', '--force')
  await untilStatus('b', 'this node has no credentials for it')
  expect(await must('a', 'status')).not.toContain('no credentials')
})
