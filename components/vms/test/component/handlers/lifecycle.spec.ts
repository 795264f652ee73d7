/** Tests the decisions of `vm failover` and `vm migrate` against a scripted lease. */
import { ConflictError, NotReadyError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { beforeEach, describe, expect, it } from 'vitest'
import type { VmDefinition } from '../../../src/component/definition.ts'
import type { KnownHost } from '../../../src/component/placement/fit-hosts.ts'
import { vmStart } from '../../../src/component/handlers/lifecycle.ts'
import { describeNow } from '../../../src/component/describe/describe-now.ts'
import { vmFailover, vmMigrate } from '../../../src/component/handlers/migrate.ts'
import { vmProtect } from '../../../src/component/handlers/protect.ts'
import type { VmView } from '../../../src/component/leases/vm-view.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { someVm } from '../../some-vm.ts'

const [a, b, c] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]

function viewOf(active: NodeId | undefined, epoch: bigint, ...inSync: NodeId[]): VmView {
  const view = { name: 'db', epoch, version: epoch, record: new Uint8Array(1) }
  return { view, record: { state: 'running', inSync }, ...(active && { active }) }
}

let vm: VmDefinition
let now: VmView
/** The views that the lease will report next, in order. */
let later: VmView[]
let candidates: Partial<KnownHost>[]
let silent: NodeId[]

const vms = {
  voterCount: 3,
  nodes: { findHosts: () => candidates, isShutOut: () => false },
  formats: {},
  definitions: {
    find: () => vm,
    get: () => vm,
    change: async (...[, to, options]: Parameters<VmManager['definitions']['change']>) => {
      const after = to(vm)
      return (vm = (after && (await options?.admit?.(after, []))) ?? after ?? vm)
    },
    until: () => new Promise(() => {}),
  },
  leases: {
    view: () => now,
    until: (_: string, isSo: (view: VmView) => boolean) => {
      const found = [now, ...later].find(isSo)
      now = found ?? now
      return found ? Promise.resolve(found) : Promise.reject(new NotReadyError('too late'))
    },
  },
  placement: {
    candidates: () => candidates,
    hosts: () => candidates,
    withDrains: () => ({}),
    silentAmong: (nodes: NodeId[]) => nodes.filter((node) => silent.includes(node)),
  },
  volumes: { show: () => {}, follow: () => {}, prepare: () => {} },
} as unknown as VmManager

beforeEach(() => {
  vm = someVm()
  now = viewOf(a, 5n, b)
  later = []
  candidates = []
  silent = []
})

describe('a failover', () => {
  const failover = () => vmFailover(vms, { name: 'db' }, {})

  it('applies to the current lease only, and returns the next holder', async () => {
    later = [viewOf(undefined, 5n, b), viewOf(b, 6n)]
    expect((await failover()).vm.node).toBe(b)
    expect(vm.failover).toEqual({ epoch: '5' })
  })

  it('is refused without a standby', async () => {
    now = viewOf(a, 5n)
    await expect(failover()).rejects.toThrow('and would be lost')
    expect(vm.failover).toBeUndefined()
  })

  it('is cancelled if it times out', async () => {
    await expect(failover()).rejects.toThrow('too late')
    expect(vm.failover).toBeUndefined()
  })
})

describe('a migration', () => {
  const migrate = (to?: NodeId) => vmMigrate(vms, { name: 'db', ...(to && { to }) }, {})

  it('makes its target a standby first', async () => {
    candidates = [{ node: c }]
    later = [viewOf(a, 5n, c), viewOf(c, 6n)]
    expect((await migrate(c)).vm).toMatchObject({ node: c, hosts: [a, c] })
  })

  it('replaces only one of two standbys', async () => {
    const d = 'd' as NodeId
    vm = { ...vm, backups: 2, hosts: [a, d, b] }
    candidates = [{ node: c }]
    later = [viewOf(a, 5n, c), viewOf(c, 6n)]
    expect((await migrate(c)).vm.hosts).toEqual([a, c, b])
  })

  it.each([
    [[], 'is unreachable'],
    [[{ node: c, unfit: 'it has no KVM' }], 'cannot run on c: it has no KVM'],
    [[{ node: c, freeMebibytes: 1 }], 'there are 1 MiB on c'],
    [[{ node: c, freeMebibytes: 9_000, isShort: true }], '0 MiB on c (it is short of memory)'],
  ])('to %j is refused, and changes nothing', async (known, words) => {
    candidates = known
    await expect(migrate(c)).rejects.toThrow(words)
    expect(vm).toEqual(someVm())
  })

  it('is cancelled if a node other than the target continues the guest', async () => {
    later = [viewOf(a, 6n)]
    await expect(migrate()).rejects.toThrow('b did not take over db, which runs on a')
    expect(vm.move).toBeUndefined()
  })
})

