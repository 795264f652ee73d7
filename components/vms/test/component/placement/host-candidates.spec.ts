import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { hostCandidates } from '../../../src/component/placement/host-candidates.ts'

it("a candidate's free memory is its reported memory less what other VMs use", () => {
  const [here, near, silent] = ['here', 'near', 'silent'] as NodeId[] as [NodeId, NodeId, NodeId]
  const memory = new Map([
    [here, 4_096.5 * 2 ** 20],
    [near, 2_048 * 2 ** 20],
    [silent, 0],
  ])
  const fabric = {
    nodeId: here,
    roundTripMs: (node: NodeId) => (node === near ? 3 : undefined),
  }
  const abilities = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] } as const
  const recordOf = (node: NodeId) => ({ memoryBytes: memory.get(node) ?? 0, cores: 4 })
  const candidates = hostCandidates(
    { fabric, recordOf },
    {
      vm: { name: 'planned', apartFrom: ['moved'] },
      nodes: [
        [here, abilities],
        [near, undefined],
        [silent, undefined],
      ],
      gateways: [near],
      vms: [
        { name: 'moved', hosts: [here, near], memoryMebibytes: 256, apartFrom: [] },
        { name: 'new', hosts: [here], memoryMebibytes: 100, apartFrom: ['planned'] },
      ],
      holders: new Map([['moved', near]]),
    },
  )
  expect(candidates).toEqual([
    {
      ...{ node: here, vms: 2, rivals: 2, isGateway: false, rttMs: 0, cores: 4, abilities },
      activeVms: 1,
      freeMebibytes: 4_096 - 512 - 220,
    },
    {
      node: near,
      vms: 1,
      activeVms: 1,
      rivals: 1,
      isGateway: true,
      rttMs: 3,
      cores: 4,
      freeMebibytes: 2_048 - 564,
    },
    { node: silent, vms: 0, activeVms: 0, rivals: 0, isGateway: false, cores: 4 },
  ])
})
