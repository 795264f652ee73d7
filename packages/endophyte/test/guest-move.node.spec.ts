/** A real guest's memory stays intact across migrations. */
import { expect, it } from 'vitest'
import { makeGuestHosts, tickOf } from './guest-hosts.ts'
import { until } from './process-kit.ts'

/** This allows for emulation on a busy machine. */
const BOOT_MS_MAX = 60_000

it('a guest resumes on the source if the target fails, and migrates to another host', async () => {
  const [first, second, third] = await makeGuestHosts({ ids: ['first', 'second', 'third'] })
  if (!first || !second || !third) throw new Error('there are three hosts')
  await Promise.all([second.host.startBackup(), third.host.startBackup()])
  await first.host.startActive()
  await until(() => tickOf(first) !== undefined, 'it has booted', BOOT_MS_MAX)
  const protect = async ({ id }: typeof first): Promise<void> => {
    first.host.setPeers([id])
    await until(() => first.told['in-sync']?.members.join() === id, 'it is protected')
  }

  await protect(second)
  second.host.addEventListener('lease', () => {
    process.kill(second.told.machine?.pid ?? 0, 'SIGKILL')
  })
  const stoodAt = tickOf(first)?.tick ?? 0
  await expect(first.host.handOver(second.id)).rejects.toMatchObject({
    code: 'ERR_ENDOPHYTE_NOT_MOVED',
  })
  await until(() => (tickOf(first)?.tick ?? 0) > stoodAt + 5, 'it goes on')
  expect(tickOf(first)?.errors).toBe(0)

  await protect(third)
  await first.host.handOver(third.id)
  const leftAt = tickOf(first)?.tick ?? 0
  await until(() => (tickOf(third)?.tick ?? 0) > leftAt, 'it runs elsewhere')
  expect(tickOf(third)?.errors).toBe(0)
  expect(third.told.takeover?.mismatchPages).toBe(0)
  const { blackoutMs } = third.told.moved ?? {}
  expect(blackoutMs).toBeGreaterThan(0)
})
