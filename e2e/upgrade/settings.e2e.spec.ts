/** Rolls settings over three daemons in processes of their own. Each test builds on the last. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { fileURLToPath } from 'node:url'
import { EXIT_CONFLICT, type NodeStatus } from '@mycelium/component'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, type Outcome, Place } from '../../packages/node/test/commands-kit.ts'

const FRAGILE = fileURLToPath(new URL('programs/fragile-component.ts', import.meta.url))
const PATIENCE = { timeout: 120_000, interval: 250 }
const TEST_MS_MAX = 400_000
/** Good settings get much time, because the machine may be busy. */
const SLOWLY = '--try-seconds 120'
const NAMES = ['ash', 'birch', 'cedar'] as const

type Name = (typeof NAMES)[number]

/** The nodes without a local value of the setting that works. */
const RESTARTED = shortOrLong<readonly Name[]>(['ash'], ['ash', 'birch'])

let place: Place
const daemons = new Map<Name, ChildProcess>()
/** The nodes that have restarted for a try, in order, since the last look. */
const tries: Name[] = []

const at = (name: Name) => ['--data-dir', place.path(name), '--config-dir', place.path(`${name}.d`)]
const on = (name: Name, line: string): Promise<Outcome> => mycelium(...line.split(' '), ...at(name))
const said = (name: Name, line: string): Promise<string> => must(...line.split(' '), ...at(name))
const eventually = (check: () => unknown): Promise<unknown> => vi.waitFor(check, PATIENCE)
const statusOf = async (name: Name) => JSON.parse(await said(name, 'status -o json')) as NodeStatus

async function lineOf(name: Name, key: string): Promise<string | undefined> {
  const lines = (await said(name, 'config show --effective')).split('\n')
  return lines.find((line) => line.startsWith(`${key} `))?.replaceAll(/ +/g, ' ')
}

function start(name: Name, ...more: string[]): void {
  const flags = ['--listen', '/ip4/127.0.0.1/tcp/0', '--no-vms', '--node-name', name]
  const daemon = spawn(process.execPath, [BUNDLE, 'up', ...flags, ...more, ...at(name)], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, MYCELIUM_MDNS: 'false', MYCELIUM_COMPONENTS: FRAGILE },
  })
  daemon.stderr.setEncoding('utf8').on('data', (text: string) => {
    if (text.includes('node restarts to try settings')) tries.push(name)
  })
  daemons.set(name, daemon)
}

async function end(name: Name, signal: NodeJS.Signals): Promise<void> {
  const daemon = daemons.get(name)
  daemons.delete(name)
  if (daemon?.kill(signal)) await once(daemon, 'exit')
}

/** Waits until all three vote and know each other's names. Resolves to the leader. */
async function untilWhole(): Promise<Name> {
  let leader: Name | undefined
  await eventually(async () => {
    for (const name of NAMES) {
      const table = await said(name, 'members')
      expect(table.match(/^(ash|birch|cedar)\b.*\b(voter|leader)\b/gm)).toHaveLength(3)
      leader = /^(\w+)\b.*\bleader\b/m.exec(table)?.[1] as Name
      expect(await said(name, 'status')).toContain('2 of 2 others connected')
    }
  })
  return leader as Name
}

/** Sets something that fails, and checks that exactly one node has tried it and is back. */
async function expectUndone(line: string, why: RegExp): Promise<void> {
  const leader = await untilWhole()
  const { exitCode, stderr } = await on('ash', `config set ${line}`)
  const [tried, ...others] = tries.splice(0)
  expect({ exitCode, others }, stderr).toEqual({ exitCode: EXIT_CONFLICT, others: [] })
  expect(tried).not.toBe(leader)
  expect(stderr).toContain(`is stopped, because it failed on ${tried}: `)
  expect(stderr).toMatch(why)
  await untilWhole()
  for (const name of NAMES) {
    expect(await lineOf(name, line.split(' ')[0] ?? '')).toMatch(/ default$/)
    await eventually(async () => expect(await said(name, 'status')).toMatch(why))
  }
  expect(tries).toEqual([])
}

beforeAll(async () => {
  place = new Place()
  for (const name of NAMES.filter((one) => !RESTARTED.includes(one)))
    place.put(`${name}.d/config.yaml`, 'volumeScrubDays: 3\n')
  await said('ash', 'init --name garden')
  start('ash')
  await said('ash', 'status --wait --timeout 120')
  for (const name of NAMES.slice(1)) {
    const token = place.put('token', await said('ash', 'token create --type full'))
    await said(name, `join --token-file ${token}`)
    start(name)
  }
}, TEST_MS_MAX)

afterAll(async () => {
  await Promise.all(NAMES.map((name) => end(name, 'SIGTERM')))
  await place[Symbol.asyncDispose]()
}, TEST_MS_MAX)

