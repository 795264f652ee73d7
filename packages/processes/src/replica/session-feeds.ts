/** Sends a replica's views of its sessions to the nodes of their clients. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { FIRST_CONNECTION, SESSION_SILENCE_MS } from '../constants.ts'
import type { ReplicaMessage } from '../core/messages.ts'
import type { Session } from '../core/process-state.ts'
import type { ProgramRun } from '../core/program-run.ts'
import type { ProgramProgress } from '../core/program.ts'
import { viewsOf } from '../core/session-views.ts'
import type { GroupContext } from './replica-context.ts'

interface Feed {
  readonly session: Pick<Session, 'node' | 'nonce'>
  cursors: number[]
  heardAt: MonotonicMs
}

export class SessionFeeds {
  readonly #context: GroupContext
  readonly #feeds = new Map<number, Feed>()
  /** The sessions of the standard streams, whose views also tell whether the program is idle. */
  readonly #standard = new Set<number>()
  readonly #changed = new Set<number>()

  constructor(context: GroupContext) {
    this.#context = context
  }

  /** Marks a session for the next {@link flush}. */
  touch(session: Session): Feed {
    const { id, kind } = session
    const feed = this.#feeds.getOrInsertComputed(id, () => ({
      session,
      cursors: [],
      heardAt: this.#context.clock.now(),
    }))
    this.#changed.add(id)
    if (kind !== 'connection') this.#standard.add(id)
    return feed
  }

  /** Marks all sessions, and gives each a whole period of silence. */
  touchAll(): void {
    for (const id of this.#feeds.keys()) this.#changed.add(id)
    for (const session of this.#context.state().header.sessions.values()) {
      this.touch(session).heardAt = this.#context.clock.now()
    }
  }

  /** Sends all undelivered output again, for a new run of the program. */
  rewind(): void {
    for (const feed of this.#feeds.values()) feed.cursors = []
    this.touchAll()
  }

  progressed({ outputs }: ProgramProgress): void {
    for (const id of this.#standard) this.#changed.add(id)
    for (const output of outputs) {
      if (output.type === 'exit') this.touchAll()
      else if (output.stream >= FIRST_CONNECTION) this.#changed.add(output.stream)
    }
  }

  sync(
    from: NodeId,
    { nonce, session: id, offsets }: Extract<ReplicaMessage, { type: 'sync' }>,
  ): void {
    const { network, clock } = this.#context
    const { sessions, nextSession } = this.#context.state().header
    const session = sessions.get(id)
    if (session?.node === from) {
      Object.assign(this.touch(session), { cursors: [...offsets], heardAt: clock.now() })
    } else if (id < nextSession) {
      network.send(from, this.#context.id, { type: 'gone', nonce, session: id })
    }
  }

  isSilent({ id }: Session): boolean {
    const heardAt = this.#feeds.get(id)?.heardAt ?? Infinity
    return this.#context.clock.now() - heardAt > SESSION_SILENCE_MS
  }

  /** Sends the views of the marked sessions. They wait while the program is not loaded. */
  flush(run: ProgramRun | undefined): void {
    const { network, member } = this.#context
    const state = this.#context.state()
    const leaderTerm = member.state.role === 'leader' ? member.state.term : 0
    for (const id of this.#changed) {
      const [feed, session] = [this.#feeds.get(id), state.header.sessions.get(id)]
      if (feed && session) {
        if (run?.progress === undefined) continue
        for (const view of viewsOf({ state, run, leaderTerm }, session, feed.cursors)) {
          network.send(session.node, this.#context.id, view)
        }
        if (session.kind === 'connection')
          run.streamOf(id).written.dropBefore(state.deliveredOf(id))
      } else if (feed) {
        const { node, nonce } = feed.session
        network.send(node, this.#context.id, { type: 'gone', nonce, session: id })
        this.#feeds.delete(id)
        this.#standard.delete(id)
        run?.forget(id)
      }
      this.#changed.delete(id)
    }
  }
}
