import { NotReadyError } from '@mycelium/component'
import { PeerRequest, type PeerRequestDeps } from '@mycelium/component/peers'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import * as z from 'zod'
import type { ConsolePart } from '../../core/supervisor/console-tail.ts'
import type { LocalHost } from './local-host.ts'
import type { VmLeases } from '../leases/vm-leases.ts'

/** The timeout for a response, in addition to the time that the request waits for new output. */
const ANSWER_MS_MAX = 5_000
/** The delay before a follower polls again while no node runs the VM. */
const RETRY_MS = 250

const question = z.object({
  vm: z.string(),
  after: z.string().optional(),
  /** How long to wait if there is no new output. */
  waitMs: z.int().min(0).max(ANSWER_MS_MAX),
})
export type ConsoleQuestion = z.output<typeof question>

export const CONSOLES = new PeerRequest<ConsoleQuestion, ConsolePart>({
  name: 'vm-consoles',
  summary: 'read the console output of any guest on the node',
  callers: 'members',
  request: question,
  response: z.object({ lines: z.array(z.string()), next: z.string(), missed: z.int() }),
})

export interface ConsolesDeps extends PeerRequestDeps {
  readonly hosts: { get(vm: string): LocalHost | undefined }
  /** Looks up which node runs a VM. */
  readonly vms: Pick<VmLeases, 'view' | 'until'>
}

/**
 * Reads the console output of guests on any node. The active host's daemon keeps the output and
 * serves it to the others.
 */
export class Consoles implements Disposable {
  readonly #deps: ConsolesDeps
  readonly #served: Disposable

  constructor(deps: ConsolesDeps) {
    this.#deps = deps
    this.#served = CONSOLES.serve(deps, (asked, { signal }) => this.#readHere(asked, signal))
  }

  /**
   * Returns the output after `after`. A request that waits gets an empty response if the guest
   * moves, fails or prints nothing. A request that does not wait rejects with `ERR_NODE_NOT_READY`
   * if no node can respond.
   */
  async read(
    asked: ConsoleQuestion,
    { signal = new AbortController().signal }: AbortOptions = {},
  ): Promise<ConsolePart & { readonly node?: NodeId }> {
    try {
      return await this.#read(asked, signal)
    } catch (error) {
      signal.throwIfAborted()
      if (asked.waitMs === 0) throw error
    }
    // A takeover is in progress, or the active host's daemon is restarting.
    await pause(RETRY_MS, signal, this.#deps.clock)
    return { lines: [], next: asked.after ?? '', missed: 0 }
  }

  [Symbol.dispose](): void {
    this.#served[Symbol.dispose]()
  }

  async #read(
    asked: ConsoleQuestion,
    signal: AbortSignal,
  ): Promise<ConsolePart & { readonly node?: NodeId }> {
    const { vms } = this.#deps
    const { vm, waitMs } = asked
    const { active: node, record } = await vms.view(vm)
    if (node === undefined) {
      // A follower has already seen these last lines.
      if (record?.lastLines && asked.after === undefined) {
        return { lines: record.lastLines, next: '', missed: 0 }
      }
      throw new NotReadyError(`no node runs ${vm}`)
    }
    // The errors of this node are passed on as they are.
    if (node === CONSOLES.transportOf(this.#deps).self)
      return { ...(await this.#readHere(asked, signal)), node }
    const done = new AbortController()
    const within = AbortSignal.any([signal, done.signal])
    // A failed node sends no response, so the lease is watched to end the request early.
    vms
      .until(vm, ({ active }) => active !== node, { signal: within, withinMs: 2 * ANSWER_MS_MAX })
      .then(
        () => done.abort(),
        () => {}, // the request has its own timeout
      )
    try {
      const options = { signal: within, timeoutMs: waitMs + ANSWER_MS_MAX }
      return { ...(await CONSOLES.ask(this.#deps, node, asked, options)), node }
    } catch (cause) {
      throw new NotReadyError(`${node} did not send the console output of ${vm}`, { cause })
    } finally {
      done.abort()
    }
  }

  async #readHere(
    { vm, after, waitMs }: ConsoleQuestion,
    signal: AbortSignal,
  ): Promise<ConsolePart> {
    const host = this.#deps.hosts.get(vm)
    if (host === undefined) throw new NotReadyError(`no host of ${vm} is here`)
    const part = host.console.read(after)
    if (part.lines.length > 0 || waitMs === 0) return part
    await host.prints(AbortSignal.any([signal, AbortSignal.timeout(waitMs)]))
    return host.console.read(after)
  }
}
