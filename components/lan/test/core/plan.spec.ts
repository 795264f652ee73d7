import { expect, it } from 'vitest'
import {
  type AddressRange,
  dhcpNameOf,
  formatRange,
  type LanPlan,
  parseRange,
  type Pool,
  poolsOf,
  PUBLICATIONS_MAX,
  restored,
  slotOf,
  without,
  withPublication,
} from '../../src/core/plan.ts'
import { parsePorts, type Ports } from '../../src/core/ports.ts'
import { withRange } from '../../src/core/range-change.ts'

const EMPTY: LanPlan = { range: parseRange('10.0.0.1-3') as AddressRange, publications: [] }

/** Builds a plan from lines of `VM PORTS...`. VMs whose names begin with s share an address. */
function planOf(lines: readonly string[], plan = EMPTY, taken = ''): LanPlan {
  return lines.reduce((before, line) => {
    const [vm = '', ...texts] = line.split(' ')
    const wish = {
      vm,
      id: vm,
      isShared: vm.startsWith('s'),
      ports: texts.map(parsePorts) as Ports[],
    }
    const after = withPublication(before, wish, new Map([[taken, 'a stranger']]))
    if ('problem' in after) throw new Error(after.problem)
    return after
  }, plan)
}

function endsOf({ publications }: LanPlan): string {
  return publications.map(({ vm, address = '-' }) => `${vm}${address.at(-1)}`).join(' ')
}

it.each([
  ['10.0.0.8', '10.0.0.8'],
  ['10.0.0.8-12', '10.0.0.8-10.0.0.12'],
  ['10.0.0.8/29', '10.0.0.8-10.0.0.15'],
  ['10.0.0.8-10.0.1.7', '10.0.0.8-10.0.1.7'],
])('%s is a range', (text, meant) => {
  expect(formatRange(parseRange(text) as AddressRange)).toBe(meant)
})

it.each(['', '10.0.0.8-7', '10.0.0.9/29', '10.0.0.8-256', '127.0.0.1', '10.0.0.8-10.0.1.8'])(
  '%j is not a range',
  (text) => {
    expect(parseRange(text)).toHaveProperty('problem')
  },
)

it.each([
  [['a 80', 'b 80', 'a 81'], 'b2 a1'],
  [['a 10.0.0.3:80:80', 'a 1-1024'], 'a3'],
  [['sa 80', 'b 80', 'sb 80/udp'], 'sa1 b2 sb1'],
  [['a 127.0.0.1:80:80', 'b 80'], 'a- b1'],
])('%j get the addresses %s', (lines, ends) => {
  expect(endsOf(planOf(lines))).toBe(ends)
})

it.each([
  [['a 1', 'b 1', 'c 1', 'd 1'], /no address of .* is free/],
  [['sa 70-90', 'sb 80'], /sa has 10.0.0.1:80\/tcp/],
  [['a 127.0.0.1:1:1', 'b 127.0.0.1:1:2'], /a has 127.0.0.1:1/],
  [['a 80 80:81'], /named twice/],
  [['a 1', 'b 10.0.0.1:2:2'], /a has 10.0.0.1/],
  [['a 10.0.0.4:1:1'], /not in the range/],
  [['a 10.0.0.1:1:1 10.0.0.2:2:2'], /one address/],
  [['sa 1', 'sb 10.0.0.2:2:2'], /shared address is/],
  [['a 1-1025'], /at most 1024/],
])('%j are refused', (lines, why) => {
  expect(() => planOf(lines)).toThrow(why)
})

it('publishes at most as many VMs as a gateway can serve', () => {
  const full = planOf(Array.from({ length: PUBLICATIONS_MAX }, (_, at) => `s${at} ${at + 1}`))
  expect(() => planOf(['s 999'], full)).toThrow(/at most 256/)
})

it('VMs that share an address move together when another device has it', () => {
  expect(endsOf(planOf(['sb 2'], planOf(['sa 1']), '10.0.0.1'))).toBe('sa2 sb2')
})

it('a range cannot be removed while a VM has an address in it', () => {
  expect(withRange(planOf(['a 1']), undefined)).toMatchObject({ isTaken: true })
})

it("a VM's publication is restored, unless another VM has its address now", () => {
  const plan = planOf(['a 10.0.0.2:1:1 127.0.0.1:1:1'])
  expect(restored(without(plan, 'a'), plan.publications[0])).toEqual(plan)
  expect(endsOf(restored(planOf(['b 10.0.0.2:2:2']), plan.publications[0]))).toBe('b2')
})

