import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  describeLack,
  type HostCandidate,
  planVmHosts,
  type VmHostsPlan,
} from '../../../src/core/placement/plan-vm-hosts.ts'

const candidate = (node: string, rest: Partial<HostCandidate> = {}): HostCandidate => {
  return { node: node as NodeId, vms: 0, rivals: 0, isGateway: false, ...rest }
}

interface Plan {
  readonly hosts?: string
  readonly standbyCount?: number
  readonly active?: string
  readonly lost?: string
  readonly candidates?: readonly HostCandidate[]
}

/** Plans the hosts. Each letter of a string names one node. */
function planned({
  hosts = '',
  standbyCount = 1,
  active,
  lost = '',
  candidates = [],
}: Plan): string {
  const plan: VmHostsPlan = {
    hosts: [...hosts] as NodeId[],
    backups: standbyCount,
    memoryMebibytes: 256, // The active host needs 564 MiB, and a standby 512.
    lost: new Set([...lost] as NodeId[]),
    candidates,
    ...(active !== undefined && { active: active as NodeId }),
  }
  return planVmHosts(plan).join('')
}

describe('hosts of a new VM', () => {
  it('are trusted nodes before unproven ones, and never barred ones', () => {
    const candidates = [
      candidate('a', { rank: 'barred' }),
      candidate('b', { rank: 'unproven' }),
      candidate('c'),
    ]
    expect(planned({ standbyCount: 2, candidates })).toBe('cb')
    expect(planned({ hosts: 'c', active: 'c', candidates })).toBe('cb')
  })

  it('are never demoted nodes, which keep the VMs that they have', () => {
    const candidates = [candidate('a', { isDemoted: true }), candidate('b'), candidate('c')]
    expect(planned({ standbyCount: 2, candidates })).toBe('bc')
    expect(planned({ hosts: 'ba', active: 'b', candidates })).toBe('ba')
  })

  it('are ranked by fewest VMs, then by latency, then by name', () => {
    const candidates = [
      candidate('a', { vms: 1 }),
      candidate('b'),
      candidate('c', { rttMs: 9 }),
      candidate('e', { rttMs: 1 }),
      candidate('d', { rttMs: 1 }),
    ]
    expect(planned({ standbyCount: 4, candidates })).toBe('decba')
  })

  it('begin with the one that runs fewer guests, where both host all VMs', () => {
    const candidates = [
      candidate('a', { vms: 3, activeVms: 2, rttMs: 0 }),
      candidate('b', { vms: 3, activeVms: 1, rttMs: 1 }),
    ]
    expect(planned({ candidates })).toBe('ba')
  })

  it('are ranked by anti-affinity before VM count and gateway role', () => {
    const candidates = [
      candidate('a', { vms: 1, rivals: 1 }),
      candidate('b', { vms: 9, isGateway: true }),
      candidate('c', { vms: 5, rivals: 2 }),
    ]
    expect(planned({ standbyCount: 2, candidates })).toBe('bac')
  })

  it('are gateways only if no other node is left', () => {
    const candidates = [candidate('a', { isGateway: true }), candidate('b', { vms: 9 })]
    expect(planned({ standbyCount: 0, candidates })).toBe('b')
    expect(planned({ standbyCount: 1, candidates })).toBe('ba')
  })
})

describe('hosts that cannot run a VM', () => {
  const unfit = 'it is an ARM machine'

  it('are never chosen, and are replaced by others', () => {
    const candidates = [candidate('a'), candidate('b', { unfit }), candidate('c', { vms: 9 })]
    expect(planned({ standbyCount: 2, candidates })).toBe('ac')
    expect(planned({ hosts: 'ab', active: 'a', candidates })).toBe('ac')
    expect(planned({ hosts: 'ba', candidates })).toBe('ac')
    expect(planned({ hosts: 'ab', active: 'a', candidates: candidates.slice(0, 2) })).toBe('a')
    expect(planned({ hosts: 'ab', lost: 'b', active: 'a', candidates })).toBe('ac')
  })

  it('are kept if they are active, or if there is no alternative', () => {
    expect(planned({ hosts: 'ab', active: 'b', candidates: [candidate('b', { unfit })] })).toBe(
      'ab',
    )
    expect(planned({ hosts: 'b', candidates: [candidate('b', { unfit })] })).toBe('b')
  })
})

