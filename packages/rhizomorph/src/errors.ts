import { CodedError, KnownError } from '@mycelium/interface/errors'

/** What came over a link is malformed, or of another protocol; the link is given up. */
export class FrameError extends KnownError<typeof FrameError> {
  static readonly kind = { name: 'FrameError', code: 'ERR_RHIZOMORPH_FRAME' } as const
}

/** The folder of the sockets is open to others, or another process uses the same name. */
export class SocketFolderError extends KnownError<typeof SocketFolderError> {
  static readonly kind = {
    name: 'SocketFolderError',
    code: 'ERR_RHIZOMORPH_SOCKET_FOLDER',
  } as const
  readonly folder: string

  constructor(folder: string, why: string, options?: ErrorOptions) {
    super(`no socket in ${folder}: ${why}`, options)
    this.folder = folder
  }
}

/** Whoever answered at the address of a node proved another key than the pinned one. */
export class PeerKeyError extends KnownError<typeof PeerKeyError> {
  static readonly kind = { name: 'PeerKeyError', code: 'ERR_RHIZOMORPH_PEER_KEY' } as const
  readonly node: string

  constructor(node: string, options?: ErrorOptions) {
    super(`whoever answers at the address of ${node} has another key than the pinned one`, options)
    this.node = node
  }
}

/** The first words on a connection are no proof, or a wrong one; the connection is closed. */
export class LinkProofError extends KnownError<typeof LinkProofError> {
  static readonly kind = { name: 'LinkProofError', code: 'ERR_RHIZOMORPH_LINK_PROOF' } as const
}

/** A question about links, or the answer to one, is malformed. */
export class IntroductionError extends KnownError<typeof IntroductionError> {
  static readonly kind = { name: 'IntroductionError', code: 'ERR_RHIZOMORPH_INTRODUCTION' } as const
}

/** Why a node does not introduce. */
export type NotIntroducedCode =
  | 'ERR_RHIZOMORPH_NOT_ALLOWED'
  | 'ERR_RHIZOMORPH_NO_LISTENER'
  | 'ERR_RHIZOMORPH_NO_RELAY'
  | 'ERR_RHIZOMORPH_QUEUE_FULL'

/** A node does not introduce: the reason is the code. */
export class NotIntroducedError extends CodedError<NotIntroducedCode> {
  override get name(): 'NotIntroducedError' {
    return 'NotIntroducedError'
  }
  readonly code: NotIntroducedCode

  constructor(code: NotIntroducedCode, why: string, options?: ErrorOptions) {
    super(why, options)
    this.code = code
  }
}