describe('more standbys in a namespace', () => {
  let copies: number

  function protect({ quota = 9, copiesMax = 9 }) {
    vm = someVm({ namespace: 'shop' })
    copies = 2
    const change = async (_: string, to: (now: VmDefinition) => VmDefinition | undefined) => {
      const after = to(vm) ?? vm
      if (after.backups > quota) throw new ConflictError('beyond the quota')
      return (vm = after)
    }
    const protect = async ({ backups }: VmDefinition) => {
      if (backups >= copiesMax) throw new ConflictError('too many replicas')
      copies = backups + 1
    }
    const parts = {
      definitions: { find: () => vm, change },
      placement: Object.assign({ plan: () => [a, b, c] }, vms.placement),
      volumes: Object.assign({ protect }, vms.volumes),
    }
    return vmProtect(Object.assign({}, vms, parts), { name: 'db', backups: 2 }, {})
  }

  it('get their replicas', async () => {
    await protect({})
    expect([vm.backups, vm.hosts, copies]).toEqual([2, [a, b, c], 3])
  })

  it.each([{ quota: 1 }, { copiesMax: 2 }])('change nothing if refused by %j', async (limit) => {
    await expect(protect(limit)).rejects.toBeInstanceOf(ConflictError)
    expect([vm.backups, vm.hosts, copies]).toEqual([1, [a, b], 2])
  })
})

describe('a start', () => {
  const start = () => vmStart(vms, { name: 'db' }, {})

  it('waits until a guest that is shutting down has ended', async () => {
    vm = someVm({ isStopped: true })
    await expect(start()).rejects.toThrow('too late')
    expect(vm.isStopped).toBe(true)
    later = [viewOf(undefined, 5n)]
    await start()
    expect(vm).toMatchObject({ isStopped: false, bootEpoch: '5' })
  })

  /** Stops the VM, which needs 564 MiB on its active host and 512 MiB on its standby. */
  function stopWithFree(onA: number, onB: number): void {
    vm = someVm({ isStopped: true })
    now = viewOf(undefined, 5n)
    const abilities = { architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] } as const
    candidates = [
      { node: a, abilities, freeMebibytes: onA },
      { node: b, abilities, freeMebibytes: onB },
    ]
  }

  it('is refused if a host has given its memory to others', async () => {
    stopWithFree(564, 511)
    await expect(start()).rejects.toThrow(
      'there is no room to start db: it needs 512 MiB on b, which has 511 MiB free',
    )
    expect(vm.isStopped).toBe(true)
    vm = { ...vm, startsAgain: true }
    await start()
    expect(vm.isStopped).toBe(false)
  })

  it('of a running VM says that it has changed nothing', async () => {
    expect(await start()).toMatchObject({ isUnchanged: true })
    stopWithFree(564, 512)
    expect(await start()).not.toHaveProperty('isUnchanged')
  })

  it('boots on the host that has room for the guest', async () => {
    stopWithFree(512, 564)
    await start()
    expect(vm).toMatchObject({ isStopped: false, hosts: [b, a] })
  })

  it('is refused while a standby may take over', async () => {
    now = viewOf(undefined, 5n, b)
    await expect(start()).rejects.toThrow('no node runs db, and it was not stopped')
  })
})

it('a standby is only said to be syncing if its node answers', async () => {
  now = viewOf(a, 5n)
  candidates = [{ node: a }, { node: b }]
  expect((await describeNow(vms, vm)).message).toBe('unprotected: its standby is not in sync')
  silent = [b]
  expect((await describeNow(vms, vm)).message).toBe('unprotected: b cannot be reached')
})

it("the status of a project's guest has the age of its system", async () => {
  const image = { name: 'compose', digest: 'a'.repeat(64), checkedAt: 0 }
  const { updateDue } = await describeNow(vms, someVm({ image, belongsTo: 'project db 1' }))
  expect(updateDue).toMatch(/^An update is due: .* days old/)
})
