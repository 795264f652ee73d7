import type { ServiceKey } from '@mycelium/component'
import type { EtcdOfNode } from './for-kubernetes.ts'

/** The datastore of Kubernetes. */
export const ETCD_SERVICE: ServiceKey<EtcdOfNode> = { name: 'etcd' }
