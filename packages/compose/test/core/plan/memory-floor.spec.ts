import { expect, it } from 'vitest'
import { floorAfterDeploy, floorAfterUpdate } from '../../../src/core/plan/memory-floor.ts'

const sized = (memoryMebibytes?: number, memoryFloorMebibytes?: number) => ({
  memoryMebibytes,
  memoryFloorMebibytes,
})
const GUESS = sized(1_024, 256)

it.each([
  ['a new guess', undefined, undefined, GUESS, 256],
  ['a new named size', undefined, 2_048, GUESS, 2_048],
  ['a guess that is named later', GUESS, 1_024, GUESS, 1_024],
  ['a named size that is not named again', sized(1_024, 1_024), undefined, GUESS, 1_024],
  ['a guess whose service gets a limit', GUESS, undefined, sized(1_152, 768), 768],
  ['a guess whose services all get limits', GUESS, undefined, sized(512), 1_024],
  ['a guess that its limits outgrow', GUESS, undefined, sized(4_096, 3_000), 1_024],
  ['a deploy without defaults', GUESS, undefined, sized(), 256],
  ['the guess of an earlier release', sized(1_408), undefined, sized(1_408, 256), 256],
  ['another size of an earlier release', sized(2_048), undefined, GUESS, undefined],
])('gives %s its floor', (_, vm, named, defaults, floor) => {
  expect(floorAfterDeploy(vm, { wishes: sized(named), defaults })).toBe(floor)
})

it('makes only the usual guess of an earlier release a ceiling at an update', () => {
  const vms = [sized(1_024), sized(2_048), sized(1_024, 1_024), GUESS]
  expect(vms.map(floorAfterUpdate)).toEqual([256, undefined, undefined, undefined])
})
