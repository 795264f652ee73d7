import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { ClientConfig } from './contender.ts'
import type { Answer, FailoverReport, Order, RunOrder, RunReport, VerifyReport } from './orders.ts'

const PROGRAM = fileURLToPath(new URL('load.ts', import.meta.url))

/** Controls the load process. Send one command at a time, except for `kill`. */
export class LoadProcess implements AsyncDisposable {
  readonly #child: ChildProcess
  readonly #ended = new AbortController()

  constructor(config: ClientConfig) {
    this.#child = fork(PROGRAM, [JSON.stringify(config)])
    this.#child.once('exit', () => this.#ended.abort())
  }

  async fill(): Promise<void> {
    await this.#ask({ kind: 'fill' })
  }

  async run(order: Omit<RunOrder, 'kind'>): Promise<RunReport> {
    return (await this.#ask({ kind: 'run', ...order })) as RunReport
  }

  async failOver(): Promise<FailoverReport> {
    return (await this.#ask({ kind: 'failover' })) as FailoverReport
  }

  kill(pid: number): void {
    this.#child.send({ kind: 'kill', pid } satisfies Order)
  }

  async verify(): Promise<VerifyReport> {
    return (await this.#ask({ kind: 'verify' })) as VerifyReport
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#ended.signal.aborted) return
    const exited = once(this.#child, 'exit')
    this.#child.disconnect()
    await exited
  }

  async #ask(order: Order): Promise<unknown> {
    const answered = once(this.#child, 'message', { signal: this.#ended.signal })
    this.#child.send(order)
    const [answer] = (await answered.catch((cause: unknown) => {
      throw new Error('the load program ended', { cause })
    })) as [Answer]
    if (answer.kind === 'failure') throw new Error(`the load program: ${answer.message}`)
    return answer.report
  }
}
