/** Decides on the leader which requests become log entries. */
import type { NodeId, UnixMs } from '@mycelium/interface'
import { WINDOW_BYTES } from '../constants.ts'
import { nodesOf } from '../core/definition.ts'
import type { Command, Refusal, SessionKind } from '../core/log-entry.ts'
import type { Applied } from '../core/process-state.ts'
import type { ProgramRun } from '../core/program-run.ts'
import { unreadBytesOf } from '../core/session-views.ts'
import { encodeEntry } from '../core/stored-format.ts'
import type { GroupContext } from './replica-context.ts'

/** The least time between two snapshots that nodes without the right of control ask for. */
const RECHECK_MS_MIN = 10_000

export class Proposer {
  readonly #context: GroupContext
  #recheckedAt = -Infinity
  #aheadMs = 0

  constructor(context: GroupContext) {
    this.#context = context
  }

  /**
   * Returns the time for an entry. If the process's clock is ahead of this node's, it stays ahead,
   * because it cannot go back, and its timers would stop if it waited.
   */
  now(): UnixMs {
    const own = Math.floor(this.#context.clock.unixMs())
    const reached = Math.max(this.#context.state().header.atMs, this.#context.definition().startMs)
    this.#aheadMs = Math.max(this.#aheadMs, reached - own)
    return own + this.#aheadMs
  }

  /** Proposes an entry. `done` is also called if the entry was lost, and the caller repeats it. */
  submit(from: NodeId, command: Command, done?: (applied: Applied) => void): void {
    const { member } = this.#context
    member.submit(encodeEntry({ atMs: this.now(), from, command }), (outcome) => {
      done?.(outcome.kind === 'applied' ? outcome.result : undefined)
    })
  }

  /** Proposes what another node asks for, if it may. */
  request(from: NodeId, command: Command, run: ProgramRun | undefined): void {
    const state = this.#context.state()
    const replicas = nodesOf(this.#context.definition())
    if (command.type === 'open') this.#open(from, command)
    else if (command.type === 'dissent' && replicas.includes(command.node))
      this.#dissent(from, command)
    else if (command.type === 'captured' || command.type === 'exited') {
      if (replicas.includes(from)) this.submit(from, command)
    } else if (command.type === 'input' || command.type === 'close') {
      const session = state.header.sessions.get(command.session)
      if (session?.node !== from) return
      if (command.type === 'input' && command.bytes.length > 0) {
        const freshBytes = command.offset + command.bytes.length - session.acceptedBytes
        // A client repeats its window for as long as no program runs, which must not fill the log.
        if (freshBytes <= 0 && (session.isEnded || !command.isEnded)) return
        const unreadBytes = run ? unreadBytesOf({ state, run }, session) : 0
        // The second window allows for a leader whose program is behind the other two.
        if (state.isFull || unreadBytes + freshBytes > 2 * WINDOW_BYTES) return
      }
      this.submit(from, command)
    }
  }

  #open(from: NodeId, command: Extract<Command, { type: 'open' }>): void {
    const { network, id } = this.#context
    const answer = (reason: Applied): void => {
      if (typeof reason !== 'string') return
      network.send(from, id, { type: 'refused', nonce: command.nonce, reason })
    }
    const refusal = this.#refusalOf(from, command.kind)
    if (refusal) answer(refusal)
    else this.submit(from, command, answer)
  }

  #refusalOf(from: NodeId, kind: SessionKind): Refusal | undefined {
    const { definitions, policy } = this.#context
    const { listens, pipe } = this.#context.definition()
    if (kind === 'connection') return listens ? undefined : 'no-socket'
    const reader = pipe && definitions.get(pipe.to)
    const may =
      kind === 'attach' ? policy.mayControl(from) : reader && nodesOf(reader).includes(from)
    return may ? undefined : 'not-allowed'
  }

  /** Any member can be a client, so the word of most of them only has the snapshots compared. */
  #dissent(from: NodeId, command: Command): void {
    const { policy, clock } = this.#context
    if (policy.mayControl(from)) return this.submit(from, command)
    if (clock.now() - this.#recheckedAt < RECHECK_MS_MIN) return
    this.#recheckedAt = clock.now()
    this.submit(from, { type: 'snapshot' })
  }
}
