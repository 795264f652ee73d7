import type { NodeId } from '@mycelium/interface'
import type { NetworkedVm } from '../src/core/networked-vm.ts'

/** Returns a running VM that has no network yet. */
export function someVm(changes: Partial<NetworkedVm> = {}): NetworkedVm {
  return {
    name: 'db',
    id: '0123456789abcdef',
    hosts: ['a', 'b'] as NodeId[],
    gateways: [],
    isStopped: false,
    ports: [],
    ...changes,
  }
}
