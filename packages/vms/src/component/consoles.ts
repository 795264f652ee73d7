import { NotReadyError } from '@mycelium/component'
import type { AbortOptions, Clock, MessageTransport, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import * as z from 'zod'
import type { ConsolePart } from '../core/console-tail.ts'
import type { LocalHost } from './local-host.ts'
import type { VmView } from './vm-view.ts'

/** For an answer to come, beside the time that the question may wait for something new. */
const ANSWER_MS_MAX = 5_000
/** Who reads on while nobody runs the VM asks again so late. */
const RETRY_MS = 250

const question = z.object({
  vm: z.string(),
  after: z.string().optional(),
  /** For the guest to say something, if it has not. */
  waitMs: z.int().min(0).max(ANSWER_MS_MAX),
})
export type ConsoleQuestion = z.output<typeof question>

const answer = z.object({ lines: z.array(z.string()), next: z.string(), missed: z.int() })

export interface ConsolesDeps {
  readonly clock: Clock
  /** Between daemons; its handler is taken. */
  readonly transport: MessageTransport
  readonly hosts: { get(vm: string): LocalHost | undefined }
  /** Know who runs a VM. */
  readonly vms: {
    view(name: string): Promise<VmView>
    until(
      name: string,
      isSo: (view: VmView) => boolean,
      options?: AbortOptions & { readonly withinMs?: number },
    ): Promise<VmView>
  }
}

/** What guests print, wherever they run: the node that runs one has it, and tells the others. */
export class Consoles implements Disposable {
  readonly #deps: ConsolesDeps
  readonly #unhandle: () => void

  constructor(deps: ConsolesDeps) {
    this.#deps = deps
    this.#unhandle = deps.transport.handle(async (_, message, { signal }) => {
      const asked = question.parse(JSON.parse(Buffer.from(message).toString()))
      return Buffer.from(JSON.stringify(await this.#readHere(asked, signal)))
    })
  }

  /**
   * What came after `after`. A question that waits gets an empty answer when the guest moves, dies
   * or says nothing. One that does not rejects `ERR_NODE_NOT_READY` when nobody can answer.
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
    // Somebody takes the guest over, or the daemon there is started anew.
    await pause(RETRY_MS, signal, this.#deps.clock)
    return { lines: [], next: asked.after ?? '', missed: 0 }
  }

  [Symbol.dispose](): void {
    this.#unhandle()
  }

  async #read(
    asked: ConsoleQuestion,
    signal: AbortSignal,
  ): Promise<ConsolePart & { readonly node?: NodeId }> {
    const { transport, vms } = this.#deps
    const { vm, waitMs } = asked
    const { active: node, record } = await vms.view(vm)
    if (node === undefined) {
      // Whoever reads on has had them.
      if (record?.lastLines && asked.after === undefined) {
        return { lines: record.lastLines, next: '', missed: 0 }
      }
      throw new NotReadyError(`nobody runs ${vm}`)
    }
    if (node === transport.self) return { ...(await this.#readHere(asked, signal)), node }
    const done = new AbortController()
    const within = AbortSignal.any([signal, done.signal])
    // Who is dead does not say so: the lease does.
    vms
      .until(vm, ({ active }) => active !== node, { signal: within, withinMs: 2 * ANSWER_MS_MAX })
      .then(
        () => done.abort(),
        () => {}, // the question has its own end
      )
    const late = AbortSignal.timeout(waitMs + ANSWER_MS_MAX)
    try {
      const bytes = Buffer.from(JSON.stringify(asked))
      const options = { signal: AbortSignal.any([within, late]) }
      const answered = await transport.request(node, bytes, options)
      return { ...answer.parse(JSON.parse(Buffer.from(answered).toString())), node }
    } catch (cause) {
      throw new NotReadyError(`${node} does not tell what ${vm} prints`, { cause })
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
