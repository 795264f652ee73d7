import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it, onTestFinished } from 'vitest'
import { LOG_BYTES_MAX, ProgramLog } from '../../src/component/program-log.ts'
import { SupervisorLink } from '../../src/component/supervisor-link.ts'
import { supervisorPaths } from '../../src/component/supervisor-wire.ts'
import { eventually } from '../api-server.ts'

const NOT_TRIED =
  spawnSync('unshare', ['--mount', 'true']).status === 0 ? '' : ' (not tried: it needs root)'
const PROGRAM = fileURLToPath(new URL('../programs/supervisor.ts', import.meta.url))

function makeFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-test-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

/** Starts a supervisor. Its first program leaves a process that holds a lock, like a pod. */
async function startSupervisor(leaseMs = 100_000) {
  const folder = makeFolder()
  const [paths, lock] = [supervisorPaths(folder), join(folder, 'lock')]
  const script = 'setsid flock "$0" sleep infinity >/dev/null 2>&1 & echo no such file; exit 1'
  const programs = [
    { name: 'failing', command: 'sh', args: ['-c', script, lock] },
    {
      name: 'late',
      command: 'sh',
      args: ['-c', 'grep NoNewPrivs /proc/$$/status'],
      needsApi: true,
    },
  ]
  mkdirSync(paths.logs)
  writeFileSync(paths.programs, JSON.stringify(programs))
  const line = [process.execPath, '--conditions=@mycelium/source', PROGRAM, folder, `${leaseMs}`]
  const supervisor = spawn('unshare', ['--mount', ...line], { stdio: 'inherit' })
  const exited = once(supervisor, 'exit')
  onTestFinished(async () => void (supervisor.kill('SIGKILL'), await exited))
  const link = await eventually(async () => (await SupervisorLink.find(folder)) ?? expect.fail())
  const isPodAlive = (): boolean => spawnSync('flock', ['--nonblock', lock, 'true']).status !== 0
  await eventually(() => expect(isPodAlive()).toBe(true))
  return { folder, supervisor, exited, link, isPodAlive }
}

describe.skipIf(NOT_TRIED)(`the supervisor${NOT_TRIED}`, () => {
  it('starts and restarts programs in order, with full privileges, until stopped', async () => {
    const { folder, link, exited, isPodAlive } = await startSupervisor()
    const isOld = (version: string) => SupervisorLink.isOld(folder, version)
    expect(await isOld('1.0.0')).toBe(true)
    writeFileSync(supervisorPaths(folder).release, '1.0.0')
    expect([await isOld('1.0.0'), await isOld('2.0.0')]).toEqual([false, true])
    const hears = (isApiReady: boolean, ...states: object[]) =>
      eventually(() => {
        link.order({ isApiReady })
        expect(link.programs).toMatchObject(states)
      })
    await hears(false, { lastWords: 'no such file', ends: 2 }, { isRunning: false, ends: 0 })
    await hears(true, {}, { lastWords: 'NoNewPrivs:\t0' })
    link.order({ isEnd: true })
    expect(await exited).toEqual([0, null])
    expect(await isOld('2.0.0')).toBe(false)
    await eventually(() => expect(isPodAlive()).toBe(false))
  })

  it.for([
    ['its death', 'SIGKILL', 119_000],
    ['the deadline, while it stands still', 'SIGSTOP', 4_000],
  ] as const)('no pod outlives %s', async ([, sent, leaseMs]) => {
    const { supervisor, isPodAlive } = await startSupervisor(leaseMs)
    supervisor.kill(sent)
    await eventually(() => expect(isPodAlive()).toBe(false))
  })
})

it('a log keeps two files of bounded size', () => {
  const folder = makeFolder()
  new ProgramLog(folder, 'a').write(Buffer.alloc(LOG_BYTES_MAX, 'x'))
  new ProgramLog(folder, 'a').write(Buffer.from('y'))
  expect(statSync(join(folder, 'a.log.1')).size).toBe(LOG_BYTES_MAX)
  expect(readFileSync(join(folder, 'a.log'), 'utf8')).toBe('y')
})
