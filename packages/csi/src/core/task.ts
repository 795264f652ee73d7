/** The work that planning hands to the provisioner. */
import type { NodeId } from '@mycelium/interface'
import { DRIVER } from '../constants.ts'
import type { Metadata, PersistentVolume } from './objects.ts'
import type { VolumeWish } from './volume-request.ts'

/** What a new volume is copied from: a snapshot of a volume, or else its present content. */
export interface VolumeSource {
  readonly volume: string
  readonly snapshot?: string
}

/** One action of a task, on a volume or on a Kubernetes object. */
export type Step =
  | { readonly type: 'refuse'; readonly why: string }
  | { readonly type: 'make'; readonly wish: VolumeWish }
  | { readonly type: 'copy'; readonly wish: VolumeWish; readonly source: VolumeSource }
  /** Takes or finds a snapshot, and then writes its status to `path`. */
  | {
      readonly type: 'take-snapshot' | 'find-snapshot'
      readonly snapshot: string
      readonly path: string
    }
  | { readonly type: 'remove-snapshot'; readonly snapshot: string }
  | { readonly type: 'allow'; readonly nodes: readonly NodeId[] }
  | { readonly type: 'grow'; readonly sizeBytes: number }
  | { readonly type: 'erase' }
  | { readonly type: 'create' | 'patch'; readonly path: string; readonly body: object }
  | { readonly type: 'delete'; readonly path: string }

/** An `involvedObject` of an Event. */
export interface Reference extends Pick<Metadata, 'name' | 'namespace' | 'uid'> {
  readonly kind: 'PersistentVolume' | 'PersistentVolumeClaim' | 'VolumeSnapshotContent'
  readonly apiVersion: string
}

/** The work that one volume needs. */
export interface Task {
  /** The volume's name in the network. */
  readonly volume: string
  /** The steps, in execution order. */
  readonly steps: readonly Step[]
  /** The object that gets an Event if the task fails. `reason` is that Event's reason. */
  readonly about: Reference
  readonly reason: string
}

export const referenceTo = (
  kind: Reference['kind'],
  { name, namespace, uid }: Metadata,
): Reference => ({
  apiVersion: kind === 'VolumeSnapshotContent' ? 'snapshot.storage.k8s.io/v1' : 'v1',
  kind,
  name,
  namespace,
  uid,
})

/** Returns the name of the volume behind a PersistentVolume of this driver. */
export const handleOf = (volume: PersistentVolume | undefined): string | undefined =>
  volume?.spec?.csi?.driver === DRIVER ? volume.spec.csi.volumeHandle : undefined
