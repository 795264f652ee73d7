/**
 * The state that a process's Raft group replicates. It turns log entries into the program's inputs,
 * drops repeats, and keeps the inputs since the checkpoint. It never depends on the program, so a
 * replica that miscomputes still has the right inputs.
 */
import type { NodeId, UnixMs } from '@mycelium/interface'
import {
  BACKLOG_BYTES_MAX,
  CONNECTIONS_MAX,
  FIRST_CONNECTION,
  STDERR,
  STDIN,
  STDOUT,
} from '../constants.ts'
import type { Command, LogEntry, Refusal, SessionKind } from './log-entry.ts'
import type { ProgramEvent, ProgramInput, StreamId } from './program.ts'
import { countExit, countSnapshot, outvote, type StateVotes } from './state-votes.ts'

/** What an input counts for in the backlog, beside its bytes. */
const INPUT_OVERHEAD_BYTES = 256
/** The most pipes whose position is remembered. The one that was silent longest is forgotten. */
export const PIPES_REMEMBERED_MAX = 1_024

type CommandOf<Type extends Command['type']> = Extract<Command, { type: Type }>

export interface Session {
  /** Its number, which for a connection is also that of its stream. */
  readonly id: number
  readonly node: NodeId
  /** The number by which its node knows it. */
  readonly nonce: number
  readonly kind: SessionKind
  /** The streams that it reads. No other session reads them. */
  readonly outputs: readonly StreamId[]
  acceptedBytes: number
  isEnded: boolean
}

/** Everything in the state except the inputs. */
export interface StateHeader {
  generation: number
  isPiped: boolean
  /** The time of the latest entry. It never goes back, whatever the clock of a new leader says. */
  atMs: UnixMs
  nextSession: number
  stdinBytes: number
  isStdinEnded: boolean
  readonly sessions: Map<number, Session>
  readonly delivered: Map<StreamId, number>
  /** How much of each writer's output is in the log. */
  readonly piped: Map<string, number>
  readonly votes: StateVotes
}

/** The session that an entry has concerned, or why none was opened. */
export type Applied = Session | Refusal | undefined

export class ProcessState {
  readonly header: StateHeader
  #inputs: ProgramInput[]
  #backlogBytes: number

  constructor(header: StateHeader = firstHeader(), inputs: ProgramInput[] = []) {
    this.header = header
    this.#inputs = inputs
    this.#backlogBytes = weightOf(inputs)
  }

  /** The number of inputs that the checkpoint has taken. */
  get start(): number {
    return this.header.votes.checkpoint?.position ?? 0
  }

  /** The number of all inputs so far. */
  get end(): number {
    return this.start + this.#inputs.length
  }

  get backlogBytes(): number {
    return this.#backlogBytes
  }

  /** True while input has to wait for the next checkpoint. */
  get isFull(): boolean {
    return this.#backlogBytes >= BACKLOG_BYTES_MAX && this.header.votes.exit === undefined
  }

  /** Returns the inputs after a position, which must not be before {@link start}. */
  inputsFrom(position: number): ProgramInput[] {
    return this.#inputs.slice(position - this.start)
  }

  deliveredOf(stream: StreamId): number {
    return this.header.delivered.get(stream) ?? 0
  }

  /** Returns true if a standard stream's output must be kept for a session or a pipe. */
  hasReader(stream: StreamId): boolean {
    if (stream === STDOUT && this.header.isPiped) return true
    return this.sessionsOf('attach').length > 0
  }

  sessionsOf(kind: SessionKind): Session[] {
    return [...this.header.sessions.values()].filter((session) => session.kind === kind)
  }

  apply({ atMs, from, command }: LogEntry): Applied {
    const { header } = this
    header.atMs = Math.max(header.atMs, atMs)
    switch (command.type) {
      case 'open':
        return this.#open(from, command)
      case 'input':
      case 'close': {
        const session = header.sessions.get(command.session)
        if (session?.node !== from) return undefined
        if (command.type === 'close') this.#close(session, command.delivered)
        else if (!this.isFull) this.#input(session, command)
        return session
      }
      case 'piped':
        if (!this.isFull) this.#pipe(command)
        break
      case 'discard':
        if (!this.hasReader(command.stream)) this.#deliver(command.stream, command.offset)
        break
      case 'configure':
        this.#configure(command)
        break
      case 'time':
        this.#emit({ type: 'time' })
        break
      case 'snapshot':
        this.#requestSnapshot()
        break
      case 'captured':
      case 'exited':
        this.#count(command, { from, atMs })
        break
      case 'dissent':
        outvote(header.votes, { ...command, atMs, subject: 'output' })
    }
    return undefined
  }

