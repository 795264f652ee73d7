/** Measures this process as if it were a guest's, and asks for the result from another node. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createTestNetwork } from '@mycelium/component/testing'
import type { NodeId } from '@mycelium/interface'
import { createRegion } from '@mycelium/ram'
import { createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { expect, it, onTestFinished } from 'vitest'
import { describeUsage } from '../../../src/component/describe/describe-usage.ts'
import { LoadSurvey, type LoadSurveyDeps } from '../../../src/component/load/peer-rpc.ts'
import {
  readTranslatedBytes,
  readUsedBytes,
  readUsedMs,
} from '../../../src/component/load/proc-files.ts'
import { LoadReporter } from '../../../src/component/load/reporter.ts'
import { someVm } from '../../some-vm.ts'

const MEBIBYTE = 2 ** 20
/** No process has this id. */
const ENDED = 2 ** 22 + 1

function usedBy(pids: readonly number[]): number {
  const { own, shared } = readUsedBytes(pids)
  return own + shared
}

it('counts the written pages of a memory file, and the CPU time of a process', () => {
  const before = usedBy([process.pid])
  const region = createRegion({ bytes: 1_024 * MEBIBYTE, name: 'mycelium-guest' })
  onTestFinished(() => region.close())
  region.buffer.fill(1, 0, 128 * MEBIBYTE)
  const added = (usedBy([process.pid, ENDED]) - before) / MEBIBYTE
  expect(added).toBeGreaterThan(64)
  expect(added).toBeLessThan(192)
  const { user, system } = process.cpuUsage()
  // The file has whole ticks for each of the two times.
  expect(readUsedMs([process.pid, ENDED])).toBeGreaterThan((user + system) / 1_000 - 30)
  expect([usedBy([ENDED]), readUsedMs([ENDED])]).toEqual([0, 0])
})

it('finds the memory of code that a process has generated, as smaps does', async () => {
  // V8 keeps its compiled code in the same kind of mapping as QEMU.
  const child = spawn(process.execPath, ['-e', 'console.log(); process.stdin.resume()'])
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  const inSmaps = (): number =>
    [
      ...readFileSync(`/proc/${child.pid}/smaps`, 'latin1').matchAll(
        / rwx. \w+ 00:00 [^]*?^Rss: +(\d+)/gm,
      ),
    ].reduce((sum, [, kibibytes]) => sum + 1_024 * Number(kibibytes), 0)
  expect(inSmaps()).toBeGreaterThan(0)
  await expect.poll(async () => (await readTranslatedBytes(child.pid!)) - inSmaps()).toBe(0)
  expect(await readTranslatedBytes(ENDED)).toBe(0)
})

it('reports to other nodes, which ask no older release and survive silence', async () => {
  const clock = createVirtualClock()
  const time = new VirtualTime(clock)
  await using network = await createTestNetwork({ clock }, { components: [] })
  const [asking, host, old, silent] = [
    await network.add('full'),
    await network.add('full'),
    await network.add('full'),
    await network.add('full'),
  ]
  const guest = {
    ...{ pid: process.pid, qemuPid: undefined, vcpuThreads: [] },
    state: { role: 'active', text: '' } as const,
  }
  const hosts = () => new Map([['db', guest]])
  using reporter = new LoadReporter(await host.contextWith([]), hosts)
  using _unasked = new LoadReporter(await old.contextWith([]), hosts)
  const offers = [host, old, silent].map((node) => ({
    ...{ node: node.id, isReached: true },
    details: node === old ? {} : { reportsLoad: [] },
  }))
  const directory = { offersOf: () => offers } as unknown as LoadSurveyDeps['directory']
  const loads = new LoadSurvey({ ...(await asking.contextWith([])), directory })

  reporter.poll()
  const first = await time.during(loads.ask())
  expect([...first.keys()]).toEqual([host.id])
  expect(first.get(host.id)?.usedMilliCores).toBeUndefined()
  await time.pass(60_000)
  reporter.poll()
  const amount = expect.any(Number) as number
  expect((await time.during(loads.ask())).get(host.id)).toMatchObject({
    ...{ usedMilliCores: amount, wantedMilliCores: amount },
    guests: [{ name: 'db', isActive: true, wantedMilliCores: amount }],
  })

  const vm = someVm({ hosts: [old.id, host.id] })
  const vms = { loads, placement: { withNeed: <Vm>(one: Vm): Vm => one } }
  const translatedMebibytes = new Map<NodeId, number>()
  const costs = { ask: async () => ({ at: 0, slots: [], cost: undefined, translatedMebibytes }) }
  const { hostMemory } = await time.during(describeUsage(vms, costs, vm, host.id))
  expect(hostMemory?.message).toMatch(
    new RegExp(`^\\d+ MiB used, 564 MiB reserved on ${host.id}; 512 MiB reserved on ${old.id}$`),
  )
  translatedMebibytes.set(host.id, 7)
  const emulated = (await time.during(describeUsage(vms, costs, vm, host.id))).hostMemory
  const rest = (emulated?.hosts[0]?.usedMebibytes ?? 0) - 7
  expect(emulated?.message).toContain(`${rest} MiB used plus 7 MiB of translated code, 564 MiB`)
  expect(await describeUsage(vms, costs, { ...vm, isStopped: true }, undefined)).toEqual({})
})
