/** The components on a test network, whose nodes restart for their tries as daemons do. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type Component,
  type NodeContext,
  type SharedState,
  type Supplier,
  SUPPLIER_HOOK,
} from '@mycelium/component'
import { createTestNetwork, type TestNode, type TestNodeType } from '@mycelium/component/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { onTestFinished } from 'vitest'
import { managementComponents } from '../../src/component/index.ts'
import { Decisions } from './decisions.ts'
import { Machine } from './machine.ts'
import { createWorkload, type Guest } from './workload.ts'

const RESTART_MS = 2_000

export async function openManagement(nodes: readonly TestNodeType[] = ['full', 'full', 'full']) {
  const clock = createVirtualClock()
  const time = new VirtualTime(clock)
  const guest: Guest = { standbys: [], isStuck: false, renewalWaits: [] }
  const machines = new Map<string, Machine>()
  /** The nodes that have restarted for a try, in order, and those that did so beside another. */
  const [restarts, overlaps]: [TestNode[], TestNode[]] = [[], []]
  /** The nodes that do not come back from a try. */
  const doomed = new Set<TestNode>()
  const decisions = new Decisions()
  let [downCount, hasEnded] = [0, false]

  const restart = (id: string, whileDown: () => void): void => {
    const node = network.nodes.find((one) => one.id === id)!
    restarts.push(node)
    if (downCount++ > 0) overlaps.push(node)
    const killed = node.kill()
    clock.schedule(clock.now() + RESTART_MS, () => {
      void killed.then(async () => {
        whileDown()
        if (!hasEnded && !doomed.has(node)) await node.start()
        downCount--
      })
    })
  }
  const machineIn = ({ membership: { node }, paths }: NodeContext): Machine => {
    const machine = machines.get(node) ?? new Machine(paths.dataFolder, (end) => restart(node, end))
    machines.set(node, machine)
    return machine
  }
  const components = managementComponents.map((one) => withSupplier(one, machineIn))
  const network = await createTestNetwork(
    { clock },
    {
      components: [createWorkload(guest), decisions.component, ...components],
      nodes,
      extendContext: (context) => ({
        ...machineIn(context).context,
        trust: decisions.trustOf(context),
      }),
    },
  )
  onTestFinished(async () => {
    hasEnded = true
    await time.during(Promise.resolve(network[Symbol.asyncDispose]()))
  })
  const [one, two, three] = network.nodes as [TestNode, TestNode, TestNode]
  return {
    ...{ clock, time, network, one, two, three, guest, decisions, restarts, overlaps, doomed },
    machineOf: ({ id }: TestNode): Machine => machines.get(id)!,
    /** Runs a command line that must succeed, and returns its standard output. */
    say: async (node: TestNode, line: string): Promise<string> => {
      const { exitCode, stdout } = await time.during(node.run(...line.split(' ')))
      if (exitCode !== 0) throw new Error(`${line} exited with ${exitCode}: ${stdout}`)
      return stdout
    },
  }
}

/**
 * Gives a machine the supplier, which a daemon asks for the commands that it does not know, and the
 * context of the component `machines`.
 */
function withSupplier(
  component: Component,
  machineIn: (context: NodeContext) => Machine,
): Component {
  const isSupplier = component.startsFor?.includes(SUPPLIER_HOOK)
  if (!isSupplier && component.name !== 'machines') return component
  return {
    ...component,
    load: async () => async (context, config) => {
      const running = await (await component.load!())(context, config)
      if (isSupplier) machineIn(context).supplier = running.hooks?.[0]?.service as Supplier
      else machineIn(context).stateContext = context as NodeContext & SharedState
      return running
    },
  }
}

/** Returns what a node reports as wrong, with the remedies, as one text. */
export function problemsOf(node: TestNode): string {
  return node
    .problems()
    .map(({ message, fix }) => `${message}. To do: ${fix}`)
    .join('\n')
}

export async function createFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-management-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  return folder
}
