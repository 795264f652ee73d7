import { expect, it } from 'vitest'
import { forecastVms } from '../../../src/core/moves/forecast-vms.ts'
import { planVmHosts } from '../../../src/core/placement/plan-vm-hosts.ts'
import { planVmMoves } from '../../../src/core/moves/plan-vm-moves.ts'
import { sitePolicyOf } from '../../../src/core/placement/vm-sites.ts'
import { ids, type NodeSketch, surveyed, type VmSketch } from './layout-kit.ts'

type Nodes = Record<string, NodeSketch>

const [HOME, OFFICE] = [{ site: 'home' }, { site: 'office' }]
const NODES: Nodes = { a: { site: 'cloud' }, b: HOME, c: OFFICE, d: HOME, e: OFFICE }
const SPREAD = { rules: { sites: 'spread' } } as const

/** Plans the hosts of a VM with one standby, of which those in `lost` are unreachable. */
function planned(more: Partial<VmSketch>, nodes: Nodes = {}, lost = ''): string {
  const vm = surveyed({ ...NODES, ...nodes }, [{ name: 'db', hosts: '', backups: 1, ...more }])[0]!
  const candidates = vm.candidates.filter(({ node }) => !lost.includes(node))
  return planVmHosts({ ...vm, candidates, lost: new Set(ids(lost)) }).join('')
}

it("only a guest that boots again follows the network's wish to survive a site", () => {
  const asked = { isLossSurvived: true }
  expect(sitePolicyOf({}, asked)).toBe('one')
  expect(sitePolicyOf({ survive: 'disk' }, asked)).toBe('spread')
  expect(sitePolicyOf({ survive: 'disk' }, { isLossSurvived: false })).toBe('one')
  expect(sitePolicyOf({ survive: 'disk', rules: { sites: 'one' } }, asked)).toBe('one')
  expect(sitePolicyOf({ tuning: { selection: 'spread' } }, asked)).toBe('spread')
})

it('a new guest goes to a site that has a machine for its standby', () => {
  expect(planned({})).toBe('bd')
  expect(planned({ rules: { prefer: ['c'] } })).toBe('ce')
})

it('a standby stays in its site while the machine there is down or full', () => {
  expect(planned({ hosts: 'bd' }, {}, 'd')).toBe('bd')
  expect(planned({ hosts: 'b' }, { d: { ...HOME, mebibytes: 0 } })).toBe('b')
  expect(planned({ hosts: 'b', rules: { prefer: ['c'] } })).toBe('bd')
})

it('a standby leaves on request, or if the site has too few machines', () => {
  expect(planned({ hosts: 'b', ...SPREAD })).toBe('ba')
  expect(planned({ hosts: 'b', backups: 2, ...SPREAD })).toBe('bac')
  expect(planned({ hosts: 'b', backups: 2 })).toBe('bda')
  expect(planned({ hosts: 'a' })).toBe('ab')
  expect(planned({ hosts: 'b' }, { d: { ...HOME, isDemoted: true } })).toBe('ba')
})

it('the hosts of a volume avoid sharing a trust domain', () => {
  const rented = { domain: 'rented' }
  const [vm] = surveyed({ a: rented, b: rented, c: {} }, [{ name: 'db', hosts: 'a', backups: 1 }])
  expect(planVmHosts({ ...vm!, lost: new Set() }).join('')).toBe('ac')
})

it.each<[Partial<VmSketch>, string]>([
  [{ hosts: 'bd' }, ''],
  [{ hosts: 'ab' }, ''],
  [
    { hosts: 'bc' },
    'A standby of the VM db moves from c to d, because that is in the site of its guest.',
  ],
  [
    { hosts: 'bd', survive: 'disk', ...SPREAD },
    'A standby of the VM db moves from d to a, because that is in another site. Then each disk ' +
      'write waits at least 120 ms longer, the round trip from the site home to cloud. The next ' +
      'rebalance moves its replica.',
  ],
])('rebalance with %j', (more, expected) => {
  const { moves } = planVmMoves(surveyed(NODES, [{ name: 'db', hosts: '', ...more }]))
  expect(moves.map(({ message }) => message).join()).toBe(expected)
})

it('a guest takes its standby along to the site that it prefers', () => {
  const vms = surveyed(NODES, [{ name: 'db', hosts: 'bd', rules: { prefer: ['c'] } }])
  expect(planVmMoves(vms).moves.map(({ from, to }) => from + to)).toEqual(['dc', 'bc', 'be'])
})

it('the forecast does not count on a standby in another site', () => {
  const vms = surveyed(NODES, [{ name: 'db', hosts: 'bd' }])
  const without = (gone: string) =>
    forecastVms(vms, { gone: new Set(ids(gone)), authorities: ids('bd') }).map((one) => one.message)
  expect(without('b')).toEqual([
    'the VM db has no standby: no other machine in its site can host it',
  ])
  expect(without('bd')).toEqual(['the VM db stops: it has no standby in sync elsewhere'])
})

it('a standby does not leave during a drain if its guest requires the label of the site', () => {
  const home = { ...HOME, labels: ['site-home'] }
  const drained = { b: home, d: { ...home, isDemoted: true } }
  expect(planned({ hosts: 'b' }, drained)).toBe('ba')
  expect(planned({ hosts: 'b', rules: { require: ['site-home'] } }, drained)).toBe('b')
})
