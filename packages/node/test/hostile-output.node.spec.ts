/** Prints a hostile name through the output of every command that the program declares. */
import { rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { inOneLine, pathsOf } from '@mycelium/component/cli'
import { parseYaml } from '@mycelium/component/yaml'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { mycelium, Place } from './commands-kit.ts'
import { FakeDaemon, type Script } from './fake-daemon.ts'
import { commandLineOf, COMMANDS, isIn, NOT_RUN, ONLY_FAILING, RUN } from './hostile-commands.ts'

/** It forges a line, sets the window's title, erases a line in two ways, and reverses the rest. */
const HOSTILE = 'name\nFORGED\r\u001b]0;title\u0007\u001b[2K\u009b1A\u2028\u202e'
/** Matches a character that a terminal interprets, other than the end of a line. */
const CONTROL = /[^\P{Cc}\n]|[\u2028\u202e]/u
const QR_COLORS = /\u001b\[[\d;]+m/g

/** The commands whose whole result is one text of several lines. */
const MULTI_LINE = ['evidence export', 'https ca', 'kubernetes kubeconfig']
/** The commands that give a pipe the exact value, which is a secret or a file. */
const EXACT = ['backup passphrase', 'data compose', 'data passwords']

/** The values without which a command would not get as far as its output. */
const FIELDS: Readonly<Record<string, Script['fields']>> = {
  'https list': { server: undefined },
  'https renew': { server: undefined },
  'vm change': { belongsTo: undefined },
  deploy: { choice: undefined, lacks: [] },
  resume: { drains: [] },
  run: { choice: undefined, lacks: [] },
}
const FAILING = Object.values(ONLY_FAILING).flat()

const place = new Place()
const daemon = new FakeDaemon()

beforeAll(() => daemon.listen(pathsOf({ dataDir: place.folder }).socket))
afterAll(async () => {
  daemon[Symbol.dispose]()
  await place[Symbol.asyncDispose]()
})

async function runWith(script: Omit<Script, 'text'>, name: string, ...more: string[]) {
  daemon.play({ text: HOSTILE, ...script })
  return await mycelium(...commandLineOf(name, place), ...more)
}

function expectHarmless(output: string): void {
  expect(output).not.toMatch(CONTROL)
  expect(output).not.toMatch(/^FORGED/m)
}

it('lists only commands that exist', () => {
  const listed = [...Object.values(NOT_RUN).flat(), ...FAILING, ...MULTI_LINE, ...EXACT]
  const names = [...COMMANDS.keys()]
  expect(listed.filter((one) => !names.some((name) => isIn(name, one)))).toEqual([])
})

it.each(RUN.filter((name) => !FAILING.includes(name)))('%s escapes its result', async (name) => {
  const { stdout, stderr } = await runWith({ fields: FIELDS[name] ?? {} }, name)
  expect(daemon.requests, `it asked no daemon: ${stderr}`).not.toEqual([])
  expect(stdout, `it printed no result: ${stderr}`).not.toBe('')
  if (MULTI_LINE.includes(name)) expect(stdout).not.toMatch(CONTROL)
  else if (EXACT.includes(name)) expect(stdout).toContain('\u001b[2K')
  else expectHarmless(name === 'vpn add' ? stdout.replaceAll(QR_COLORS, '') : stdout)
  expectHarmless(stderr)
})

it.each(RUN)('%s escapes its error', async (name) => {
  const failed = await runWith({ fails: true }, name)
  expect(failed.stderr).toMatch(/^mycelium: .*name FORGED.*\n$/)
  expectHarmless(failed.stdout + failed.stderr)
})

it('context list escapes the name of a network, which came in a token', async () => {
  const login = { network: HOSTILE, ca: '', secret: 'a'.repeat(43), addresses: ['x.invalid:1'] }
  place.put('etc/contexts/x/login.json', JSON.stringify(login))
  onTestFinished(() => rmSync(place.path('etc/contexts'), { recursive: true }))
  const { stdout } = await mycelium('context', 'list')
  expect(stdout).toContain('FORGED')
  expectHarmless(stdout)
})

it.each([
  ['config validate', HOSTILE, (file: string) => ['--config-dir', dirname(file)]],
  // Compose's complaint is read only up to a line break.
  ['deploy --plan', HOSTILE.replace('\n', ''), (file: string) => [file]],
])('%s escapes what it quotes from a file', async (name, text, wordsOf) => {
  daemon.play({ text: 'x', fields: { choice: undefined } })
  const content = { [text]: text, services: { [text]: { image: text } } }
  const file = place.put('hostile/config.yaml', inOneLine(JSON.stringify(content)))
  const words = [...name.split(' '), ...wordsOf(file), '--data-dir', place.folder]
  const { stdout, stderr } = await mycelium(...words)
  expect(stdout + stderr).toContain('FORGED')
  expectHarmless(stdout + stderr)
})

it('escapes the messages in a stack trace, and keeps its lines', async () => {
  const { stderr } = await runWith({ fails: true }, 'nodes', '--verbose')
  expect(stderr).toMatch(/^caused by: .*\n +at /m)
  expectHarmless(stderr)
})

it.each(['json', 'yaml'])('gives programs the exact values in %s', async (format) => {
  const { stdout } = await runWith({}, 'audit verify', '-o', format)
  expect(parseYaml('output', stdout)).toMatchObject({ message: HOSTILE })
  const failed = await runWith({ fails: true }, 'audit verify', '-o', format)
  expect(parseYaml('output', failed.stdout)).toMatchObject({ error: { code: HOSTILE } })
  expectHarmless(stdout + failed.stdout)
})
