import { expect, it } from 'vitest'
import { sourceOf } from '../../src/core/plan-snapshots.ts'
import { planTasks } from '../../src/core/plan-tasks.ts'
import type { StorageObjects, VolumeSnapshotContent } from '../../src/index.ts'
import { CLAIM, CONTENT, NONE, VOLUME } from '../objects.ts'

const PATH = '/apis/snapshot.storage.k8s.io/v1/volumesnapshotcontents/snapcontent-5'
const DELETED = {
  deletionTimestamp: 'now',
  annotations: { 'snapshot.storage.kubernetes.io/volumesnapshot-being-deleted': 'yes' },
}

const content = (spec: object, metadata: object = {}, status?: object): VolumeSnapshotContent => ({
  metadata: { ...CONTENT.metadata, ...metadata },
  spec: { ...CONTENT.spec, ...spec },
  ...(status && { status }),
})
const stepsOf = (one: VolumeSnapshotContent) =>
  planTasks({ ...NONE, snapshotContents: [one] }).flatMap(({ steps }) => steps)
const imported = (snapshotHandle: string) => ({ source: { snapshotHandle }, volumeSnapshotRef: {} })

it.each([
  ['take-snapshot', CONTENT],
  ['find-snapshot', content(imported('pvc-1@monday'))],
  ['refuse', content(imported('monday'))],
  ['', content({}, {}, { readyToUse: true })],
  ['', content({ driver: 'other' })],
  ['', content({}, { deletionTimestamp: 'now' })],
  ['', content({}, { ...DELETED, finalizers: [] })],
  ['patch', content({ deletionPolicy: 'Retain' }, DELETED)],
  ['remove-snapshot patch', content(imported('pvc-1@monday'), { deletionTimestamp: 'now' })],
])('the steps are "%s" for content %#', (types, one) => {
  expect(
    stepsOf(one)
      .map(({ type }) => type)
      .join(' '),
  ).toBe(types)
})

it('a deleted content loses its snapshot before its finalizer, even without a status', () => {
  expect(stepsOf(content({}, DELETED))).toEqual([
    { type: 'remove-snapshot', snapshot: 'snapcontent-5' },
    { type: 'patch', path: PATH, body: { metadata: { resourceVersion: '3', finalizers: [] } } },
  ])
})

const SOURCES: StorageObjects = {
  ...NONE,
  claims: [{ ...CLAIM, spec: { volumeName: 'pvc-1' } }],
  volumes: [VOLUME],
  snapshots: [
    {
      metadata: { name: 'monday', namespace: 'shop', uid: '5' },
      status: { boundVolumeSnapshotContentName: 'snapcontent-5' },
    },
  ],
  snapshotContents: [content({}, {}, { readyToUse: true })],
}
const OF_CLAIM = { kind: 'PersistentVolumeClaim', name: 'data' }
const OF_SNAPSHOT = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'monday' }
const claimFrom = (dataSource: object, namespace = 'shop') => ({
  metadata: { ...CLAIM.metadata, name: 'copy', namespace, uid: '2' },
  spec: { ...CLAIM.spec, dataSource },
})

it.each([
  [OF_CLAIM, { volume: 'pvc-1' }],
  [OF_SNAPSHOT, { volume: 'pvc-1', snapshot: 'snapcontent-5' }],
])('a claim from %j is copied', (dataSource, source) => {
  const tasks = planTasks({ ...SOURCES, claims: [claimFrom(dataSource), ...SOURCES.claims] })
  expect(tasks[0]).toMatchObject({
    volume: 'pvc-2',
    steps: [{ type: 'copy', source }, { type: 'allow' }, { type: 'create' }],
  })
})

it.each([
  [claimFrom(OF_CLAIM, 'other'), {}, 'has no volume'],
  [claimFrom(OF_SNAPSHOT, 'other'), {}, 'is not ready'],
  [claimFrom({ ...OF_CLAIM, namespace: 'shop' }, 'other'), {}, "claim's namespace"],
  [
    claimFrom(OF_CLAIM),
    { volumes: [{ ...VOLUME, spec: { ...VOLUME.spec, claimRef: { uid: '9' } } }] },
    'has no volume',
  ],
  [claimFrom(OF_SNAPSHOT), { snapshotContents: [CONTENT] }, 'is not ready'],
  [
    claimFrom(OF_SNAPSHOT),
    { snapshotContents: [content({ volumeSnapshotRef: { uid: '9' } }, {}, { readyToUse: true })] },
    'is not ready',
  ],
])("a source that is not the claim's own, or not ready, is refused (%#)", (claim, more, why) => {
  expect(sourceOf(claim, { ...SOURCES, ...more })).toContain(why)
})
