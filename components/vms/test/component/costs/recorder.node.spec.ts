/** Records the costs of host processes that only consist of the state which they report. */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type NodeContext, offersOfFormats, type SharedState } from '@mycelium/component'
import { createTestNetwork } from '@mycelium/component/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { expect, it, onTestFinished } from 'vitest'
import type { HostState } from '../../../src/host-protocol/host-wire.ts'
import type { MeteredVm } from '../../../src/component/costs/meter.ts'
import { CostRecorder } from '../../../src/component/costs/recorder.ts'
import { costMetrics } from '../../../src/core/describe/vm-figures.ts'

const MINUTE_MS = 60_000

async function openPair(fields: Partial<MeteredVm> = {}, formats = { 'vm-costs': 1 }) {
  const clock = createVirtualClock()
  const time = new VirtualTime(clock)
  const network = await createTestNetwork({ clock }, { components: [] })
  onTestFinished(async () => await network[Symbol.asyncDispose]())
  const nodes = [network.nodes[0]!, await network.add('full')]
  const hosts = nodes.map(({ id }) => id)
  const vm: MeteredVm = { id: '01', name: 'db', hosts, isStopped: false, ...fields }
  const vms = [vm]
  const offers = hosts.flatMap((node) => offersOfFormats(formats).map((one) => ({ ...one, node })))
  const directory = {
    node: () => ({}),
    offersOf: () => offers,
  } as unknown as SharedState['directory']
  const open = async (index: number, role: HostState['role']) => {
    const context: NodeContext = await nodes[index]!.contextWith([])
    const state: HostState = { role, text: '', sentBytes: 1e9 }
    const host = { pid: process.pid, qemuPid: undefined, vcpuThreads: [], state }
    const sources = { vms: () => vms, hosts: () => new Map([['db', host]]) }
    const start = (): CostRecorder => {
      const recorder = new CostRecorder({ ...context, directory }, sources)
      recorder.start()
      recorder.changed()
      return recorder
    }
    const machine = {
      ...{ state, recorder: start(), node: nodes[index]! },
      file: join(context.paths.dataFolder, 'vm-costs.json'),
      day: async () => (await time.during(machine.recorder.ask(vm, false))).cost?.day,
      restart: async (meanwhile = (): void => {}) => {
        await machine.recorder[Symbol.asyncDispose]()
        meanwhile()
        machine.recorder = start()
      },
      /** Sends 1,000 bytes in each minute. */
      run: async (minutes: number) => {
        for (let minute = 0; minute < minutes; minute++) {
          state.sentBytes! += 1_000
          await time.pass(MINUTE_MS)
        }
      },
    }
    onTestFinished(async () => await machine.recorder[Symbol.asyncDispose]())
    return machine
  }
  return { vms, active: await open(0, 'active'), standby: await open(1, 'backup') }
}

it.each([31, 34])('a takeover after %i minutes loses at most the last one', async (count) => {
  const { active, standby } = await openPair()
  await active.run(count)
  expect(await standby.day()).toMatchObject({ sentBytes: count * 1_000 })
  active.node.disconnect()
  const fetched = (await standby.day())?.sentBytes ?? 0
  expect(fetched).toBeGreaterThanOrEqual((count - 1) * 1_000)
  standby.state.role = 'active'
  standby.recorder.changed()
  await standby.run(10)
  expect(await standby.day()).toMatchObject({ sentBytes: fetched + 10_000 })
})

it('writes every quarter of an hour and when it stops, and goes on from there', async () => {
  const { vms, active, standby } = await openPair()
  standby.node.disconnect()
  await active.run(14)
  expect(existsSync(active.file)).toBe(false)
  await active.run(3)
  await expect.poll(() => existsSync(active.file)).toBe(true)
  await active.restart(() => void (active.state.sentBytes! += 5e6))
  await expect.poll(active.day).toMatchObject({ sentBytes: 17_000 })
  await active.run(2)
  expect(await active.day()).toMatchObject({ sentBytes: 19_000 })
  await active.restart(() => writeFileSync(active.file, '{"version":1,"vms":{"01":[{"at'))
  await active.run(1)
  expect(await active.day()).toMatchObject({ sentBytes: 1_000 })
  await active.restart()
  vms.pop()
  await active.restart()
  expect(existsSync(active.file)).toBe(false)
})

it('takes the disk writes from a host process that reports them', async () => {
  const { active } = await openPair()
  active.state.writtenBytes = 0
  await active.run(1)
  active.state.writtenBytes = 1e12
  await active.run(1)
  expect(await active.day()).toMatchObject({ writtenBytes: 1e12 })
})

it('writes no file while a member may not know its format', async () => {
  const { active } = await openPair({}, { 'vm-costs': 0 })
  await active.run(16)
  await active.restart()
  expect(existsSync(active.file)).toBe(false)
})

it('adds what the daemon writes to a volume, and knows no bytes without that', async () => {
  const { active } = await openPair({ survive: 'disk' })
  await active.run(1)
  expect(await active.day()).toHaveProperty('cpuMs')
  expect((await active.day())?.sentBytes).toBeUndefined()
  for (const _attachment of [1, 2]) {
    const writes = { localBytes: 0, remoteBytes: 0 }
    using _followed = active.recorder.followVolume('db', writes)
    await active.run(1)
    Object.assign(writes, { localBytes: 1e12, remoteBytes: 2e12 })
  }
  await active.run(1)
  const [sent, written, cpu] = costMetrics(active.recorder.totals()).map(({ values }) => values)
  expect(sent).toEqual([{ value: 4e12 + 2_000, labels: { vm: 'db' } }])
  expect(Math.floor((written?.[0]?.value ?? 0) / 1e12)).toBe(2)
  expect(cpu).toHaveLength(1)
})
