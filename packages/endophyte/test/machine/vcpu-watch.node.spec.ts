/** Tests the watch that reports when a vCPU thread goes to sleep. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setImmediate as turn } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { VcpuWatch } from '../../src/machine/vcpu-watch.ts'

/** The number of event loop turns to run, which outlasts all of a watch's short sleeps. */
const TURNS = 50

/**
 * Starts a process that spins until SIGUSR1 and then sleeps. Its name contains `) S`, to confuse a
 * naive parser of /proc/PID/stat.
 */
async function startWorker() {
  const program = `echo 'a) S (b' >/proc/$$/comm; trap 'read line' USR1; echo; while :; do :; done`
  const child = spawn('sh', ['-c', program])
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  return { child, pid: child.pid ?? 0 }
}

async function turns(): Promise<void> {
  for (let count = 0; count < TURNS; count++) await turn()
}

it('calls back only once the thread sleeps, and skips cancelled callbacks', async () => {
  const { child, pid } = await startWorker()
  using watch = new VcpuWatch(pid, [pid])
  const [early, late, idle] = [vi.fn(), vi.fn(), Promise.withResolvers<void>()]
  const told = vi.fn(idle.resolve)
  watch.whenIdle(early)()
  const cancel = watch.whenIdle(late)
  watch.whenIdle(told)
  await turns()
  cancel()
  expect(told).not.toHaveBeenCalled()
  child.kill('SIGUSR1')
  await idle.promise
  await turns()
  expect([early, late, told].map(({ mock }) => mock.calls.length)).toEqual([0, 0, 1])
})

it('a guest whose threads have exited or never existed is not idle', async () => {
  const { child, pid } = await startWorker()
  using gone = new VcpuWatch(pid, [pid])
  using never = new VcpuWatch(pid, [pid, process.pid])
  child.kill('SIGKILL')
  await once(child, 'exit')
  const told = vi.fn()
  const cancels = [gone, never].map((watch) => watch.whenIdle(told))
  await turns()
  for (const cancel of cancels) cancel()
  expect(told).not.toHaveBeenCalled()
})
