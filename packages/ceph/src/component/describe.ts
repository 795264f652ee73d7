import { renderSize } from '@mycelium/storage/component'
import type { CephView } from './commands.ts'

/** Returns the state of the cluster in one line. */
export function describeCluster({ state, message, health, freeBytes, pool }: CephView): string {
  if (health === undefined) return `${state}: ${message}`
  if (state === 'waiting' || state === 'unavailable') return `${health}; ${message}`
  return freeBytes === undefined
    ? `${health}; no manager reports the free space of the pool ${pool}`
    : `${health}; ${renderSize(freeBytes)} free in the pool ${pool}`
}
