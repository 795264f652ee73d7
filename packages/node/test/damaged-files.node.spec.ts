/**
 * Damages each file of a data directory as a power failure might, and checks the suggested remedy.
 */
import { execFileSync } from 'node:child_process'
import { globSync, rmSync, writeFileSync } from 'node:fs'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import type { Daemon } from '../src/daemon/daemon.ts'
import { must, mycelium, Place } from './commands-kit.ts'

let place: Place
let passphrase: readonly string[]
const at = (name = 'node'): string[] => ['--data-dir', place.path(name)]
const start = (name = 'node'): Promise<Daemon> => place.start(name, { vms: false })
const pathsOf = (pattern: string): string[] => globSync(place.path(`node/${pattern}`))

function remove(...names: readonly string[]): void {
  for (const name of names) rmSync(place.path(`node/${name}`), { recursive: true, force: true })
}

/** Empties a file of the node, and returns its path. */
function empty(pattern: string): string {
  const [path = place.path(`node/${pattern}`)] = pathsOf(pattern)
  writeFileSync(path, '', { mode: 0o600 })
  return path
}

async function expectState(): Promise<void> {
  await using _ = await start()
  await must('status', '--wait', ...at())
  expect(await must('kv', 'get', 'greeting', ...at())).toContain('hello')
}

beforeAll(async () => {
  place = new Place()
  passphrase = ['--passphrase-file', place.put('passphrase', 'long enough')]
  await must('init', '--name', 'garden', ...at('whole'))
  await using _ = await start('whole')
  await must('kv', 'put', 'greeting', 'hello', ...at('whole'))
  await must('image', 'list', ...at('whole'))
  await must('kv', 'backup', place.path('state'), ...at('whole'))
  await must('identity', 'backup', place.path('identity'), ...passphrase, ...at('whole'))
})
beforeEach(() => {
  remove('')
  execFileSync('cp', ['-a', place.path('whole'), place.path('node')])
})
afterAll(() => place[Symbol.asyncDispose]())

it('a node starts despite damaged optional files, and its audit log names them', async () => {
  const named = ['identity/peers', 'identity/tokens', 'former-node.key'].map(empty)
  for (const name of ['peers.cbor', 'bootstrap.json', 'identity/lock', 'audit/lock']) empty(name)
  place.put('node/revocation', 'no signed fact')
  await expectState()
  const audit = await must('audit', 'show', ...at())
  for (const path of named) expect(audit.split(`${path} is damaged`)).toHaveLength(2)
})

it.each(['audit/head', 'audit/*.log'])('%s: starts a new log, and verify fails', async (name) => {
  const verdict = (text: string): object => ({
    exitCode: 1,
    stdout: expect.stringContaining(text) as string,
  })
  const path = empty(name)
  expect(await mycelium('audit', 'verify', ...at())).toMatchObject(verdict(path))
  await expectState()
  expect(await must('audit', 'show', ...at())).toContain(`${path} is damaged`)
  const [aside = 'none'] = pathsOf('audit.aside-*')
  expect(await mycelium('audit', 'verify', ...at())).toMatchObject(verdict(aside))
  rmSync(aside, { recursive: true })
  await must('audit', 'verify', ...at())
})

it.each(['node-key', 'certificate', 'genesis', 'isolation-keys', 'facts.log'])(
  'a damaged identity/%s is reported with a remedy',
  async (name) => {
    const path = empty(`identity/${name}`)
    expect((await mycelium('up', ...at())).stderr).toMatch(
      new RegExp(`${path} is damaged .* To do: move .* identity restore FILE; .* join`),
    )
  },
)

it('a missing node key is not regenerated, and can be restored from a backup', async () => {
  remove('identity/node-key')
  expect((await mycelium('identity', 'show', ...at())).stderr).toMatch(/node-key .* not there/)
  remove('identity', 'audit')
  await must('identity', 'restore', place.path('identity'), ...passphrase, ...at())
  await expectState()
})

it('a damaged identity/network-key is reported on use, and can be removed', async () => {
  const path = empty('identity/network-key')
  const { stderr } = await mycelium('identity', 'rotate', '--what', 'network-key', ...at())
  expect(stderr).toMatch(new RegExp(`${path} is damaged .* remove this file`))
  rmSync(path)
  await expectState()
})

it.each(['disk', 'log-*1', 'snapshot-*'])("reports the only voter's raft/*/%s", async (name) => {
  const path = empty(`raft/*/${name}`)
  {
    await using daemon = await start()
    expect(daemon.status.message).toMatch(new RegExp(`${path} is damaged .* kv restore FILE$`))
  }
  await must('kv', 'restore', place.path('state'), '--yes', ...at())
  await expectState()
})

it('a damaged images/manifest.json is reported, and can be removed', async () => {
  const path = empty('images/manifest.json')
  await using _ = await start()
  const { stderr } = await mycelium('image', 'list', ...at())
  expect(stderr).toMatch(new RegExp(`${path} .* To do: remove this file`))
  rmSync(path)
  await must('image', 'list', ...at())
})
