import type { NodeId } from '@mycelium/interface'
import { describe, expect, test } from 'vitest'
import { DETAIL_CHARS_MAX } from '../../../src/constants.ts'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { describeVm } from '../../../src/component/describe/describe-vm.ts'
import {
  detailsOfReports,
  type FileReport,
  reportIn,
} from '../../../src/component/offer/file-reports.ts'
import type { DiskView } from '../../../src/component/volume/describe-disk.ts'
import { someVm } from '../../some-vm.ts'

const [a, b] = ['a', 'b'] as NodeId[] as [NodeId, NodeId]
const GOOD: FileReport = { disk: 'good', lacksImage: false }
const NO_DISK: FileReport = { disk: 'lacking', lacksImage: false }
const NO_IMAGE: FileReport = { disk: 'good', lacksImage: true }
const OLDER: FileReport = { ...NO_DISK, olderCopyAt: Date.UTC(2027, 0, 4, 16, 20, 59) }
const UNCHECKED: FileReport = { disk: 'unchecked', lacksImage: false }

/** @param reports - the reports of a and b; a node without one is unreachable */
function describeWith(isStopped: boolean, ...reports: readonly (FileReport | 'older')[]) {
  const view = { name: 'db', version: 3n, epoch: 1n, record: new Uint8Array(1) }
  const candidates = reports.map((files, index) => ({
    ...{ node: [a, b][index]!, vms: 0, rivals: 0, isGateway: false, cores: 2 },
    ...(files !== 'older' && { files }),
  }))
  return describeVm(
    { voterCount: 3, gateway: undefined },
    someVm({ disk: { bytes: 4_096 }, isStopped }),
    { view, record: { state: 'running', inSync: [b] }, ...(!isStopped && { active: a }) },
    candidates,
  )
}

test.each([
  [GOOD, NO_DISK, 'b has no complete copy of its disk'],
  [NO_DISK, GOOD, 'a has no complete copy of its disk'],
  [GOOD, NO_IMAGE, 'b lacks its image'],
])('a VM is not protected while a host lacks a file, whatever its record says', (...row) => {
  const [ofActive, ofStandby, words] = row
  const shown = describeWith(false, ofActive, ofStandby)
  expect(shown).toMatchObject({ isProtected: false, protectedBy: [] })
  expect(shown.message).toContain(words)
})

test('hosts that are too old to check files, or have not yet, count as protecting', () => {
  expect(describeWith(false, 'older', UNCHECKED).message).toBe('protected')
})

test.each([
  [[GOOD, GOOD], /^stopped$/],
  [[GOOD, 'older'], /^stopped$/],
  [[GOOD], /^stopped; the copy of its disk on b cannot be checked now$/],
  [[GOOD, UNCHECKED], /on b cannot be checked now$/],
  [[GOOD, NO_DISK], /^stopped; b has no complete copy of its disk$/],
  [[NO_DISK, NO_DISK], /^stopped; no host has a complete copy of its disk. To do: /],
] as const)('a stopped VM with the replicas %j is %s', (reports, message) => {
  expect(describeWith(true, ...reports).message).toMatch(message)
})

/** Describes a VM that should run, but whose lease is free. */
function describeIdle(vm: Partial<VmDefinition>, reports: readonly FileReport[], disk?: DiskView) {
  const view = { name: 'db', version: 3n, epoch: 5n, record: new Uint8Array(1) }
  return describeVm(
    { voterCount: 3, gateway: undefined },
    someVm({ disk: { bytes: 4_096 }, ...vm }),
    { view, record: { state: 'running', inSync: [] }, ...(disk && { active: a }) },
    reports.map((files, index) => ({
      ...{ node: [a, b][index]!, vms: 0, rivals: 0, isGateway: false, cores: 2, files },
    })),
    disk,
  )
}

// With the second epoch, a boot has been ordered.
describe.each(['4', '5'])('a VM that runs nowhere, with the boot epoch %s', (bootEpoch) => {
  test.each([
    [
      [OLDER],
      /only b can .* To do: start b; .* on a, last written 2027-01-04 16:20 UTC: .*loss db$/,
    ],
    [[OLDER, NO_DISK], /no host has .* put it back; .* mycelium vm accept-loss db$/],
    [[NO_DISK], /To do: start b; if that data is gone for good, delete the VM/],
  ])('is lost with the copies %j', (reports, message) => {
    expect(describeIdle({ bootEpoch }, reports)).toMatchObject({
      state: 'lost',
      message: expect.stringMatching(message),
    })
  })

  test.each([GOOD, UNCHECKED])('is not offered an older copy beside %j', (other) => {
    const { state, message } = describeIdle({ bootEpoch }, [OLDER, other])
    expect(state).toBe(bootEpoch === '4' ? 'lost' : 'starting')
    expect(message).not.toContain('accept-loss')
  })
})

test('an interrupted accept-loss does not advise only to delete the VM', () => {
  const vm = { isStopped: true, hosts: [a], setAsideFolderIds: ['0'.repeat(16)] }
  expect(describeIdle(vm, [NO_DISK]).message).toContain('set aside (mycelium vm accept-loss db)')
})

test.each([
  [true, 'lost'],
  [false, 'running'],
])('a VM whose host still opens an unavailable volume (%s) is %s', (isOpening, state) => {
  const volume = { bytes: 4_096, isEncrypted: false, stage: 'written' } as const
  const disk = { sizeBytes: 4_096, message: 'why', copies: [], usedOn: a, isOpening }
  const vm = { disk: undefined, survive: 'disk', volume } as const
  expect(describeIdle(vm, [UNCHECKED], { ...disk, state: 'unavailable' })).toMatchObject({
    state,
    message: 'its disk: why',
  })
})

test('the reports for 400 VMs fit within the size limit of an offer', () => {
  const kinds = [GOOD, NO_DISK, NO_IMAGE, UNCHECKED, OLDER]
  const reports = new Map(
    Array.from({ length: 400 }, (_, index) => [`${index}`.padStart(16, 'f'), kinds[index % 5]!]),
  )
  const details = detailsOfReports(reports)
  for (const [id, report] of reports) expect(reportIn(details, id)).toEqual(report)
  const lengths = Object.values(details).flatMap((texts) => texts.map(({ length }) => length))
  expect(Math.max(...lengths)).toBeLessThanOrEqual(DETAIL_CHARS_MAX)
  expect(reportIn({ architecture: ['x86_64'] }, '0'.repeat(16))).toBeUndefined()
})
