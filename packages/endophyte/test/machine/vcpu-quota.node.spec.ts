/** How the kernel enforces the CPU limits set on threads. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { sweepVcpuQuotas, VcpuQuota } from '../../src/machine/vcpu-quota.ts'
import { sampleProcess, until } from '../process-kit.ts'
import { groupOf, throttled } from './vcpu-group.ts'

/** Starts a single-threaded process in a busy loop. */
async function computing(): Promise<{ readonly pid: number; kill(): Promise<void> }> {
  const child = spawn('sh', ['-c', 'while :; do :; done'], { stdio: 'ignore' })
  const exited = once(child, 'exit')
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await exited
  }
  onTestFinished(kill)
  await once(child, 'spawn')
  return { pid: child.pid ?? 0, kill }
}

function openQuota(pid: number): VcpuQuota | undefined {
  try {
    return VcpuQuota.open(pid, [pid])
  } catch {
    return undefined
  }
}

it('throttles threads, lifts the limit, and leaves no cgroup behind', async ({ skip }) => {
  const { pid, kill } = await computing()
  const quota = openQuota(pid)
  if (quota === undefined) return skip('this process may not make control groups')
  const group = groupOf(pid)
  expect(quota.limit(0.9)).toBe(true)
  await until(() => throttled(group) > 0, 'a thread that waits')
  quota.lift()
  const lifted = throttled(group)
  const { cpuTicks } = sampleProcess(pid)
  await until(() => sampleProcess(pid).cpuTicks > cpuTicks + 5, 'a thread that runs')
  // The period in which the limit was lifted may still count as throttled.
  expect(throttled(group)).toBeLessThanOrEqual(lifted + 1)
  quota.restore()
  await until(() => throttled(group) > lifted + 1, 'a thread that waits again')
  await kill()
  quota.close()
  expect(existsSync(group)).toBe(false)
})

it('removes the cgroups of dead processes, and keeps those of live ones', async ({ skip }) => {
  const [dead, living] = [await computing(), await computing()]
  const quotas = [dead, living].map(({ pid }) => openQuota(pid))
  if (quotas.includes(undefined)) return skip('this process may not make control groups')
  await dead.kill()
  sweepVcpuQuotas()
  expect([dead, living].map(({ pid }) => existsSync(groupOf(pid)))).toEqual([false, true])
  await living.kill()
  for (const quota of quotas) quota?.close()
  expect(existsSync(groupOf(living.pid))).toBe(false)
})
