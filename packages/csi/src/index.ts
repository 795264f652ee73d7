/**
 * A CSI driver that provides the network's volumes as Kubernetes persistent volumes.
 *
 * @packageDocumentation
 */
import type { Defaulted } from '@mycelium/interface'
import { checkFields, checkReleasedOptions, type Shape } from '@mycelium/interface/arguments'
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
  VolumeSnapshot,
  VolumeSnapshotContent,
} from './core/objects.ts'
export type { VolumeSource } from './core/task.ts'
export type { KubeletInit, NodePlugin, Provisioner } from './driver-types.ts'
export type { KubernetesApi } from './kubernetes-api.ts'
export type { VolumeWish, VolumeWish as VolumeRequest } from './core/volume-request.ts'
export type { MountsInit } from './mounts.ts'
export type { NodePluginInit } from './node-plugin.ts'
export type { ProvisionerDeps } from './provisioner.ts'
export type { SnapshotStore, StoredSnapshot, VolumeStore } from './volume-store.ts'

const NODE_PLUGIN_INIT: Shape<NodePluginInit> = {
  nodeName: 'string',
  kubeletFolder: 'string?',
  folder: 'string',
  command: 'array?',
  dataFolder: 'string?',
}

/**
 * Creates the CSI node plugin. It must run as root, in the kubelet's mount namespace.
 *
 * @throws {RangeError} `kubeletFolder` is too long for a socket path
 */
export function createNodePlugin(init: NodePluginInit): NodePlugin {
  checkReleasedOptions('createNodePlugin', init, NODE_PLUGIN_INIT)
  return new KubeletPlugin(init)
}

/** Creates a provisioner. Only one may run in a cluster at a time. */
export function createProvisioner(deps: Defaulted<ProvisionerDeps>): Provisioner {
  checkFields('deps', deps, { api: 'object', volumes: 'object' })
  return new TaskProvisioner(withClock(deps))
}
