import type { VmRecord } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { beforeEach, describe, expect, it } from 'vitest'
import type { VmDefinition } from '../../../src/component/definition.ts'
import type { Holding } from '../../../src/component/leases/host-survey.ts'
import { HostRepair } from '../../../src/component/placement/repair.ts'
import { someVm } from '../../some-vm.ts'

const [SELF, OTHER, THIRD] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
const POLL_INTERVAL_MS = 250

let clock: VirtualClock
let definition: VmDefinition
let reached: readonly NodeId[]
let holder: NodeId | undefined
let record: VmRecord
let repairing: HostRepair
let gateways: readonly NodeId[]
let unfit: readonly NodeId[]
let canBoot: boolean
let lacksDisk: boolean
let version: bigint
let logged: unknown[]
let answers: readonly (Holding | undefined)[]

beforeEach(() => {
  clock = createVirtualClock()
  reached = [OTHER, THIRD]
  gateways = []
  unfit = []
  canBoot = true
  lacksDisk = false
  version = 1n
  logged = []
  answers = ['nothing', undefined]
  holder = `${OTHER}/db` as NodeId
  record = { state: 'running', inSync: [SELF] }
  definition = someVm({ hosts: [SELF, OTHER], bootEpoch: '4', disk: { bytes: 4_096 } })
  repairing = new HostRepair({
    clock,
    logger: { log: (_level, _event, fields) => void logged.push(fields) },
    self: SELF,
    isReachable: (node) => reached.includes(node),
    view: async () => {
      const view = { name: 'db', epoch: 7n, version, record: new Uint8Array(1) }
      return await Promise.resolve({
        view: { ...view, ...(holder !== undefined && { holder }) },
        ...(holder !== undefined && { active: holder.split('/')[0] as NodeId }),
        record,
      })
    },
    placement: {
      plan: async (_, lost) => {
        const isGone = (node: NodeId): boolean => lost?.has(node) === true || unfit.includes(node)
        return await Promise.resolve([SELF, OTHER, THIRD].filter((node) => !isGone(node)))
      },
      unfitFor: async () => await Promise.resolve(new Set(unfit)),
      withDrains: ({ hosts, backups }, lost) => ({ hosts, backups, lost: new Set(lost) }),
    },
    canBoot: () => canBoot,
    lacksDisk: () => Promise.resolve(lacksDisk),
    ask: () => Promise.resolve(answers),
    placeVolume: () => Promise.resolve(),
    resume: () => {
      definition = { ...definition, isStopped: false }
      return Promise.resolve()
    },
    gatewaysOf: () => gateways,
    change: async (_, change) => {
      definition = (await Promise.resolve(change(definition))) ?? definition
    },
  })
})

async function pass(seconds: number): Promise<void> {
  for (let passed = 0; passed < seconds * 1_000; passed += POLL_INTERVAL_MS) {
    repairing.reconcile([definition])
    await clock.advance(POLL_INTERVAL_MS)
  }
}

it('adds new gateways to a VM, and keeps the unreachable ones', async () => {
  definition = { ...definition, gateways: [OTHER] }
  gateways = [THIRD]
  await pass(1)
  expect(definition.gateways).toEqual([OTHER, THIRD])
})

it('waits five minutes for the scratch disk of a guest that starts again', async () => {
  holder = undefined
  reached = []
  const stopped = { isStopped: true, startsAgain: true, survive: 'restart' } as const
  definition = { ...definition, ...stopped, hosts: [OTHER, SELF], disk: undefined }
  await pass(299)
  expect(definition).toMatchObject({ isStopped: true, hosts: [OTHER, SELF] })
  await pass(7)
  expect(definition.isStopped).toBe(false)
})

describe('an unavailable host of a VM', () => {
  it('is replaced after a delay, by the first reachable host', async () => {
    holder = `${SELF}/db` as NodeId
    reached = [THIRD]
    await pass(14)
    expect(definition.hosts).toEqual([SELF, OTHER])
    await pass(3)
    expect(definition.hosts).toEqual([SELF, THIRD])
  })

  it('is replaced at once if it cannot run the guest', async () => {
    holder = `${SELF}/db` as NodeId
    unfit = [OTHER]
    await pass(1)
    expect(definition.hosts).toEqual([SELF, THIRD])
  })

  it('is replaced while no node runs the VM only if a new host could boot it', async () => {
    holder = undefined
    reached = [THIRD]
    await pass(17)
    expect(definition.hosts).toEqual([SELF, OTHER])
    definition = { ...definition, survive: 'disk' }
    await pass(1)
    expect(definition.hosts).toEqual([SELF, THIRD])
  })

  it('is replaced in a stopped VM, unless it may have the last replica of the disk', async () => {
    holder = undefined
    record = { state: 'stopped', inSync: [] }
    definition = { ...definition, isStopped: true }
    reached = [THIRD]
    canBoot = false
    await pass(30)
    expect(definition.hosts).toEqual([SELF, OTHER])
    canBoot = true
    await pass(6)
    expect(definition.hosts).toEqual([SELF, THIRD])
  })

  it('is replaced in a stopped VM on a volume, so that its image keeps its copies', async () => {
    holder = undefined
    record = { state: 'stopped', inSync: [] }
    definition = { ...definition, isStopped: true, disk: undefined, survive: 'disk' }
    reached = [THIRD]
    await pass(21)
    expect(definition.hosts).toEqual([SELF, THIRD])
  })

  it('keeps its place in a stopped VM on a volume if no other host can replace it', async () => {
    holder = undefined
    record = { state: 'stopped', inSync: [] }
    const hosts = [OTHER, SELF]
    definition = { ...definition, hosts, isStopped: true, disk: undefined, survive: 'disk' }
    reached = []
    unfit = [THIRD]
    await pass(30)
    expect(definition.hosts).toEqual(hosts)
  })

  it('stays the first host of a stopped VM whose scratch disk it has', async () => {
    holder = undefined
    record = { state: 'stopped', inSync: [] }
    const hosts = [OTHER, SELF]
    definition = { ...definition, hosts, isStopped: true, disk: undefined, survive: 'restart' }
    reached = [THIRD]
    await pass(30)
    expect(definition.hosts).toEqual([OTHER, SELF, THIRD])
  })

  it('is not replaced by this node if another reachable host comes first', async () => {
    definition = { ...definition, hosts: [OTHER, SELF, THIRD], backups: 2 }
    reached = [OTHER]
    await pass(30)
    expect(definition.hosts).toEqual([OTHER, SELF, THIRD])
  })

  it('is kept if it returns within the grace period', async () => {
    for (let times = 0; times < 3; times++) {
      reached = [THIRD]
      await pass(10)
      reached = [OTHER, THIRD]
      await pass(1)
    }
    expect(definition.hosts).toEqual([SELF, OTHER])
  })
})

