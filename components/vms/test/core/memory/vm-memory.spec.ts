import type { NodeId } from '@mycelium/interface'
import { createPacer } from '@mycelium/ram'
import { expect, it } from 'vitest'
import {
  memoryNeeded,
  memoryTaken,
  type RunState,
  STAGING_MEBIBYTES_MAX,
} from '../../../src/core/memory/vm-memory.ts'

it('the memory needed is guest memory plus overhead and checkpoints in transit', () => {
  expect(memoryNeeded(256, 'active')).toBe(256 + 52 + 256)
  expect(memoryNeeded(256, 'backup')).toBe(2 * 256)
  expect(memoryNeeded(8_192, 'active')).toBe(8_192 + 1_639 + 1_024)
  expect(memoryNeeded(8_192, 'backup')).toBe(8_192 + 1_024)
})

it('a guest is paused when its backlog reaches the staging limit', () => {
  const pacer = createPacer()
  const stateAt = (bytes: number): string => pacer.step({ type: 'backlog', bytes }, 0).state
  const full = STAGING_MEBIBYTES_MAX * 2 ** 20
  expect([stateAt(full - 1), stateAt(full)]).toEqual(['normal', 'paused'])
})

it('a node reserves memory for the VMs that it hosts, and more for active ones', () => {
  const [a, b, c] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
  const vms = [
    { memoryMebibytes: 100, hosts: [a, b] },
    { memoryMebibytes: 1_000, hosts: [a, b], active: b },
  ]
  expect([a, b, c].map((node) => memoryTaken(node, vms))).toEqual([220 + 2_000, 200 + 2_200, 0])
})

it.each<[RunState, number]>([
  [{}, 0],
  [{ conversion: { startsAgain: false }, volume: { stage: 'written' } }, 0],
  [{ startsAgain: true }, 220],
  [{ conversion: { startsAgain: true } }, 220],
  [{ isFilling: true }, 220],
  [{ volume: { stage: 'planned' } }, 220],
])('a stopped VM with %j reserves %i MiB', (state, mebibytes) => {
  const vm = { memoryMebibytes: 100, hosts: ['a' as NodeId], isStopped: true, ...state }
  expect(memoryTaken('a' as NodeId, [vm])).toBe(mebibytes)
})

const COLD = { survive: 'disk', hardware: { deviceVersion: 2 } } as const

it.each([
  ['before its boot', {}, 512 + 144],
  ['that is idle', { neededMebibytes: 288 }, 288 + 144],
  ['that is emulated', { neededMebibytes: 288, accelerator: 'tcg' }, 288 + 144 + 128],
  ['below its floor', { neededMebibytes: 128 }, 256 + 144],
  ['whose size is named', { memoryFloorMebibytes: 1_024 }, 2_253],
  ['without a balloon', { hardware: {} }, 2_253],
  ['that is cold', { ...COLD, hasColdCeiling: true, neededMebibytes: 288 }, 288 + 144],
  ['that is cold and only planned', { survive: 'restart' }, 512 + 144],
  ['that is cold, from an earlier release', COLD, 1_024],
] as const)('reserves for a guessed guest %s', (_, fields, mebibytes) => {
  const hosts = ['a' as NodeId]
  const vm = { memoryMebibytes: 1_024, memoryFloorMebibytes: 256, hosts, ...fields }
  expect(memoryTaken('a' as NodeId, [vm])).toBe(mebibytes)
})
