import { KnownError } from '@mycelium/interface/errors'
import type { CodeRefusal, NetworkId, RefusalReason } from './core/model.ts'

/** A document is malformed: truncated, not canonical CBOR, a field is missing or out of bounds. */
export class DocumentError extends KnownError<typeof DocumentError> {
  static readonly kind = { name: 'DocumentError', code: 'ERR_IDENTITY_DOCUMENT' } as const
}

/** A well-formed document lacks a required signature, or has an invalid one. */
export class SignatureError extends KnownError<typeof SignatureError> {
  static readonly kind = { name: 'SignatureError', code: 'ERR_IDENTITY_SIGNATURE' } as const
}

/** A string is not the id of a node with an Ed25519 key. */
export class NodeIdError extends KnownError<typeof NodeIdError> {
  static readonly kind = { name: 'NodeIdError', code: 'ERR_IDENTITY_NODE_ID' } as const
}

/** A string is not a token, or is only part of one. */
export class TokenError extends KnownError<typeof TokenError> {
  static readonly kind = { name: 'TokenError', code: 'ERR_IDENTITY_TOKEN' } as const
}

/** A token has expired. */
export class TokenExpiredError extends KnownError<typeof TokenExpiredError> {
  static readonly kind = { name: 'TokenExpiredError', code: 'ERR_IDENTITY_TOKEN_EXPIRED' } as const
}

/** A token belongs to a different network than this node. */
export class TokenForeignError extends KnownError<typeof TokenForeignError> {
  static readonly kind = { name: 'TokenForeignError', code: 'ERR_IDENTITY_TOKEN_FOREIGN' } as const
}

/** One side refused the other in the handshake, before the connection could be used. */
export class HandshakeRefusedError extends KnownError<typeof HandshakeRefusedError> {
  static readonly kind = { name: 'HandshakeRefusedError', code: 'ERR_IDENTITY_REFUSED' } as const
  readonly reason: RefusalReason
  /** True if the peer refused us. A refusal that gives no reason is reported as `wrong-network`. */
  readonly isByPeer: boolean

  constructor(reason: RefusalReason, isByPeer: boolean, options?: ErrorOptions) {
    super(isByPeer ? `refused by the peer: ${reason}` : `the peer is refused: ${reason}`, options)
    this.reason = reason
    this.isByPeer = isByPeer
  }
}

/** This node has not created or joined a network yet. */
export class NotMemberError extends KnownError<typeof NotMemberError> {
  static readonly kind = { name: 'NotMemberError', code: 'ERR_IDENTITY_NOT_MEMBER' } as const

  constructor(options?: ErrorOptions) {
    super('this node is a member of no network: create one, or join one with a token', options)
  }
}

/** This node is already a member, and must leave its network first. */
export class MemberAlreadyError extends KnownError<typeof MemberAlreadyError> {
  static readonly kind = {
    name: 'MemberAlreadyError',
    code: 'ERR_IDENTITY_MEMBER_ALREADY',
  } as const
  readonly network: NetworkId

  constructor(network: NetworkId, options?: ErrorOptions) {
    super(`this node is a member of ${network} already: leave it first`, options)
    this.network = network
  }
}

/** The operation needs an authority, and this node is not one. */
export class NotAuthorityError extends KnownError<typeof NotAuthorityError> {
  static readonly kind = { name: 'NotAuthorityError', code: 'ERR_IDENTITY_NOT_AUTHORITY' } as const

  constructor(options?: ErrorOptions) {
    super('this node is not an authority of its network', options)
  }
}

/** The operation needs a quorum decision that has not been made. Nothing was changed. */
export class UndecidedError extends KnownError<typeof UndecidedError> {
  static readonly kind = { name: 'UndecidedError', code: 'ERR_IDENTITY_UNDECIDED' } as const

  constructor(options?: ErrorOptions) {
    super('in this network members and keys change by a decision, not by one signature', options)
  }
}

/** The type of a member cannot be changed as requested. The message says why. */
export class NodeTypeError extends KnownError<typeof NodeTypeError> {
  static readonly kind = { name: 'NodeTypeError', code: 'ERR_IDENTITY_NODE_TYPE' } as const
}

/** Too few authorities signed, because they are unreachable or they declined. */
export class ThresholdError extends KnownError<typeof ThresholdError> {
  static readonly kind = { name: 'ThresholdError', code: 'ERR_IDENTITY_THRESHOLD' } as const
  readonly signed: number
  readonly needed: number

  constructor(signed: number, needed: number, options?: ErrorOptions) {
    super(`${signed} of ${needed} authorities signed: connect to more of them`, options)
    this.signed = signed
    this.needed = needed
  }
}

/**
 * None of the nodes that a token names admitted its holder. They refused it (exit code 1), or they
 * are unreachable or the clocks differ (3).
 */
export class JoinError extends KnownError<typeof JoinError> {
  static readonly kind = { name: 'JoinError', code: 'ERR_IDENTITY_JOIN' } as const
  /** The reason that the last issuer reached gave, or `undefined` if none was reached. */
  readonly reason: RefusalReason | undefined

  constructor(why: string, reason: RefusalReason | undefined, options?: ErrorOptions) {
    super(`could not join: ${why}`, options)
    this.reason = reason
  }
}

/** A peer violated the membership protocol, or did not fulfil a request. */
export class ExchangeError extends KnownError<typeof ExchangeError> {
  static readonly kind = { name: 'ExchangeError', code: 'ERR_IDENTITY_EXCHANGE' } as const
}

/** A join code could not be created, or did not yield a token. */
export class JoinCodeError extends KnownError<typeof JoinCodeError> {
  static readonly kind = { name: 'JoinCodeError', code: 'ERR_IDENTITY_JOIN_CODE' } as const
  /**
   * The issuer's refusal, `unproven` if the other side does not know the code, or `unavailable` if
   * no code can be created.
   */
  readonly reason: CodeRefusal | 'unproven' | 'unavailable'

  constructor(message: string, reason: JoinCodeError['reason'], options?: ErrorOptions) {
    super(message, options)
    this.reason = reason
  }
}
