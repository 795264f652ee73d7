import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { describeMachines, describeUsage } from '../../../src/component/describe/describe-usage.ts'
import { Placement, type PlacementDeps } from '../../../src/component/placement/placement.ts'
import { memoryFor } from '../../../src/core/memory/vm-memory.ts'
import { someVm } from '../../some-vm.ts'

const [a, b] = ['a', 'b'] as NodeId[] as [NodeId, NodeId]
const CEILING = { memoryFloorMebibytes: 256, hardware: { deviceVersion: 2 } }

it.each([{}, { survive: 'disk' }, CEILING, { ...CEILING, survive: 'disk', hasColdCeiling: true }])(
  'the plan, ps and capacity agree on what %j reserves',
  async (more) => {
    const vm = someVm({ memoryMebibytes: 2_048, ...(more as Partial<VmDefinition>) })
    const placement = new Placement({
      clock: createVirtualClock(),
      directory: { node: () => ({ memoryBytes: 2 ** 34 }) },
      listLeases: () => ({ leases: [] }),
      offersOf: () => [{ node: a }, { node: b }],
      definitions: () => [vm],
    } as unknown as PlacementDeps)
    const vms = { placement, loads: { ask: () => new Map() }, untilKnown: () => {} } as never
    const costs = { ask: () => ({ translatedMebibytes: new Map() }) } as never
    // The plan of a deploy has only these settings.
    const { memoryMebibytes, memoryFloorMebibytes, survive, accelerator } = vm
    const planned = { memoryMebibytes, memoryFloorMebibytes, survive, accelerator }
    const ofPlan = [
      { node: a, reservedMebibytes: memoryFor(planned, 'active') },
      { node: b, reservedMebibytes: memoryFor(planned, 'backup') },
    ]
    expect((await describeUsage(vms, costs, vm, a)).hostMemory?.hosts).toMatchObject(ofPlan)
    expect(await describeMachines(vms, {})).toMatchObject(ofPlan)
  },
)
