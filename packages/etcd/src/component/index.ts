/** The etcd API as a node component. This entry point needs the optional peer dependencies. */
export { ETCD_COMMANDS } from './commands.ts'
export { etcdComponent } from './component.ts'
export type { Datastore, EtcdOfNode, KubernetesStore } from './for-kubernetes.ts'
export { ETCD_SERVICE } from './service.ts'
