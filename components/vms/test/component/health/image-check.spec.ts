import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { ImageCheck } from '../../../src/component/health/image-check.ts'
import { CHECK_MS } from '../../../src/component/health/vm-health.ts'
import { someVm } from '../../some-vm.ts'

it.each([
  ['written', true],
  ['planned', false],
] as const)('a host of a stopped VM on a %s volume fetches its image: %s', async (stage, is) => {
  const fetched: unknown[] = []
  const clock = createVirtualClock()
  const deps = {
    clock,
    hasImage: () => Promise.resolve(false),
    fetchImage: (image: unknown) => Promise.resolve(fetched.push(image)),
  }
  const volume = { bytes: 4_096, isEncrypted: false, stage }
  const vm = someVm({ survive: 'disk', volume, isStopped: true })
  const check = new ImageCheck(deps, undefined)
  await check.check(vm)
  expect(fetched).toEqual([])
  await clock.advance(2 * CHECK_MS)
  await check.check(vm)
  expect([check.isLacking, fetched]).toEqual([is, is ? [vm.image] : []])
})
