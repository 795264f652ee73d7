/** This package as a part of a node. It needs the optional peer dependencies. */
export { ETCD_COMMANDS } from './commands.ts'
export { etcdComponent } from './component.ts'
export type { Datastore, EtcdOfNode, KubernetesStore } from './for-kubernetes.ts'
