import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import { describeVm, withPowerCut } from '../../../src/component/describe/describe-vm.ts'
import { isAwaitedIn, memoryDetails } from '../../../src/component/offer/memory-needs.ts'
import { detailsOfReports, reportIn } from '../../../src/component/offer/file-reports.ts'
import type { VmView } from '../../../src/component/leases/vm-view.ts'
import { someVm } from '../../some-vm.ts'

const [a, b, c] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
const db = someVm({ unprotected: 'hold' })

const runs = (record: VmView['record']): VmView => {
  const view = { name: 'db', version: 3n, epoch: 1n, record: new Uint8Array(1) }
  return { view, active: a, ...(record && { record }) }
}

test.each([
  ['hold', true, [], 'its output is held until a standby is in sync'],
  ['hold', false, [b], 'protected'],
  ['continue', false, [], 'unprotected: its standby is not in sync'],
] as const)('with %s, waiting: %s', (unprotected, isWaiting, protectedBy, message) => {
  // While output waits, the record names a standby that may take over but gives no protection.
  const inSync = isWaiting ? [b] : protectedBy
  const now = runs({ state: 'running', inSync, ...(isWaiting && { isWaiting }) })
  const shown = describeVm({ voterCount: 3, gateway: undefined }, { ...db, unprotected }, now, [])
  expect(shown).toMatchObject({ state: 'running', unprotected, protectedBy, message })
})

test('a standby on an unreachable machine is not reported as syncing', () => {
  const messageWith = (...reached: NodeId[]): string => {
    const hosts = reached.map((node) => ({ node, vms: 0, rivals: 0, isGateway: false, cores: 2 }))
    const vm = { ...db, unprotected: 'continue' as const, hosts: [a, b] }
    const now = runs({ state: 'running', inSync: [] })
    return describeVm({ voterCount: 3, gateway: undefined }, vm, now, hosts).message
  }
  expect(messageWith(a)).toBe('unprotected: b cannot be reached')
  expect(messageWith(a, b)).toBe('unprotected: its standby is not in sync')
})

test("a host's start failure is reported for as long as that host is not in sync", () => {
  const candidates = [b, c].map((node) => {
    return { node, vms: 0, rivals: 0, isGateway: false, cores: 2, failure: 'no room' }
  })
  const messageWith = (inSync: readonly NodeId[]): string => {
    const now = runs({ state: 'running', inSync })
    const vm = { ...db, hosts: [a, b] }
    return describeVm({ voterCount: 3, gateway: undefined }, vm, now, candidates).message
  }
  expect(messageWith([])).toBe(
    'its output is held until a standby is in sync; last failure on b: no room',
  )
  expect(messageWith([b])).toBe('protected')
})

test('describes the node that is needed, and why the existing nodes are unsuitable', () => {
  const now = runs({ state: 'running', inSync: [], isWaiting: true })
  const candidate = { vms: 0, rivals: 0, isGateway: false, cores: 2 }
  const candidates = [
    { ...candidate, node: a, unfit: 'it was updated since' },
    { ...candidate, node: b, unfit: 'it is an ARM machine' },
    { ...candidate, node: c, freeMebibytes: 511 },
    { ...candidate, node: 'd' as NodeId, freeMebibytes: 512 },
  ]
  const alone = { ...db, hosts: [a], cpus: 2 }
  const { message, unable } = describeVm(
    { voterCount: 3, gateway: undefined },
    alone,
    now,
    candidates,
  )
  expect(message).toBe(
    'its output is held until a standby is in sync: 1 more node wanted: ' +
      'an x86 machine with QEMU, 2 processors and 512 MiB free',
  )
  expect(unable).toEqual([
    { node: a, why: 'it was updated since' },
    { node: b, why: 'it is an ARM machine' },
    { node: c, why: 'it has 511 MiB free, and needs 512' },
  ])
})

test('names swtpm among the needs of a VM with a TPM', () => {
  const now = runs({ state: 'running', inSync: [], isWaiting: true })
  const alone = { ...db, hosts: [a], tpm: true }
  const { message } = describeVm({ voterCount: 3, gateway: undefined }, alone, now, [])
  expect(message).toContain('with QEMU, swtpm and')
})

test.each([
  [2, 'replicated, but lost if the only voter fails: add a witness or a third node'],
  [3, 'protected'],
])('with %i voters, reports whether a failure is tolerated', (voterCount, message) => {
  const now = runs({ state: 'running', inSync: [b] })
  expect(describeVm({ voterCount, gateway: undefined }, db, now, [])).toMatchObject({
    state: 'running',
    message,
  })
})

test.each([
  [[a, b], 'protected'],
  [[b], 'replicated, but not every failure is tolerated now: status says why'],
])('with two nodes and a witness, reports protection if %j may fail', (mayDie, message) => {
  const now = runs({ state: 'running', inSync: [b] })
  const voters = { voterCount: 2, gateway: undefined, pair: { mayDie } }
  expect(describeVm(voters, db, now, []).message).toBe(message)
})