  #open(node: NodeId, { nonce, kind }: CommandOf<'open'>): Applied {
    const { header } = this
    const same = this.sessionsOf(kind)
    const known = same.find((one) => one.node === node && one.nonce === nonce)
    if (known) return known
    if (kind === 'connection' && header.votes.exit) return 'exited'
    if (this.isFull || same.length >= CONNECTIONS_MAX) return 'full'
    if (kind === 'attach' && same.length > 0) return 'attached'
    if (kind === 'pipe' && !header.isPiped) return 'not-allowed'
    // The reader has a new leader. The former one must not acknowledge output any more.
    if (kind === 'pipe') for (const former of same) this.#close(former, [])
    const id = header.nextSession++
    const attach = header.isPiped ? [STDERR] : [STDOUT, STDERR]
    const outputs = { connection: [id], pipe: [STDOUT], attach }[kind]
    const session = { id, node, nonce, kind, outputs, acceptedBytes: 0, isEnded: false }
    header.sessions.set(id, session)
    if (kind === 'connection') this.#emit({ type: 'connect', stream: id })
    return session
  }

  #input(session: Session, { offset, bytes, isEnded, delivered }: CommandOf<'input'>): void {
    this.#deliverAll(session, delivered)
    if (session.kind === 'pipe' || session.isEnded || offset > session.acceptedBytes) return
    const fresh = bytes.subarray(session.acceptedBytes - offset)
    session.acceptedBytes += fresh.length
    session.isEnded = isEnded
    this.#write(inputStreamOf(session), fresh, isEnded)
  }

  /** Takes what is new of a writer's output. A pipe begins at whatever offset comes first. */
  #pipe({ writer, offset, bytes, isEnded }: CommandOf<'piped'>): void {
    const { piped } = this.header
    const known = Math.max(piped.get(writer) ?? 0, offset)
    const fresh = bytes.subarray(known - offset)
    piped.delete(writer)
    piped.set(writer, known + fresh.length)
    if (piped.size > PIPES_REMEMBERED_MAX) piped.delete(piped.keys().next().value!)
    this.#write(STDIN, fresh, isEnded)
  }

  #write(stream: StreamId, bytes: Uint8Array, isEnded: boolean): void {
    if (stream === STDIN) {
      if (this.header.isStdinEnded) return
      this.header.stdinBytes += bytes.length
      this.header.isStdinEnded = isEnded
    }
    if (bytes.length > 0) this.#emit({ type: 'data', stream, bytes })
    if (isEnded) this.#emit({ type: 'end', stream })
  }

  #close(session: Session, delivered: readonly number[]): void {
    this.header.sessions.delete(session.id)
    if (session.kind !== 'connection') return this.#deliverAll(session, delivered)
    this.header.delivered.delete(session.id)
    this.#emit({ type: 'reset', stream: session.id })
  }

  #deliverAll({ outputs }: Session, offsets: readonly number[]): void {
    outputs.forEach((stream, index) => this.#deliver(stream, offsets[index] ?? 0))
  }

  #deliver(stream: StreamId, offset: number): void {
    if (offset <= this.deliveredOf(stream)) return
    this.header.delivered.set(stream, offset)
    this.#emit({ type: 'delivered', stream, offset })
  }

  #configure({ generation, isPiped }: CommandOf<'configure'>): void {
    if (generation <= this.header.generation) return
    this.header.generation = generation
    if (isPiped === this.header.isPiped) return
    this.header.isPiped = isPiped
    for (const session of this.sessionsOf(isPiped ? 'attach' : 'pipe')) this.#close(session, [])
  }

  #count(command: CommandOf<'captured' | 'exited'>, origin: Omit<LogEntry, 'command'>): void {
    const [{ votes }, before] = [this.header, this.start]
    if (command.type === 'captured') countSnapshot(votes, command, origin)
    else countExit(votes, command, origin)
    this.#backlogBytes -= weightOf(this.#inputs.splice(0, this.start - before))
    // A snapshot shows whether the other replicas have outlived one that claims an exit.
    if (votes.exitVotes.length > 0) this.#requestSnapshot()
  }

  #requestSnapshot(): void {
    const { votes } = this.header
    if (votes.pendingPosition !== undefined || votes.exit) return
    this.#append({ type: 'snapshot' })
    votes.pendingPosition = this.end
  }

  #emit(event: ProgramEvent): void {
    if (!this.header.votes.exit) this.#append({ ...event, atMs: this.header.atMs })
  }

  #append(input: ProgramInput): void {
    this.#inputs.push(input)
    this.#backlogBytes += weightOf([input])
  }
}

export function inputStreamOf({ kind, id }: Session): StreamId {
  return kind === 'connection' ? id : STDIN
}

function weightOf(inputs: readonly ProgramInput[]): number {
  let bytes = inputs.length * INPUT_OVERHEAD_BYTES
  for (const input of inputs) if (input.type === 'data') bytes += input.bytes.length
  return bytes
}

function firstHeader(): StateHeader {
  return {
    generation: 0,
    isPiped: false,
    atMs: 0,
    nextSession: FIRST_CONNECTION,
    stdinBytes: 0,
    isStdinEnded: false,
    sessions: new Map(),
    delivered: new Map(),
    piped: new Map(),
    votes: {
      checkpoint: undefined,
      pendingPosition: undefined,
      snapshotVotes: [],
      exit: undefined,
      exitVotes: [],
      outvoted: [],
    },
  }
}
