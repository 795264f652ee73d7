/** The issuer's side of join codes. Codes exist only in its memory. */
import { timingSafeEqual } from 'node:crypto'
import type { ConnectionEncrypter, MessageStream } from '@libp2p/interface'
import type { Clock, Defaulted, Logger, Random } from '@mycelium/interface'
import { checkFields } from '@mycelium/interface/arguments'
import { withClockAndRandom } from '@mycelium/interface/system'
import {
  type CodeChannel,
  CodeMessages,
  JOIN_CODE_PROTOCOL,
  startKeyAgreement,
} from './code-exchange.ts'
import { addressOf } from './connection-encrypter.ts'
import { CODE_TTL_MS, CODES_MAX } from './constants.ts'
import type { AuditSink } from './core/audit-entry.ts'
import type { CodeMessage } from './core/code-messages.ts'
import { CodeTable, type CodeTry } from './core/code-table.ts'
import { formatJoinCode, randomJoinCode } from './core/join-code.ts'
import type { CodeRefusal, UnixSeconds } from './core/model.ts'
import { ExchangeError, JoinCodeError, NotAuthorityError, NotMemberError } from './errors.ts'
import { withinExchangeTime } from './framed-stream.ts'
import { unixSecondsOf } from './handshake-run.ts'
import type { CreatedToken, CreateTokenInit, Membership } from './membership-types.ts'
import { mandatedOf } from './membership.ts'
import { encryptOnce } from './sealed.ts'

export interface CodeIssuerDeps {
  readonly membership: Membership
  readonly clock: Clock
  readonly random: Random
  /** @default none */
  readonly audit?: AuditSink
  /** @default none */
  readonly logger?: Logger
}

/** What a node gets that joins with the code. */
export type CreateCodeInit = Pick<CreateTokenInit, 'nodeType' | 'roles'>

export interface CreatedCode {
  /** The secret code. Anyone who has it and reaches this node can join, once. */
  readonly code: string
  readonly expiresAt: UnixSeconds
}

export interface CodeIssuer {
  /**
   * Creates a code that admits one node within an hour.
   *
   * @throws {NotMemberError} `ERR_IDENTITY_NOT_MEMBER`
   * @throws {NotAuthorityError} `ERR_IDENTITY_NOT_AUTHORITY`
   * @throws {JoinCodeError} `ERR_IDENTITY_JOIN_CODE`: one authority cannot admit a node to this
   * network, or too many codes are open
   */
  create(init?: CreateCodeInit): CreatedCode
  /** Returns the public tags of the codes that are open, or that expired less than a day ago. */
  tags(): readonly string[]
  /**
   * Serves joiners on libp2p's own port. Pass it last in `connectionEncrypters`. It ends each
   * connection after the exchange, so it gives no access to any other protocol.
   */
  readonly encrypter: () => ConnectionEncrypter
}

interface Grant {
  readonly init: CreateCodeInit
  /** A code has one token, so it admits one node, and a join that fails can be repeated. */
  creating?: Promise<CreatedToken> | undefined
  tokenId?: string
}

type Hello = Extract<CodeMessage, { kind: 'hello' }>

/** The shortest lifetime that a token may have. */
const TOKEN_TTL_MS_MIN = 1_000

export function createCodeIssuer(deps: Defaulted<CodeIssuerDeps>): CodeIssuer {
  checkFields('deps', deps, { membership: 'object' })
  return new Issuer(withClockAndRandom(deps))
}

class Issuer implements CodeIssuer {
  readonly #deps: CodeIssuerDeps
  readonly #table: CodeTable<Grant>

  constructor(deps: CodeIssuerDeps) {
    this.#deps = deps
    const isUsed = ({ tokenId }: Grant): boolean =>
      deps.membership
        .tokens()
        .some(({ id, state }) => id === tokenId && (state === 'used' || state === 'revoked'))
    this.#table = new CodeTable({ random: deps.random, isUsed })
  }

  create(init: CreateCodeInit = {}): CreatedCode {
    const { membership, clock, audit } = this.#deps
    const { network } = membership.status()
    if (network === undefined) throw new NotMemberError()
    if (!network.isAuthority) throw new NotAuthorityError()
    if (network.authorityThreshold > 1) {
      throw unavailable('this network needs several signatures to admit a node')
    }
    if (mandatedOf(membership).state?.mandate) {
      throw unavailable('a quorum decides on the members of this network')
    }
    const code = this.#table.add({ init }, clock.now())
    if (code === undefined) throw unavailable(`${CODES_MAX} codes are open already`)
    audit?.append({ event: 'code:created', detail: { tag: code.tag } })
    return { code: formatJoinCode(code), expiresAt: unixSecondsOf(clock) + CODE_TTL_MS / 1_000 }
  }

