/** Plans the tasks that bring volumes in line with their claims. Every task is idempotent. */
import type { NodeId } from '@mycelium/interface'
import { DRIVER, FINALIZER } from '../constants.ts'
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
  StorageObjects,
} from './objects.ts'
import { sourceOf, snapshotTasks } from './plan-snapshots.ts'
import { parseQuantity } from './quantity.ts'
import { handleOf, referenceTo, type Step, type Task } from './task.ts'
import { sizeFor, volumeRequestOf } from './volume-request.ts'

const VOLUMES = '/api/v1/persistentvolumes'
/** Kubernetes sets this annotation when no volume fits a claim and one should be provisioned. */
const WANTED_FROM = 'volume.kubernetes.io/storage-provisioner'
/** The older way to name a class. Kubernetes still prefers it to `storageClassName`. */
const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class'
const MADE_BY = 'pv.kubernetes.io/provisioned-by'

/** Returns the tasks that provision, expand, share and delete volumes and their snapshots. */
export function planTasks(objects: StorageObjects): Task[] {
  const { machines, classes, claims, volumes, snapshotContents = [] } = objects
  const nodes = [...new Set(machines)].sort()
  const byName = new Map(volumes.map((volume) => [volume.metadata.name, volume]))
  const forClaims = claims.flatMap((claim) => {
    const { uid, deletionTimestamp, annotations } = claim.metadata
    if (deletionTimestamp !== undefined) return []
    if (claim.spec?.volumeName) return expansion(claim, byName.get(claim.spec.volumeName))
    const className = annotations?.[CLASS_ANNOTATION] ?? claim.spec?.storageClassName
    const kind = classes.find(({ metadata }) => metadata.name === className)
    const isOurs = kind?.provisioner === DRIVER && annotations?.[WANTED_FROM] === DRIVER
    const name = `pvc-${uid}`
    return isOurs && !byName.has(name)
      ? [provision(name, claim, kind, { ...objects, machines: nodes })]
      : []
  })
  return [
    ...forClaims,
    ...volumes.flatMap((volume) => maintenance(volume, nodes)),
    ...snapshotContents.flatMap(snapshotTasks),
  ]
}

function provision(
  name: string,
  claim: PersistentVolumeClaim,
  kind: StorageClass,
  objects: StorageObjects,
): Task {
  const about = referenceTo('PersistentVolumeClaim', claim.metadata)
  const task = { volume: name, about, reason: 'ProvisioningFailed' }
  const wish = volumeRequestOf(claim, kind)
  if (typeof wish === 'string') return { ...task, steps: [{ type: 'refuse', why: wish }] }
  const source = sourceOf(claim, objects)
  if (typeof source === 'string') return { ...task, steps: [{ type: 'refuse', why: source }] }
  const body = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { [MADE_BY]: DRIVER }, finalizers: [FINALIZER] },
    spec: {
      capacity: { storage: claim.spec?.resources?.requests?.storage },
      accessModes: claim.spec?.accessModes,
      storageClassName: kind.metadata.name,
      persistentVolumeReclaimPolicy: kind.reclaimPolicy ?? 'Delete',
      mountOptions: kind.mountOptions,
      claimRef: about,
      csi: { driver: DRIVER, volumeHandle: name, fsType: 'ext4' },
    },
  }
  const steps: Step[] = [
    source ? { type: 'copy', wish, source } : { type: 'make', wish },
    { type: 'allow', nodes: objects.machines },
    { type: 'create', path: VOLUMES, body },
  ]
  return { ...task, steps }
}

function expansion(claim: PersistentVolumeClaim, volume: PersistentVolume | undefined): Task[] {
  const { name, namespace, uid } = claim.metadata
  const storage = claim.spec?.resources?.requests?.storage
  const handle = handleOf(volume)
  const isBound = claim.status?.phase === 'Bound' && volume?.spec?.claimRef?.uid === uid
  const capacity = parseQuantity(volume?.spec?.capacity?.storage) ?? Infinity
  if (!volume || !handle || !isBound || (parseQuantity(storage) ?? 0) <= capacity) return []
  const message = 'The file system grows when its pod starts anew.'
  const status = {
    allocatedResources: { storage },
    allocatedResourceStatuses: { storage: 'NodeResizePending' },
    conditions: [{ type: 'FileSystemResizePending', status: 'True', message }],
  }
  const claimPath = `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}/status`
  // The capacity is patched last, because the kubelet acts on it and it ends this task.
  const steps: Step[] = [
    { type: 'grow', sizeBytes: sizeFor(storage) },
    { type: 'patch', path: claimPath, body: { status } },
    {
      type: 'patch',
      path: `${VOLUMES}/${volume.metadata.name}`,
      body: { spec: { capacity: { storage } } },
    },
  ]
  const about = referenceTo('PersistentVolumeClaim', claim.metadata)
  return [{ volume: handle, steps, about, reason: 'VolumeResizeFailed' }]
}

/**
 * Plans access changes and deletion for a provisioned PersistentVolume. The volume behind a
 * hand-written one is never shared or erased.
 */
function maintenance(volume: PersistentVolume, nodes: readonly NodeId[]): Task[] {
  const { name, annotations, finalizers = [], deletionTimestamp, resourceVersion } = volume.metadata
  const handle = handleOf(volume)
  if (!handle || annotations?.[MADE_BY] !== DRIVER) return []
  const task = { volume: handle, about: referenceTo('PersistentVolume', volume.metadata) }
  const path = `${VOLUMES}/${name}`
  const phase = volume.status?.phase
  const metadata = { resourceVersion, finalizers: finalizers.filter((one) => one !== FINALIZER) }
  const removeFinalizer: Step[] = finalizers.includes(FINALIZER)
    ? [{ type: 'patch', path, body: { metadata } }]
    : []
  const ending = (steps: Step[]): Task[] => [{ ...task, steps, reason: 'VolumeFailedDelete' }]
  if (phase === 'Released' && volume.spec?.persistentVolumeReclaimPolicy === 'Delete')
    return ending([{ type: 'erase' }, ...removeFinalizer, { type: 'delete', path }])
  // Revoke all access now, because nobody will revoke it for machines that leave later.
  if (deletionTimestamp !== undefined && phase !== 'Bound')
    return ending([{ type: 'allow', nodes: [] }, ...removeFinalizer])
  return [{ ...task, steps: [{ type: 'allow', nodes }], reason: 'VolumeAccessFailed' }]
}
