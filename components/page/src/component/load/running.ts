import { type NodeContext, ReconcileLoop, type RunningComponent } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { SAMPLE_INTERVAL_MS } from '../../constants.ts'
import type { LOAD_COMMANDS } from './commands.ts'
import { LoadRpc } from './peer-rpc.ts'
import { Sampler } from './sampler.ts'

/** The most machines that one command asks. */
const MACHINES_MAX = 64
/** The first sample comes early, so that a new machine has a graph. */
const FIRST_DELAY_MS = 2_000

export function createLoad(context: NodeContext): RunningComponent<typeof LOAD_COMMANDS> {
  const sampler = new Sampler(context)
  const rpc = new LoadRpc(context, sampler)
  return {
    start: ({ signal }) => {
      const times = { intervalMs: SAMPLE_INTERVAL_MS, firstDelayMs: FIRST_DELAY_MS }
      // Nothing waits for the loop, since a hung disk never answers it.
      void new ReconcileLoop(context, { name: 'load', ...times, signal }).run(() =>
        sampler.addSample(),
      )
    },
    handlers: {
      'load.show': async ({ node }, options) => {
        const asked = node ? [node as NodeId] : rpc.connected.slice(0, MACHINES_MAX)
        const answers = await Promise.all(asked.map((one) => rpc.ask(one, one === node, options)))
        return { machines: answers.filter((answer) => answer !== undefined) }
      },
    },
    [Symbol.asyncDispose]: async () => rpc[Symbol.dispose](),
  }
}