describe('mycelium config set', { timeout: TEST_MS_MAX }, () => {
  it('undoes a setting that cuts a node off, and gives it to no second node', async () => {
    const deadEnd = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
    onTestFinished(() => void deadEnd.close())
    await once(deadEnd, 'listening')
    await untilWhole()
    // The node listens on a new port and looks for the others here, so neither finds the other.
    const address = `/ip4/127.0.0.1/tcp/${(deadEnd.address() as AddressInfo).port}`
    const peers = (await statusOf('ash')).members.map(({ node }) => `${address}/p2p/${node}`)
    // On a busy machine, the daemon may not even have started in that time.
    const why = /after 5 s, (it reached no other node|its daemon did not respond)/
    await expectUndone(`peers ${peers.join(',')} --try-seconds 5`, why)
  })

  it('restarts the nodes whose values change, the leader last', async () => {
    const leader = await untilWhole()
    const output = await said('ash', `config set volumeScrubDays 14 ${SLOWLY}`)
    expect(output).toContain('revision 2 is written, without the stopped revision 1')
    expect(output).toMatch(/^cedar: .*config.yaml hides the network's volumeScrubDays$/m)
    expect(output).toMatch(/revision 2 is on 3 of 3 nodes\n$/)
    expect(tries.toSorted()).toEqual(RESTARTED)
    expect(tries.splice(0).slice(0, -1)).not.toContain(leader)
    expect(await lineOf('ash', 'volumeScrubDays')).toBe('volumeScrubDays 14 network (revision 2)')
    expect(await lineOf('cedar', 'volumeScrubDays')).toMatch(/ 3 .*, hides the network's 14$/)
    expect(await said('birch', 'status')).not.toContain('warning')
  })

  // These repeat the two paths above with other faults.
  if (!IS_LONG_FORM) return

  it('undoes a setting that crashes a node', async () => {
    expect((await on('ash', 'config set unshared x')).stderr).toContain('unshared stays local')
    await expectUndone(`fault crash ${SLOWLY}`, /its daemon crashed \(SIGKILL\)/)
  })

  it('undoes a setting that hangs a node', async () => {
    await expectUndone('fault hang --try-seconds 8', /after 8 s, its daemon did not respond/)
  })

  it('undoes a setting with which a node does not start', async () => {
    const taken = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void taken.close())
    await once(taken, 'listening')
    const { port } = taken.address() as AddressInfo
    await expectUndone(`metricsPort ${port} ${SLOWLY}`, /its daemon did not start: .*in use/)
  })

  it('does not repeat a try during which the node was killed', async () => {
    await untilWhole()
    const setting = on('ash', `config set zone north --on birch ${SLOWLY}`)
    await eventually(() => expect(tries).toEqual(['birch']))
    await end('birch', 'SIGKILL')
    start('birch')
    // Like systemd, this starts it again if the child process had not yet ended.
    await eventually(async () => {
      if (daemons.get('birch')?.exitCode !== null) start('birch')
      expect(await said('birch', 'status')).toContain('is stopped')
    })
    expect((await setting).stderr).toContain('birch: its daemon or its machine stopped during')
    await untilWhole()
    expect(tries.splice(0)).toEqual(['birch'])
  })

  it('goes on when the node that manages the rollout is killed', async () => {
    await said('ash', 'config set fault hang --try-seconds 10 --no-wait')
    await eventually(() => expect(tries).toHaveLength(1))
    const [one, other] = NAMES.filter((name) => name !== tries[0]) as [Name, Name]
    // If the manager is the node that tries, it has stopped already.
    const isHolder = new RegExp(`settings/manager.*${one}`).test(await said(one, 'lease list'))
    const [killed, left] = isHolder ? [one, other] : [other, one]
    await end(killed, 'SIGKILL')
    await eventually(async () => {
      const status = await said(left, 'status')
      expect(status).toContain(`is stopped, because it failed on ${tries[0]}`)
      expect(status).not.toContain('has the turn')
    })
    start(killed, '--peer', (await statusOf(left)).listening[0] ?? '')
    await untilWhole()
    expect(tries.splice(0)).toHaveLength(1)
  })

  it('keeps the majority, and brings a node that was off up to date', async () => {
    await untilWhole()
    await end('cedar', 'SIGTERM')
    const { stderr } = await on('ash', `config set volumeSlowMs 7000 ${SLOWLY}`)
    expect(stderr).toContain('--accept majority')
    expect(tries).toEqual([])
    const output = await said('ash', `config set volumeSlowMs 7000 ${SLOWLY} --accept majority`)
    expect(output).toContain('cedar is unreachable, and takes the settings when it returns')
    // The others have changed their ports meanwhile.
    start('cedar', '--peer', (await statusOf('ash')).listening[0] ?? '')
    await eventually(async () => expect(await said('ash', 'status')).toContain('on 3 of 3 nodes'))
    expect(tries.splice(0).at(-1)).toBe('cedar')
    expect(await lineOf('cedar', 'volumeSlowMs')).toMatch(/ 7000 network/)
  })

  it('starts with a damaged copy and replaces it, and with its copy alone', async () => {
    await untilWhole()
    await end('birch', 'SIGTERM')
    place.put('birch/network-settings.json', '{"good":')
    start('birch')
    await eventually(() => expect(tries).toEqual(['birch']))
    await eventually(async () => expect(await said('ash', 'status')).toContain('on 3 of 3 nodes'))
    for (const name of NAMES) await end(name, 'SIGTERM')
    start('birch')
    await eventually(async () => expect((await on('birch', 'status')).stdout).toContain('0 of 2'))
    expect(await lineOf('birch', 'volumeSlowMs')).toMatch(/ 7000 network/)
  })
})
