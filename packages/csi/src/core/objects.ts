/** The Kubernetes objects that provisioning reads, reduced to the fields that it uses. */
import type { NodeId } from '@mycelium/interface'

type Texts = Readonly<Record<string, string>>

export interface Metadata {
  readonly name: string
  readonly namespace?: string | undefined
  readonly uid?: string | undefined
  readonly annotations?: Texts | undefined
  readonly finalizers?: readonly string[] | undefined
  readonly resourceVersion?: string | undefined
  readonly deletionTimestamp?: string | undefined
}

export interface StorageClass {
  readonly metadata: Metadata
  readonly provisioner?: string
  readonly parameters?: Texts
  readonly reclaimPolicy?: string
  readonly mountOptions?: readonly string[]
}

export interface PersistentVolumeClaim {
  readonly metadata: Metadata
  readonly spec?: {
    readonly storageClassName?: string
    readonly volumeName?: string
    readonly volumeMode?: string
    readonly accessModes?: readonly string[]
    readonly resources?: { readonly requests?: { readonly storage?: string } }
    readonly selector?: object
    readonly dataSource?: object
    readonly dataSourceRef?: object
  }
  readonly status?: {
    readonly phase?: string
  }
}

export interface PersistentVolume {
  readonly metadata: Metadata
  readonly spec?: {
    readonly capacity?: { readonly storage?: string }
    readonly persistentVolumeReclaimPolicy?: string
    readonly claimRef?: { readonly uid?: string }
    readonly csi?: { readonly driver: string; readonly volumeHandle: string }
  }
  readonly status?: { readonly phase?: string }
}

/** A user's request for a snapshot, of `snapshot.storage.k8s.io/v1`. */
export interface VolumeSnapshot {
  readonly metadata: Metadata
  readonly status?: { readonly boundVolumeSnapshotContentName?: string }
}

/** What the snapshot controller asks of a driver for a {@link VolumeSnapshot}. */
export interface VolumeSnapshotContent {
  readonly metadata: Metadata
  readonly spec?: {
    readonly driver?: string
    readonly deletionPolicy?: string
    readonly source?: { readonly volumeHandle?: string; readonly snapshotHandle?: string }
    readonly volumeSnapshotRef?: { readonly uid?: string }
  }
  readonly status?: { readonly readyToUse?: boolean }
}

/** The present state of the cluster's storage objects, across all namespaces and drivers. */
export interface StorageObjects {
  /** The network members that run a kubelet. They are allowed to use the volumes. */
  readonly machines: readonly NodeId[]
  readonly classes: readonly StorageClass[]
  readonly claims: readonly PersistentVolumeClaim[]
  readonly volumes: readonly PersistentVolume[]
  /** Absent in a cluster without the definitions of these two kinds. */
  readonly snapshots?: readonly VolumeSnapshot[]
  readonly snapshotContents?: readonly VolumeSnapshotContent[]
}
