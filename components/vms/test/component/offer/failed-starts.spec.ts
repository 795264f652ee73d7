import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { abilitiesIn, detailsOf } from '../../../src/component/offer/abilities.ts'
import { refusalIn, FailedStarts } from '../../../src/component/offer/failed-starts.ts'
import { someVm } from '../../some-vm.ts'

const ABILITIES = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] } as const
const WHY = "its QEMU cannot load the guest: Unknown savevm section or instance 'rng' 0"
const vm = someVm()
const anew = { ...vm, bootEpoch: '12' }

function make() {
  const clock = createVirtualClock()
  const refusals = new FailedStarts(clock)
  const told = () => ({ ...detailsOf(ABILITIES), ...refusals.details })
  return { clock, refusals, told }
}

it('other nodes learn why a guest was refused, for that guest only', () => {
  const { refusals, told } = make()
  expect(refusalIn(told(), vm)).toBeUndefined()
  refusals.add(vm, WHY)
  expect([refusals.has(vm), refusalIn(told(), vm)]).toEqual([true, WHY])
  expect([refusals.has(anew), refusalIn(told(), anew)]).toEqual([false, undefined])
  expect(abilitiesIn(told())).toEqual(ABILITIES)
  expect(refusalIn(undefined, vm)).toBeUndefined()
})

it('other nodes learn the remedy apart from the reason', () => {
  const { refusals, told } = make()
  refusals.add(vm, 'no room. To do: make some', 'make some')
  expect(refusalIn(told(), vm)).toBe('no room. To do: make some')
  expect(refusalIn(told(), vm, 'refused-remedy')).toBe('make some')
})

it('a refused guest is retried after an hour, or when the list is cleared', async () => {
  const { clock, refusals, told } = make()
  refusals.add(vm, WHY)
  refusals.clear()
  expect(refusals.has(vm)).toBe(false)
  refusals.add(vm, WHY)
  await clock.advance(3_600_000)
  expect([refusals.has(vm), refusalIn(told(), vm)]).toEqual([false, undefined])
})

it('the length of reasons and the number of guests are bounded', () => {
  const { refusals, told } = make()
  for (let at = 0; at < 100; at++) refusals.add({ ...vm, id: `${at}` }, 'x'.repeat(10_000))
  expect(
    Math.max(
      ...Object.values(told())
        .flat()
        .map(({ length }) => length),
    ),
  ).toBe(512)
  expect(JSON.stringify(told()).length).toBeLessThan(16_384)
  expect([refusals.has({ ...vm, id: '0' }), refusals.has({ ...vm, id: '99' })]).toEqual([
    false,
    true,
  ])
})
