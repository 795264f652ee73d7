import { expect, test } from 'vitest'
import {
  examine,
  MEMORY_LEAST_BYTES,
  MEMORY_NEEDED_BYTES,
  renderReport,
  type CheckStatus,
  type DoctorCheck,
  type DoctorFacts,
} from '../../src/core/doctor.ts'

const good: DoctorFacts = {
  kernelRelease: '6.12.0-1-amd64',
  architecture: 'x86_64',
  pageBytes: 4_096,
  clockSource: 'tsc',
  tiers: { value: { works: ['async', 'sync', 'hash', 'shadow'], rejected: [] } },
  ptraceScope: 1,
  mayTraceAll: false,
  isRoot: false,
  qemu: { value: '/usr/bin/qemu-system-x86_64 7.2.22' },
  guestImage: { value: 'linux-image-6.1.0-9-cloud-amd64' },
  accelerator: { name: 'kvm', reason: 'a guest boots with it' },
  memoryAvailableBytes: 8 * 2 ** 30,
  memoryFile: { value: true },
  temporaryFolder: { value: '/tmp' },
  whyNoNetwork: '',
  hasPasst: true,
  guestPath: { value: { hasInterface: false } },
}

function check(name: string, facts: Partial<DoctorFacts>): DoctorCheck {
  const found = examine({ ...good, ...facts }).checks.find((one) => one.name === name)
  if (!found) throw new RangeError(`name must be that of a check, got ${name}`)
  return found
}

test('a suitable machine passes every check, with no suggested fixes', () => {
  const report = examine(good)
  expect(report.ok).toBe(true)
  expect(report.checks.filter(({ status, fix }) => status !== 'ok' || fix !== undefined)).toEqual(
    [],
  )
  expect(renderReport(report)).toEqual([
    'ok    kernel       Linux 6.12.0-1-amd64, x86_64',
    'ok    dirty pages  found by --tier async, sync, hash, shadow, each passed its self-test',
    'ok    ptrace       ptrace_scope 1: page tracking can attach to QEMU',
    'ok    QEMU         /usr/bin/qemu-system-x86_64 7.2.22',
    'ok    guest image  linux-image-6.1.0-9-cloud-amd64, load program',
    'ok    KVM          a guest boots with it',
    'ok    memory       8192 MiB available: runs a VM of up to 5973 MiB, or is the standby for ' +
      'one of up to 7168 MiB',
    'ok    /dev/shm     supports unnamed files',
    'ok    network      a test network can be created',
    'ok    gateway      can connect to VMs through ports of this machine; ' +
      'DNS and passt answered test packets',
    'ok    TMPDIR       /tmp has room for the demo',
    'ok    user         not root: QEMU runs as you, in a sandbox',
    'ok    page size    4096 bytes',
    'ok    clock        clock source tsc; the time was not compared with any member',
    'the demo can run here',
  ])
})

const bestTier = (tier: string): Partial<DoctorFacts> => ({
  tiers: { value: { works: [tier], rejected: [] } },
})

test.each<[string, Partial<DoctorFacts>, CheckStatus]>([
  ['kernel', { kernelRelease: '6.7.0' }, 'ok'],
  ['kernel', { kernelRelease: '6.1.0', ...bestTier('sync') }, 'ok'],
  ['network', { whyNoNetwork: 'unshare failed' }, 'warn'],
  ['gateway', { hasPasst: false }, 'warn'],
  ['gateway', { hasPasst: false, isRoot: true }, 'warn'],
  ['gateway', { guestPath: { problem: 'no TAP interface', fix: 'install passt' } }, 'warn'],
  [
    'gateway',
    { guestPath: { value: { hasInterface: true, failure: { message: 'no', fix: 'do' } } } },
    'warn',
  ],
  ['gateway', { guestPath: { value: { hasInterface: true } } }, 'ok'],
  ['kernel', { kernelRelease: '5.15.0-91-generic', ...bestTier('log') }, 'ok'],
  ['kernel', { kernelRelease: '7.0.0' }, 'ok'],
  ['kernel', { architecture: 'aarch64', ...bestTier('hash') }, 'warn'],
  ['dirty pages', bestTier('sync'), 'ok'],
  ['dirty pages', bestTier('log'), 'ok'],
  ['kernel', { architecture: 'aarch64', kernelRelease: '6.10.0' }, 'ok'],
  ['kernel', { architecture: 'riscv64' }, 'fail'],
  ['dirty pages', { tiers: { problem: 'no addon' } }, 'fail'],
  ['dirty pages', { tiers: { value: { works: [], rejected: [] } } }, 'fail'],
  ['ptrace', { ptraceScope: undefined }, 'ok'],
  ['ptrace', { ptraceScope: 2 }, 'warn'],
  ['ptrace', { ptraceScope: 2, mayTraceAll: true }, 'ok'],
  ['ptrace', { ptraceScope: 3, mayTraceAll: true }, 'warn'],
  ['QEMU', { qemu: { problem: 'missing', fix: 'install it' } }, 'fail'],
  ['guest image', { guestImage: { problem: 'no apt' } }, 'fail'],
  ['KVM', { accelerator: { name: 'tcg', reason: 'no device' } }, 'warn'],
  ['KVM', { accelerator: undefined }, 'warn'],
  ['memory', { memoryAvailableBytes: MEMORY_NEEDED_BYTES }, 'ok'],
  ['memory', { memoryAvailableBytes: MEMORY_NEEDED_BYTES - 1 }, 'warn'],
  ['memory', { memoryAvailableBytes: MEMORY_LEAST_BYTES }, 'warn'],
  ['memory', { memoryAvailableBytes: MEMORY_LEAST_BYTES - 1 }, 'fail'],
  ['memory', { memoryAvailableBytes: undefined }, 'warn'],
  ['/dev/shm', { memoryFile: { problem: 'ENOENT' } }, 'fail'],
  ['TMPDIR', { temporaryFolder: { problem: 'it is full', fix: 'free some' } }, 'fail'],
  ['user', { isRoot: true }, 'ok'],
  ['page size', { pageBytes: 65_536 }, 'ok'],
  ['page size', { pageBytes: undefined }, 'warn'],
  ['clock', { clockSource: 'hpet' }, 'warn'],
  ['clock', { clockSource: undefined }, 'ok'],
])('%s with %j: %s', (name, facts, status) => {
  expect(check(name, facts).status).toBe(status)
  expect(examine({ ...good, ...facts }).ok).toBe(status !== 'fail')
})

