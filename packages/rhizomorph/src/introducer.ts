import type { Clock, NodeId, Random } from '@mycelium/interface'
import { sessionKeyOf } from './channel-acceptor.ts'
import { Introductions, TOKEN_MS } from './core/introductions.ts'
import { LINKS_MAX } from './core/session-constants.ts'
import { NotIntroducedError } from './errors.ts'
import {
  decodeRequest,
  encodeAnswer,
  INTRODUCTION_VERSION,
  type IntroductionAnswer,
  PROBES_VERSION,
  SPARE_HOSTS_VERSION,
} from './introduction-wire.ts'
import {
  isSameMac,
  type LinkEnds,
  type LinkProof,
  macOf,
  resumeSecretOf,
  TOKEN_BYTES,
} from './link-proof.ts'

export interface IntroducerDeps {
  readonly clock: Clock
  readonly random: Random
  /** Returns true if the node is authorized to have links now. */
  readonly mayLink: (node: NodeId) => boolean
  /** Returns true if a listener exists for this purpose. */
  readonly expects: (purpose: string) => boolean
  /** Whether there is a session with this key. */
  readonly hasSession: (key: string) => boolean
  /** Returns true if another connection can be relayed. */
  readonly mayRelay: () => boolean
  /** Starts to connect to a relay. Returns false if this node cannot do that. */
  readonly meet?: (relay: NodeId, id: Uint8Array) => boolean
  /** Where this node listens now. */
  readonly where: () => Omit<IntroductionAnswer, 'token'>
  /** Returns those of this machine's addresses that are not wired. */
  readonly spareAmong: (addresses: readonly string[]) => readonly string[]
}

/** What a connection may be used for after a valid proof. */
export type Proven =
  | { readonly for: 'session'; readonly key: string; readonly purpose: string }
  | { readonly for: 'relay'; readonly to: NodeId }

/** The secret with which further links join a session. */
interface Resumption {
  readonly node: NodeId
  readonly purpose: string
  readonly secret: Uint8Array
  /** The time by which the session must have started. */
  readonly until: number
}

/** Issues link tokens to members and verifies the proofs of connections. It has no I/O. */
export class Introducer {
  readonly #deps: IntroducerDeps
  readonly #introductions = new Introductions()
  /** By session. */
  readonly #resumptions = new Map<string, Resumption>()

  constructor(deps: IntroducerDeps) {
    this.#deps = deps
  }

  /**
   * Handles a member's introduction request.
   *
   * @throws {NotIntroducedError} its code gives the reason
   * @throws {IntroductionError} `ERR_RHIZOMORPH_INTRODUCTION`
   */
  answer(from: NodeId, message: Uint8Array): Uint8Array {
    const request = decodeRequest(message)
    const { mayLink, expects, mayRelay } = this.#deps
    if (!mayLink(from)) {
      throw new NotIntroducedError('ERR_RHIZOMORPH_NOT_ALLOWED', `${from} may have no links`)
    }
    const { version = 1 } = 'id' in request ? {} : request
    const where = this.#where(version, from)
    switch (request.op) {
      case 'where':
        return encodeAnswer({ ...where, ...(version >= PROBES_VERSION && { probes: true }) })
      case 'open': {
        const { session, purpose } = request
        if (!expects(purpose)) {
          throw new NotIntroducedError('ERR_RHIZOMORPH_NO_LISTENER', 'no listener for this purpose')
        }
        return encodeAnswer({ token: this.#issue(from, session, { purpose }), ...where })
      }
      case 'relay': {
        const { id, to } = request
        if (!mayRelay() || !mayLink(to)) {
          throw new NotIntroducedError('ERR_RHIZOMORPH_NO_RELAY', `this node cannot relay to ${to}`)
        }
        const token = this.#issue(from, id, { purpose: '', relayTo: to })
        return encodeAnswer({ token, ...where })
      }
      case 'meet':
        if (this.#deps.meet?.(request.at, request.id)) return encodeAnswer(where)
        throw new NotIntroducedError(
          'ERR_RHIZOMORPH_NO_RELAY',
          `this node cannot use ${request.at}`,
        )
    }
  }

  /** Returns this node's addresses. Wired ones come first, since peers use only the first few. */
  #where(version: number, asker: NodeId): IntroductionAnswer {
    const { hosts: all, port, webSockets, meetsAt = [] } = this.#deps.where()
    // A node that only this one can connect to must find itself among the relays.
    const relays = meetsAt.toSorted((one, other) => +(other === asker) - +(one === asker))
    const spare = this.#deps.spareAmong(all)
    const hosts = [...all.filter((host) => !spare.includes(host)), ...spare].slice(0, LINKS_MAX)
    const spareHosts = hosts.filter((host) => spare.includes(host))
    return {
      hosts,
      port,
      ...(version > 1 && webSockets && { webSockets: webSockets.slice(0, LINKS_MAX) }),
      ...(version >= SPARE_HOSTS_VERSION && { spareHosts }),
      ...(version >= INTRODUCTION_VERSION && { meetsAt: relays.slice(0, LINKS_MAX) }),
    }
  }

  #issue(
    node: NodeId,
    id: Uint8Array,
    use: { readonly purpose: string; readonly relayTo?: NodeId },
  ): Uint8Array {
    const { clock, random } = this.#deps
    const token = random.bytes(TOKEN_BYTES)
    if (!this.#introductions.add(sessionKeyOf(id), { node, token, ...use }, clock.now())) {
      throw new NotIntroducedError('ERR_RHIZOMORPH_QUEUE_FULL', 'too many tokens are open')
    }
    return token
  }

  /**
   * Verifies the proof of a connection between `ends` with the TLS exporter value `exporter`. This
   * spends the token.
   *
   * @returns what the connection may be used for, or `undefined` if the proof is invalid
   */
  check(proof: LinkProof, ends: LinkEnds, exporter: Uint8Array): Proven | undefined {
    const key = sessionKeyOf(proof.id)
    const isRight = (secret: Uint8Array): boolean =>
      isSameMac(macOf(secret, proof, ends, exporter), proof.mac)
    if (proof.purpose === 'resume') {
      const known = this.#resumptions.get(key)
      if (known?.node !== ends.from || !isRight(known.secret)) return undefined
      return { for: 'session', key, purpose: known.purpose }
    }
    if (proof.purpose === 'meet' || proof.purpose === 'serve') return undefined
    const now = this.#deps.clock.now()
    const introduction = this.#introductions.take(key, ends.from, now)
    if (introduction === undefined || !isRight(introduction.token)) return undefined
    const { purpose, relayTo, token } = introduction
    if ((proof.purpose === 'relay') !== (relayTo !== undefined)) return undefined
    if (relayTo !== undefined) return { for: 'relay', to: relayTo }
    this.#forgetOld(now)
    const secret = resumeSecretOf(token, exporter)
    this.#resumptions.set(key, { node: ends.from, purpose, secret, until: now + TOKEN_MS })
    return { for: 'session', key, purpose }
  }

  /** Invalidates the tokens and secrets of a node that is no longer authorized. */
  drop(node: NodeId): void {
    this.#introductions.drop(node)
    for (const [key, one] of this.#resumptions) {
      if (one.node === node) this.#resumptions.delete(key)
    }
  }

  /** Forgets the secrets of sessions that have ended or never started. */
  #forgetOld(now: number): void {
    for (const [key, { until }] of this.#resumptions) {
      if (until < now && !this.#deps.hasSession(key)) this.#resumptions.delete(key)
    }
  }
}
