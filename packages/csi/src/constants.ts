/** The `provisioner` of a StorageClass, and the `driver` of a PersistentVolume. */
export const DRIVER = 'csi.mycelium.network'

/** The objects to apply once per cluster: the CSIDriver and the StorageClasses. */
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
  {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'mycelium-ceph' },
    provisioner: DRIVER,
    parameters: { engine: 'ceph' },
    allowVolumeExpansion: true,
  },
]

/** The finalizer that keeps a provisioned PersistentVolume until its data is deleted. */
export const FINALIZER: string = `${DRIVER}/volume`

/** The minimum volume size. Smaller claims are rounded up, because ext4 needs a journal. */
export const VOLUME_BYTES_MIN: number = 16 * 2 ** 20

/**
 * The maximum number of calls queued for one volume. A kubelet has up to 110 pods, and repeats each
 * call every two minutes.
 */
export const WAITING_MAX = 1_024

/** The provisioner's first retry delay. It doubles up to {@link RETRY_MS_MAX}. */
export const RETRY_MS = 1_000
export const RETRY_MS_MAX = 60_000
