import { checkRange, type FencingEpoch } from '@mycelium/interface'
import { checkFields, checkOptions } from '@mycelium/interface/arguments'
import { STANDBYS_MAX } from '../constants.ts'
import { ADDRESS_BYTES_MAX, TTL_MS } from './constants.ts'
import { nativeReplication, type Replication } from './replication.ts'
import type { ReplicateOptions } from './types.ts'

const NAME = /^[\w.-]{1,64}$/

/** The validated options of `replicate`, with defaults filled in. */
export interface MemoryConfig extends Required<Omit<ReplicateOptions, 'address'>> {
  readonly address: string | undefined
  readonly leaseName: string
  readonly replication: Replication
}

/**
 * Validates the options, apart from `bytes`, which the region checks.
 * @throws {TypeError | RangeError} starting with the name of the invalid one
 */
export function resolveOptions(options: ReplicateOptions): MemoryConfig {
  checkOptions('replicate', options, {
    cluster: 'object',
    name: 'string',
    bytes: 'number',
    standbysMin: 'number?',
    ttlMs: 'number?',
    whenLost: 'string?',
    address: 'string?',
  })
  const { cluster, name, bytes } = options
  checkFields('cluster', cluster, {
    self: 'string',
    leases: ['acquire', 'read'],
    clock: ['now', 'schedule'],
    channels: ['open', 'accept'],
  })
  if (!NAME.test(name)) {
    throw new RangeError(`name must be 1 to 64 letters, digits, ".", "_" or "-", got "${name}"`)
  }
  const standbysMin = options.standbysMin ?? 1
  const ttlMs = options.ttlMs ?? TTL_MS
  const whenLost = options.whenLost ?? 'fail'
  checkRange('standbysMin', standbysMin, [0, STANDBYS_MAX])
  checkRange('ttlMs', ttlMs, [100, 60_000])
  if (!['fail', 'reset'].includes(whenLost)) {
    throw new RangeError(`whenLost must be one of fail, reset, got ${whenLost}`)
  }
  const address = options.address ?? undefined
  const addressBytes = Buffer.byteLength(JSON.stringify(address ?? '')) - '""'.length
  if (addressBytes > ADDRESS_BYTES_MAX) {
    throw new RangeError(
      `address must have at most ${ADDRESS_BYTES_MAX} bytes, got ${addressBytes}`,
    )
  }
  const replication = nativeReplication(name, bytes, cluster.clock)
  const leaseName = `ram/${name}`
  return { cluster, name, bytes, standbysMin, ttlMs, whenLost, address, leaseName, replication }
}

/** Returns the purpose of the channels to one primary. A standby appends its incarnation. */
export function purposeOf({ name }: MemoryConfig, epoch: FencingEpoch): string {
  return `ram/${name}/${epoch}/`
}
