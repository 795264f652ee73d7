/** What public arguments are checked for at run time: their methods, or their fields' types. */
import { ABORT_OPTIONS, type Shape } from '@mycelium/interface/arguments'
import type { VolumeSpec } from './core/record.ts'
import type { LanesInit } from './data-path.ts'
import type { AcquireOptions, OpenOptions } from './volume-engine.ts'

export const CHANNEL_PROVIDER_METHODS: readonly string[] = ['open', 'accept']
export const LEASE_PROVIDER_METHODS: readonly string[] = ['acquire', 'read']
export const LEASE_METHODS: readonly string[] = ['update', 'release']

export const LANES_INIT: Shape<LanesInit> = {
  hosts: 'strings',
  port: 'number?',
  onFallback: 'function?',
  reachable: 'function?',
  isSpare: 'function?',
}
export const VOLUME_SPEC: Shape<VolumeSpec> = {
  sizeBytes: 'number',
  copiesMin: 'number?',
  key: 'bytes?',
}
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
