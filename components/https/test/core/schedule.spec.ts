import { expect, it } from 'vitest'
import { isCheckDue, type SiteState } from '../../src/core/schedule.ts'
import { troubleOf } from '../../src/core/trouble.ts'

const [MINUTE, DAY] = [60_000, 86_400_000]

function siteAt(at: number, failures = 0): SiteState {
  const problem = failures > 0 ? 'no token' : undefined
  const certificates = [{ names: ['a.test'], validFrom: 0, validUntil: 90 * DAY, problem }]
  return { revision: 1, checked: { revision: 1, at, failures, certificates } }
}

it('a check is due after a change, after an hour, and at two thirds of the lifetime', () => {
  expect(isCheckDue({ revision: 1 }, 0)).toBe(true)
  expect(isCheckDue({ ...siteAt(0), revision: 2 }, 0)).toBe(true)
  expect([59, 60, -60].map((at) => isCheckDue(siteAt(0), at * MINUTE))).toEqual([false, true, true])
  const late = siteAt(60 * DAY - MINUTE)
  expect([-1, 0].map((ms) => isCheckDue(late, 60 * DAY + ms))).toEqual([false, true])
  // A stopped project keeps its old certificate.
  expect(isCheckDue(siteAt(70 * DAY), 70 * DAY + MINUTE)).toBe(false)
})

it('a failing order is tried four times in its first hour, and then hourly', () => {
  const tries = [0]
  for (let minute = 0; minute < 180; minute++)
    if (isCheckDue(siteAt(tries.at(-1)! * MINUTE, tries.length), minute * MINUTE))
      tries.push(minute)
  expect(tries).toEqual([0, 1, 6, 36, 96, 156])
})

it('a renewal that fails is reported 30 days before the end', () => {
  const troubleOn = (day: number) => troubleOf(siteAt(day * DAY, 1), day * DAY)
  expect([59, 60, 89, 90].map(troubleOn)).toEqual([
    [],
    ...[
      'expires in 30 days, and was not renewed',
      'expires within two days, and was not renewed',
      'has expired',
    ].map((expiry) => [{ name: 'a.test', expiry, problem: 'no token' }]),
  ])
  expect(troubleOf(siteAt(DAY), 61 * DAY)[0]?.problem).toContain('no full node checks it')
})

it("a site is checked at once after the network's CA has changed", () => {
  const { revision, checked } = siteAt(0)
  const site = { revision, checked: checked && { ...checked, authority: 'old' } }
  const due = ['old', 'new', undefined].map((authority) => isCheckDue(site, MINUTE, authority))
  expect(due).toEqual([false, true, false])
})