test.each([
  [['guest: /run ended with exit code 7', 'Power down'], ': /run ended with exit code 7'],
  [
    ['guest: cannot run /x', 'guest: the first line of /x ends with ...', 'guest: /x ended badly'],
    ': /x ended badly; the first line of /x ends with ...',
  ],
  [['login:'], ''],
])('reports why a guest exited, from its last lines %j', (lastLines, why) => {
  const record = { state: 'stopped', inSync: [], lastLines } as const
  const now = { view: { name: 'db', version: 3n, epoch: 1n, record: new Uint8Array(1) }, record }
  const vm = { ...db, isStopped: true }
  const { message } = describeVm({ voterCount: 3, gateway: undefined }, vm, now, [])
  expect(message).toBe(`ended by itself${why}`)
})

test.each([
  [{ lastLines: [] }, 'has shut down'],
  [{}, 'stopped; its power was cut before it had shut down (the timeout is 9 s)'],
])('says how a system with its own loader has stopped, from %j', (more, message) => {
  const now = runs({ state: 'stopped', inSync: [], ...more })
  const vm = someVm({ isStopped: true, firmware: 'bios', shutdownSeconds: 9 })
  const shown = describeVm({ voterCount: 3, gateway: undefined }, vm, now, [])
  expect(withPowerCut(shown, vm, now).message).toBe(message)
  expect(withPowerCut(shown, db, now)).toBe(shown)
})

test('a stopped VM shows no node, even if its lease is still held', () => {
  const shown = describeVm(
    { voterCount: 3, gateway: undefined },
    { ...db, isStopped: true },
    runs(undefined),
    [],
  )
  expect(shown).toMatchObject({ state: 'stopped', protectedBy: [] })
  expect(shown).not.toHaveProperty('node')
})

test.each([
  [[b], 'in-sync', 'its disk is protected'],
  [[b], 'joining', 'unprotected: its standby is not in sync'],
  [[], 'in-sync', 'unprotected: its standby is not in sync'],
] as const)('on a volume, with standbys %j and another replica %s', (inSync, state, message) => {
  const volume = { bytes: 2 ** 20, isEncrypted: false, stage: 'written' } as const
  const vm = someVm({ version: 3, survive: 'disk', volume })
  const own = { node: a, state: 'in-sync', isReached: true, isLeaving: false } as const
  const copies = [own, { ...own, node: c, state }]
  const disk = { sizeBytes: 2 ** 21, state: 'healthy', message: '', copies } as const
  const now = runs({ state: 'running', inSync })
  const shown = (usedOn?: NodeId) =>
    describeVm({ voterCount: 3, gateway: undefined }, vm, now, [], { ...disk, usedOn })
  expect(shown(a)).toMatchObject({ message, volume: { mebibytes: 2 } })
  expect(shown().message).toBe('waits for its daemon to serve its disk')
})

test.each([
  [[b], []],
  [[b, c], [b]],
])('with replicas only on %j, protection needs a second replica', (nodes, protectedBy) => {
  const volume = { bytes: 2 ** 20, isEncrypted: false, stage: 'written' } as const
  const vm = someVm({ version: 3, survive: 'disk', volume })
  const well = { state: 'in-sync', isReached: true, isLeaving: false } as const
  const copies = nodes.map((node) => ({ ...well, node }))
  const disk = { sizeBytes: 2 ** 20, state: 'degraded', message: '', copies, usedOn: a } as const
  const now = runs({ state: 'running', inSync: [b] })
  const shown = describeVm({ voterCount: 3, gateway: undefined }, vm, now, [], disk)
  expect(shown.protectedBy).toEqual(protectedBy)
  expect(shown.message).toMatch(protectedBy.length > 0 ? /^its disk is protected/ : /^unprotected/)
})

test('a standby to which data flows shows its progress instead of its last failure', () => {
  const report = { disk: 'good', lacksImage: false, copies: { [b]: 40 } } as const
  const files = reportIn(detailsOfReports(new Map([[db.id, report]])), db.id)!
  const host = { vms: 0, rivals: 0, isGateway: false, cores: 2 }
  const hosts = [
    { ...host, node: a, files },
    { ...host, node: b, failure: 'the link is down' },
  ]
  const vm = { ...db, unprotected: 'continue' as const, hosts: [a, b] }
  const now = runs({ state: 'running', inSync: [] })
  const { message } = describeVm({ voterCount: 3, gateway: undefined }, vm, now, hosts)
  expect(message).toBe('unprotected: copying to b: 40 %')
})

test('a guest whose host says that it waits for memory is starting, with that cause', () => {
  const details = memoryDetails(new Map(), true, ['db'])
  const host = { node: a, vms: 0, rivals: 0, isGateway: false, cores: 2 }
  const hosts = [{ ...host, awaitsMemory: isAwaitedIn(details, 'db') }]
  const now = runs({ state: 'running', inSync: [] })
  expect(describeVm({ voterCount: 3, gateway: undefined }, db, now, hosts)).toMatchObject({
    state: 'starting',
    message: 'waits for the memory to boot on a',
  })
  expect(isAwaitedIn(details, 'web')).toBe(false)
})
