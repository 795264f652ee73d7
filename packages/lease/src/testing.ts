/**
 * Test support: fencing leases in memory.
 *
 * @packageDocumentation
 */
export {
  createMemoryLeases,
  type MemoryLeaseClient,
  type MemoryLeases,
} from './testing/memory-leases.ts'
