import type { Clock, MonotonicMs } from '@mycelium/interface'
import { announcementOf, plainAnswerOf, type Query } from '../../core/mdns.ts'
import {
  MDNS_GROUP,
  type ResponderSocket,
  type ResponderSockets,
  type Peer,
} from './responder-sockets.ts'

/** These two values come from RFC 6762, sections 6 and 8.3. */
const REPEAT_MS_MIN = 1_000
const ANNOUNCEMENTS = 2

interface Deps {
  readonly clock: Clock
  readonly mdns: ResponderSockets
  /** Returns true while the lease is valid. It is checked before each response. */
  mayAct(): boolean
}

interface Init {
  /** This machine's address on the LAN, such as `192.168.1.20/24`. */
  readonly own: string
}

/** An mDNS responder for the names of one address. */
export class NameResponder implements Disposable {
  readonly #deps: Deps
  readonly #socket: ResponderSocket
  readonly #listening: Disposable
  /** For each name, when it was last announced and how many announcements are still due. */
  #names = new Map<string, { toldAt: MonotonicMs; owed: number }>()
  /** The address to which the names resolve. */
  #address = ''

  constructor(deps: Deps, { own }: Init) {
    this.#deps = deps
    this.#socket = deps.mdns.at(own)
    this.#listening = this.#socket.listen((query, from) => this.#hear(query, from))
  }

  /** A message that says why the responder does not work, if it does not. */
  get problem(): string | undefined {
    return this.#socket.problem
  }

  /**
   * Replaces the names and sends the announcements that are due. Call it a few times a second.
   * @param address - what the names resolve to. Without it, they do not resolve.
   */
  answerFor(names: readonly string[], address: string | undefined): void {
    const before = address === this.#address ? this.#names : undefined
    const unannounced = { toldAt: -Infinity, owed: ANNOUNCEMENTS }
    this.#address = address ?? ''
    this.#names = new Map(
      (address ? names : []).map((name) => [name, before?.get(name) ?? { ...unannounced }]),
    )
    this.#announce()
  }

  [Symbol.dispose](): void {
    this.#listening[Symbol.dispose]()
  }

  #announce(): void {
    const now = this.#deps.clock.now()
    for (const [name, { toldAt, owed }] of this.#names) {
      if (!this.#socket.isReady || owed === 0 || now - toldAt < REPEAT_MS_MIN) continue
      this.#names.set(name, { toldAt: now, owed: owed - 1 })
      this.#send(announcementOf(name, this.#address), MDNS_GROUP)
    }
  }

  #hear({ id, questions }: Query, from: Peer): void {
    for (const question of questions) {
      const known = this.#names.get(question.name.toLowerCase())
      if (known === undefined) continue
      if (from.port !== MDNS_GROUP.port)
        return this.#send(plainAnswerOf(id, question, this.#address), from)
      known.owed ||= 1
    }
    this.#announce()
  }

  #send(message: Uint8Array, to: Peer): void {
    if (this.#deps.mayAct()) this.#socket.send(message, to)
  }
}
