/** Tests the phases of `shutdown` on a test network, with a component that stands in for guests. */
import {
  defineComponent,
  type HaltOrder,
  type NodeContext,
  type ShutdownProgress,
  type ShutdownStep,
  type WithHalt,
} from '@mycelium/component'
import { createTestNetwork, type TestNode, type TestNodeType } from '@mycelium/component/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { expect, it, onTestFinished } from 'vitest'
import { managementComponents } from '../../src/component/index.ts'
import type { ShutdownReport } from '../../src/component/machines/commands.ts'

async function openNetwork(nodes: readonly TestNodeType[] = ['full', 'full', 'light']) {
  const clock = createVirtualClock()
  const time = new VirtualTime(clock)
  const steps: (ShutdownStep & { readonly node: string })[] = []
  /** The phases that the component has seen as it ended. */
  const atEnd: unknown[] = []
  const halted = new Map<string, HaltOrder>()
  const work = { progress: (_: ShutdownStep): Partial<ShutdownProgress> => ({}) }
  /** The nodes that cannot halt, like one that tries a release. */
  const inTry = new Set<string>()
  const guests = defineComponent({
    name: 'guests',
    starts: 'always',
    load: async () => (context) => ({
      handlers: {},
      [Symbol.asyncDispose]: async () => void atEnd.push(context.workload?.shutdownPhase?.()),
      shutDown: async (step) => {
        steps.push({ ...step, node: context.membership.node })
        return { waits: [], problems: [], ...work.progress(step) }
      },
    }),
  })
  const extendContext = ({ membership: { node } }: NodeContext): Partial<NodeContext> & WithHalt =>
    inTry.has(node) ? {} : { halt: (order) => void halted.set(node, order) }
  const components = [guests, ...managementComponents.filter(({ name }) => name === 'machines')]
  const network = await createTestNetwork({ clock }, { components, nodes, extendContext })
  onTestFinished(() => time.during(Promise.resolve(network[Symbol.asyncDispose]())))
  const [one, two, three] = network.nodes as [TestNode, TestNode, TestNode]
  const begin = (node: TestNode, signal?: AbortSignal) =>
    node.call('machines.shutdown', {}, signal ? { signal } : {}) as Promise<ShutdownReport>
  const untilHalted = (...all: readonly TestNode[]) =>
    time.until(() => expect([...halted.keys()].sort()).toEqual(all.map(({ id }) => id).sort()))
  return { clock, time, one, two, three, steps, atEnd, work, inTry, halted, begin, untilHalted }
}

const phaseOf = async (node: TestNode) => (await node.contextWith([])).workload?.shutdownPhase?.()
const waitsIn = (phases: readonly string[]) => (step: ShutdownStep) =>
  step.scope === 'network' && phases.includes(step.phase) ? { waits: ['web to shut down'] } : {}

it('takes full and light nodes through each phase, halts them, and audits that', async () => {
  const { one, two, three, steps, time, begin, untilHalted } = await openNetwork()
  const { stopped, problems } = await time.during(begin(one))
  expect([stopped.toSorted(), problems]).toEqual([[one.id, two.id, three.id].sort(), []])
  await untilHalted(one, two, three)
  const at = ({ id }: TestNode, scope: string) =>
    steps.filter((step) => step.node === id && step.scope === scope).map(({ phase }) => phase)
  const all = ['prepare', 'stop', 'force', 'flush']
  expect([at(one, 'network'), at(two, 'network'), at(three, 'machine')]).toEqual([all, [], all])
  expect(JSON.stringify(one.audit)).toContain('command:machines-shutdown')
  expect(three.audit).toContainEqual(
    expect.objectContaining({ node: one.id, detail: { what: 'stop' } }),
  )
  expect(one.events).toContainEqual(expect.objectContaining({ type: 'network.shutdown' }))
})

it('holds the guests until the last component has ended, but not in the next daemon', async () => {
  const { one, atEnd, time, begin } = await openNetwork(['full'])
  await time.during(begin(one))
  await time.during(one.stop().then(() => one.start()))
  expect([atEnd, await phaseOf(one)]).toEqual([['flush'], undefined])
})

it('ends within its time, and says what it did not wait for', async () => {
  const { one, work, clock, time, begin } = await openNetwork()
  work.progress = waitsIn(['prepare', 'stop', 'force', 'flush'])
  const startedAt = clock.now()
  const ended = begin(one).then((report) => ({ ...report, ms: clock.now() - startedAt }))
  const { problems, ms } = await time.during(ended)
  expect(problems).toEqual(['the time ran out while waiting for web to shut down'])
  expect(ms).toBeLessThanOrEqual(120_000)
})

it('goes on when its caller leaves, and is joined by a repeated command', async () => {
  const { one, two, three, work, time, begin, untilHalted } = await openNetwork()
  work.progress = waitsIn(['stop'])
  const caller = new AbortController()
  begin(one, caller.signal).catch(() => {})
  await time.until(async () => expect(await phaseOf(three)).toBe('stop'))
  caller.abort()
  await expect(time.during(two.call('machines.resume-all'))).rejects.toThrow('still under way')
  const repeated = Promise.all([begin(one), begin(two)])
  work.progress = () => ({})
  expect(await time.during(repeated)).toMatchObject([{ problems: [] }, { problems: [] }])
  await untilHalted(one, two, three)
})

it('lets the guests start again if the node that runs it fails', async () => {
  const { one, two, work, time, halted, begin } = await openNetwork()
  work.progress = waitsIn(['stop'])
  begin(one).catch(() => {})
  await time.until(async () => expect(await phaseOf(two)).toBe('stop'))
  await time.during(one.kill())
  await time.until(async () => expect(await phaseOf(two)).toBeUndefined())
  expect(halted.size).toBe(0)
})

it('names the machines that are unreachable or keep running, and stops the rest', async () => {
  const { one, two, three, inTry, steps, time, begin, untilHalted } = await openNetwork()
  inTry.add(two.id)
  await time.during(two.kill().then(() => two.start()))
  await time.during(three.kill())
  const { stopped, problems } = await time.during(begin(one))
  expect(stopped).toEqual([one.id])
  expect(problems).toEqual([
    `${three.id} is unreachable, and was not shut down`,
    `${two.id} keeps running, because it is trying a release or settings`,
  ])
  expect(steps.at(-1)).toMatchObject({ nodes: [one.id], running: [two.id] })
  await untilHalted(one)
})

it('stops its own machine without a majority, and says so', async () => {
  const { one, steps, time, begin, untilHalted } = await openNetwork()
  one.disconnect()
  const { problems } = await time.during(begin(one))
  expect(problems.at(-1)).toContain('there was no majority')
  expect(steps.at(-1)).toMatchObject({ phase: 'flush', scope: 'machine', hasMajority: false })
  expect(steps.map(({ scope }) => scope)).not.toContain('network')
  await untilHalted(one)
})

it('refuses a light node, and bad arguments', async () => {
  const { one, three, halted, begin } = await openNetwork()
  await expect(begin(three)).rejects.toMatchObject({ name: 'NotAuthorityError' })
  await expect(one.call('machines.shutdown', { seconds: 29 })).rejects.toThrow('seconds')
  await expect(one.call('machines.shutdown', { seconds: 901 })).rejects.toThrow('seconds')
  await expect(one.run('resume')).rejects.toThrow('either NODE')
  await expect(one.run('resume', three.id, '--all')).rejects.toThrow('either NODE')
  await expect(one.run('resume', '--all', '--force')).rejects.toThrow('one machine')
  expect(halted.size).toBe(0)
})
