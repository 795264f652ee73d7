/**
 * The etcd v3 API over a key space of the shared state.
 *
 * @packageDocumentation
 */
export {
  type Authority,
  certifyClient,
  certifyServer,
  createAuthority,
  type Credentials,
} from './authority.ts'
export type { EtcdMember } from './cluster-service.ts'
export { type EtcdDeps, type EtcdInit, type EtcdServer, serveEtcd } from './serve-etcd.ts'
