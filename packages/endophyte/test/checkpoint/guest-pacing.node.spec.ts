/** Throttles a real guest with a slow standby, judged by the kernel's vCPU data, not by clocks. */
import { existsSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { EndophyteEvents } from '../../src/index.ts'
import { makeGuestHosts, MEBIBYTE, tickOf } from '../guest-hosts.ts'
import { clock, until, untilTime } from '../process-kit.ts'
import { groupOf, throttled } from '../machine/vcpu-group.ts'

/** This allows for emulation on a busy machine. */
const BOOT_MS_MAX = 60_000
const WORKING_SET_MEBIBYTES = 32
/** The buffer is smaller than the working set, and any slow checkpoint throttles the guest. */
const PACING = {
  bufferBytes: (WORKING_SET_MEBIBYTES / 2) * MEBIBYTE,
  throttle: {
    threshold: 0,
    max: 0.9,
    curve: {
      type: 'custom',
      points: [
        [0, 1],
        [1, 1],
      ],
    },
  },
  emergencyPause: true,
} as const

/** Returns the guest's CPU time, in nanoseconds. */
function vcpuTime({ pid, vcpuThreads }: EndophyteEvents['machine']): number {
  const times = vcpuThreads.map((thread) =>
    Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1').split(' ')[0]),
  )
  return times.reduce((sum, time) => sum + time, 0)
}

/** Waits until the guest has used no CPU time for many ticks and quota periods. */
async function standsStill(machine: EndophyteEvents['machine']): Promise<void> {
  for (let before = -1, count = 0; before !== vcpuTime(machine); count++) {
    if (count > 100) throw new Error('the guest runs on')
    before = vcpuTime(machine)
    await untilTime(clock.now() + 100)
  }
}

it('a guest is throttled, pauses on a full buffer, resumes, and survives a failover', async ({
  skip,
}) => {
  let delay: (bytes: number) => Promise<void> | undefined = () => undefined
  const [active, standby] = await makeGuestHosts({
    ids: ['first', 'second'],
    load: { memoryMebibytes: WORKING_SET_MEBIBYTES, pagesPerTick: 100, tickMs: 5 },
    config: PACING,
    delay: (bytes) => delay(bytes),
  })
  if (active === undefined || standby === undefined) throw new Error('there are two hosts')
  await standby.host.startStandby()
  await active.host.startActive()
  await until(() => tickOf(active) !== undefined, 'it has booted', BOOT_MS_MAX)
  active.host.setPeers([standby.id])
  await until(() => active.told['in-sync']?.members.length === 1, 'it is protected')
  const { machine } = active.told
  if (machine === undefined) throw new Error('it has a machine')
  const group = groupOf(machine.pid)

  // Delay each message long enough for pacing to notice.
  delay = () => untilTime(clock.now() + 100)
  await until(() => (active.told.pacing?.intensity ?? 0) > 0, 'it is slowed down')
  skip(!existsSync(group), 'this process may not make control groups')
  await until(() => throttled(group) > 10, 'its vCPU waits')

  // Block replication entirely.
  const blocked = Promise.withResolvers<void>()
  delay = () => blocked.promise
  await until(() => active.host.stats()?.pacing.state === 'paused', 'its buffer is full')
  await standsStill(machine)
  const stoodAt = vcpuTime(machine)

  delay = () => undefined
  blocked.resolve()
  await until(() => active.host.stats()?.pacing.intensity === 0, 'nothing waits')
  await until(() => vcpuTime(machine) > stoodAt + 50e6, 'its vCPU runs')

  process.kill(machine.pid, 'SIGKILL')
  await until(() => standby.told.takeover !== undefined, 'it runs elsewhere')
  expect(standby.told.takeover?.mismatchPages).toBe(0)
  await until(() => tickOf(standby) !== undefined, 'it prints')
  expect(tickOf(standby)?.errors).toBe(0)
  expect(tickOf(standby)?.tick).toBeGreaterThan(1)
  await active.host.stop()
  expect(existsSync(group)).toBe(false)
})
