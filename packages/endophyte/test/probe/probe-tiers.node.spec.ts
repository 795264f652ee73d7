import { prepareGuestImage } from '@mycelium/images'
import { expect, test } from 'vitest'
import { probeTiers } from '../../src/probe/probe-tiers.ts'
import { probeQemu } from '../../src/qemu/probe.ts'

const TIERS = ['async', 'sync', 'log', 'hash', 'shadow']

test('lists the tracking tiers that work with QEMU, and a reason for each other one', async () => {
  const { works, rejected } = await probeTiers({
    guests: { qemu: await probeQemu(), guest: await prepareGuestImage() },
  })
  // These tiers need no kernel support.
  expect(works.slice(-3)).toEqual(['log', 'hash', 'shadow'])
  expect([...works, ...rejected.map(({ tier }) => tier)].toSorted()).toEqual(TIERS.toSorted())
  for (const { reason } of rejected) expect(reason).toMatch(/^(?!.*process \d).+/)
})

test('rejects tier log for a QEMU version whose dirty log is unverified', async () => {
  const qemu = { ...(await probeQemu()), version: { major: 99, minor: 0, micro: 0 } }
  const { rejected } = await probeTiers({ guests: { qemu, guest: await prepareGuestImage() } })
  expect(rejected).toContainEqual({ tier: 'log', reason: expect.stringContaining('up to version') })
})

test('probes the memory of this process if there is no QEMU', async () => {
  const { works, rejected } = await probeTiers()
  expect(works.slice(-2)).toEqual(['hash', 'shadow'])
  expect(works).toHaveLength(TIERS.length - rejected.length)
})

test('an abort rejects with its reason', async () => {
  const reason = new Error('enough')
  await expect(probeTiers({ signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
})
