/**
 * Block volumes in the RBD pool of a Ceph cluster, with one fenced writer at a time.
 *
 * @packageDocumentation
 */
export { createCephEngine } from './ceph-engine.ts'
export type { CephEngine, CephEngineDeps, CephEngineInit } from './ceph-engine.ts'
export type { CephCluster } from './core/cluster.ts'
export {
  CephCommandError,
  CephDeniedError,
  CephProgramError,
  CephUnreachableError,
} from './errors.ts'
