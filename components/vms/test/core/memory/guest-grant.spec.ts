import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { GuestGrant } from '../../../src/core/memory/guest-grant.ts'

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
  grant.sampled(544, 0, 1)
  expect(grant.isExceeded).toBe(false)
  grant.sampled(545, 0, 2)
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
    grant.sampled(180, now / 10, now)
    if (grant.isReadingDue(now)) {
      counts.readings += isCounted
      grant.read({ asked: 512, size: 512, guest: { total: 456, available: 330 } }, now)
    }
    if (answer(grant, 512, now)) counts.claims += isCounted
  }
  expect(counts).toEqual({ readings: 29, claims: 0 })
  for (const later of [0, 2_000]) grant.sampled(180, now / 10 + later, now + later)
  expect(answer(grant, 512, now)).toMatchObject({ neededMebibytes: 288, wantedMebibytes: 576 })
})

it('leaves the balloon of an idle guest alone while its share swings a little', () => {
  const grant = booted()
  const idle = { asked: 512, size: 512, guest: { total: 456, available: 330 } }
  for (const now of [200_000, 400_000]) grant.read(idle, now)
  const targets = [544, 480, 544, 480, 576, 608].map((share) => {
    grant.review()
    answer(grant, share, 400_000)
    return grant.target
  })
  expect(targets).toEqual([512, 480, 480, 480, 480, 608])
})

it('keeps its slack on a host that frees less than the balloon has', () => {
  const grant = booted()
  grant.review()
  answer(grant, 320, 1)
  grant.sampled(420, 0, 2)
  grant.read({ asked: 320, size: 320, guest: { total: 264, available: 150 } }, 3)
  grant.checkpointed(4)
  expect(grant.claim([], 5)).toMatchObject({ heldMebibytes: 420 })
  grant.sampled(421, 0, 6)
  expect(grant.isExceeded).toBe(false)
})
