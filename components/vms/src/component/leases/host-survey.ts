import { NotReadyError } from '@mycelium/component'
import { PeerRequest, type PeerRequestDeps } from '@mycelium/component/peers'
import { hostsThatCanEnd } from '@mycelium/endophyte'
import type { LeaseView, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import * as z from 'zod'
import { vmViewOf } from './vm-view.ts'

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

const encode = (text: string): Uint8Array => Buffer.from(text)
const decode = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

export const HOLDINGS = new PeerRequest<string, Holding>({
  name: 'vm-hosts',
  summary: 'ask whether the node holds the memory of a guest',
  callers: 'members',
  request: { encode, decode },
  response: {
    encode,
    decode: (bytes: Uint8Array) => holding.catch('unknown').parse(decode(bytes)),
  },
  timeoutMs: 5_000,
})

export interface HostSurveyDeps extends PeerRequestDeps {
  /** Returns what this node holds of a VM. */
  holdingOf(vm: string): Promise<Holding>
}

/**
 * Asks the hosts of a VM what they hold of it. An expired lease does not tell, because a guest
 * keeps serving without a quorum while its standby acknowledges.
 */
export class HostSurvey implements Disposable {
  readonly #deps: HostSurveyDeps
  readonly #served: Disposable

  constructor(deps: HostSurveyDeps) {
    this.#deps = deps
    this.#served = HOLDINGS.serve(deps, (vm) => deps.holdingOf(vm))
  }

  /** Returns the answers in order. Nodes that are away or of an older version give none. */
  async ask(vm: string, nodes: readonly NodeId[]): Promise<readonly (Holding | undefined)[]> {
    const askOne = (node: NodeId) => HOLDINGS.ask(this.#deps, node, vm).catch(() => undefined)
    return await Promise.all(nodes.map(askOne))
  }

  /**
   * Returns true if the guest can release no output once its lease has expired, for as long as the
   * lease stays as it is in `view`. Rejects with `ERR_NODE_NOT_READY` if none of its hosts answers.
   *
   * @param view - the view of a watch, which names the holder even after the expiry
   * @param forced - the command line that goes on without an answer
   */
  async isEnded(
    view: LeaseView,
    forced = `mycelium vm stop ${view.name} --force`,
  ): Promise<boolean> {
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
      { fix: `if those machines are off: ${forced}` },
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
    this.#served[Symbol.dispose]()
  }
}
