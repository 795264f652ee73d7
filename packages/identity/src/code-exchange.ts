/**
 * The exchange of a join code for a token: what both sides share, and the joiner's side.
 *
 * CPace turns the code into a session key. The joiner confirms that key with a MAC. The issuer
 * confirms it by sending the token under authenticated encryption.
 */
import { hkdfSync } from 'node:crypto'
import type { Random } from '@mycelium/interface'
import { createSystemRandom } from '@mycelium/interface/system'
import { CODE_SESSION_BYTES, CODE_TRIES_MAX, KEY_BYTES } from './constants.ts'
import { type CodeMessage, decodeCodeMessage } from './core/code-messages.ts'
import { addFrameHeader } from './core/frames.ts'
import type { JoinCode } from './core/join-code.ts'
import type { CodeRefusal } from './core/model.ts'
import { ExchangeError, JoinCodeError } from './errors.ts'
import { type Chunks, FrameSource } from './framed-stream.ts'
import { decryptOnce } from './sealed.ts'
import { encodeCanonical } from './wire.ts'

/** The protocol that a joiner selects on a new connection, in place of an encrypter. */
export const JOIN_CODE_PROTOCOL = '/mycelium/join-code/1.0'

/** A byte stream to the other side. Its owner limits its duration and closes it. */
export interface CodeChannel {
  readonly chunks: Chunks
  send(bytes: Uint8Array): void
}

/** The messages on a channel. */
export class CodeMessages {
  readonly #channel: CodeChannel
  readonly #frames: FrameSource

  constructor(channel: CodeChannel) {
    this.#channel = channel
    this.#frames = new FrameSource(channel.chunks)
  }

  send(message: CodeMessage): void {
    this.#channel.send(addFrameHeader(encodeCanonical(message)))
  }

  /** Reads a message of this kind. A refusal becomes a {@link JoinCodeError}. */
  async read<Kind extends CodeMessage['kind']>(
    kind: Kind,
  ): Promise<Extract<CodeMessage, { kind: Kind }>> {
    const message = decodeCodeMessage(await this.#frames.next())
    if (message.kind === kind) return message as Extract<CodeMessage, { kind: Kind }>
    if (message.kind !== 'refused') throw new ExchangeError(`got ${message.kind}, not ${kind}`)
    throw new JoinCodeError(explain(message.reason, message.triesLeft), message.reason)
  }
}

interface KeyAgreement {
  readonly share: Uint8Array
  /** @throws {ExchangeError} the other side's share is invalid */
  finish(theirs: Uint8Array): { readonly mac: Uint8Array; readonly tokenKey: Uint8Array }
}

/** Starts CPace. It is loaded here, because most processes never need the curve. */
export async function startKeyAgreement(
  random: Random,
  init: { readonly code: JoinCode; readonly session: Uint8Array; readonly isInitiator: boolean },
): Promise<KeyAgreement> {
  const { code, session, isInitiator } = init
  const { startCpace } = await import('./cpace.ts')
  const cpace = startCpace({
    isInitiator,
    session,
    password: Buffer.from(code.secret),
    channel: Buffer.from(`${JOIN_CODE_PROTOCOL} ${code.tag}`),
    entropy: random.bytes(KEY_BYTES),
  })
  return {
    share: cpace.share,
    finish: (theirs) => {
      // The session key covers both shares, so everything that is derived from it does too.
      const key = cpace.finish(theirs)
      if (key === undefined) throw new ExchangeError('the key share is invalid')
      const derive = (purpose: string): Uint8Array =>
        new Uint8Array(hkdfSync('sha512', key, session, `mycelium code ${purpose}`, KEY_BYTES))
      return { mac: derive('joiner'), tokenKey: derive('token') }
    },
  }
}

/**
 * Exchanges a code for a join token. Each call lets the other side test one guess of the code, so
 * limit the number of calls.
 *
 * @throws {JoinCodeError} `ERR_IDENTITY_JOIN_CODE`: refused, or the other side lacks the code
 * @throws {ExchangeError} `ERR_IDENTITY_EXCHANGE`: the other side broke the protocol
 * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`: it sent a malformed message
 */
export async function redeemJoinCode(code: JoinCode, channel: CodeChannel): Promise<string> {
  const random = createSystemRandom()
  const session = random.bytes(CODE_SESSION_BYTES)
  const agreement = await startKeyAgreement(random, { code, session, isInitiator: true })
  const messages = new CodeMessages(channel)
  messages.send({ kind: 'hello', tag: code.tag, session, share: agreement.share })
  const { mac, tokenKey } = agreement.finish((await messages.read('share')).share)
  messages.send({ kind: 'proof', mac })
  const { sealed } = await messages.read('token')
  try {
    return Buffer.from(decryptOnce(tokenKey, sealed)).toString()
  } catch (cause) {
    throw new JoinCodeError('the machine that answered does not know the code', 'unproven', {
      cause,
    })
  }
}

function explain(reason: CodeRefusal, triesLeft: number): string {
  const locked = `${CODE_TRIES_MAX} wrong tries have ended the code`
  switch (reason) {
    case 'unknown':
      return 'that machine has no such code: it is mistyped, or the node has restarted'
    case 'wrong':
      if (triesLeft === 0) return `the code is wrong, and ${locked}`
      return `the code is wrong: ${triesLeft} ${triesLeft === 1 ? 'try is' : 'tries are'} left`
    case 'locked':
      return locked
    case 'expired':
      return 'the code has expired'
    case 'used':
      return 'the code has been used'
    case 'failed':
      return 'the issuer cannot admit nodes now: check its log'
  }
}
