/**
 * The client's end of a session. It repeats input until two replicas have it in their logs, and
 * passes output on when two replicas agree. Any message may be lost, repeated or late.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { CHUNK_BYTES, QUORUM, SESSION_SILENCE_MS, WINDOW_BYTES } from '../constants.ts'
import type { Command, ProcessExit, Refusal, SessionKind } from './log-entry.ts'
import type { ClientMessage, OutputChunk, ReplicaMessage, SessionView } from './messages.ts'
import { OffsetBuffer } from './offset-buffer.ts'
import { OutputVote, reachedByQuorum } from './output-vote.ts'
import type { StreamId } from './program.ts'

/** The interval of {@link ClientSession.tick}. Input is repeated after a tick without progress. */
export const SESSION_TICK_MS = 200
/** The ticks between two requests for a view. They recover lost output. */
const SYNC_TICKS = 5
/**
 * How often an outvoted replica is reported, once in each {@link SYNC_TICKS}. A report is lost
 * while there is no leader, and each one that arrives is a log entry.
 */
export const DISSENTS_MAX = 10
/** Taken output is acknowledged in steps of this size, because each step is a log entry. */
const DELIVERY_STEP_BYTES = WINDOW_BYTES / 4

/** Why a session is over. `closed` is the client's own wish. */
export type SessionEnd = Refusal | 'closed' | 'no-answer' | 'expired' | 'removed' | 'stopped'

export interface SessionPorts {
  /** Returns the nodes of the process's replicas. */
  replicas(): readonly NodeId[]
  send(to: NodeId, message: ReplicaMessage): void
}

export interface SessionListener {
  /** Receives agreed output. The program waits when a window of it is not acknowledged. */
  output(stream: StreamId, chunk: OutputChunk): void
  /** Is called when a property of the session may have changed. */
  changed(): void
  ended(reason: SessionEnd): void
}

interface Output {
  readonly stream: StreamId
  readonly vote: OutputVote
  /** The offsets up to which the client has taken it, has said so, and the log has it. */
  taken: number
  announced: number
  delivered: number
}

export class ClientSession {
  readonly #ports: SessionPorts
  readonly #listener: SessionListener
  readonly #open: Extract<Command, { type: 'open' }>
  readonly #views = new Map<NodeId, SessionView>()
  /** How often each outvoted replica has been reported in its current run. */
  readonly #dissents = new Map<NodeId, number>()
  readonly #input = new OffsetBuffer()
  #outputs: readonly Output[] = []
  #id: number | undefined
  #leader: { readonly node: NodeId; readonly term: number } | undefined
  #phase: 'open' | 'closing' | 'over' = 'open'
  #isInputEnded = false
  /** The input that was sent, and that is in the log. Its end counts as one byte. */
  #sent = 0
  #accepted = 0
  /** What the log had confirmed at the last tick, if more was outstanding. */
  #stalledAt: number | undefined
  #ticks = 0
  /** The time for which it has waited to open or to close. */
  #waitedMs: MonotonicMs = 0

  constructor(
    ports: SessionPorts,
    listener: SessionListener,
    init: { readonly nonce: number; readonly kind: SessionKind },
  ) {
    this.#ports = ports
    this.#listener = listener
    this.#open = { type: 'open', ...init }
    this.#proposeToAll(this.#open)
  }

  get isOpen(): boolean {
    return this.#id !== undefined
  }

  /** The written bytes that are not in the log yet. The end counts as one. */
  get unacceptedBytes(): number {
    return this.#input.end + Number(this.#isInputEnded) - this.#accepted
  }

  /** True if the program reads no more. */
  get isInputClosed(): boolean {
    return this.#isAgreed(({ isInputClosed }) => isInputClosed)
  }

  get isOutputEnded(): boolean {
    return this.isOpen && this.#outputs.every(({ vote }) => vote.isEnded)
  }

