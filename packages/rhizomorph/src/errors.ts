import { CodedError, KnownError } from '@mycelium/interface/errors'

/** A link received malformed data or another protocol, and is dropped. */
export class FrameError extends KnownError<typeof FrameError> {
  static readonly kind = { name: 'FrameError', code: 'ERR_RHIZOMORPH_FRAME' } as const
}

/** The socket directory is accessible to other users, or another process uses the same name. */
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

/** The peer at a node's address authenticated with a key other than the pinned one. */
export class PeerKeyError extends KnownError<typeof PeerKeyError> {
  static readonly kind = { name: 'PeerKeyError', code: 'ERR_RHIZOMORPH_PEER_KEY' } as const
  readonly node: string

  constructor(node: string, options?: ErrorOptions) {
    super(`the peer at the address of ${node} does not have the pinned key`, options)
    this.node = node
  }
}

/** A connection did not start with a valid link proof, and is closed. */
export class LinkProofError extends KnownError<typeof LinkProofError> {
  static readonly kind = { name: 'LinkProofError', code: 'ERR_RHIZOMORPH_LINK_PROOF' } as const
}

/** An introduction request or response is malformed. */
export class IntroductionError extends KnownError<typeof IntroductionError> {
  static readonly kind = { name: 'IntroductionError', code: 'ERR_RHIZOMORPH_INTRODUCTION' } as const
}

/** The reasons for which a node refuses an introduction. */
export type NotIntroducedCode =
  | 'ERR_RHIZOMORPH_NOT_ALLOWED'
  | 'ERR_RHIZOMORPH_NO_LISTENER'
  | 'ERR_RHIZOMORPH_NO_RELAY'
  | 'ERR_RHIZOMORPH_QUEUE_FULL'

/** A node refused an introduction. The code gives the reason. */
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

/** A key file holds something other than a private Ed25519 key. It is left as it is. */
export class KeyFileError extends KnownError<typeof KeyFileError> {
  static readonly kind = { name: 'KeyFileError', code: 'ERR_RHIZOMORPH_KEY_FILE' } as const
  readonly path: string

  constructor(path: string, options?: ErrorOptions) {
    super(`${path} does not hold a private Ed25519 key as PEM`, options)
    this.path = path
  }
}
