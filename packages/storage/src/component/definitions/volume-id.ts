/**
 * The ids of volumes. An id names its engine, so leases, files and requests need no look-up. A
 * volume gets a new id when it moves to another engine.
 */
import { randomBytes } from 'node:crypto'
import type { EngineName } from '../commands.ts'

/** The id of an embedded volume ends in 12 hexadecimal digits, and so never in this. */
const CEPH_SUFFIX = '-ceph'
const ID_LENGTH_MAX = 64

export function newVolumeId(name: string, engine: EngineName): string {
  const end = `-${randomBytes(6).toString('hex')}${engine === 'ceph' ? CEPH_SUFFIX : ''}`
  return name.slice(0, ID_LENGTH_MAX - end.length) + end
}

export const isOnCeph = (id: string): boolean => id.endsWith(CEPH_SUFFIX)

export const engineOf = (id: string): EngineName => (isOnCeph(id) ? 'ceph' : 'embedded')