describe('the load of the hosts of a new VM', () => {
  const busy = candidate('a', { usedShare: 0.6 })

  it('outweighs the number of VMs only if it differs clearly', () => {
    const beside = (usedShare: number) => [busy, candidate('b', { usedShare, vms: 3 })]
    expect(planned({ candidates: beside(0.3) })).toBe('ba')
    expect(planned({ candidates: beside(0.4) })).toBe('ab')
  })

  it('counts as low for a node that reports none', () => {
    const idle = candidate('b', { usedShare: 0.1, vms: 1 })
    expect(planned({ candidates: [busy, idle, candidate('c')] })).toBe('cb')
    expect(planned({ candidates: [busy, idle, candidate('c', { vms: 2 })] })).toBe('bc')
  })
})

describe('memory on the hosts of a new VM', () => {
  it('must suffice to run it on the first host, and for a standby on the others', () => {
    const candidates = [
      candidate('a', { freeMebibytes: 511 }),
      candidate('b', { freeMebibytes: 512 }),
      candidate('c', { freeMebibytes: 563 }),
      candidate('d', { freeMebibytes: 564 }),
    ]
    expect(planned({ standbyCount: 3, candidates })).toBe('dbc')
  })

  it('yields no hosts if no node has enough to run it', () => {
    expect(planned({ candidates: [candidate('a', { freeMebibytes: 563 }), candidate('b')] })).toBe(
      'ba',
    )
    const candidates = [...'abc'].map((node) => candidate(node, { freeMebibytes: 563 }))
    expect(planned({ candidates })).toBe('')
    expect(planned({ hosts: 'a', candidates })).toBe('ab')
  })

  it('is listed per node in the error if it does not suffice', () => {
    const free = [-5, 700, 100, 300, 200, 400]
    const candidates = free.map((freeMebibytes, at) => candidate(`n${at}`, { freeMebibytes }))
    expect(describeLack({ backups: 1, memoryMebibytes: 256, candidates })).toBe(
      'a guest with 256 MiB needs 564 MiB on the node that runs it and 512 MiB on each standby; ' +
        'there are 700 MiB on n1, 400 MiB on n5, 300 MiB on n3, 200 MiB on n4, 100 MiB on n2, ' +
        'less on 1 more',
    )
    const alone = { backups: 0, memoryMebibytes: 256, candidates: candidates.slice(0, 1) }
    expect(describeLack(alone)).toMatch(/on the node that runs it; there are 0 MiB on n0$/)
  })
})

describe('hosts of a VM', () => {
  it('are kept when other candidates appear', () => {
    expect(planned({ hosts: 'zy', candidates: [candidate('a')] })).toBe('zy')
  })

  it('that are lost are replaced, or kept if there is no replacement', () => {
    const lost = { hosts: 'abc', standbyCount: 2, lost: 'ab' }
    expect(planned({ ...lost, candidates: [candidate('d')] })).toBe('cda')
    expect(planned(lost)).toBe('cab')
  })

  it('are dropped from the end when fewer are needed, except the active one', () => {
    expect(planned({ hosts: 'abc', active: 'a' })).toBe('ab')
    expect(planned({ hosts: 'abc', active: 'c' })).toBe('ac')
    expect(planned({ hosts: 'abc', active: 'c', standbyCount: 0 })).toBe('c')
  })

  it('include the active one, even if it seems lost', () => {
    expect(planned({ hosts: 'ab', active: 'a', lost: 'a', candidates: [candidate('c')] })).toBe(
      'ab',
    )
  })

  it('do not include a previously active node that is no longer listed', () => {
    expect(planned({ hosts: 'ab', active: 'x' })).toBe('ab')
  })
})
