/**
 * Tests every text file that the command reads, in the encodings and line endings that users save.
 */
import { pathsOf, withPassphrase } from '@mycelium/component/cli'
import { createFileStore, createMembership } from '@mycelium/identity'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { configOf } from '../src/config/read-config.ts'
import { must, mycelium, Place } from './commands-kit.ts'

const windows = (text: string): string => `\ufeff${text.replaceAll('\n', '\r\n')}`
const powerShell = (text: string): Buffer => Buffer.from(windows(text), 'utf16le')
const SAVED: Readonly<Record<string, (text: string) => string | Buffer>> = {
  'with BOM and CRLF': windows,
  'with CR': (text) => text.replaceAll('\n', '\r'),
  'as UTF-16': powerShell,
  'as UTF-16, big-endian': (text) => powerShell(text).swap16(),
  'as UTF-16 without BOM': (text) => Buffer.from(text, 'utf16le'),
}
const CONFIG = 'log_level: DEBUG\nMDNS: yes\nmetrics-port: "9100"\nlinksFrom: ::1\npeers:\n---\n'
const MANIFEST = `\`\`\`yaml
apiVersion: mycelium.network/v1
kind:\u00a0EndophyteVM
metadata:
\u00a0 name: “db”
spec:
  vmSpec: {osConfig: {type: redis}}
  backupStrategy: {nodeCount: "2"}
  distributedRAM: {emergencyPauseEnabled: No}
\`\`\`
`

let place: Place
let token: string
const at = (name: string): string[] => ['--data-dir', place.path(name)]

beforeAll(async () => {
  place = new Place()
  for (const name of ['up', 'other']) await must('init', '--name', name, ...at(name))
  await place.start('up', { vms: false })
  token = (await must('token', 'create', ...at('up'))).trim()
})
afterEach(() => void vi.unstubAllEnvs())
afterAll(() => place[Symbol.asyncDispose]())

/** A member of another network reports this once it has parsed a token, and does not use it up. */
const UNDERSTOOD = /the token is for Qm/
const join = async (content: string | Buffer): Promise<string> =>
  (await mycelium('join', '--token-file', place.put('token', content), ...at('other'))).stderr

describe.each(Object.entries(SAVED))('a file saved %s', (name, save) => {
  it('is read as a configuration', async () => {
    place.put('saved/config.yaml', save(CONFIG))
    const { config } = await configOf(pathsOf({ configDir: place.path('saved') }))
    expect(config).toMatchObject({
      logLevel: 'debug',
      mdns: true,
      metricsPort: 9100,
      linksFrom: ['::1'],
    })
  })

  it('is read as a manifest', async () => {
    const file = place.put('vm.yml', save(MANIFEST))
    const said = await must('deploy', '--plan', '-f', file, '-o', 'json', ...at('other'))
    expect(JSON.parse(said)).toMatchObject({
      plan: { name: 'db', backups: 2, pacing: { emergencyPause: false } },
    })
  })

  it('is read as a transaction', async () => {
    const text = JSON.stringify({ success: [{ put: name, value: 'grün' }] }, undefined, 2)
    await must('kv', 'txn', '--file', place.put('txn', save(text)), ...at('up'))
    expect(await must('kv', 'get', name, ...at('up'))).toContain('grün')
  })

  it('is read as a token', async () => {
    expect(await join(save(`${token}\n`))).toMatch(UNDERSTOOD)
  })

  it('is read as a passphrase', async () => {
    const file = place.put('passphrase', save('grüner Garten\n'))
    const init = { what: 'passphrase', flag: '', variable: '', file }
    expect(await withPassphrase(init, (text) => Promise.resolve(text))).toBe('grüner Garten')
  })
})

it.each([
  '"@" ',
  '‘@’',
  "export TOKEN='@'",
  '# as myc1_...\n@\n# for the Pi',
  '> node cli\n\n@',
  '@\n\nSee you, bye',
])('a token is found in %j, even if wrapped as in an email', async (form) => {
  expect(await join(form.replace('@', token))).toMatch(UNDERSTOOD)
  expect(await join(form.replace('@', token.replaceAll(/.{60}/g, '$&\n ')))).toMatch(UNDERSTOOD)
})

it.each(['json', 'yaml'])('a token is found in the output of -o %s', async (form) => {
  expect(await join(await must('token', 'create', '-o', form, ...at('up')))).toMatch(UNDERSTOOD)
})

it('input with two tokens is refused', async () => {
  expect(await join(`${token}\n${token}\n`)).toContain('there are 2 tokens')
})

it.each([
  ['quoted', 'long enough', '"long enough" \r\n'],
  ['misread', powerShell('long enough').toString(), powerShell('long enough')],
])('a passphrase that was %s unlocks its keys', async (name, passphrase, content) => {
  const store = await createFileStore({ folder: place.path(`${name}/identity`) })
  const membership = await createMembership({ store }, { passphrase })
  await membership[Symbol.asyncDispose]()
  vi.stubEnv('MYCELIUM_KEY_PASSPHRASE_FILE', `"${place.put('key', content)}"`)
  expect(await must('identity', 'show', ...at(name))).toContain(membership.node)
})

it('misnamed configuration files and variables are reported as ignored', async () => {
  const names = ['Config.YAML', 'config.json', 'config.yaml.txt', 'config.yml', 'mycelium.conf']
  const ignored = [...names, 'config.d/web.yml', 'data/config.yaml'].map((name) =>
    place.put(`named/${name}`, ''),
  )
  for (const name of ['config.yaml', 'passphrase.txt', 'config.d/a.yaml', 'config.d/a.yaml~']) {
    place.put(`named/${name}`, '')
  }
  vi.stubEnv('MYCELIUM_LOGLEVEL', 'debug')
  const where = ['--config-dir', place.path('named'), ...at('named/data')]
  for (const command of ['config validate', 'config show', 'up', 'init --name x']) {
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    const { stderr } = await mycelium(...command.split(' '), ...where)
    const said = [stderr, ...write.mock.calls.map(([line]) => String(line))].join('')
    write.mockRestore()
    expect(said.match(/[^\s"]+(?= is ignored)/g), command).toEqual([
      ...ignored,
      'MYCELIUM_LOGLEVEL',
    ])
  }
})
