/**
 * Plans what the sidecar `csi-snapshotter` asks of other drivers, and resolves the `dataSource` of
 * a claim. The stock snapshot controller binds each VolumeSnapshot to a VolumeSnapshotContent.
 */
import { DRIVER } from '../constants.ts'
import type { PersistentVolumeClaim, StorageObjects, VolumeSnapshotContent } from './objects.ts'
import { handleOf, referenceTo, type Step, type Task, type VolumeSource } from './task.ts'

const GROUP = 'snapshot.storage.k8s.io'
const CONTENTS = `/apis/${GROUP}/v1/volumesnapshotcontents`
/** The controller adds this finalizer, and leaves it to the driver to remove it. */
const FINALIZER = 'snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection'
/** The controller sets this annotation once no VolumeSnapshot needs the content. */
const BEING_DELETED = 'snapshot.storage.kubernetes.io/volumesnapshot-being-deleted'

interface DataSource {
  readonly apiGroup?: string | null
  readonly kind?: string
  readonly name?: string
  readonly namespace?: string
}

/** Returns the snapshot of a content of this driver. Its handle has the form `VOLUME@SNAPSHOT`. */
function snapshotOf({ metadata, spec }: VolumeSnapshotContent): Required<VolumeSource> | undefined {
  if (spec?.driver !== DRIVER) return undefined
  const { volumeHandle, snapshotHandle = '' } = spec.source ?? {}
  if (volumeHandle !== undefined) return { volume: volumeHandle, snapshot: metadata.name }
  const [volume = '', snapshot = ''] = snapshotHandle.split('@')
  return { volume, snapshot }
}

/** Returns the status of a content whose snapshot exists. */
export function readyStatusOf(
  { volume, snapshot }: Required<VolumeSource>,
  { time, sizeBytes }: { readonly time: number; readonly sizeBytes: number },
): object {
  const snapshotHandle = `${volume}@${snapshot}`
  return { snapshotHandle, creationTime: time * 1e6, restoreSize: sizeBytes, readyToUse: true }
}

export function snapshotTasks(content: VolumeSnapshotContent): Task[] {
  const found = snapshotOf(content)
  if (found === undefined) return []
  const { metadata, spec, status } = content
  const { volume, snapshot } = found
  const task = { volume, about: referenceTo('VolumeSnapshotContent', metadata) }
  const path = `${CONTENTS}/${metadata.name}`
  const isImported = spec?.source?.volumeHandle === undefined
  if (metadata.deletionTimestamp === undefined) {
    if (status?.readyToUse === true) return []
    const step: Step =
      volume === '' || snapshot === ''
        ? { type: 'refuse', why: 'snapshotHandle must have the form VOLUME@SNAPSHOT' }
        : { type: isImported ? 'find-snapshot' : 'take-snapshot', snapshot, path: `${path}/status` }
    return [{ ...task, steps: [step], reason: 'SnapshotCreationFailed' }]
  }
  const { resourceVersion, finalizers = [], annotations = {} } = metadata
  const isUnbound = isImported && !spec?.volumeSnapshotRef?.uid
  if (!finalizers.includes(FINALIZER) || !(isUnbound || BEING_DELETED in annotations)) return []
  const rest = { resourceVersion, finalizers: finalizers.filter((one) => one !== FINALIZER) }
  const steps: Step[] = [{ type: 'patch', path, body: { metadata: rest } }]
  if (spec?.deletionPolicy === 'Delete') steps.unshift({ type: 'remove-snapshot', snapshot })
  return [{ ...task, steps, reason: 'SnapshotDeleteError' }]
}

/**
 * Returns what a claim's volume is copied from, or a string that says why it cannot be. The source
 * must be in the claim's namespace, and both ends of its binding must agree.
 */
export function sourceOf(
  { metadata, spec }: PersistentVolumeClaim,
  { claims, volumes, snapshots = [], snapshotContents = [] }: StorageObjects,
): VolumeSource | string | undefined {
  const wanted: DataSource | undefined = spec?.dataSourceRef ?? spec?.dataSource
  if (wanted === undefined) return undefined
  const { apiGroup, kind, name, namespace = metadata.namespace } = wanted
  if (namespace !== metadata.namespace) return "a dataSource must be in its claim's namespace"
  const isNamed = (one: Pick<PersistentVolumeClaim, 'metadata'>): boolean =>
    one.metadata.name === name && one.metadata.namespace === namespace
  if (kind === 'PersistentVolumeClaim' && !apiGroup) {
    const claim = claims.find(isNamed)
    const bound = volumes.find((one) => one.metadata.name === claim?.spec?.volumeName)
    const volume = bound?.spec?.claimRef?.uid === claim?.metadata.uid ? handleOf(bound) : undefined
    return volume === undefined ? `the claim ${name} has no volume of this driver` : { volume }
  }
  if (kind !== 'VolumeSnapshot' || apiGroup !== GROUP)
    return 'a dataSource must be a PersistentVolumeClaim or a VolumeSnapshot'
  const snapshot = snapshots.find(isNamed)
  const content = snapshotContents.find(
    (one) =>
      one.metadata.name === snapshot?.status?.boundVolumeSnapshotContentName &&
      one.spec?.volumeSnapshotRef?.uid === snapshot.metadata.uid,
  )
  const source = content?.status?.readyToUse === true ? snapshotOf(content) : undefined
  return source ?? `the VolumeSnapshot ${name} is not ready, or is of another driver`
}
