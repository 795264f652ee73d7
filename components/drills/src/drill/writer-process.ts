import { Child, ownProgram } from '../demo/child.ts'
import { TAKEOVER_MS_MAX } from './failover-options.ts'
import type { FailoverReport } from './failover-report.ts'
import type { WriterCommand, WriterEvent, WriterInit } from './key-writer.ts'
import { DrillFailedError } from './until.ts'

/** The timeout for reading all keys back. */
const CHECK_MS_MAX = 300_000

type Verdict = Pick<
  FailoverReport,
  'acknowledged' | 'missing' | 'duplicated' | 'connectionSurvived' | 'failures'
>
type Kind = WriterEvent['type']
type Of<Type extends Kind> = Extract<WriterEvent, { readonly type: Type }>

/** A handle on a Redis client that runs in its own process, on a machine that reaches the VM. */
export class WriterProcess implements AsyncDisposable {
  readonly #child: Child<WriterCommand, WriterEvent>
  readonly #signal: AbortSignal
  #heard: ((event: WriterEvent) => void) | undefined

  constructor(init: WriterInit, prefix: readonly string[], signal: AbortSignal) {
    this.#signal = signal
    const flags = (['paced', 'busy'] as const).filter((key) => init[key]).map((key) => `--${key}`)
    const args = ['key-writer', '--host', init.host, '--port', `${init.port}`, ...flags]
    const program = { ...ownProgram(), prefix }
    this.#child = new Child(args, (event) => this.#heard?.(event), program)
  }

  /** Returns the client's progress at its next response. */
  async report(timeoutMs: number): Promise<Of<'report'>> {
    return await this.#ask('report', 'report', timeoutMs)
  }

  /** Stops writing, and reads all keys back over a second connection. */
  async readBack(slack: number): Promise<Of<'checked'>> {
    return await this.#ask('check', 'checked', CHECK_MS_MAX * slack)
  }

  /**
   * Reads all keys back, and checks that the connection survived.
   *
   * @param firstRunId - the run id of Redis at the start
   * @param slack - the factor by which time limits are multiplied
   */
  async conclude(firstRunId: string, slack: number): Promise<Verdict> {
    const { problem } = await this.report(TAKEOVER_MS_MAX * slack)
    const { acknowledged, missing, duplicated, runId } = await this.readBack(slack)
    const failures: string[] = []
    if (problem !== undefined) failures.push(`the client's connection ended: ${problem}`)
    if (missing > 0) failures.push(`${missing} acknowledged keys are missing`)
    if (duplicated > 0) failures.push(`${duplicated} keys were written more than once`)
    if (runId !== firstRunId) failures.push('another Redis answers than at the beginning')
    const connectionSurvived = problem === undefined
    return { acknowledged, missing, duplicated, connectionSurvived, failures }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.stop()
  }

  async #ask<Type extends Kind>(
    command: WriterCommand['type'],
    answer: Type,
    timeoutMs: number,
  ): Promise<Of<Type>> {
    const { promise, resolve, reject } = Promise.withResolvers<Of<Type>>()
    const timeout = AbortSignal.timeout(timeoutMs)
    const signal = AbortSignal.any([this.#signal, timeout])
    signal.addEventListener('abort', () => {
      const text = `the client of the VM got no response for ${Math.round(timeoutMs / 1_000)} s`
      reject(timeout.aborted ? new DrillFailedError(text) : (signal.reason as Error))
    })
    void this.#child.exited.then(() => {
      reject(new DrillFailedError(`the client of the VM ended: ${this.#child.complaint}`))
    })
    this.#heard = (event) => {
      if (event.type === answer) resolve(event as Of<Type>)
    }
    this.#child.tell({ type: command })
    return await promise
  }
}