it('takes a former host back only when its host process has ended, as any node', async () => {
  definition = { ...definition, hosts: [OTHER], formerHosts: [THIRD] }
  for (const answer of ['memory', 'nothing', 'unknown', undefined] as const) {
    answers = [answer]
    await pass(6)
    expect(definition).toMatchObject({ hosts: [OTHER], formerHosts: [THIRD] })
  }
  answers = ['ended']
  await pass(6)
  expect(definition).toMatchObject({ hosts: [OTHER, THIRD], formerHosts: undefined })
})

describe('a VM whose hosts have all failed', () => {
  it('reboots from its disk once no standby can still take over', async () => {
    holder = undefined
    await pass(55)
    expect(definition.bootEpoch).toBe('4')
    await pass(15)
    expect(definition).toMatchObject({ bootEpoch: '7', isNew: false, isStopped: false })
  })

  it('gets no order to boot while only an older copy of its disk is reachable', async () => {
    holder = undefined
    lacksDisk = true
    await pass(600)
    expect(definition.bootEpoch).toBe('4')
    lacksDisk = false
    await pass(5)
    expect(definition.bootEpoch).toBe('7')
  })

  it.for([false, true])('says if it last ran before a restore: %s', async (isRestored) => {
    holder = undefined
    if (isRestored) version += 2n ** 32n
    await pass(70)
    expect(logged).toEqual([{ vm: 'db', ...(isRestored && { isRestored }) }])
  })

  it('never boots again if it is the copy that tests a backup', async () => {
    definition = { ...definition, name: 'backup-test-0123abcd' }
    holder = undefined
    answers = ['nothing', 'nothing']
    await pass(120)
    expect(definition).toMatchObject({ bootEpoch: '4', hosts: [SELF, OTHER] })
  })

  it('reboots at once when all its hosts have said that they hold no memory', async () => {
    holder = undefined
    answers = ['nothing', 'unknown']
    await pass(20)
    expect(definition.bootEpoch).toBe('4')
    answers = ['nothing', 'nothing']
    await pass(5)
    expect(definition.bootEpoch).toBe('7')
  })

  it('is not rebooted while a host has its memory, or has just shut it down', async () => {
    holder = undefined
    answers = ['nothing', 'nothing']
    record = { state: 'stopped', inSync: [] }
    await pass(20)
    record = { state: 'running', inSync: [SELF] }
    answers = ['memory', undefined]
    await pass(120)
    expect(definition.bootEpoch).toBe('4')
  })

  it('is not rebooted for one missing answer, after a host has long had its memory', async () => {
    holder = undefined
    answers = ['nothing', 'memory']
    await pass(120)
    answers = ['nothing', undefined]
    await pass(50)
    expect(definition.bootEpoch).toBe('4')
    await pass(20)
    expect(definition.bootEpoch).toBe('7')
  })

  it('is not rebooted for the time in which nobody has asked its hosts', async () => {
    holder = undefined
    await pass(5)
    await clock.advance(120_000)
    await pass(20)
    expect(definition.bootEpoch).toBe('4')
  })

  it('is rebooted only after five minutes while a silent host process still runs', async () => {
    holder = undefined
    answers = ['nothing', 'unknown']
    await pass(290)
    expect(definition.bootEpoch).toBe('4')
    await pass(20)
    expect(definition.bootEpoch).toBe('7')
  })

  it('is not rebooted if its guest comes back before that has happened', async () => {
    holder = undefined
    await pass(70)
    holder = `${OTHER}/db` as NodeId
    await pass(10)
    expect(definition.bootEpoch).toBe('7')
    answers = ['nothing', 'memory']
    await pass(5)
    expect(definition.bootEpoch).toBe('6')
  })

  it('is not rebooted if a standby takes over meanwhile', async () => {
    holder = undefined
    await pass(55)
    holder = `${SELF}/db` as NodeId
    await pass(10)
    holder = undefined
    await pass(55)
    expect(definition.bootEpoch).toBe('4')
  })

  it('is not rebooted automatically if it has no disk', async () => {
    const { disk: _, ...rest } = definition
    definition = rest
    holder = undefined
    await pass(120)
    expect(definition.bootEpoch).toBe('4')
  })
})

it.each([true, false])('a stopped VM is booted if a change was interrupted: %s', async (is) => {
  definition = { ...definition, isStopped: true, startsAgain: is }
  await pass(1)
  expect(definition.isStopped).toBe(!is)
})
