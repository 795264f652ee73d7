import { createBootingHost } from '@mycelium/endophyte'
import { askForDisk } from '../volume/ask-for-disk.ts'
import type { GuestRole } from './guest-role.ts'

/** Runs a guest on its volume, or waits as a standby to boot it from there. */
export const hostWithDisk: GuestRole = async (deps, { vm, setup, near, teller, wills, adopt }) => {
  const { id, self, isFirst, ttlMs, bootEpoch } = setup
  const isSurvived = (): boolean => wills.heirs.length > 0
  const asking = { clock: deps.clock, near, isSurvived }
  await using host = createBootingHost(
    { ...deps, attachDisk: (request) => askForDisk(asking, { vm, id, ttlMs }, request) },
    {
      vm,
      self,
      isFirst,
      ttlMs,
      after: BigInt(bootEpoch),
      prefersRunner: setup.scratch !== undefined,
    },
  )
  adopt({ host, isSurvived })
  teller.listen(host)
  host.addEventListener('lease', ({ detail: { at: grantedAt } }) => {
    host.addEventListener('machine', () =>
      teller.booted({ grantedAt, runningAt: deps.clock.now() }),
    )
  })
  wills.follow((heirs) => {
    host.setHeirs(heirs)
    host.setStandbys(wills.heirs)
  })
  teller.has('backup')
  return await host.run()
}
