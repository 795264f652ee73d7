/**
 * Copies another process's standard output into this one's log. It runs on the leader, as a client
 * of the writer, and acknowledges bytes only when the log has them.
 */
import { STDOUT, WINDOW_BYTES } from '../constants.ts'
import type { ClientSession } from '../core/client-session.ts'
import { OffsetBuffer } from '../core/offset-buffer.ts'
import type { ProgramRun } from '../core/program-run.ts'
import { unreadBytesOf } from '../core/session-views.ts'
import type { Proposer } from './proposer.ts'
import type { GroupContext } from './replica-context.ts'

export interface PipeReaderDeps extends GroupContext {
  readonly proposer: Proposer
  run(): ProgramRun | undefined
}

export class PipeReader {
  readonly #deps: PipeReaderDeps
  readonly #writer: string
  readonly #session: ClientSession
  /** The agreed output that is not in the log yet. */
  #pending: OffsetBuffer | undefined
  #isProposing = false
  /** True once its session has ended, so that a new reader has to take over. */
  isOver = false

  constructor(deps: PipeReaderDeps, writer: string) {
    this.#deps = deps
    this.#writer = writer
    this.#session = deps.gateway.open(writer, 'pipe', {
      output: (_, { offset, bytes }) => (this.#pending ??= new OffsetBuffer(offset)).append(bytes),
      changed: () => this.pump(),
      ended: () => (this.isOver = true),
    })
  }

  /** Proposes what the program has room for. With one entry at a time, no gap can arise. */
  pump(): void {
    const { proposer, definitions, self } = this.#deps
    const [state, run] = [this.#deps.state(), this.#deps.run()]
    const [pending, writer] = [this.#pending, this.#writer]
    if (this.#isProposing || this.isOver || !pending || !run || run.exit) return
    if (state.isFull || state.header.isStdinEnded) return
    const offset = pending.start
    const bytes = pending.view(offset, offset + WINDOW_BYTES - unreadBytesOf({ state, run }))
    const isLast = this.#session.isOutputEnded && offset + bytes.length === pending.end
    const isEnded = isLast && definitions.get(writer)?.pipe?.closes === true
    if (bytes.length === 0 && !isEnded) return
    this.#isProposing = true
    proposer.submit(self, { type: 'piped', writer, offset, bytes, isEnded }, () => {
      this.#isProposing = false
      pending.dropBefore(this.#deps.state().header.piped.get(writer) ?? 0)
      this.#session.take(STDOUT, pending.start)
    })
  }

  stop(): void {
    this.isOver = true
    this.#session.close()
  }
}
