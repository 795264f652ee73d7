/** The request with which a member asks another for its load. */
import type { NodeContext } from '@mycelium/component'
import { jsonCodec } from '@mycelium/component/records'
import type { AbortOptions, MessageTransport, NodeId } from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import * as z from 'zod'
import { type MachineLoad, machineLoad } from './commands.ts'
import type { Sampler } from './sampler.ts'

const REQUEST_MS_MAX = 2_000
/** The samples of a day take about 170 kB. */
const MESSAGE_BYTES_MAX = 2 ** 19

const requests = jsonCodec(z.object({ withDay: z.boolean() }))
const responses = jsonCodec(machineLoad)

export class LoadRpc implements Disposable {
  readonly #context: NodeContext
  readonly #sampler: Sampler
  readonly #transport: MessageTransport
  readonly #unhandle: () => void

  constructor(context: NodeContext, sampler: Sampler) {
    this.#context = context
    this.#sampler = sampler
    const limits = { messageBytesMax: MESSAGE_BYTES_MAX, handlersMax: 8 }
    this.#transport = context.transport('load', limits)
    this.#unhandle = this.#transport.handle(async (_, bytes, { signal }) => {
      const report = sampler.report(requests.decode(bytes, 'request') ?? { withDay: false })
      return responses.encode(await unlessAborted(report, signal))
    })
  }

  /** This node and the members that it is connected to. */
  get connected(): NodeId[] {
    return [this.#transport.self, ...this.#transport.peers()]
  }

  /** Asks a member, which may be this one. Returns undefined if it does not answer. */
  async ask(
    node: NodeId,
    withDay: boolean,
    options: AbortOptions,
  ): Promise<MachineLoad | undefined> {
    const transport = this.#transport
    const limit = { ...options, clock: this.#context.clock, ms: REQUEST_MS_MAX }
    const answer = await withTimeout(limit, async (signal) => {
      if (node === transport.self)
        return await unlessAborted(this.#sampler.report({ withDay }), signal)
      const bytes = await transport.request(node, requests.encode({ withDay }), { signal })
      return responses.decode(bytes, 'response')
    }).catch(() => undefined)
    return answer && { ...answer, node }
  }

  [Symbol.dispose](): void {
    this.#unhandle()
  }
}
