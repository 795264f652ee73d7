/** Tests seed files and rotated keys in daemons. Each test continues from the previous one. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import type { Clock } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { ONLY_LONG } from '@mycelium/test-support/long-form'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { createLogger } from '../../packages/node/src/daemon/logger.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'

/** Three times the minute within which moved nodes must connect. */
const PATIENCE = { timeout: 180_000, interval: 200 }
const TEST = { timeout: 600_000 }
const YEAR_MS = 365 * 86_400_000

let home: Place
let network: string
let log = ''
const daemons = new Map<string, Daemon>()
const ids = new Map<string, string>()

const at = (name: string): string[] => ['--data-dir', home.path(name)]
const seedFile = (name: string): string => home.path(`nas/${network}/nodes/${ids.get(name)}.json`)
const keyFile = (name: string): string => home.path(`nas/${network}/keys/${ids.get(name)}`)
const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')
const status = async (name: string): Promise<string> =>
  (await mycelium('status', ...at(name))).stdout

/** Starts a node on a new port. A change of `shift` advances its monotonic clock. */
async function start(name: string, shift = { ms: 0 }): Promise<Daemon> {
  const system = createSystemClock()
  const clock: Clock = {
    now: () => system.now() + shift.ms,
    unixMs: () => Date.now(),
    schedule: (time, callback) => system.schedule(time - shift.ms, callback),
  }
  const write = (line: string): void => void (log += line)
  const logger = createLogger({ level: 'info', form: 'json', write, unixMs: Date.now })
  const daemon = await home.start(name, { vms: false }, { clock, logger })
  daemons.set(name, daemon)
  ids.set(name, daemon.status.node)
  return daemon
}

async function stop(...names: string[]): Promise<void> {
  for (const name of names) await daemons.get(name)?.[Symbol.asyncDispose]()
}

async function withToken(command: string, name: string, type: string): Promise<string> {
  const token = await must('token', 'create', '--type', type, ...at('a'))
  return await must(command, '--token-file', home.put('token', token), ...at(name))
}

async function untilConnected(name: string): Promise<void> {
  const isA = ({ node }: { node: string }): boolean => node === ids.get('a')
  const stateOfA = (): string | undefined => daemons.get(name)?.status.members.find(isA)?.state
  await vi.waitUntil(() => stateOfA() === 'connected', PATIENCE)
}

/** Waits for a warning, and returns the status as a person sees it. */
async function untilWarning(name: string, words: string, poll = (): unknown => 0): Promise<string> {
  await vi.waitUntil(() => {
    poll()
    return daemons.get(name)?.status.warnings?.some(({ message }) => message.includes(words))
  }, PATIENCE)
  return await status(name)
}

const untilReady = (name: string): Promise<unknown> =>
  vi.waitUntil(() => daemons.get(name)?.status.isReady, PATIENCE)

const rotate = (): Promise<string> =>
  must('identity', 'rotate', '--what', 'isolation-key', ...at('a'))

beforeAll(async () => {
  home = new Place()
  mkdirSync(home.path('nas'))
  await must('init', '--name', 'garden', ...at('a'))
  network = (await start('a')).status.network
  await untilReady('a')
  await must('kv', 'backup', home.path('backup'), ...at('a'))
  await must('witness', 'add', home.path('nas'), ...at('a'))
  for (const [name, type] of Object.entries({ b: 'full', c: 'light', d: 'light' })) {
    await withToken('join', name, type)
    await start(name)
  }
  await vi.waitUntil(() => [...ids.keys()].every((name) => existsSync(seedFile(name))), PATIENCE)
  for (const name of ids.keys()) await untilReady(name)
}, TEST.timeout)

afterAll(async () => {
  await home[Symbol.asyncDispose]()
  vi.useRealTimers()
})

it('rotated keys are written for members, but not for one that has left', TEST, async () => {
  await must('leave', ...at('d'))
  await must('kv', 'put', 'after', 'the departure', ...at('a'))
  await stop('b', 'c', 'd')
  await rotate()
  await rotate()
  const rotation = (name: string): string | undefined =>
    /"rotation": "(.*)"/.exec(textOf(keyFile(name)))?.[1]
  const isDone = (): boolean => rotation('b') !== undefined && rotation('b') === rotation('c')
  await vi.waitUntil(isDone, PATIENCE)
  expect(rotation('d')).toBeUndefined()
})

it('rejoin readmits a stopped node under its old id', TEST, async () => {
  expect(await withToken('rejoin', 'c', 'light')).toContain('a member of garden again, as a light')
  expect(await must('identity', 'show', ...at('c'))).toContain(ids.get('c'))
})

it('kv restore names a replica whose seed file shows a newer state', TEST, async () => {
  await stop('a')
  const { stderr } = await mycelium('kv', 'restore', home.path('backup'), ...at('a'))
  expect(stderr).toMatch(/had a newer state at .* revision \d+ of group 0\..*--yes/)
  expect(await must('kv', 'compare', ...at('a'))).toMatch(/^seed files read: [1-9].* state: 0$/m)
})

it('after a year, with new addresses and a missed rotation, two nodes connect', TEST, async () => {
  writeFileSync(seedFile('c'), textOf(seedFile('c')).replace('127.0.0.1', '127.0.0.2'))
  // TLS reads the date too, and nodes compare it with their own clocks.
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + YEAR_MS, shouldAdvanceTime: true })
  await start('a')
  await start('b')
  await untilConnected('b')
  expect(log).toContain('a rotated key was fetched from a witness')
  expect(await untilWarning('a', 'its signature is wrong')).toMatch(/^seeds .*invalid: \d+$/m)
})

it('after a year, a light node names the command that readmits it', TEST, async () => {
  await start('c')
  const advice = 'mycelium rejoin --token-file FILE'
  expect(await status('c')).toMatch(/expired more than 30 days ago\n.*rejoin.*--type light/)
  await vi.waitUntil(() => log.includes(advice), PATIENCE)
  await withToken('rejoin', 'c', 'light')
  await untilConnected('c')
  expect(await status('c')).not.toContain(advice)
  await expect(withToken('rejoin', 'c', 'light')).rejects.toThrow('connected and needs no token')
})

it.skipIf(ONLY_LONG)(
  `without a witness, a node that missed a rotation names that command too${ONLY_LONG}`,
  TEST,
  async () => {
    await stop('c')
    await rotate()
    await rotate()
    writeFileSync(home.path('c/places.json'), '[]')
    const shift = { ms: 0 }
    await start('c', shift)
    const said = await untilWarning('c', 'refuse the keys', () => (shift.ms += 1_000))
    expect(said).toMatch(/refuse the keys of this node\n.*mycelium rejoin/)
    await withToken('rejoin', 'c', 'light')
    await untilConnected('c')
    await untilReady('c')
  },
)
