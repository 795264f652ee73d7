/**
 * Volumes of the network as persistent volumes of Kubernetes.
 *
 * @packageDocumentation
 */
export { DRIVER, DRIVER_OBJECTS } from './constants.ts'
export type {
  Metadata,
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
  StorageObjects,
} from './core/objects.ts'
export type { KubeletInit, NodePlugin, Provisioner } from './driver-types.ts'
export type { KubernetesApi } from './kubernetes-api.ts'
