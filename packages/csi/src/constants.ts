/** The `provisioner` of a StorageClass, and the `driver` of a PersistentVolume. */
export const DRIVER = 'csi.mycelium.network'

/** What a cluster needs once: the driver, and a default class. */
export const DRIVER_OBJECTS: readonly {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string; readonly annotations?: Record<string, string> }
  readonly [field: string]: unknown
}[] = [
  {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSIDriver',
    metadata: { name: DRIVER },
    spec: { attachRequired: false, volumeLifecycleModes: ['Persistent'], fsGroupPolicy: 'File' },
  },
  {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: {
      name: 'mycelium',
      annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' },
    },
    provisioner: DRIVER,
    allowVolumeExpansion: true,
  },
]

/** On each PersistentVolume that the driver has made: it stays until its data is gone. */
export const FINALIZER: string = `${DRIVER}/volume`

/** Smaller claims get this much: ext4 needs room for its journal. */
export const VOLUME_BYTES_MIN: number = 16 * 2 ** 20

/** Calls that wait for one volume: a kubelet has 110 pods, and repeats each every two minutes. */
export const WAITING_MAX = 1_024

/** After a failure of the provisioner: at first, then twice as long up to the other. */
export const RETRY_MS = 1_000
export const RETRY_MS_MAX = 60_000
