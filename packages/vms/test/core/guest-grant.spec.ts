import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { GuestGrant } from '../../src/core/guest-grant.ts'

const self = 'a' as NodeId

/** Answers the claim that is due, if any, and returns it. */
function answer(grant: GuestGrant, mebibytes: number, now: number): unknown {
  const claim = grant.claim([], now)
  const granted = { grantedMebibytes: mebibytes, shareMebibytes: mebibytes, burstMebibytes: 16 }
  if (claim) grant.answered(new Map([[self, granted]]), { inSync: [], reachable: [] }, now)
  return claim
}

function booted(): GuestGrant {
  const sizes = { ceilingMebibytes: 1_024, bootMebibytes: 512 }
  const grant = new GuestGrant({ self, epoch: '1', isBoot: true, ...sizes }, 0)
  answer(grant, 512, 0)
  return grant
}

it('pauses a guest that passes its grant, until it gets a larger one', () => {
  const grant = booted()
  grant.sampled(544, true, 1)
  expect(grant.isExceeded).toBe(false)
  grant.sampled(545, true, 2)
  expect(answer(grant, 512, 2)).toMatchObject({ neededMebibytes: 640 })
  expect(grant.isExceeded).toBe(true)
  grant.review()
  answer(grant, 672, 3)
  expect(grant.isExceeded).toBe(false)
})

it('reads an idle guest every 20 s and claims nothing, but asks ahead once it computes', () => {
  const grant = booted()
  const counts = { readings: 0, claims: 0 }
  let now = 0
  for (; now < 1_200_000; now += grant.sampleMs) {
    const isCounted = Number(now >= 600_000)
    grant.sampled(180, false, now)
    if (grant.isReadingDue(now)) {
      counts.readings += isCounted
      grant.read({ asked: 512, size: 512, guest: { total: 456, available: 330 } }, now)
    }
    if (answer(grant, 512, now)) counts.claims += isCounted
  }
  expect(counts).toEqual({ readings: 29, claims: 0 })
  for (const later of [0, 200]) grant.sampled(180, true, now + later)
  expect(answer(grant, 512, now)).toMatchObject({ neededMebibytes: 288, wantedMebibytes: 576 })
})
