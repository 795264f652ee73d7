/** Follows a delay from its host's offer to the status, the plan and the verdict. */
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import type { HostState } from '../../../src/host-protocol/host-wire.ts'
import { VM_COMMANDS } from '../../../src/component/commands.ts'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { vmPlan } from '../../../src/component/handlers/create.ts'
import { describeNow } from '../../../src/component/describe/describe-now.ts'
import { DelayReports } from '../../../src/component/offer/delay-reports.ts'
import { surveyVms } from '../../../src/component/describe/verdict.ts'
import { detailsOf } from '../../../src/component/offer/abilities.ts'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { Placement, type PlacementDeps } from '../../../src/component/placement/placement.ts'
import { linkLines } from '../../../src/core/placement/link-estimate.ts'
import { someVm } from '../../some-vm.ts'

const LATE = { delayMs: 3_456, maxDelayMs: 250, slowdown: 0.8, linkBytesPerSecond: 11_800_000 }
const HOST = detailsOf({ architecture: 'x86_64', machineTypes: ['pc-q35-7.2'] })

/** Returns the details that the active host offers after this many seconds, and what it logged. */
function offerAfter(seconds: number, delay: HostState['delay']) {
  const logged: string[] = []
  let now = 0
  const clock = { ...createVirtualClock(), now: () => now }
  const reports = new DelayReports({ clock, logger: { log: (_, text) => void logged.push(text) } })
  const follow = () => reports.follow([someVm()], () => ({ role: 'active', text: '', delay }))
  for (; now < seconds * 1_000; now += 2_000) follow()
  return { details: follow(), logged }
}

function networkOf(a: object, b: object = {}, vm: VmDefinition = someVm(), rttMs = 1): VmManager {
  const placement = new Placement({
    clock: createVirtualClock(),
    trust: { standingOf: () => ({ rank: 'trusted' }) },
    fabric: { nodeId: 'a', roundTripMs: () => rttMs },
    directory: { node: () => undefined },
    listLeases: () => ({ leases: [] }),
    offersOf: () =>
      Object.entries({ a, b }).map(([node, more]) => ({ node, details: { ...HOST, ...more } })),
    gateways: () => [],
    definitions: () => [vm],
    activeOf: () => 'a',
  } as unknown as PlacementDeps)
  const record = { state: 'running', inSync: ['a', 'b'] as NodeId[] }
  return {
    ...{ placement, voterCount: 3, definitions: { all: [vm] }, untilKnown: () => {} },
    ...{ images: { findMade: () => Promise.resolve() }, volumes: { show: () => {} } },
    nodes: { findHosts: placement.hosts.bind(placement), isShutOut: () => false },
    formats: {},
    leases: { view: () => ({ active: 'a', view: { epoch: 1n }, record }) },
  } as unknown as VmManager
}

const plan = (vms: VmManager, wishes: object = {}) => {
  const input = { name: 'new', image: 'redis', network: false, ...wishes }
  return vmPlan(vms, VM_COMMANDS['vm.plan'].input.parse(input), {})
}

it('a burst shows in the status on every node, and not in the verdict', async () => {
  const { details, logged } = offerAfter(20, { ...LATE, cause: 'link' })
  const vms = networkOf(details)
  expect((await describeNow(vms, someVm())).delay?.message).toBe(
    '3.5 s, over its target of 250 ms; slowed down by 80 %, because the link to a standby is ' +
      'too slow at 12 MB/s',
  )
  expect((await surveyVms(vms, {}))[0]).not.toHaveProperty('delayed')
  expect(logged).toEqual([])
})

it.each([
  ['link', 'is too slow at 12 MB/s. To do: give its hosts a faster link (measure it on a: '],
  ['standby-disk', 'or move it: mycelium vm rules db --avoid b, then mycelium rebalance'],
  ['cpu', 'because a host lacks CPU time. To do: stop other work'],
  ['one of a later release', 'instead of 250 ms. To do: look for a busy host'],
])('a lasting delay with the cause %s is in the verdict, with remedies', async (cause, text) => {
  const { details, logged } = offerAfter(90, { ...LATE, cause })
  const vms = networkOf(details)
  const [report] = await surveyVms(vms, {})
  expect(report?.delayed).toContain(text)
  expect(report?.delayed).toMatch(/accept the delay: mycelium vm change db --max-delay 5s$/)
  expect((await describeNow(vms, someVm())).warnings).toContain(report?.delayed)
  expect(logged).toEqual(['VM is slow'])
})

it('an offer that cannot be read says nothing', async () => {
  const vms = networkOf({ delays: ['db {', 'db {"maxDelayMs":"soon"}', ''] })
  expect(await describeNow(vms, someVm())).not.toHaveProperty('delay')
})

it('a plan estimates from a measurement, else from the ports, and says which', async () => {
  const [fast, slow] = [{ portMbit: ['2500'] }, { portMbit: ['100'] }]
  const measured = await plan(networkOf({ ...fast, ...offerAfter(2, LATE).details }, fast))
  expect(linkLines({ ...measured, memoryMebibytes: 1_024 })).toEqual([
    'the link to a standby carries 12 MB/s: measured by a guest under load, or by bench net',
    'that allows about 8.6 MB/s of uploads or writes, or 7.5 MB/s of downloads',
    "a standby's first copy takes up to 90 s, and 84 s more for each GB on the disk",
  ])
  const tested = await plan(networkOf(fast, { ...fast, rates: ['c 1', 'a 5000000', 'a soon'] }))
  expect(tested.link).toEqual({ source: 'measured', bytesPerSecond: 5_000_000 })
  const { link } = await plan(networkOf(fast, slow))
  expect(link).toEqual({ source: 'ports', bytesPerSecond: 11_750_000 })
  expect((await plan(networkOf(fast))).link?.source).toBe('assumed')
  expect((await plan(networkOf(slow))).link?.bytesPerSecond).toBe(11_750_000)
  expect((await plan(networkOf(fast, fast, someVm(), 40))).link?.source).toBe('assumed')
  expect(await plan(networkOf(fast, fast), { backups: 0 })).not.toHaveProperty('link')
})

it('a target is refused for a disk, and a host that would ignore it is named', async () => {
  const { lacks } = await plan(networkOf({}), { maxDelayMs: 500, survive: 'disk' })
  expect(lacks.join()).toContain('no response waits for a standby: leave out --max-delay')
  const { warnings } = await plan(networkOf({}, { takesMaxDelay: undefined }), { maxDelayMs: 500 })
  expect(warnings?.join()).toContain('--max-delay has no effect while the guest runs on b.')
})
