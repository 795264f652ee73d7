/** Tests how the guard pauses a program whose lease is late, and when it kills it instead. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { afterEach, describe, test } from 'vitest'
import type { GuardedProcess } from '../../src/machine/guard.ts'
import { cleanUp, stack, start, TTL_MS, TTL_MS_MAX } from './guard-kit.ts'
import { clock, isDead, sampleProcess, until, untilTime } from '../process-kit.ts'

afterEach(cleanUp)

describe('a pause', () => {
  /** The guard stops the program as soon as it has a deadline of {@link TTL_MS}. */
  const pauseLeadMs = 2 * TTL_MS
  const KILLED = { code: null, signal: 'SIGKILL', reason: 'deadline' }
  const isStopped = (pid: number): boolean => sampleProcess(pid).state === 'T'

  async function pause(guarded: GuardedProcess): Promise<number> {
    const deadline = clock.now() + TTL_MS
    guarded.setDeadline(deadline)
    await until(() => guarded.isPaused, 'the program is paused')
    return deadline
  }

  async function stop(pid: number): Promise<void> {
    process.kill(pid, 'SIGSTOP')
    await until(() => isStopped(pid), `${pid} is stopped`)
  }

  test('outlasts the deadline, and ends only with one that is far enough away', async () => {
    const guarded = await start({ pauseLeadMs })
    const deadline = await pause(guarded)
    const paused = sampleProcess(guarded.pid)
    assert.equal(paused.state, 'T')
    // This is a renewal whose reply came so late that it has expired again.
    guarded.setDeadline(deadline + 1)
    await untilTime(deadline + 200)
    assert.deepEqual(sampleProcess(guarded.pid), paused)
    assert.equal(guarded.armedUntil, undefined)

    const renewed = clock.now() + pauseLeadMs + TTL_MS
    guarded.setDeadline(renewed)
    await until(() => sampleProcess(guarded.pid).cpuTicks > paused.cpuTicks, 'it runs again')
    assert.ok(Math.abs((guarded.armedUntil ?? 0) - renewed) < 1, 'the timer is armed again')
    await until(() => guarded.isPaused, 'it is paused again')
    guarded.kill()
    assert.equal((await guarded.exited).reason, 'signal')
  })

  test('also begins if something else has stopped the program before', async () => {
    const guarded = await start({ pauseLeadMs })
    guarded.setDeadline(clock.now() + pauseLeadMs + TTL_MS)
    await stop(guarded.pid)
    await until(() => guarded.isPaused, 'the program is paused')
  })

  test('ends with a kill if something else continues the program', async () => {
    const guarded = await start({ pauseLeadMs })
    await pause(guarded)
    process.kill(guarded.pid, 'SIGCONT')
    assert.deepEqual(await guarded.exited, KILLED)
  })

  test('ends with a kill if the program ran while the guard was stopped', async () => {
    const guarded = await start({ pauseLeadMs })
    await pause(guarded)
    await stop(guarded.guardPid)
    process.kill(guarded.pid, 'SIGCONT')
    await stop(guarded.pid)
    guarded.setDeadline(clock.now() + TTL_MS_MAX)
    guarded.guard.kill('SIGCONT')
    assert.deepEqual(await guarded.exited, KILLED)
  })

  test('lasts while the guard is stopped, and ends with a kill if the guard dies', async () => {
    const guarded = await start({ pauseLeadMs })
    const deadline = await pause(guarded)
    await stop(guarded.guardPid)
    guarded.setDeadline(clock.now() + TTL_MS_MAX)
    await untilTime(deadline + 100)
    assert.ok(isStopped(guarded.pid))
    guarded.guard.kill('SIGKILL')
    await guarded.exited
    assert.ok(isDead(guarded.pid))
    assert.ok(!guarded.isPaused)
  })

  test('is replaced by a kill if the guard is stopped before it', async () => {
    const guarded = await start({ pauseLeadMs: 10 })
    guarded.setDeadline(clock.now() + TTL_MS)
    await until(() => guarded.armedUntil !== undefined, 'the timer is armed')
    await stop(guarded.guardPid)
    assert.deepEqual(await guarded.exited, { ...KILLED, reason: 'unknown' })
    assert.ok(isDead(guarded.pid))
  })

  test('halts all threads and outlasts the deadline before the stop is reported', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'mycelium-guard-'))
    stack.push(() => rmSync(folder, { recursive: true }))
    const command = join(folder, 'unstoppable')
    const source = fileURLToPath(new URL('../programs/unstoppable.c', import.meta.url))
    execFileSync('gcc', [source, '-pthread', '-o', command])
    const guarded = await start({ command, pauseLeadMs, stdio: ['ignore', 'pipe', 'inherit'] })
    const [child] = await once(guarded.guard.stdout as Readable, 'data')
    const deadline = clock.now() + TTL_MS
    guarded.setDeadline(deadline)
    await untilTime(deadline)
    const { cpuTicks } = sampleProcess(guarded.pid)
    await untilTime(deadline + 200)
    assert.ok(!isDead(guarded.pid) && !guarded.isPaused)
    process.kill(Number(String(child)), 'SIGKILL')
    await until(() => guarded.isPaused, 'the stop is reported')
    // The main thread's return from vfork may be charged with one tick.
    assert.ok(sampleProcess(guarded.pid).cpuTicks <= cpuTicks + 1, 'no thread has run')
    guarded.setDeadline(clock.now() + TTL_MS_MAX)
    await until(() => sampleProcess(guarded.pid).cpuTicks > cpuTicks + 1, 'it runs again')
  })

  test('needs a lead that is not negative', async () => {
    await assert.rejects(start({ pauseLeadMs: -1 }), RangeError)
  })
})
