import { expect, it } from 'vitest'
import { describeSystemAge, updateAdvice } from '../../../src/component/images/system-age.ts'

const daysAgo = (days: number): number => Date.now() - days * 86_400_000
const deps = { images: { importedAt: () => daysAgo(400) } }
const image = { name: 'compose', digest: 'a'.repeat(64) }
const released = { name: 'photos', image, belongsTo: 'project photos 1', isStopped: false }
const aged = (days: number) => ({ ...released, image: { ...image, checkedAt: daysAgo(days) } })

it('advises an update of a running project from 30 days on', () => {
  expect(describeSystemAge(deps, aged(29))).toEqual({ systemAgeDays: 29 })
  expect(describeSystemAge(deps, aged(30)).updateDue).toMatch(
    /of photos are 30 days old. To do: mycelium update photos --only system/,
  )
  expect(updateAdvice(deps, aged(30))).toMatchObject([
    { subject: 'photos', kind: { severity: 'advice' } },
  ])
  expect(updateAdvice(deps, { ...aged(30), isStopped: true })).toEqual([])
})

it("takes the age of an earlier release's system from this node's copy, if it has one", () => {
  expect(describeSystemAge(deps, released).systemAgeDays).toBe(400)
  expect(describeSystemAge({ images: { importedAt: () => undefined } }, released)).toEqual({})
})

it('says nothing about other VMs', () => {
  expect(describeSystemAge(deps, { ...released, image: { ...image, name: 'redis' } })).toEqual({})
})