  /** True if the program has read all input and waits, and its output until then has arrived. */
  get isIdle(): boolean {
    return this.#isAgreed(
      ({ isIdle, accepted, outputs }) =>
        isIdle &&
        accepted === this.#accepted + this.unacceptedBytes &&
        outputs.every(({ offset, bytes }, at) => {
          return offset + bytes.length <= (this.#outputs[at]?.vote.offset ?? 0)
        }),
    )
  }

  get exit(): ProcessExit | undefined {
    const exit = [...this.#views.values()].find((view) => view.exit)?.exit
    // The view of a replica on this node is not encoded, so it has the state's further fields.
    return exit && { code: exit.code, trap: exit.trap }
  }

  /** Queues input. The caller should wait while {@link unacceptedBytes} exceeds a window. */
  write(bytes: Uint8Array): void {
    this.#input.append(bytes)
    this.#sendInput()
  }

  endInput(): void {
    this.#isInputEnded = true
    this.#sendInput()
  }

  /** Acknowledges a stream's output before an offset. */
  take(stream: StreamId, offset: number): void {
    const output = this.#outputs.find((one) => one.stream === stream)
    if (output === undefined || this.#phase !== 'open') return
    output.taken = offset
    if (offset - output.announced >= DELIVERY_STEP_BYTES) this.#announce()
  }

  /** Gives the session up. Input that is not in the log yet may be lost. */
  close(): void {
    if (this.#phase !== 'open') return
    this.#phase = 'closing'
    this.#waitedMs = 0
    this.#repeat()
  }

  /** Ends the session without a word to the replicas. */
  abort(reason: SessionEnd): void {
    if (this.#phase === 'over') return
    const isWanted = this.#phase === 'closing'
    this.#phase = 'over'
    this.#listener.ended(isWanted ? 'closed' : reason)
  }

  tick(): void {
    const replicas = this.#ports.replicas()
    for (const node of this.#views.keys()) if (!replicas.includes(node)) this.#forget(node)
    const isChanging = !this.isOpen || this.#phase === 'closing'
    if (isChanging && (this.#waitedMs += SESSION_TICK_MS) > SESSION_SILENCE_MS) {
      return this.abort('no-answer')
    }
    const confirmed = this.#outputs.reduce((sum, one) => sum + one.delivered, this.#accepted)
    const sent = this.#outputs.reduce((sum, one) => sum + one.announced, this.#sent)
    const isStalled = this.#stalledAt === confirmed
    this.#stalledAt = !isStalled && (isChanging || sent > confirmed) ? confirmed : undefined
    if (isStalled) {
      this.#leader = undefined
      this.#repeat()
    }
    const isDue = ++this.#ticks % SYNC_TICKS === 0
    if (isDue) for (const node of this.#dissents.keys()) this.#dissent(node)
    if (!isDue && !isStalled) return
    for (const node of replicas) this.#sync(node)
    // The next reader of a standard stream starts where this one has stopped.
    const isBehind = this.#outputs.some(({ taken, announced }) => taken > announced)
    if (isBehind && this.#open.kind !== 'connection') this.#announce()
  }

  receive(from: NodeId, message: ClientMessage): void {
    if (this.#phase === 'over' || !this.#ports.replicas().includes(from)) return
    if (message.type === 'refused') {
      if (!this.isOpen) this.abort(message.reason)
    } else if (message.type === 'gone') {
      if (message.session === this.#id) this.abort('expired')
    } else if (message.session === (this.#id ?? message.session)) this.#see(from, message)
  }

  #see(from: NodeId, view: SessionView): void {
    if (!this.isOpen) this.#opened(view)
    if (this.#views.get(from)?.run !== view.run) this.#forget(from)
    this.#views.set(from, view)
    const accepted = reachedByQuorum([...this.#views.values()].map((one) => one.accepted))
    this.#accepted = Math.max(this.#accepted, accepted)
    this.#sent = Math.max(this.#sent, this.#accepted)
    this.#input.dropBefore(this.#accepted)
    if (view.leaderTerm > (this.#leader?.term ?? 0)) {
      this.#leader = { node: from, term: view.leaderTerm }
      this.#repeat()
    }
    this.#sendInput()
    view.outputs.forEach((chunk, index) => {
      const output = this.#outputs[index]
      if (output === undefined || this.#phase !== 'open') return
      output.delivered = Math.max(output.delivered, chunk.delivered)
      this.#count(from, output, chunk)
    })
    this.#listener.changed()
  }

  #opened({ session, outputs }: SessionView): void {
    this.#id = session
    this.#stalledAt = undefined
    this.#outputs = outputs.map(({ stream, delivered }) => {
      const vote = new OutputVote(delivered)
      return { stream, vote, taken: delivered, announced: delivered, delivered }
    })
  }

  #count(from: NodeId, { stream, vote }: Output, chunk: OutputChunk): void {
    const { offset, isEnded: wasEnded } = vote
    const { agreed, outvoted } = vote.add(from, chunk)
    for (const node of outvoted) this.#dissent(node)
    if (agreed.length === 0 && vote.isEnded === wasEnded) return
    this.#listener.output(stream, { offset, bytes: agreed, isEnded: vote.isEnded })
  }

  #dissent(node: NodeId): void {
    const count = this.#dissents.get(node) ?? 0
    if (count === DISSENTS_MAX) return
    this.#dissents.set(node, count + 1)
    this.#proposeToAll({ type: 'dissent', node, run: this.#views.get(node)!.run })
  }

  #forget(node: NodeId): void {
    this.#dissents.delete(node)
    this.#views.delete(node)
    for (const { vote } of this.#outputs) vote.forget(node)
  }

  /** Sends again all that the log has not confirmed. */
  #repeat(): void {
    if (this.#id === undefined) return this.#proposeToAll(this.#open)
    if (this.#phase === 'closing') {
      const delivered = this.#outputs.map(({ taken }) => taken)
      return this.#propose({ type: 'close', session: this.#id, delivered })
    }
    this.#sent = this.#accepted
    this.#sendInput()
    if (this.#outputs.some(({ announced, delivered }) => announced > delivered)) this.#announce()
  }

  #sendInput(): void {
    const session = this.#id
    if (session === undefined || this.#phase !== 'open') return
    const limit = reachedByQuorum([...this.#views.values()].map((one) => one.inputLimit))
    for (;;) {
      const offset = this.#sent
      const bytes = this.#input.view(offset, Math.min(offset + CHUNK_BYTES, limit))
      const isEnded = this.#isInputEnded && offset + bytes.length === this.#input.end
      if (bytes.length === 0 && !isEnded) return
      this.#sent += bytes.length + Number(isEnded)
      this.#propose({ type: 'input', session, offset, bytes, isEnded, delivered: [] })
    }
  }

  #announce(): void {
    const delivered = this.#outputs.map((output) => (output.announced = output.taken))
    const nothing = { offset: 0, bytes: new Uint8Array(), isEnded: false }
    this.#propose({ type: 'input', session: this.#id!, ...nothing, delivered })
  }

  #sync(node: NodeId): void {
    if (this.#id === undefined) return
    const offsets = this.#outputs.map(({ vote }) => vote.wantedFrom(node))
    this.#ports.send(node, { type: 'sync', nonce: this.#open.nonce, session: this.#id, offsets })
  }

  #propose(command: Command): void {
    if (this.#leader) this.#ports.send(this.#leader.node, { type: 'propose', command })
    else this.#proposeToAll(command)
  }

  #proposeToAll(command: Command): void {
    for (const node of this.#ports.replicas()) this.#ports.send(node, { type: 'propose', command })
  }

  #isAgreed(holds: (view: SessionView) => boolean): boolean {
    return [...this.#views.values()].filter(holds).length >= QUORUM
  }
}
