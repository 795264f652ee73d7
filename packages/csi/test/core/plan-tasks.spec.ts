import { expect, it } from 'vitest'
import { VOLUME_BYTES_MIN } from '../../src/constants.ts'
import { planTasks } from '../../src/core/plan-tasks.ts'
import type { Step } from '../../src/core/task.ts'
import type { StorageObjects } from '../../src/index.ts'
import { CLAIM, NONE, VOLUME } from '../objects.ts'

const stepsOf = (objects: Partial<StorageObjects>): Step[] =>
  planTasks({ ...NONE, ...objects }).flatMap(({ steps }) => steps)
const typesOf = (objects: Partial<StorageObjects>): string =>
  stepsOf(objects)
    .map(({ type }) => type)
    .join(' ')
const claims = (spec: object, metadata: object = {}) => [
  { metadata: { ...CLAIM.metadata, ...metadata }, spec: { ...CLAIM.spec, ...spec } },
]
const classes = (more: object) => NONE.classes.map((one) => ({ ...one, ...more }))
const asking = (storage: string) => ({ resources: { requests: { storage } } })

it('a claim first gets a volume as its class specifies, then a PersistentVolume', () => {
  const parameters = {
    copies: '2',
    copiesMin: '2',
    class: 'critical',
    encrypt: 'true',
    engine: 'embedded',
    'csi.storage.k8s.io/fstype': 'ext4',
  }
  const kind = { parameters, reclaimPolicy: 'Retain', mountOptions: ['noatime'] }
  const wish = {
    sizeBytes: 1_000_001_536,
    copies: 2,
    copiesMin: 2,
    dataClass: 'critical',
    encrypt: true,
    engine: 'embedded',
  }
  const spec = {
    capacity: { storage: '1G' },
    persistentVolumeReclaimPolicy: 'Retain',
    mountOptions: ['noatime'],
    claimRef: { namespace: 'shop', name: 'data', uid: '1' },
  }
  expect(stepsOf({ claims: [CLAIM], classes: classes(kind) })).toMatchObject([
    { type: 'make', wish },
    { type: 'allow', nodes: ['ann', 'bob'] },
    { type: 'create', body: { metadata: { name: 'pvc-1' }, spec } },
  ])
  expect(stepsOf({ claims: claims(asking('1')) })[0]).toMatchObject({
    wish: { sizeBytes: VOLUME_BYTES_MIN },
  })
})

it('no volume is created for another provisioner, too early, too late, or twice', () => {
  expect(typesOf({ claims: [CLAIM], classes: classes({ provisioner: 'longhorn' }) })).toBe('')
  expect(typesOf({ claims: claims({}, { annotations: {} }) })).toBe('')
  expect(typesOf({ claims: claims({}, { deletionTimestamp: 'now' }) })).toBe('')
  expect(typesOf({ claims: claims({ volumeName: 'by-hand' }) })).toBe('')
  expect(typesOf({ claims: [CLAIM], volumes: [VOLUME] })).toBe('allow')
})

it.each([
  [{ accessModes: ['ReadWriteMany'] }, {}, 'cannot be ReadWriteMany'],
  [{ volumeMode: 'Block' }, {}, 'must be Filesystem'],
  [{ dataSourceRef: {} }, {}, 'a dataSource must be'],
  [{ selector: {} }, {}, 'a selector'],
  [{}, { replicas: '3' }, 'parameter replicas of class safe is not one of'],
  [{}, { copies: 'two' }, 'must be a number, got "two"'],
  [{}, { engine: 'nfs' }, 'must be embedded or ceph'],
  [{}, { encrypt: 'yes' }, 'must be true or false'],
  [{}, { 'csi.storage.k8s.io/fstype': 'xfs' }, 'must be ext4'],
])('%j with %j is refused', (spec, parameters, why) => {
  expect(stepsOf({ claims: claims(spec), classes: classes({ parameters }) })).toEqual([
    { type: 'refuse', why: expect.stringContaining(why) },
  ])
})

it('a volume grows only for its own claim, and its capacity is patched last', () => {
  const bound = (storage: string, uid = '1') => ({
    claims: claims({ ...asking(storage), volumeName: 'pvc-1' }, { uid }).map((one) => ({
      ...one,
      status: { phase: 'Bound' },
    })),
    volumes: [VOLUME],
  })
  expect(stepsOf(bound('1Gi'))).toMatchObject([
    { type: 'grow', sizeBytes: 2 ** 30 },
    { body: { status: { allocatedResourceStatuses: { storage: 'NodeResizePending' } } } },
    { path: '/api/v1/persistentvolumes/pvc-1', body: { spec: { capacity: { storage: '1Gi' } } } },
    { type: 'allow' },
  ])
  expect([bound('1000M'), bound('1Gi', '2')].map(typesOf)).toEqual(['allow', 'allow'])
})

it.each([
  ['Released', 'Delete', {}, 'erase patch delete'],
  ['Released', 'Delete', { deletionTimestamp: 'now' }, 'erase patch delete'],
  ['Released', 'Delete', { finalizers: [] }, 'erase delete'],
  ['Released', 'Delete', { annotations: {} }, ''],
  ['Released', 'Retain', {}, 'allow'],
  ['Released', 'Retain', { deletionTimestamp: 'now' }, 'allow patch'],
  ['Bound', 'Delete', { deletionTimestamp: 'now' }, 'allow'],
])('a volume that is %s, with %s and %j: %s', (phase, policy, metadata, types) => {
  const spec = { ...VOLUME.spec, persistentVolumeReclaimPolicy: policy }
  const volume = { metadata: { ...VOLUME.metadata, ...metadata }, spec, status: { phase } }
  expect(typesOf({ volumes: [volume] })).toBe(types)
})

it("only the driver's own finalizer is removed, guarded by resourceVersion", () => {
  const [, patch] = stepsOf({ volumes: [{ ...VOLUME, status: { phase: 'Released' } }] })
  expect(patch).toHaveProperty('body.metadata', {
    resourceVersion: '7',
    finalizers: ['kubernetes.io/pv-protection'],
  })
})

it('a claim may name its class in the legacy annotation, which takes precedence', () => {
  const naming = (name: string) => ({
    annotations: { ...CLAIM.metadata.annotations, 'volume.beta.kubernetes.io/storage-class': name },
  })
  expect(
    stepsOf({ claims: claims({ storageClassName: undefined }, naming('safe')) }),
  ).toMatchObject([
    { type: 'make' },
    { type: 'allow' },
    { type: 'create', body: { spec: { storageClassName: 'safe' } } },
  ])
  expect(typesOf({ claims: claims({}, naming('other')) })).toBe('')
})
