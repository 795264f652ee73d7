import { createBootingHost } from '@mycelium/endophyte'
import { askForDisk } from '../volume/ask-for-disk.ts'
import type { GuestRole } from './guest-role.ts'

/** Runs a guest on its volume, or waits as a standby to boot it from there. */
export const hostWithDisk: GuestRole = async (
  deps,
  { vm, setup, near, reporter, leaseRelease, adopt },
) => {
  const { id, self, isFirst, ttlMs, bootEpoch } = setup
  const hasStandby = (): boolean => leaseRelease.heirs.length > 0
  const asking = { clock: deps.clock, near, hasStandby }
  await using host = createBootingHost(
    { ...deps, attachDisk: (request) => askForDisk(asking, { vm, id, ttlMs }, request) },
    {
      vm,
      self,
      isFirst,
      ttlMs,
      after: BigInt(bootEpoch),
      shutdownMs: setup.firmware ? (setup.shutdownSeconds ?? 0) * 1_000 : 0,
      prefersRunner: setup.scratch !== undefined,
    },
  )
  adopt({ host, hasStandby })
  reporter.listen(host)
  host.addEventListener('lease', ({ detail: { at: grantedAt } }) => {
    host.addEventListener('machine', () =>
      reporter.booted({ grantedAt, runningAt: deps.clock.now() }),
    )
  })
  leaseRelease.follow((heirs) => {
    host.setHeirs(heirs)
    host.setStandbys(leaseRelease.heirs)
  })
  reporter.has('backup')
  return await host.run()
}
