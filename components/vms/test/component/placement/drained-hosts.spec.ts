import type { DrainState } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import {
  drainedLast,
  mayBeOff,
  standbysWanted,
} from '../../../src/component/placement/drained-hosts.ts'
import { someVm } from '../../some-vm.ts'

const a = 'a' as NodeId
const drains = (state: DrainState | undefined) => ({
  drainOf: (node: NodeId) => (node === a ? state : undefined),
})

it.each([
  [undefined, 'abc', false, 1, false],
  ['maintenance', 'ab', false, 2, true],
  ['maintenance', 'ab', true, 1, true],
  ['shutdown', 'ab', false, 2, true],
  ['shutdown', 'ab', true, 1, false],
  ['for-good', 'ab', true, 2, true],
  ['resuming', 'bca', false, 2, true],
  ['resuming', 'ab', false, 1, true],
] as const)('%s, hosts %s, stopped: %s', (state, hosts, isStopped, standbys, isKept) => {
  const vm = someVm({ hosts: [...hosts] as NodeId[], isStopped })
  expect(standbysWanted(vm, drains(state))).toBe(standbys)
  expect(mayBeOff(a, vm, drains(state))).toBe(isKept)
})

it('a drained host boots a VM only if it has the scratch disk', () => {
  expect(drainedLast(someVm({ isStopped: true }), drains('maintenance'))).toEqual(['b', 'a'])
  const scratch = someVm({ isStopped: true, survive: 'restart' })
  expect(drainedLast(scratch, drains('maintenance'))).toEqual(['a', 'b'])
})
