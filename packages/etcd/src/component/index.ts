/** This package as a part of a node. It needs the optional peer dependencies. */
export type { Datastore, EtcdOfNode, KubernetesStore } from './for-kubernetes.ts'
