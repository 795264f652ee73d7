/** Plans the tasks that bring volumes in line with their claims. Every task is idempotent. */
import type { NodeId } from '@mycelium/interface'
import { DRIVER, FINALIZER } from '../constants.ts'
import type {
  Metadata,
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
  StorageObjects,
} from './objects.ts'
import { parseQuantity } from './quantity.ts'
import { sizeFor, type VolumeWish, volumeRequestOf } from './volume-request.ts'

const VOLUMES = '/api/v1/persistentvolumes'
/** Kubernetes sets this annotation when no volume fits a claim and one should be provisioned. */
const WANTED_FROM = 'volume.kubernetes.io/storage-provisioner'
/** The older way to name a class. Kubernetes still prefers it to `storageClassName`. */
const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class'
const MADE_BY = 'pv.kubernetes.io/provisioned-by'

/** One action of a task, on a volume or on a Kubernetes object. */
export type Step =
  | { readonly type: 'refuse'; readonly why: string }
  | { readonly type: 'make'; readonly wish: VolumeWish }
  | { readonly type: 'allow'; readonly nodes: readonly NodeId[] }
  | { readonly type: 'grow'; readonly sizeBytes: number }
  | { readonly type: 'erase' }
  | { readonly type: 'create' | 'patch'; readonly path: string; readonly body: object }
  | { readonly type: 'delete'; readonly path: string }

/** An `involvedObject` of an Event. */
export interface Reference extends Pick<Metadata, 'name' | 'namespace' | 'uid'> {
  readonly kind: 'PersistentVolume' | 'PersistentVolumeClaim'
  readonly apiVersion: 'v1'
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

/** Returns the tasks that provision, expand, share and delete volumes. */
export function planTasks({ machines, classes, claims, volumes }: StorageObjects): Task[] {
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
    return isOurs && !byName.has(name) ? [provision(name, claim, kind, nodes)] : []
  })
  return [...forClaims, ...volumes.flatMap((volume) => maintenance(volume, nodes))]
}

const referenceTo = (kind: Reference['kind'], { name, namespace, uid }: Metadata): Reference => ({
  apiVersion: 'v1',
  kind,
  name,
  namespace,
  uid,
})

const handleOf = (volume: PersistentVolume | undefined): string | undefined =>
  volume?.spec?.csi?.driver === DRIVER ? volume.spec.csi.volumeHandle : undefined

function provision(
  name: string,
  claim: PersistentVolumeClaim,
  kind: StorageClass,
  nodes: readonly NodeId[],
): Task {
  const about = referenceTo('PersistentVolumeClaim', claim.metadata)
  const task = { volume: name, about, reason: 'ProvisioningFailed' }
  const wish = volumeRequestOf(claim, kind)
  if (typeof wish === 'string') return { ...task, steps: [{ type: 'refuse', why: wish }] }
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
    { type: 'make', wish },
    { type: 'allow', nodes },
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
