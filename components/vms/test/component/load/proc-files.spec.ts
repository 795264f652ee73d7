import { expect, it } from 'vitest'
import { cpuTicksIn } from '../../../src/component/load/proc-files.ts'

const stat = `cpu  9 9 9 9 9 9 9 9 9 9
cpu0 1 1 1 10 5 1 1 1 7 7
cpu1 100 0 0 0 0 0 0 0 0 0
cpu2 0 0 0 1000 0 0 0 0 0 0
intr 5 5
`

it.each([
  ['0', { allTicks: 21, busyTicks: 6 }],
  ['0,2-3', { allTicks: 1_021, busyTicks: 6 }],
  ['8-9', { allTicks: 1_121, busyTicks: 106 }],
])('counts the ticks for the allowed CPUs %s', (list, ticks) => {
  expect(cpuTicksIn({ stat, status: `Name:\tnode\nCpus_allowed_list:\t${list}\n` })).toEqual(ticks)
})
