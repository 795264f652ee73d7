/**
 * Volumes of the network as persistent volumes of Kubernetes.
 *
 * @packageDocumentation
 */
import type { Defaulted } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import type { NodePlugin, Provisioner } from './driver-types.ts'
import { KubeletPlugin, type NodePluginInit } from './node-plugin.ts'
import { type ProvisionerDeps, TaskProvisioner } from './provisioner.ts'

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
export type { VolumeWish } from './core/volume-request.ts'
export type { MountsInit } from './mounts.ts'
export type { NodePluginInit } from './node-plugin.ts'
export type { ProvisionerDeps } from './provisioner.ts'
export type { VolumeStore } from './volume-store.ts'

/**
 * For root, in the mount namespace of the kubelet.
 *
 * @throws {RangeError} `kubeletFolder` is too long for a socket
 */
export function createNodePlugin(init: NodePluginInit): NodePlugin {
  return new KubeletPlugin(init)
}

/** Let one run at a time. */
export function createProvisioner(deps: Defaulted<ProvisionerDeps>): Provisioner {
  return new TaskProvisioner(withClock(deps))
}
