/** The request with which a member asks another for its load. */
import type { NodeContext } from '@mycelium/component'
import { PeerRequest } from '@mycelium/component/peers'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import * as z from 'zod'
import { type MachineLoad, machineLoad } from './commands.ts'
import type { Sampler } from './sampler.ts'

export const LOAD = new PeerRequest({
  name: 'load',
  summary: 'read the load of the machine',
  callers: 'members',
  request: z.object({ withDay: z.boolean() }).catch({ withDay: false }),
  response: machineLoad,
  // The samples of a day take about 170 kB.
  limits: { messageBytesMax: 2 ** 19, handlersMax: 8 },
  timeoutMs: 2_000,
})

export class LoadRpc implements Disposable {
  readonly #context: NodeContext
  readonly #served: Disposable

  constructor(context: NodeContext, sampler: Sampler) {
    this.#context = context
    this.#served = LOAD.serve(context, (asked, { signal }) =>
      unlessAborted(sampler.report(asked), signal),
    )
  }

  /** This node and the members that it is connected to. */
  get connected(): NodeId[] {
    const transport = LOAD.transportOf(this.#context)
    return [transport.self, ...transport.peers()]
  }

  /** Asks a member, which may be this one. Returns undefined if it does not answer. */
  async ask(
    node: NodeId,
    withDay: boolean,
    options: AbortOptions,
  ): Promise<MachineLoad | undefined> {
    const answer = await LOAD.ask(this.#context, node, { withDay }, options).catch(() => undefined)
    return answer && { ...answer, node }
  }

  [Symbol.dispose](): void {
    this.#served[Symbol.dispose]()
  }
}
