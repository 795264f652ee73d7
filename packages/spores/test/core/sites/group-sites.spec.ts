import { expect, it } from 'vitest'
import { groupSites, SAME_SITE_MS, type SitedMachine } from '../../../src/core/sites/group-sites.ts'

/**
 * @param labels - a machine for each letter, with its site after a colon
 * @param measured - such as `ab1`: a has measured 1 ms to b
 */
function machinesOf(labels: string, measured: string): SitedMachine[] {
  return labels.split(' ').map((text) => {
    const [node = '', label] = text.split(':')
    const own = measured.split(' ').filter((one) => one.startsWith(node))
    const roundTrips = new Map(own.map((one) => [one.charAt(1), Number(one.slice(2))]))
    return { node, name: node, label, roundTrips }
  })
}

it.each([
  ['one LAN', 'a b c', 'ab1 bc1', ''],
  ['nothing measured', 'a b c', '', ''],
  ['just below the limit', 'a b', `ab${SAME_SITE_MS - 1}`, ''],
  ['the limit', 'a b', `ab${SAME_SITE_MS}`, 'near-a near-b'],
  ['a busy machine, which others find near', 'a b', 'ab40 ba1', ''],
  ['a slow pair with a common neighbour', 'a b c', 'ab40 ac1 bc1', ''],
  ['three sites', 'a b c d', 'ab1 ac20 ad120 cd90', 'near-a near-a near-c near-d'],
  ['a pair that is not known to be apart', 'a b c', 'ab20 ac20', 'near-a near-b near-b'],
  ['a new machine', 'a b c', 'ab20', 'near-a near-b near-a'],
  ['labels on one LAN', 'a:x b:y', 'ab1', 'x y'],
  ['one label far apart', 'a:x b:x', 'ab120', ''],
  ['a label that neighbours take', 'a b:x c', 'ab1 ac20', 'x x near-c'],
  ['a machine between two labels', 'a:x b:y c', 'ca5 cb2', 'x y y'],
  ['a peer that is no member', 'a b', 'az50 ab1', ''],
])('groups %s, in any order', (_, labels, measured, expected) => {
  const machines = machinesOf(labels, measured)
  for (const all of [machines, machines.toReversed()])
    expect([...groupSites(all).byNode.values()].join(' ')).toBe(expected)
})

it('the distance of two sites is the shortest round trip between them', () => {
  const { distances } = groupSites(machinesOf('a:x b:x c:y d:z', 'ac30 cb25 ab1'))
  expect(distances).toEqual([{ sites: ['x', 'y'], roundTripMs: 25 }])
})
