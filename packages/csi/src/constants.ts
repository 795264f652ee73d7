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
