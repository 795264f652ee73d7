/** Tests when `vm stop` counts a guest as ended, with a real lease server and real surveys. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encodeVmRecord, type VmRecord } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { vmStop } from '../../../src/component/handlers/lifecycle.ts'
import { type Holding, HostSurvey } from '../../../src/component/leases/host-survey.ts'
import { VmLeases } from '../../../src/component/leases/vm-leases.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { someVm } from '../../some-vm.ts'

const NODES = ['asker', 'active', 'standby'] as [NodeId, NodeId, NodeId]
const [asker, active, standby] = NODES
const GUARDED: VmRecord = { state: 'running', inSync: [standby], isLasting: true }
const DISK = { disk: { bytes: 4_096 } }

/** A VM whose active host has stopped renewing its lease. Hosts answer what `holdings` has. */
async function lostVm(record: VmRecord, more: Partial<VmDefinition> = {}) {
  const clock = createBoottimeClock()
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-stop-'))
  const server = createLeaseServer({ clock }, { folder })
  await server.start()
  const clientOf = (self: string) =>
    createLeaseClient({ clock }, { self: self as NodeId, socketPath: server.socketPath })
  const [holder, leases] = [clientOf(`${active}/db`), clientOf(asker)]
  onTestFinished(async () => {
    await leases.stop()
    await server.stop()
    await rm(folder, { recursive: true })
  })
  await holder.acquire('db', { ttlMs: 500, record: encodeVmRecord(record), lasts: true })
  await holder.stop()
  const state = { vm: someVm(more), asked: 0, holdings: new Map<NodeId, Holding>() }
  const [survey] = createMemoryTransports({ clock }, NODES).transports.map((transport) => {
    const holdingOf = async (): Promise<Holding> => {
      state.asked++
      return state.holdings.get(transport.self) ?? (await Promise.reject(new Error('it is away')))
    }
    return new HostSurvey({ ...peerDepsOf(), clock, transport: () => transport, holdingOf })
  })
  const primary = { leases } as unknown as ConstructorParameters<typeof VmLeases>[0]['primary']
  const vms = {
    survey,
    leases: new VmLeases({ clock, primary }, new AbortController().signal),
    definitions: {
      find: () => state.vm,
      change: (_: string, to: (now: VmDefinition) => VmDefinition | undefined) =>
        (state.vm = to(state.vm) ?? state.vm),
    },
    nodes: { isShutOut: () => false },
    placement: { candidates: () => [] },
    volumes: { show: () => {} },
  } as unknown as VmManager
  const stop = async (force = false) => (await vmStop(vms, { name: 'db', force }, {})).vm.state
  return { state, stop, view: () => vms.leases.view('db') }
}

describe.each([
  ['without a disk', {}],
  ['with a disk', DISK],
])('a guarded VM %s whose lease has expired', (_, more) => {
  it('is stopped only by force if no host answers, and stays stopped', async () => {
    const { state, stop } = await lostVm(GUARDED, more)
    await expect(stop()).rejects.toThrow(/may still be serving .* mycelium vm stop db --force/)
    expect(state.vm.isStopped).toBe(false)
    expect(await stop(true)).toBe('stopped')
    expect(await stop()).toBe('stopped')
  })

  it('is stopped once its standby has ended', async () => {
    const { state, stop } = await lostVm(GUARDED, more)
    state.holdings.set(standby, 'memory')
    let isDone = false
    const stopped = stop().finally(() => (isDone = true))
    await vi.waitUntil(() => state.asked > 20, { timeout: 30_000 })
    expect(isDone).toBe(false)
    state.holdings.set(standby, 'ended')
    expect(await stopped).toBe('stopped')
  })

  it('is stopped if its last holder has lost the guest', async () => {
    const { state, stop, view } = await lostVm(GUARDED, more)
    state.holdings.set(active, 'nothing')
    expect(await stop()).toBe('stopped')
    // Both copies of a disk stay usable, and the new epoch keeps the guest from coming back.
    const inSync = 'disk' in more ? [active, standby] : []
    expect(await view()).toMatchObject({
      record: { state: 'stopped', inSync },
      view: { epoch: 2n },
    })
  })
})

it.each<[string, VmRecord]>([
  ['has no standby', { ...GUARDED, inSync: [] }],
  ['ends with its lease', { state: 'running', inSync: [standby] }],
])('a VM that %s is stopped without asking', async (_, record) => {
  const { state, stop } = await lostVm(record)
  expect(await stop()).toBe('stopped')
  expect(state.asked).toBe(0)
})
