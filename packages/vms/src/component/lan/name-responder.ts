import { createSocket, type RemoteInfo } from 'node:dgram'
import type { Clock, Logger, MonotonicMs } from '@mycelium/interface'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { announcementOf, plainAnswerOf, readQuery } from '../../core/lan/mdns.ts'
import { isHostOf, parseIpv4Interface } from '../../core/ipv4.ts'
import { hostOf } from '../definition.ts'

const GROUP = '224.0.0.251'
const PORT = 5_353
/** RFC 6762, sections 11, 6 and 8.3. */
const HOPS = 255
const REPEAT_MS_MIN = 1_000
const ANNOUNCEMENTS = 2

interface Deps {
  readonly clock: Clock
  readonly logger: Logger
  /** Asked before each answer. */
  mayAct(): boolean
}

interface Init {
  /** Of this machine in the house, as `192.168.1.20/24`. */
  readonly own: string
  /** That the names have. */
  readonly address: string
}

/** Answers mDNS for the names of one address, beside whatever else answers on this machine. */
export class NameResponder implements Disposable {
  readonly #deps: Deps
  readonly #init: Init
  readonly #socket = createSocket({ type: 'udp4', reuseAddr: true })
  /** When each was last told to everybody, and how often it is yet to be. */
  #names = new Map<string, { toldAt: MonotonicMs; owed: number }>()
  #isReady = false
  /** Why no name is answered, for people. */
  problem: string | undefined

  constructor(deps: Deps, init: Init) {
    this.#deps = deps
    this.#init = init
    const socket = this.#socket
    const fail = (error: unknown): void => {
      this.problem = `its names are not answered: ${(error as NodeJS.ErrnoException).code}`
      deps.logger.log('warn', 'names of VMs are not answered', { error: String(error) })
    }
    socket.on('error', fail).on('message', (message, from) => this.#hear(message, from))
    // Bound to the group, it takes nothing away that is sent to this machine alone.
    socket.bind(PORT, GROUP, () => {
      try {
        socket.addMembership(GROUP, hostOf(init.own))
        socket.setMulticastInterface(hostOf(init.own))
        socket.setMulticastTTL(HOPS)
        socket.setTTL(HOPS)
        this.#isReady = true
      } catch (error) {
        fail(error)
      }
    })
  }

  /** These names and no others. To be called a few times a second: it sends what is due. */
  answerFor(names: readonly string[]): void {
    const before = this.#names
    this.#names = new Map(
      names.map((name) => [name, before.get(name) ?? { toldAt: -Infinity, owed: ANNOUNCEMENTS }]),
    )
    this.#announce()
  }

  [Symbol.dispose](): void {
    this.#socket.close()
  }

  #announce(): void {
    const now = this.#deps.clock.now()
    for (const [name, { toldAt, owed }] of this.#names) {
      if (!this.#isReady || owed === 0 || now - toldAt < REPEAT_MS_MIN) continue
      this.#names.set(name, { toldAt: now, owed: owed - 1 })
      this.#send(announcementOf(name, this.#init.address), { address: GROUP, port: PORT })
    }
  }

  #hear(message: Uint8Array, from: RemoteInfo): void {
    const network = parseIpv4Interface(this.#init.own)
    if (!network || !isHostOf(network, parseIpv4(from.address) ?? 0) || from.port === 0) return
    const { id = 0, questions = [] } = readQuery(message) ?? {}
    for (const question of questions) {
      const known = this.#names.get(question.name.toLowerCase())
      if (known === undefined) continue
      if (from.port !== PORT)
        return this.#send(plainAnswerOf(id, question, this.#init.address), from)
      known.owed ||= 1
    }
    this.#announce()
  }

  #send(message: Uint8Array, { address, port }: Pick<RemoteInfo, 'address' | 'port'>): void {
    // What is lost is asked for again.
    if (this.#deps.mayAct()) this.#socket.send(message, port, address, () => {})
  }
}