test('a machine that is only offline gets a warning, and passes', () => {
  const guestImage = { problem: 'no guest image', fix: 'wait' }
  const report = examine({ ...good, guestImage, isOffline: true, accelerator: undefined })
  expect(report.ok).toBe(true)
  expect(renderReport(report)).toEqual(
    expect.arrayContaining([
      'warn  guest image  this machine seems to be offline, so there is no guest image  -> wait',
      'the demo can run here once its guest is downloaded',
    ]),
  )
})

test('says which tiers work, and why the others do not', () => {
  const noScan = { tier: 'async', reason: 'no PAGEMAP_SCAN' }
  const noRight = { tier: 'sync', reason: 'EPERM' }
  const slow = { works: ['hash'], rejected: [noScan, noRight], hashMsPerGibibyte: 80.2 }
  expect(check('dirty pages', { tiers: { value: slow } })).toEqual({
    name: 'dirty pages',
    status: 'warn',
    detail:
      'each checkpoint pauses a guest for 81 ms per GiB in use; ' +
      'found by --tier hash, which passed its self-test; not by async: no PAGEMAP_SCAN; ' +
      'not by sync: EPERM',
    fix: expect.stringMatching(/QEMU 7.2 to 10.* --survive disk$/) as string,
  })
  const best = { works: ['async', 'hash', 'shadow'], rejected: [noRight] }
  expect(check('dirty pages', { tiers: { value: best } })).toEqual({
    name: 'dirty pages',
    status: 'ok',
    detail: 'found by --tier async, hash, shadow, each passed its self-test; not by sync: EPERM',
  })
})

test('the KVM check has one hint: how to get access, or to use another machine', () => {
  const accelerator = { name: 'tcg', reason: '/dev/kvm may not be opened by this user' } as const
  const fix = 'sudo usermod -aG kvm $USER, then log in again'
  expect(check('KVM', { accelerator: { ...accelerator, fix } })).toMatchObject({
    detail: expect.not.stringContaining('sudo') as string,
    fix,
  })
  expect(check('KVM', { accelerator }).fix).toMatch(/^use a machine with hardware virtualisation/)
})

test('a failure is rendered with what to do, and the verdict', () => {
  const report = examine({
    ...good,
    qemu: { problem: 'qemu-system-x86_64 is not installed', fix: 'sudo apt-get install x' },
  })
  expect(renderReport(report)).toContain(
    'fail  QEMU         qemu-system-x86_64 is not installed  -> sudo apt-get install x',
  )
  expect(renderReport(report).at(-1)).toBe('the demo cannot run here')
})

test('the clock check is ok only if the running node has no clock warning', () => {
  const members = [{ clockAheadMs: 3 }]
  expect(check('clock', { node: { members } }).detail).toMatch(/agrees with that of other members$/)
  const warnings = [{ name: 'clock', message: 'behind', fix: 'set it' }]
  const { ok, checks } = examine({ ...good, node: { members, warnings } })
  expect(checks.filter(({ name }) => name === 'clock')).toEqual([
    { name: 'clock', status: 'warn', detail: 'behind', fix: 'set it' },
  ])
  expect(ok).toBe(true)
})

test("the node's KVM warning is shown only if its reason differs from the check's", () => {
  const node = {
    members: [],
    warnings: [{ name: 'KVM', message: 'emulated: closed', fix: 'open' }],
  }
  const linesFor = (reason: string): number =>
    examine({ ...good, accelerator: { name: 'tcg', reason }, node }).checks.filter(
      ({ name }) => name === 'KVM',
    ).length
  expect([linesFor('closed'), linesFor('absent')]).toEqual([1, 2])
})

test.each([
  ['x86_64', '6.6.99', /^use Linux 6.7 or newer/],
  ['x86_64', '6.7.0', /built with userfaultfd/],
  ['aarch64', '6.9.0', /^use Linux 6.10 or newer/],
  ['aarch64', '6.12.25+rpt-rpi-2712', /built with userfaultfd/],
])('if only hashing works, %s with Linux %s suggests %s', (architecture, kernelRelease, fix) => {
  expect(check('kernel', { architecture, kernelRelease, ...bestTier('hash') }).fix).toMatch(fix)
})

test('warns of a missing apt even if the guest image is cached', () => {
  const apt = { problem: 'apt-get is missing', fix: 'use Debian' }
  expect(check('apt', { apt })).toMatchObject({ status: 'warn', detail: apt.problem, fix: apt.fix })
})
