import { expect, it } from 'vitest'
import { cgroupsAbove, swapAdvice } from '../../../src/core/health/swap.ts'

const HEADING = 'Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n'
const facts = {
  swaps: `${HEADING}/swap.img                               file\t\t4194300\t\t0\t\t-2\n`,
  controllers: 'cpuset cpu io memory pids\n',
  limits: ['', 'max\n', 'max\n'],
}

it('lists the cgroups of version 2 that limit a process', () => {
  expect(cgroupsAbove('3:cpu:/other\n0::/system.slice/mycelium.service\n')).toEqual([
    '',
    '/system.slice',
    '/system.slice/mycelium.service',
  ])
  expect(cgroupsAbove('0::/\n')).toEqual([''])
})

it('has no advice without swap, or if any cgroup above the daemon forbids it', () => {
  for (const swaps of [HEADING, '']) expect(swapAdvice({ ...facts, swaps })).toBeUndefined()
  expect(swapAdvice({ ...facts, limits: ['', '0\n', 'max\n'] })).toBeUndefined()
})

it("recommends the unit, or the memory controller where the unit's limit has no effect", () => {
  expect(swapAdvice(facts)?.fix).toContain('up --systemd')
  const pi = { ...facts, controllers: 'cpuset cpu io pids\n', limits: ['', '', ''] }
  expect(swapAdvice(pi)?.fix).toContain('cgroup_enable=memory')
})
