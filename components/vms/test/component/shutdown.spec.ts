import type { ShutdownStep } from '@mycelium/component'
import type { VmRecord } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import type { VmDefinition } from '../../src/component/definition.ts'
import type { VmManager } from '../../src/component/vm-manager.ts'
import { shutdownHookOf } from '../../src/component/shutdown.ts'
import { someVm } from '../some-vm.ts'

const [A, B] = ['a', 'b'] as NodeId[] as [NodeId, NodeId]
const DONE = { waits: [], problems: [] }
const WAITS = { waits: ['db to shut down'], problems: [] }

/** One VM that runs on `b`, which is this machine. */
function running(more: Partial<VmDefinition> = {}) {
  const clock = createVirtualClock()
  const disk = { bytes: 4_096 }
  const state = {
    vm: someVm({ name: 'db', hosts: [A, B], bootEpoch: '4', disk, shutdownSeconds: 60, ...more }),
    active: B as NodeId | undefined,
    record: { state: 'running', inSync: [A] } as VmRecord,
    told: [] as string[],
  }
  const host = { state: { role: 'active' } }
  const vms = {
    areKnown: true,
    untilKnown: async () => {},
    hostStates: [['db', host.state]],
    hosts: {
      byVm: new Map([['db', host]]),
      end: (_: string, what: string) => state.told.push(what),
    },
    leases: { view: async () => ({ ...state, view: { epoch: 5n } }), writeOff: async () => {} },
    definitions: {
      get all() {
        return [state.vm]
      },
      get: () => state.vm,
      change: (_: string, to: (now: VmDefinition) => VmDefinition | undefined) =>
        (state.vm = to(state.vm) ?? state.vm),
    },
  } as unknown as VmManager
  const { shutDown } = shutdownHookOf(clock, vms)
  const step = (phase: ShutdownStep['phase'], other: Partial<ShutdownStep> = {}) =>
    shutDown(
      { phase, scope: 'network', nodes: [A, B], running: [], hasMajority: true, ...other },
      {},
    )
  const end = (record: Omit<VmRecord, 'state'>): void =>
    void Object.assign(state, { active: undefined, record: { state: 'stopped', ...record } })
  return { clock, state, step, end }
}

it('stops a guest so that it starts again, and waits for its end', async () => {
  const { state, step, end } = running()
  expect(await step('prepare')).toEqual(DONE)
  expect(state.vm.isStopped).toBe(false)
  expect(await step('stop')).toEqual(WAITS)
  expect(state.vm).toMatchObject({ isStopped: true, startsAgain: true })
  end({ inSync: [A], lastLines: [] })
  expect(await step('force')).toEqual(DONE)
  expect(state.vm.isStopForced).toBeUndefined()
})

it('waits for a standby first, cuts the power last, and reports both', async () => {
  const { state, step, end } = running()
  state.record = { state: 'running', inSync: [] }
  expect((await step('prepare')).waits).toEqual(['a standby of db to be in sync'])
  expect(await step('prepare', { nodes: [B] })).toEqual(DONE)
  await step('stop')
  await step('force')
  expect(state.vm.isStopForced).toBe(true)
  end({ inSync: [] })
  expect((await step('flush')).problems).toEqual([
    'the power of db was cut before it had shut down',
    'db had no standby in sync, so it returns only where it ran',
  ])
})

it('lets a guest that its owner is stopping shut down, and stay stopped', async () => {
  const { state, step, end } = running({ isStopped: true })
  expect(await step('stop')).toEqual(WAITS)
  end({ inSync: [] })
  expect(await step('stop')).toEqual(DONE)
  expect(state.vm.startsAgain).toBeUndefined()
})

it('puts the host with the scratch disk first', async () => {
  const { state, step } = running({ survive: 'restart', disk: undefined })
  await step('stop')
  expect(state.vm.hosts).toEqual([B, A])
})

it('skips a guest that another host would boot, or whose memory may be elsewhere', async () => {
  const { state, step } = running({ disk: undefined })
  expect((await step('stop', { nodes: [B], running: [A] })).problems).toEqual(['db is left to a'])
  expect(await step('stop', { nodes: [] })).toEqual(DONE)
  state.active = undefined
  expect(await step('stop')).toEqual(DONE)
  expect(state.vm.isStopped).toBe(false)
})

it('without a majority, gives a guest its time and then ends its host process', async () => {
  const { clock, state, step } = running()
  const alone = { scope: 'machine', hasMajority: false } as const
  expect(await step('stop', { scope: 'machine' })).toEqual(DONE)
  expect(await step('stop', alone)).toEqual(WAITS)
  await clock.advance(60_000)
  expect(await step('stop', alone)).toEqual(DONE)
  await step('flush', alone)
  expect(state.told).toEqual(['guest', 'guest', 'host'])
})
