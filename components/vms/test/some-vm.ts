import type { NodeId } from '@mycelium/interface'
import type { VmDefinition } from '../src/component/definition.ts'

/** Returns the version 2 definition of a newly created VM. */
export function someVm(changes: Partial<VmDefinition> = {}): VmDefinition {
  return {
    version: 2,
    name: 'db',
    id: '0123456789abcdef',
    image: { name: 'redis', digest: 'd'.repeat(64) },
    memoryMebibytes: 256,
    accelerator: 'tcg',
    hardware: { architecture: 'x86_64', machineType: 'pc-q35-7.2', cpuModel: 'qemu64-v1' },
    cpus: 1,
    restart: 'no',
    backups: 1,
    unprotected: 'continue',
    hosts: ['a', 'b'] as NodeId[],
    gateways: [],
    ttlMs: 4_000,
    isStopped: false,
    isNew: true,
    apartFrom: [],
    ports: [],
    bootEpoch: '0',
    ...changes,
  }
}
