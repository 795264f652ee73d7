import type { Clock, Logger, MessageTransport, MonotonicMs, NodeId } from '@mycelium/interface'
import type { RaftId } from '@mycelium/raft'
import { nodeOf } from '../core/membership/leader-membership.ts'
import type { VoterReport } from '../core/witness/pair-standing.ts'
import { SporesWireError } from '../errors.ts'
import { decodeNote, encodeNote, isSameNews, type Note } from './note-wire.ts'

/** The interval at which a replica repeats an unchanged note. */
const NOTE_EVERY_MS = 1_000
/** How long a note is valid. */
const NOTE_FRESH_MS = 3 * NOTE_EVERY_MS

export interface NoteBoardDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** The transport of the `primary` protocol. Its requests are handled elsewhere. */
  readonly transport: Pick<MessageTransport, 'send' | 'addEventListener'>
}

/** Sends this replica's note to the other members, and keeps the newest note of each. */
export class NoteBoard {
  readonly #deps: NoteBoardDeps
  readonly #notes = new Map<RaftId, { readonly note: Note; readonly at: MonotonicMs }>()
  #others: readonly RaftId[] = []
  #sentAt: MonotonicMs = -Infinity
  #sent: Note | undefined

  constructor(deps: NoteBoardDeps) {
    this.#deps = deps
  }

  listen(onNote: (note: Note) => void, signal: AbortSignal): void {
    const { transport, clock } = this.#deps
    transport.addEventListener(
      'message',
      ({ detail: { from, message } }) => {
        const note = this.#decode(from, message)
        if (note === undefined) return
        this.#notes.set(note.from, { note, at: clock.now() })
        onNote(note)
      },
      { signal },
    )
    transport.addEventListener(
      'peer:down',
      ({ detail: { peer } }) => this.#forget((id) => nodeOf(id) === peer),
      { signal },
    )
  }

  /** Sets the only members with which notes are exchanged. */
  address(others: readonly RaftId[]): void {
    this.#others = others
    this.#forget((id) => !others.includes(id))
  }

  /** Returns a member's note, if it is recent. */
  of(member: RaftId | undefined): Note | undefined {
    const found = member === undefined ? undefined : this.#notes.get(member)
    if (found === undefined || found.note.isLeaving) return undefined
    return this.#deps.clock.now() - found.at < NOTE_FRESH_MS ? found.note : undefined
  }

  /** Returns the other machine's report about the pair's witness voter. */
  reportOf({ other, third }: Pick<VoterReport, 'other' | 'third'>): VoterReport | undefined {
    return this.of(other)?.reports.find((report) => report.third === third)
  }

  /** Sends a note at once if it has changed, and otherwise periodically. */
  post(note: Note): void {
    if (note.places.length === 0 && note.reports.length === 0) return
    const { clock, transport } = this.#deps
    const isNews = this.#sent === undefined || !isSameNews(note, this.#sent)
    if (!isNews && clock.now() - this.#sentAt < NOTE_EVERY_MS) return
    this.#sentAt = clock.now()
    this.#sent = note
    const message = encodeNote(note)
    for (const member of this.#others) transport.send(nodeOf(member), message)
  }

  #decode(from: NodeId, message: Uint8Array): Note | undefined {
    try {
      const note = decodeNote(message)
      return nodeOf(note.from) === from && this.#others.includes(note.from) ? note : undefined
    } catch (error) {
      if (!(error instanceof SporesWireError)) throw error
      this.#deps.logger.log('debug', 'invalid note from a replica', { from, error: error.message })
      return undefined
    }
  }

  #forget(isMeant: (member: RaftId) => boolean): void {
    for (const member of this.#notes.keys()) if (isMeant(member)) this.#notes.delete(member)
  }
}
