/** A standby takes over a real guest. This needs QEMU, but neither root nor a network device. */
import { missingQemu } from '@mycelium/test-support/system'
import { expect, it } from 'vitest'
import { makeGuestHosts, tickOf } from './guest-hosts.ts'
import { until } from './process-kit.ts'

/** The guest is emulated, and the machine may be busy. */
const BOOT_MS_MAX = 60_000

it('a standby resumes the guest with its memory when QEMU is killed', async ({ skip }) => {
  const missing = missingQemu()
  skip(missing !== undefined, missing)
  const [active, standby] = await makeGuestHosts({ ids: ['active', 'standby'] })
  if (!active || !standby) throw new Error('there are two hosts')
  await standby.host.startStandby()
  await active.host.startActive()
  await until(() => tickOf(active) !== undefined, 'the guest has booted', BOOT_MS_MAX)
  active.host.setPeers([standby.id])
  await until(() => active.told['in-sync']?.members.includes(standby.id) === true, 'it is in sync')
  const qemu = active.told.machine?.pid ?? expect.unreachable('the active host has no QEMU')

  process.kill(qemu, 'SIGKILL')

  await until(() => tickOf(standby) !== undefined, 'the guest runs on the standby', BOOT_MS_MAX)
  expect(standby.told.takeover?.mismatchPages).toBe(0)
  expect(tickOf(standby)?.errors).toBe(0)
})
