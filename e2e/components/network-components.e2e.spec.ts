/** Gives a faulty signed component to daemons in processes of their own. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { EXIT_CONFLICT } from '@mycelium/component'
import { IS_LONG_FORM, ONLY_LONG } from '@mycelium/test-support/long-form'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must } from '../../packages/node/test/commands-kit.ts'
import { bundleComponent } from './component-bundle.ts'
import { eventually, Garden } from '../support/decisions-kit.ts'

const READY = 'status --wait --timeout 120'

let garden: Garden
/** The daemons that have not exited. */
const daemons = new Map<string, ChildProcess>()

/** Starts a daemon. Resolves when it has exited. */
async function run(name: string): Promise<void> {
  const flags = ['--listen', '/ip4/127.0.0.1/tcp/0', '--no-vms', '--node-name', `node-${name}`]
  const args = [BUNDLE, 'up', ...flags, '--data-dir', garden.path(name)]
  const env = { ...process.env, MYCELIUM_MDNS: 'false' }
  const daemon = spawn(process.execPath, args, { stdio: 'ignore', env })
  daemons.set(name, daemon)
  await once(daemon, 'exit')
  daemons.delete(name)
}

async function start(name: string): Promise<void> {
  void run(name)
  await garden.do(name, READY)
}

async function stop(name: string): Promise<void> {
  const daemon = daemons.get(name)
  if (daemon?.kill()) await once(daemon, 'exit')
}

const adding = (seconds: number): string =>
  `component add ${garden.path('moody.tar')} --hold-seconds ${seconds}`
const setMood = (name: string, mood: string): string =>
  garden.put(`${name}/components/moody/${mood}`, '')

beforeAll(async () => {
  garden = new Garden()
  const [key, file] = [garden.path('key'), garden.path('moody.tar')]
  const made = await must('release', 'key', key, '-o', 'json')
  await must('release', 'trust', (JSON.parse(made) as { publicKey: string }).publicKey)
  const source = await bundleComponent('moody', garden.path('moody.mjs'))
  await must('component', 'pack', source, file, '--key', key, '--as', '1.0.0')
  await garden.enter('a')
  await start('a')
})

afterAll(async () => {
  await Promise.all([...daemons.keys()].map(stop))
  await garden[Symbol.asyncDispose]()
})

it('an uncaught error stops only the component, during its try and after it', async () => {
  const mood = setMood('a', 'throwing')
  expect((await garden.try('a', adding(600))).stderr).toContain('uncaught error: oops')
  rmSync(mood)
  await garden.do('a', adding(0))
  setMood('a', 'throwing')
  await garden.shows('a', READY, 'the component moody fails: it threw an uncaught error')
  await garden.do('a', 'component remove moody')
  rmSync(mood)
})

it.runIf(IS_LONG_FORM)(
  `a crash ends one daemon in a try, and a node gives up after three${ONLY_LONG}`,
  { timeout: 400_000 },
  async () => {
    for (const name of 'bc') {
      await garden.enter(name, 'a')
      await start(name)
    }
    await garden.shows('a', 'members', /(?:^node-.*\b(?:voter|leader)\b[^]*){3}/m)

    const moods = ['b', 'c'].map((name) => setMood(name, 'crashing'))
    const { exitCode, stderr } = await garden.try('a', adding(5))
    expect(stderr).toMatch(/moody.tar is refused: on node-[bc], /)
    expect([exitCode, daemons.size]).toEqual([EXIT_CONFLICT, 2])
    await start(daemons.has('b') ? 'c' : 'b')
    await garden.meet(['a', 'b', 'c'])
    await garden.shows('abc', 'component', 'has no components')

    for (const mood of moods) rmSync(mood)
    await garden.do('a', adding(0))
    await stop('c')
    const mood = setMood('c', 'crashing')
    for (let count = 0; count < 3; count++) await run('c')
    await start('c')
    await garden.shows('c', 'component', 'crashed 3 times in a row')

    rmSync(mood)
    await garden.do('c', adding(0))
    await garden.shows('abc', 'component', /moody .* running/)
  },
)

it.runIf(IS_LONG_FORM)(`a try ends when the node that adds it dies${ONLY_LONG}`, async () => {
  const added = garden.try('a', adding(8))
  await eventually(async () => {
    const lists = await Promise.all([...'bc'].map((name) => garden.do(name, 'component')))
    expect(lists.join('')).toMatch(/being tried.* running/)
  })
  daemons.get('a')?.kill('SIGKILL')
  expect((await added).exitCode).not.toBe(0)
  await garden.shows('bc', 'component', /^(?![^]*being tried)[^]*moody .* running/)
})
