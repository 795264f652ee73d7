/**
 * A disposable Ceph cluster on this machine, for tests, drills and benchmarks.
 *
 * @packageDocumentation
 */
export {
  type LocalCeph,
  type LocalCephInit,
  startLocalCeph,
  whyNoLocalCeph,
} from './local-cluster.ts'
