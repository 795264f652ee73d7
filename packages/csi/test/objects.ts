/** Sample Kubernetes storage objects for the tests. */
import type { NodeId } from '@mycelium/interface'
import { FINALIZER } from '../src/constants.ts'
import {
  DRIVER,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StorageObjects,
  type VolumeSnapshotContent,
} from '../src/index.ts'

export const CLAIM = {
  metadata: {
    name: 'data',
    namespace: 'shop',
    uid: '1',
    annotations: { 'volume.kubernetes.io/storage-provisioner': DRIVER },
  },
  spec: {
    storageClassName: 'safe',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1G' } },
  },
} satisfies PersistentVolumeClaim

export const VOLUME = {
  metadata: {
    name: 'pvc-1',
    resourceVersion: '7',
    annotations: { 'pv.kubernetes.io/provisioned-by': DRIVER },
    finalizers: ['kubernetes.io/pv-protection', FINALIZER],
  },
  spec: {
    capacity: { storage: '1G' },
    persistentVolumeReclaimPolicy: 'Delete',
    claimRef: { uid: '1' },
    csi: { driver: DRIVER, volumeHandle: 'pvc-1' },
  },
  status: { phase: 'Bound' },
} satisfies PersistentVolume

export const CONTENT = {
  metadata: {
    name: 'snapcontent-5',
    resourceVersion: '3',
    finalizers: ['snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection'],
  },
  spec: {
    driver: DRIVER,
    deletionPolicy: 'Delete',
    source: { volumeHandle: 'pvc-1' },
    volumeSnapshotRef: { uid: '5' },
  },
} satisfies VolumeSnapshotContent

export const NONE: StorageObjects = {
  machines: ['bob', 'ann'] as NodeId[],
  classes: [{ metadata: { name: 'safe' }, provisioner: DRIVER }],
  claims: [],
  volumes: [],
}
