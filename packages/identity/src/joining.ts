import { messageOf } from '@mycelium/interface/errors'
import { fullCertificatesSerial, isSclerotium } from './core/certificate.ts'
import { createNetworkState } from './core/facts-state.ts'
import type {
  Certificate,
  Crypto,
  JoinToken,
  NetworkId,
  RefusalReason,
  UnixSeconds,
} from './core/model.ts'
import type { NetworkStateInit } from './core/network-state.ts'
import { decodeToken, isTokenExpired } from './core/token.ts'
import {
  JoinError,
  MemberAlreadyError,
  NodeTypeError,
  TokenExpiredError,
  TokenForeignError,
} from './errors.ts'
import type { JoinInit } from './membership-types.ts'

/** A join in progress: the token, and the refusal if there was one. */
export interface Joining {
  readonly token: JoinToken
  refused?: RefusalReason
  /** Set once a node that was a member already has stored its new admission. */
  isAdmitted?: boolean
  /** The error with which storing the admission failed. The dial itself does not report it. */
  storeError?: Error
}

/**
 * The refusal of a full node's token for a former full node: the issuer has no certificate for it.
 * The list of reasons is closed, and a join has no other use for this one.
 */
export const FORMER_FULL_NODE = 'certificate-missing'

/** User-facing explanations of refusals. Other reasons are shown as they are. */
const JOIN_REASONS: Partial<Record<RefusalReason, string>> = {
  'wrong-network': 'the issuer does not know the token, or it is for another network',
  'token-unknown': 'the token was revoked',
  'token-used': 'the token was used by another node before',
  'token-expired': 'the token has expired',
  'certificate-not-yet-valid':
    'a certificate is not valid yet: the clock here or on the issuer is or was wrong',
  incompatible: 'the two nodes run incompatible versions',
  distrusted: 'the members have not decided to admit this node, or not as a node of this type',
  revoked: 'this node was revoked',
  [FORMER_FULL_NODE]:
    'this node has been a full node before, and a key never gets its authority back: ' +
    'use a token for a light node (token create --type light)',
  busy: 'the issuer cannot admit nodes now: try again, or check its log for a full disk',
}

/**
 * Decodes a token and checks that this node can use it.
 *
 * @param init - `network` is the network that this node already belongs to, if any
 */
export function readToken(
  text: string,
  init: {
    readonly network: NetworkId | undefined
    readonly now: UnixSeconds
    readonly isRejoin?: boolean
  },
): JoinToken {
  const { network, now, isRejoin = false } = init
  const token = decodeToken(text)
  if (network === token.network && !isRejoin) throw new MemberAlreadyError(network)
  if (network !== undefined && network !== token.network) {
    throw new TokenForeignError(
      `the token is for ${token.network}, this node is a member of ${network}: leave it first`,
    )
  }
  if (!isTokenExpired(token, now)) return token
  throw new TokenExpiredError('the token has expired: ask for a new one')
}

/**
 * Refuses a certificate that would stop a full node's replica while the others count on its vote.
 *
 * @param init - `network` is from the issuer, which knows whether the node has been made a light
 * node since it stored its own certificate
 * @throws {NodeTypeError} `ERR_IDENTITY_NODE_TYPE`
 */
export function checkRejoinType(
  crypto: Crypto,
  init: {
    readonly own: Certificate
    readonly offered: Certificate
    readonly network: Required<Pick<NetworkStateInit, 'genesis' | 'facts'>>
  },
): void {
  const { own, offered, network } = init
  if (!isSclerotium(own.nodeType) || isSclerotium(offered.nodeType)) return
  const state = createNetworkState({ crypto }, { genesis: network.genesis, facts: network.facts })
  if (state.isCertificateRevoked(fullCertificatesSerial(own.subject))) return
  throw new NodeTypeError(
    'this is a full node, and the token is for another type, which would drop its vote: rejoin ' +
      'with a new token (token create --type full). To change its type, then use node type',
  )
}

/**
 * Dials the token's issuers address by address, until one admits this node or refuses it.
 *
 * @throws {JoinError} `ERR_IDENTITY_JOIN`
 */
export async function dialIssuers(
  joining: Joining,
  isMember: () => boolean,
  { dial, signal }: JoinInit,
): Promise<void> {
  let failure: unknown
  for (const { node, addresses } of joining.token.issuers) {
    for (const address of addresses) {
      signal?.throwIfAborted()
      const whole = address.includes('/p2p/') ? address : `${address}/p2p/${node}`
      try {
        await dial(whole, signal === undefined ? {} : { signal })
      } catch (error) {
        failure = error
      }
      // A dial can fail after the welcome was stored. The token is then used, and we are a member.
      if (isMember()) return
      const { storeError: cause } = joining
      if (cause instanceof NodeTypeError) throw cause
      if (cause !== undefined) throw new JoinError(cause.message, undefined, { cause })
      if (joining.refused !== undefined) break
    }
  }
  signal?.throwIfAborted()
  const { refused } = joining
  if (refused !== undefined) {
    throw new JoinError(JOIN_REASONS[refused] ?? refused, refused, { cause: failure })
  }
  const isNameless = joining.token.issuers.every(({ addresses }) => addresses.length === 0)
  const why = isNameless
    ? 'the token names no address'
    : `none of the addresses in the token is reachable (the last: ${messageOf(failure)})`
  throw new JoinError(why, undefined, { cause: failure })
}
