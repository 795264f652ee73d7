/** Tests what `up` asks and creates on a machine without a network. Nodes use only loopback. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { EXIT_NOT_READY, EXIT_USAGE, type NodeStatus } from '@mycelium/component'
import { afterEach, beforeEach, expect, it, onTestFailed, onTestFinished } from 'vitest'
import { BUNDLE } from './bundle.ts'
import { must, mycelium, Place } from './commands-kit.ts'
import { Terminal } from './terminal.ts'

let place: Place
/** The data directory is a temporary one, so no test can install a unit. */
const at = (): string[] => ['--data-dir', place.path('node')]
const up = (...args: string[]): string =>
  [process.execPath, BUNDLE, 'up', '--listen /ip4/127.0.0.1/tcp/0', ...at(), ...args].join(' ')

/** Opens a terminal whose text is printed if the test fails, as it does after a wait in vain. */
function openTerminal(line: string): Terminal {
  const terminal = new Terminal(line)
  onTestFailed(() => console.error(terminal.shown))
  return terminal
}

beforeEach(() => {
  place = new Place()
})

afterEach(async () => {
  await place[Symbol.asyncDispose]()
})

it('creates the network that a person names, and never asks a member again', async () => {
  await using first = openTerminal(`exec ${up()}`)
  await first.until(/Name of the new network \[garden\]: $/)
  first.type('home\n')
  await first.until(/DHCP server\? \[Y\/n\] $/)
  first.type('n\n')
  await first.until(/manages the network\? \[Y\/n\] $/)
  first.type('n\n')
  const [, code = ''] = await first.until(/ join ([\dA-Z-]{14})\s/)
  expect(first.shown).toMatch(/will run in this terminal, because .*home is up: 1 machine/s)
  expect(await must('lan', '-o', 'json', ...at())).not.toContain('dhcp')
  expect(await must('page', ...at())).toContain('is off')
  expect(await must('config', 'show', ...at())).toMatch(/^mdns +true +\S+defaults.json$/m)
  // The user who typed `up` on the wrong machine learns how to go on.
  expect((await mycelium('join', code, ...at())).stderr).toMatch(/stop the node and run: mv /)
  first.type('\u0003')
  expect(await first.exited).toBe(0)

  place.put('etc/config.yaml', 'mdns: false')
  await using second = openTerminal(`exec ${up()}`)
  await second.until(/home is up, on this machine only/)
  expect(await must('config', 'show', ...at())).toMatch(/^mdns +false /m)
})

it('says that a member is up when it becomes ready after its first report', async () => {
  const atVoter = ['--data-dir', place.path('voter')]
  await must('init', '--name', 'home', ...atVoter)
  const voter = await place.start('voter', { vms: false })
  const token = place.put('token', await must('token', 'create', '--type', 'light', ...atVoter))
  await must('join', '--token-file', token, ...at())
  await voter[Symbol.asyncDispose]()

  await using terminal = openTerminal(`exec ${up('--no-vms')}`)
  await terminal.until(/^home is not ready yet: /m)
  const { listening } = JSON.parse(
    (await mycelium('status', '-o', 'json', ...at())).stdout,
  ) as NodeStatus
  await place.start('voter', { vms: false, peers: listening })
  await terminal.until(/^home is up: 1 of 1 other node connected/m)
})

it.each([
  ['Ctrl-C at the first question', ['\u0003'], 130],
  ['Ctrl-C at a later question', ['\n', '\u0003'], 130],
  ['a refusal', ['no\n'], EXIT_USAGE],
])('%s leaves nothing behind', async (_, [first = '', second], exitCode) => {
  await using terminal = openTerminal(`exec ${up()}`)
  await terminal.until(/\[garden\]: $/)
  terminal.type(first)
  if (second !== undefined) {
    await terminal.until(/\[Y\/n\] $/)
    terminal.type(second)
  }
  expect(await terminal.exited).toBe(exitCode)
  expect(existsSync(place.path('node'))).toBe(false)
})

it.each([
  ['in the background', () => `set -m; ${up()} & wait $!`],
  ['as a unit, even with --create', () => `SYSTEMD_EXEC_PID=$$ exec ${up('--create')}`],
])('creates nothing %s', async (_, line) => {
  await using terminal = openTerminal(line())
  await terminal.until(/member of no network|\[garden\]|\[Y\/n\]/)
  expect(terminal.shown).toContain('member of no network')
  expect(await terminal.exited).toBe(EXIT_NOT_READY)
})

it('offers no service to a join whose input is no terminal', async () => {
  const join = [process.execPath, BUNDLE, 'join 7QK4', ...at()].join(' ')
  await using terminal = openTerminal(`exec ${join} </dev/null`)
  expect(await terminal.exited).toBe(EXIT_USAGE)
  expect(terminal.shown).toMatch(/^mycelium: a join code has 12/)
})

it.each([
  ['input', 'echo y | JOIN'],
  ['output', 'JOIN | cat'],
  ['input and output', 'echo y | JOIN | cat'],
])('offers nothing to a join with a pipe as its %s', async (_, line) => {
  const join = [process.execPath, BUNDLE, 'join 7QK4', ...at()].join(' ')
  await using terminal = openTerminal(line.replace('JOIN', join))
  await terminal.until(/a join code has 12|\[Y\/n\]/)
  expect(terminal.shown).toMatch(/^mycelium: a join code has 12/)
})

it('says how to repeat an answer if the node fails to start', async () => {
  const taken = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void taken.close())
  await once(taken, 'listening')
  const { port } = taken.address() as AddressInfo
  await using terminal = openTerminal(
    `exec ${up('--create --dhcp --page').replace('/tcp/0', `/tcp/${port}`)}`,
  )
  expect(await terminal.exited).not.toBe(0)
  expect(terminal.shown).toMatch(/To finish the setup: .*mycelium .*up --dhcp --page/)
})

it('a script answers with flags, and gets the code as JSON', async () => {
  await using terminal = openTerminal(`exec ${up('--create --name lab --dhcp -o json')}`)
  const [line] = await terminal.until(/^\{"schema".*\}$/m)
  expect(JSON.parse(line)).toMatchObject({
    ...{ schema: 'mycelium.up/1', networkName: 'lab', isCreated: true, isService: false },
    code: expect.stringMatching(/^[\dA-Z-]{14}$/) as string,
  })
  expect(await must('lan', '-o', 'json', ...at())).toContain('dhcp')
})

it('-y gives the default answers without a terminal, except where a flag answers', async () => {
  await using terminal = openTerminal(`exec ${up('-y --no-page')} </dev/null`)
  await terminal.until(/garden is up: 1 machine/)
  expect(terminal.shown).toMatch(/^The node will not run as a service, because /m)
  expect(terminal.shown).not.toContain('[Y/n]')
  expect(await must('lan', '-o', 'json', ...at())).toContain('dhcp')
  expect(await must('page', ...at())).toContain('is off')
})

it('refuses an impossible --systemd before it creates anything', async () => {
  await using terminal = openTerminal(`exec ${up('--create --no-dhcp --no-page --systemd')}`)
  expect(await terminal.exited).toBe(EXIT_NOT_READY)
  expect(terminal.shown).toMatch(/^mycelium: --systemd: /)
  expect(existsSync(place.path('node'))).toBe(false)
})