  tags(): readonly string[] {
    return this.#table.tags(this.#deps.clock.now())
  }

  readonly encrypter = (): ConnectionEncrypter => {
    const end = (): ExchangeError => new ExchangeError('a join code gives no connection')
    return {
      protocol: JOIN_CODE_PROTOCOL,
      secureOutbound: () => Promise.reject(end()),
      secureInbound: async (stream: MessageStream) => {
        const channel = { chunks: stream, send: (bytes: Uint8Array) => void stream.send(bytes) }
        const serve = (): Promise<void> => this.#serve(channel, addressOf(stream))
        await withinExchangeTime(this.#deps.clock, stream, serve)
        throw end()
      },
    }
  }

  async #serve(channel: CodeChannel, address: string): Promise<void> {
    const { clock, audit, logger } = this.#deps
    const messages = new CodeMessages(channel)
    const refuse = (reason: CodeRefusal, triesLeft = 0): void =>
      messages.send({ kind: 'refused', reason, triesLeft })
    const hello = await messages.read('hello')
    const attempt = this.#table.begin(hello.tag, clock.now())
    if (typeof attempt === 'string') {
      audit?.append({ event: 'code:refused', address, reason: attempt, isStranger: true })
      return refuse(attempt)
    }
    // A joiner that breaks off has had its guess too.
    const tokenKey = await this.#verify(messages, hello, attempt).catch(() => undefined)
    if (tokenKey === undefined) return refuse('wrong', this.#failed(attempt, address))
    attempt.succeeded()
    const { tag } = attempt.code
    try {
      const { text, id } = await this.#tokenOf(attempt)
      audit?.append({ event: 'code:redeemed', address, detail: { tag, id } })
      messages.send({ kind: 'token', sealed: encryptOnce(tokenKey, Buffer.from(text)) })
    } catch (error) {
      logger?.log('warn', 'join code gave no token', { tag, error: String(error) })
      refuse('failed')
    }
  }

  /** Returns the key for the token if the joiner proves that it knows the code. */
  async #verify(
    messages: CodeMessages,
    { session, share }: Hello,
    { code }: CodeTry<Grant>,
  ): Promise<Uint8Array | undefined> {
    const init = { code, session, isInitiator: false }
    const agreement = await startKeyAgreement(this.#deps.random, init)
    const { mac, tokenKey } = agreement.finish(share)
    messages.send({ kind: 'share', share: agreement.share })
    return timingSafeEqual((await messages.read('proof')).mac, mac) ? tokenKey : undefined
  }

  /** Reports a wrong try, and returns the number of tries left. */
  #failed(attempt: CodeTry<Grant>, address: string): number {
    const { audit, logger } = this.#deps
    const detail = { tag: attempt.code.tag, triesLeft: attempt.failed() }
    const isLocked = detail.triesLeft === 0
    audit?.append({ event: isLocked ? 'code:locked' : 'code:wrong', address, detail })
    logger?.log('warn', isLocked ? 'join code locked' : 'wrong join code', { ...detail, address })
    return detail.triesLeft
  }

  async #tokenOf({ grant, expiresAt }: CodeTry<Grant>): Promise<CreatedToken> {
    const { membership, clock } = this.#deps
    const ttlMs = Math.max(TOKEN_TTL_MS_MIN, expiresAt - clock.now())
    grant.creating ??= membership.createToken({ ...grant.init, ttlMs }).catch((error: unknown) => {
      grant.creating = undefined
      throw error
    })
    const token = await grant.creating
    grant.tokenId = token.id
    return token
  }
}

function unavailable(why: string): JoinCodeError {
  return new JoinCodeError(`cannot create a join code: ${why}. Use a token`, 'unavailable')
}

/** Returns 60 random bits in the form of a join code, for other secrets that people type. */
export function createShortCode(deps: { readonly random?: Random } = {}): string {
  return formatJoinCode(randomJoinCode(withClockAndRandom(deps).random))
}
