/** The types of the fields of public arguments, which are checked at run time. */
import { ABORT_OPTIONS, type Shape } from '@mycelium/interface/arguments'
import type { VolumeSpec } from './core/record.ts'
import type { LanesInit } from './data-path.ts'
import type { ReplicaOptions, VolumeSnapshot } from './snapshots/types.ts'
import type { AcquireOptions, OpenOptions } from './volume-engine.ts'

export const CHANNELS: readonly string[] = ['open', 'accept']
export const LEASES: readonly string[] = ['acquire', 'read']
export const LEASE: readonly string[] = ['update', 'release']

export const LANES: Shape<LanesInit> = {
  hosts: 'strings',
  port: 'number?',
  onFallback: 'function?',
  reachable: 'function?',
  isSpare: 'function?',
}
export const SPEC: Shape<VolumeSpec> = { sizeBytes: 'number', copiesMin: 'number?', key: 'bytes?' }
export const ACQUIRE_OPTIONS: Shape<AcquireOptions> = {
  ...ABORT_OPTIONS,
  ttlMs: 'number?',
  wait: 'boolean?',
}
export const OPEN_OPTIONS: Shape<OpenOptions> = {
  ...ABORT_OPTIONS,
  resume: 'number?',
  isMaintenance: 'boolean?',
  away: 'strings?',
  key: 'bytes?',
}
export const SNAPSHOT: Shape<VolumeSnapshot> = { id: 'string', sizeBytes: 'number' }
export const REPLICA_OPTIONS: Shape<ReplicaOptions> = { ...ABORT_OPTIONS, on: 'strings?' }
