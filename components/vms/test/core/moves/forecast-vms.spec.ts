import { expect, it } from 'vitest'
import { forecastVms } from '../../../src/core/moves/forecast-vms.ts'
import { ids, type NodeSketch, surveyed, type VmSketch } from '../placement/layout-kit.ts'

const THREE = { a: {}, b: {}, c: {} }

function without(gone: string, nodes: Record<string, NodeSketch>, ...vms: VmSketch[]): string[] {
  const failure = { gone: new Set(ids(gone)), authorities: ids('abc') }
  return forecastVms(surveyed(nodes, vms), failure).map((one) => `${one.severity}: ${one.message}`)
}

// A guest of 100 MiB needs 220 MiB on its active host, and 200 MiB on a standby.
it('replacements compete for the memory that is left', () => {
  const vms = [
    { name: 'one', hosts: 'ab' },
    { name: 'two', hosts: 'ba' },
  ]
  expect(without('a', { ...THREE, c: { mebibytes: 400 } }, ...vms)).toEqual([])
  expect(without('a', { ...THREE, c: { mebibytes: 399 } }, ...vms)).toEqual([
    'weakened: the VM two has no standby: 1 MiB of memory are missing',
  ])
  expect(without('a', { ...THREE, b: { mebibytes: 430 } }, ...vms)).toEqual([
    'weakened: the VM one overfills b: 10 MiB of memory are missing',
  ])
})

it.each<[Partial<VmSketch>, string]>([
  [{ hosts: 'a' }, 'stopped: the VM db stops: it has no standby in sync elsewhere'],
  [{ standbys: [] }, 'stopped: the VM db stops: it has no standby in sync elsewhere'],
  [{ hosts: 'abc' }, 'weakened: the VM db has 1 of 2 standbys: no other machine can host it'],
  [{ rules: { require: ['b'] } }, 'has no standby: no other machine meets its --require'],
  [{ rules: { require: ['b'] }, holdsOutput: true }, 'stopped: the VM db has no standby, and so'],
  [{ gateways: ids('a') }, 'stopped: the VM db has no gateway'],
  [{ hosts: 'a', isStopped: true, hasDisk: true }, 'the stopped VM db cannot start: no other'],
  [{ hosts: 'abc', isStopped: true, hasDisk: true }, 'the stopped VM db has 1 of 2 standbys'],
])('a VM with %j', (more, message) => {
  expect(without('a', THREE, { name: 'db', hosts: 'ab', ...more })).toEqual([
    expect.stringContaining(message),
  ])
})

it.each<Partial<VmSketch>>([
  { hosts: 'bc' },
  { gateways: ids('ac') },
  { gateways: ids('a'), opensGateways: true },
  { hosts: 'a', isStopped: true },
  { isStopped: true, hasDisk: true },
])('a VM with %j lacks nothing', (more) => {
  expect(without('a', THREE, { name: 'db', hosts: 'ab', ...more })).toEqual([])
})

it('machines that take no work, or that are unreachable, do not help', () => {
  const db = { name: 'db', hosts: 'ab' }
  expect(without('a', { ...THREE, c: { isDemoted: true } }, db)).toHaveLength(1)
  expect(without('a', { a: {}, b: {} }, { ...db, hosts: 'abc' }).join()).toContain('no standby')
})

it('a stopped VM leaves its memory to the survivors', () => {
  const nodes = { a: {}, b: { mebibytes: 220 }, c: { mebibytes: 200 } }
  const idle = { name: 'idle', hosts: 'bc', isStopped: true }
  expect(without('a', nodes, { name: 'db', hosts: 'ab' }, idle)).toEqual([])
})

it('a light node cannot replace the hosts of a VM', () => {
  expect(without('a', { ...THREE, l: {} }, { name: 'db', hosts: 'al' })).toEqual([
    'weakened: the VM db has no standby: l is no full node, and cannot add one',
  ])
})
