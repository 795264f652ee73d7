/** Tests how the daemon tunes V8's optimizing compiler and garbage collector. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const PROGRAM = fileURLToPath(new URL('programs/hot-function.ts', import.meta.url))

it('V8 optimises nothing at first, then optimises hot code once the process is busy', () => {
  const args = ['--allow-natives-syntax', '--no-concurrent-recompilation', PROGRAM]
  // Coverage changes what is optimised.
  const options = { encoding: 'utf8', env: { NODE_V8_COVERAGE: '' }, timeout: 60_000 } as const
  expect(spawnSync(process.execPath, args, options)).toMatchObject({
    stdout: 'at first: false\nbusy: true\n',
    stderr: '',
  })
}, 70_000)

it('an idle process frees old garbage, but only once there is enough of it', () => {
  const program = fileURLToPath(new URL('programs/idle-garbage.ts', import.meta.url))
  const options = { encoding: 'utf8', timeout: 60_000 } as const
  expect(spawnSync(process.execPath, ['--no-warnings', program], options)).toMatchObject({
    stdout: 'after the start: true\nwithout garbage: false\nafter a burst: true\n',
    stderr: '',
  })
}, 70_000)

it('the young generation grows only under load, and dead buffers do not pile up', () => {
  const program = fileURLToPath(new URL('programs/garbage.ts', import.meta.url))
  const options = { encoding: 'utf8', timeout: 60_000 } as const
  const { stdout, stderr } = spawnSync(process.execPath, ['--no-warnings', program], options)
  expect(stderr).toBe('')
  const { idleMib, loadedMib, buffersMib } = JSON.parse(stdout) as Record<string, number>
  expect(idleMib).toBeLessThan(16)
  expect(loadedMib).toBeGreaterThan(idleMib!)
  expect(loadedMib).toBeLessThanOrEqual(32)
  expect(buffersMib).toBeLessThan(1_024)
}, 70_000)

it('the old generation may triple only under load, and only while it is small', () => {
  const program = fileURLToPath(new URL('programs/heap-limit.ts', import.meta.url))
  // With this limit, V8's own factor stays below 2.
  const args = ['--no-warnings', '--expose-gc', '--max-old-space-size=256', program]
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  expect(stderr).toBe('')
  const factors = [...stdout.matchAll(/\[HeapController\] factor ([\d.]+)/g)]
  expect(factors.map(([, factor]) => factor === '3.0')).toEqual([false, true, false, false])
}, 70_000)

it('a quiet process gives the memory of a past load back, at most every three minutes', () => {
  const program = fileURLToPath(new URL('programs/past-load.ts', import.meta.url))
  // V8's own collections of an idle heap depend on the real time.
  const flags = ['--no-warnings', '--expose-gc', '--no-memory-reducer']
  const args = [...flags, '--conditions=@mycelium/source', program]
  expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({
    stdout:
      'under load: false\nquiet: true\nsoon again: false\nlater, under light load: true\n' +
      'trims in six idle minutes: 2\n',
    stderr: '',
  })
}, 70_000)
