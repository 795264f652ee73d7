import type { NodeId } from '@mycelium/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  type HostCandidate,
  planVmHosts,
  type VmHostsPlan,
} from '../../../src/core/placement/plan-vm-hosts.ts'
import { memoryNeeded } from '../../../src/core/memory/vm-memory.ts'

const GUEST = 256
const [ACTIVE, STANDBY] = [memoryNeeded(GUEST, 'active'), memoryNeeded(GUEST, 'backup')]
const NODES = [...'abcdefgh'] as NodeId[]

const someNodes = fc.subarray(NODES).chain((nodes) => fc.shuffledSubarray(nodes))
const candidate = fc.record(
  {
    node: fc.constantFrom(...NODES),
    vms: fc.nat(2),
    rivals: fc.nat(1),
    isGateway: fc.boolean(),
    rttMs: fc.nat(2),
    freeMebibytes: fc.constantFrom(STANDBY - 1, STANDBY, ACTIVE - 1, ACTIVE),
  },
  { requiredKeys: ['node', 'vms', 'rivals', 'isGateway'] },
)
const candidates = fc.uniqueArray(candidate, { selector: ({ node }) => node })

const plans: fc.Arbitrary<VmHostsPlan> = fc
  .record({
    hosts: someNodes,
    backups: fc.nat(4),
    memoryMebibytes: fc.constant(GUEST),
    active: fc.option(fc.constantFrom(...NODES), { nil: undefined }),
    lost: someNodes.map((nodes) => new Set(nodes)),
    candidates,
  })
  .map(({ active, ...plan }) => ({ ...plan, ...(active !== undefined && { active }) }))

function check(holds: (plan: VmHostsPlan, hosts: readonly NodeId[]) => void): Promise<void> {
  return fc.assert(
    fc.property(plans, (plan) => {
      holds(plan, planVmHosts(plan))
    }),
  )
}

/** Returns the candidates that may replace a host. */
function newcomers({ hosts, lost, active, candidates }: VmHostsPlan): VmHostsPlan['candidates'] {
  const others = candidates.filter(({ node }) => !hosts.includes(node) && !lost.has(node))
  const having = (needed: number): VmHostsPlan['candidates'] =>
    others.filter(({ freeMebibytes = Infinity }) => freeMebibytes >= needed)
  const isHeld = hosts.some((node) => !lost.has(node) || node === active)
  return isHeld || having(ACTIVE).length > 0 ? having(STANDBY) : []
}

it('picks the requested number of distinct hosts, if there are enough', async () => {
  await check((plan, hosts) => {
    const count = Math.min(plan.backups + 1, plan.hosts.length + newcomers(plan).length)
    expect(hosts).toHaveLength(count)
    expect(new Set(hosts).size).toBe(count)
  })
})

it('the active host is kept', async () => {
  await check((plan, hosts) => {
    const { active } = plan
    if (active !== undefined && plan.hosts.includes(active)) expect(hosts).toContain(active)
  })
})

it('a lost host is kept only if there is no replacement', async () => {
  await check((plan, hosts) => {
    const isLostKept = hosts.some((node) => plan.lost.has(node) && node !== plan.active)
    const left = newcomers(plan).filter(({ node }) => !hosts.includes(node))
    if (isLostKept) expect(left).toEqual([])
  })
})

it('a reachable host is never replaced by a new one', async () => {
  await check((plan, hosts) => {
    const isAnyNew = hosts.some((node) => !plan.hosts.includes(node) && node !== plan.active)
    const gone = plan.hosts.filter((node) => !plan.lost.has(node) && !hosts.includes(node))
    if (isAnyNew) expect(gone).toEqual([])
  })
})

/**
 * Asserts that no candidate `better` than an added host was passed over, unless the added host is
 * the only one that can run the VM.
 */
function checkAddedAfter(
  better: (one: HostCandidate, added: HostCandidate) => boolean,
): Promise<void> {
  return check((plan, hosts) => {
    const { active } = plan
    const mayBeAlone = ({ node, freeMebibytes = Infinity }: HostCandidate): boolean =>
      node === hosts[0] && freeMebibytes >= ACTIVE
    const added = newcomers(plan).filter(({ node }) => hosts.includes(node) && node !== active)
    const left = newcomers(plan).filter(({ node }) => !hosts.includes(node))
    for (const one of added) {
      const others = left.filter((other) => better(other, one))
      const able = others.filter(({ freeMebibytes = Infinity }) => freeMebibytes >= ACTIVE)
      expect(mayBeAlone(one) ? able : others).toEqual([])
    }
  })
}

it('hosts with fewer anti-affinity conflicts are added first', async () => {
  await checkAddedAfter((one, added) => one.rivals < added.rivals)
})

it('a gateway is added only after other hosts with no more anti-affinity conflicts', async () => {
  await checkAddedAfter((one, added) => {
    return added.isGateway && !one.isGateway && one.rivals <= added.rivals
  })
})

it('the plan does not depend on the order of the candidates', async () => {
  const both = plans.chain((plan) => {
    const { length } = plan.candidates
    const shuffled = fc.shuffledSubarray([...plan.candidates], { minLength: length })
    return fc.tuple(fc.constant(plan), shuffled)
  })
  await fc.assert(
    fc.property(both, ([plan, others]) => {
      expect(planVmHosts({ ...plan, candidates: others })).toEqual(planVmHosts(plan))
    }),
  )
})

it('planning again after a plan is applied changes nothing', async () => {
  await check((plan, hosts) => {
    expect(planVmHosts({ ...plan, hosts })).toEqual(hosts)
  })
})

it('the first host of a new VM has enough memory to run it', async () => {
  await check((plan) => {
    const { active: _, ...anew } = plan
    const [first] = planVmHosts({ ...anew, hosts: [] })
    const found = plan.candidates.find(({ node }) => node === first)
    if (found) expect(found.freeMebibytes ?? Infinity).toBeGreaterThanOrEqual(ACTIVE)
  })
})
