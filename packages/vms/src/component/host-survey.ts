import { NotReadyError } from '@mycelium/component'
import { hostsThatCanEnd } from '@mycelium/endophyte'
import type { Clock, LeaseView, MessageTransport, NodeId } from '@mycelium/interface'
import { pause, withTimeout } from '@mycelium/interface/system'
import * as z from 'zod'
import { vmViewOf } from './vm-view.ts'

const ANSWER_MS_MAX = 5_000
const POLL_INTERVAL_MS = 100

/**
 * What a node holds of a VM.
 * - `memory`: the guest runs there, or could resume there.
 * - `nothing`: it has no such memory, but has or will start a host process.
 * - `ended`: it has no host process, and will start none.
 * - `unknown`: its host process has not said.
 */
const holding = z.enum(['memory', 'nothing', 'ended', 'unknown'])
export type Holding = z.output<typeof holding>

export interface HostSurveyDeps {
  readonly clock: Clock
  /** The transport between daemons. This class registers its handler. */
  readonly transport: MessageTransport
  /** Returns what this node holds of a VM. */
  holdingOf(vm: string): Promise<Holding>
}

/**
 * Asks the hosts of a VM what they hold of it. An expired lease does not tell, because a guest
 * keeps serving without a quorum while its standby acknowledges.
 */
export class HostSurvey implements Disposable {
  readonly #deps: HostSurveyDeps
  readonly #unhandle: () => void

  constructor(deps: HostSurveyDeps) {
    this.#deps = deps
    this.#unhandle = deps.transport.handle(async (_, vm) =>
      Buffer.from(await deps.holdingOf(Buffer.from(vm).toString())),
    )
  }

  /** Returns the answers in order. Nodes that are away or of an older version give none. */
  async ask(vm: string, nodes: readonly NodeId[]): Promise<readonly (Holding | undefined)[]> {
    return await Promise.all(nodes.map((node) => this.#askOne(vm, node).catch(() => undefined)))
  }

  /**
   * Returns true if the guest can release no output once its lease has expired, for as long as the
   * lease stays as it is in `view`. Rejects with `ERR_NODE_NOT_READY` if none of its hosts answers.
   *
   * @param view - the view of a watch, which names the holder even after the expiry
   */
  async isEnded(view: LeaseView): Promise<boolean> {
    const { record, active } = vmViewOf(view)
    const hosts = record ? hostsThatCanEnd(record, active) : []
    if (hosts.length === 0) return true
    const answers = await this.ask(view.name, hosts)
    // A standby without memory may be filled again, but a holder without it has lost the guest.
    const isLost = active !== undefined && answers[hosts.indexOf(active)] === 'nothing'
    if (answers.some((answer) => answer !== undefined)) return isLost || answers.includes('ended')
    throw new NotReadyError(
      `no host of ${view.name} answers (${hosts.join(', ')}), and its guest may still be serving ` +
        'on the other side of a network partition',
      { fix: `if those machines are off: mycelium vm stop ${view.name} --force` },
    )
  }

  /** Waits until {@link isEnded}, and rejects like it. */
  async untilEnded(view: LeaseView, signal: AbortSignal): Promise<void> {
    while (!(await this.isEnded(view))) {
      await pause(POLL_INTERVAL_MS, signal, this.#deps.clock)
      signal.throwIfAborted()
    }
  }

  [Symbol.dispose](): void {
    this.#unhandle()
  }

  async #askOne(vm: string, node: NodeId): Promise<Holding> {
    const { clock, transport, holdingOf } = this.#deps
    if (node === transport.self) return await holdingOf(vm)
    const answer = await withTimeout({ clock, ms: ANSWER_MS_MAX }, (signal) =>
      transport.request(node, Buffer.from(vm), { signal }),
    )
    return holding.catch('unknown').parse(Buffer.from(answer).toString())
  }
}
