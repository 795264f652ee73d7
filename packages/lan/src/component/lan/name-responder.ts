import { createSocket, type RemoteInfo } from 'node:dgram'
import type { Clock, Logger, MonotonicMs } from '@mycelium/interface'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { announcementOf, plainAnswerOf, readQuery } from '../../core/mdns.ts'
import { isHostOf, parseIpv4Interface } from '../../core/ipv4.ts'
import { hostOf } from '../../core/networked-vm.ts'

const GROUP = '224.0.0.251'
const PORT = 5_353
/** These three values come from RFC 6762, sections 11, 6 and 8.3. */
const HOPS = 255
const REPEAT_MS_MIN = 1_000
const ANNOUNCEMENTS = 2

interface Deps {
  readonly clock: Clock
  readonly logger: Logger
  /** Returns true while the lease is valid. It is checked before each response. */
  mayAct(): boolean
}

interface Init {
  /** This machine's address on the LAN, such as `192.168.1.20/24`. */
  readonly own: string
}

/**
 * An mDNS responder for the names of one address. It coexists with other responders on this
 * machine.
 */
export class NameResponder implements Disposable {
  readonly #deps: Deps
  readonly #init: Init
  readonly #socket = createSocket({ type: 'udp4', reuseAddr: true })
  /** For each name, when it was last announced and how many announcements are still due. */
  #names = new Map<string, { toldAt: MonotonicMs; owed: number }>()
  /** The address to which the names resolve. */
  #address = ''
  #isReady = false
  /** A message that says why the responder does not work, if it does not. */
  problem: string | undefined

  constructor(deps: Deps, init: Init) {
    this.#deps = deps
    this.#init = init
    const socket = this.#socket
    const fail = (error: unknown): void => {
      this.problem = `its mDNS names do not resolve: ${(error as NodeJS.ErrnoException).code}`
      deps.logger.log('warn', 'mDNS names of VMs do not resolve', { error: String(error) })
    }
    socket.on('error', fail).on('message', (message, from) => this.#hear(message, from))
    // Binding to the group address leaves unicast packets to the machine's other responders.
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
    this.#socket.close()
  }

  #announce(): void {
    const now = this.#deps.clock.now()
    for (const [name, { toldAt, owed }] of this.#names) {
      if (!this.#isReady || owed === 0 || now - toldAt < REPEAT_MS_MIN) continue
      this.#names.set(name, { toldAt: now, owed: owed - 1 })
      this.#send(announcementOf(name, this.#address), { address: GROUP, port: PORT })
    }
  }

  #hear(message: Uint8Array, from: RemoteInfo): void {
    const network = parseIpv4Interface(this.#init.own)
    if (!network || !isHostOf(network, parseIpv4(from.address) ?? 0) || from.port === 0) return
    const { id = 0, questions = [] } = readQuery(message) ?? {}
    for (const question of questions) {
      const known = this.#names.get(question.name.toLowerCase())
      if (known === undefined) continue
      if (from.port !== PORT) return this.#send(plainAnswerOf(id, question, this.#address), from)
      known.owed ||= 1
    }
    this.#announce()
  }

  #send(message: Uint8Array, { address, port }: Pick<RemoteInfo, 'address' | 'port'>): void {
    // Send errors are ignored, since resolvers repeat their queries.
    if (this.#deps.mayAct()) this.#socket.send(message, port, address, () => {})
  }
}