const changed = (plan: LanPlan, pool: Pool): LanPlan => withRange(plan, pool) as LanPlan
const slotsOf = ({ publications }: LanPlan): unknown[] => publications.map(slotOf)
const DHCP = changed(EMPTY, 'dhcp')

it('gives each VM a DHCP slot of its own, or the shared one', () => {
  const plan = planOf(['a 80', 'b 80', 's1 80', 's2 81', 'c 127.0.0.1:80:80'], DHCP)
  expect(poolsOf(plan)).toEqual(['dhcp'])
  expect(slotsOf(plan)).toEqual(['dhcp/a', 'dhcp/b', 'dhcp/_shared', 'dhcp/_shared', undefined])
  expect(['dhcp/a', 'dhcp/_shared', '10.0.0.1'].map(dhcpNameOf)).toEqual([
    'a',
    'mycelium-shared',
    undefined,
  ])
  expect(() => planOf(['s3 80'], plan)).toThrow('s1 has')
  expect(() => planOf(['d 10.0.0.1:80:80'], plan)).toThrow('the DHCP server chooses addresses')
  expect(restored(without(plan, 'b'), plan.publications[1]).publications).toContainEqual(
    plan.publications[1],
  )
})

it('changes no address when the setting changes between a range and DHCP', () => {
  const mixed = planOf(['a 81', 'b 80'], changed(planOf(['a 80']), 'dhcp'))
  expect(slotsOf(mixed)).toEqual(['10.0.0.1', 'dhcp/b'])
  expect(poolsOf(mixed)).toEqual(['dhcp', EMPTY.range])
  const back = planOf(['b 81', 'c 80'], changed(mixed, EMPTY.range!))
  expect(slotsOf(back)).toEqual(['10.0.0.1', 'dhcp/b', '10.0.0.2'])
  expect(poolsOf(back)).toEqual([EMPTY.range, 'dhcp'])
  expect(withRange(planOf(['a 80'], DHCP), undefined)).toMatchObject({
    problem: 'a has an address from DHCP. To do: mycelium lan unpublish a',
  })
})

it('moves a VM whose address cannot be used to the pool of the present setting', () => {
  const toRange = changed(planOf(['s1 80', 's2 81'], DHCP), EMPTY.range!)
  expect(slotsOf(planOf(['s1 80'], toRange, 'dhcp/_shared'))).toEqual(['10.0.0.1', '10.0.0.1'])
  const toDhcp = changed(planOf(['a 80']), 'dhcp')
  expect(slotsOf(planOf(['a 80'], toDhcp, '10.0.0.1'))).toEqual(['dhcp/a'])
})

it('a VM with outgoing routes gets an address of its own, even without ports', () => {
  const outgoing = [{ address: '10.0.0.9', port: 2_049 }]
  const wish = { vm: 'film', id: 'film', isShared: false, ports: [], outgoing }
  expect(withPublication(EMPTY, wish)).toMatchObject({
    publications: [{ address: '10.0.0.1', outgoing }],
  })
  expect(withPublication(EMPTY, { ...wish, isShared: true })).toEqual({
    problem: 'film uses shares, so it needs its own address: leave out --shared',
  })
})

it("moves all VMs to the gateways' own addresses, and back into a range", () => {
  const before = planOf(['a 80', 's1 81', 's2 82', 'b 127.0.0.1:80:80'])
  const own = withRange(before, 'own') as LanPlan
  expect(poolsOf(own)).toEqual(['own'])
  expect(endsOf(own)).toBe('a- s1- s2- b-')
  expect(endsOf(withRange(own, EMPTY.range) as LanPlan)).toBe(endsOf(before))
  expect(poolsOf(withRange(own, 'dhcp') as LanPlan)).toEqual(['dhcp'])
  expect(withRange(own, undefined)).toMatchObject({ isTaken: true })
})

it("refuses what the gateways' own addresses cannot give", () => {
  const own = withRange(planOf(['a 80']), 'own') as LanPlan
  expect(() => planOf(['b 80'], own)).toThrow('a has 0.0.0.0:80/tcp: take another port')
  expect(() => planOf(['b 10.0.0.2:81:80'], own)).toThrow('leave out 10.0.0.2')
  expect(withRange(planOf(['a 80', 'b 80']), 'own')).toMatchObject({ isTaken: true })
  const outgoing = [{ address: '10.0.0.9', port: 445 }]
  const wish = { vm: 'b', id: 'b', isShared: false, ports: [], outgoing }
  const refusal = { problem: expect.stringContaining('b uses shares') as string }
  expect(withPublication(own, wish)).toEqual(refusal)
  expect(withRange(withPublication(EMPTY, wish) as LanPlan, 'own')).toEqual(refusal)
})
