/** Changes the type of a member, which keeps its key and so its id. */
import type { Clock, NodeId } from '@mycelium/interface'
import { fullCertificatesSerial, isSclerotium } from './core/certificate.ts'
import { publicKeyOf } from './core/ids.ts'
import type { Certificate, NodeType } from './core/model.ts'
import type { MandatedState } from './core/network-state.ts'
import { allowsMember } from './core/quorum-policy.ts'
import { NodeTypeError, NotAuthorityError, NotMemberError } from './errors.ts'
import { unixSecondsOf } from './handshake-run.ts'
import type { MandatedDeps } from './mandated.ts'
import type { MemberRecords } from './network-records.ts'
import type { Sessions } from './sessions.ts'
import { areEqual } from './wire.ts'

/** How long an authority waits for a member to present its new certificate. */
const PRESENT_MS_MAX = 10_000
const POLL_INTERVAL_MS = 20

/** A member and the type that it should have. */
export interface TypeChange {
  readonly node: NodeId
  readonly nodeType: NodeType
}

/** Both ends of a change of type: the authority that makes it, and the member concerned. */
export interface NodeTypes {
  /**
   * Checks that this node may make the change, without making it.
   *
   * @throws {NotAuthorityError} `ERR_IDENTITY_NOT_AUTHORITY`
   * @throws {NodeTypeError} `ERR_IDENTITY_NODE_TYPE`
   */
  check(change: TypeChange): void
  /**
   * Issues a certificate of the new type for a connected member. A new full node then becomes an
   * authority. Any other node stops being one for good, and its certificates as a full node are
   * revoked. Repeat the call to complete a change that was interrupted.
   *
   * It rejects as {@link check} throws, or with `ERR_IDENTITY_THRESHOLD`.
   *
   * @param deliver - passes the certificate to {@link accept} on that member
   */
  change(change: TypeChange, deliver: (certificate: Uint8Array) => Promise<void>): Promise<void>
  /**
   * Stores this node's new certificate, and presents it to the connected members.
   *
   * @param from - the authenticated sender. Only an authority may send one, so that no other member
   * can bring back an earlier certificate
   * @throws {NodeTypeError} `ERR_IDENTITY_NODE_TYPE`
   */
  accept(certificate: Uint8Array, from: NodeId): Promise<void>
}

export interface NodeTypesDeps extends MandatedDeps {
  readonly clock: Clock
  readonly sessions: Sessions
  /** Presents this node's new certificate, and resolves when the peers have seen it. */
  readonly present: (certificate: Certificate) => Promise<void> | undefined
}

export function createNodeTypes(deps: NodeTypesDeps): NodeTypes {
  const { records, authority, serial } = deps
  const member = (): MemberRecords => {
    if (records.member === undefined) throw new NotMemberError()
    return records.member
  }
  const check = (change: TypeChange): void => {
    const { state } = member()
    if (!authority.isAuthority) throw new NotAuthorityError()
    const refusal = refusalOf(state, records.node, change)
    if (refusal !== undefined) throw new NodeTypeError(refusal)
  }
  return {
    check,
    change: async (change, deliver) => {
      check(change)
      const { node, nodeType } = change
      const old = deps.sessions.get(node)?.peer.certificate
      if (old === undefined) throw new NodeTypeError(`${node} is not connected`)
      const { subject, roles, capabilities } = old
      // The certificate goes first. A node whose old one is revoked could not connect to get it.
      const request = { subject, nodeType, roles, capabilities }
      await deliver(await serial.run(() => authority.certify(request)))
      await untilPresented(deps, change)
      await serial.run(async () => {
        const { state } = member()
        const wasAuthority = isAuthority(state, subject)
        if (isSclerotium(nodeType)) {
          if (!wasAuthority) await authority.issueFact({ kind: 'authority-added', node: subject })
          return
        }
        // This fact goes before the removal, so that a repeated call still knows that it is due.
        const full = fullCertificatesSerial(subject)
        if ((wasAuthority || isSclerotium(old.nodeType)) && !state.isCertificateRevoked(full)) {
          await authority.issueFact({
            kind: 'certificate-revoked',
            serial: full,
            reason: 'removed',
          })
        }
        if (wasAuthority) await authority.removeAuthority(subject, state.lastNumberOf(subject))
      })
    },
    accept: async (envelope, from) => {
      const { state, own } = member()
      if (!isAuthority(state, publicKeyOf(from))) {
        throw new NodeTypeError(`${from} is not an authority`)
      }
      const verdict = state.checkCertificate(envelope, own.subject, unixSecondsOf(deps.clock))
      if ('refused' in verdict) {
        throw new NodeTypeError(`the new certificate is refused: ${verdict.refused}`)
      }
      await serial.run(() => records.setCertificate(envelope))
      await deps.present(verdict.certificate)
    },
  }
}

/**
 * Waits briefly until a member's session has its new certificate. Revoking the old one before would
 * close the connection, and the member would have to dial again.
 */
async function untilPresented(
  { clock, sessions }: NodeTypesDeps,
  { node, nodeType }: TypeChange,
): Promise<void> {
  const endsAt = clock.now() + PRESENT_MS_MAX
  while (sessions.get(node)?.peer.certificate.nodeType !== nodeType && clock.now() < endsAt) {
    await new Promise<void>((resolve) => clock.schedule(clock.now() + POLL_INTERVAL_MS, resolve))
  }
}

function isAuthority(state: MandatedState, node: Uint8Array): boolean {
  return state.authorities.some((key) => areEqual(key, node))
}

/** Returns why the authority `self` cannot make a change, with the remedy. */
function refusalOf(
  state: MandatedState,
  self: NodeId,
  { node, nodeType }: TypeChange,
): string | undefined {
  const subject = publicKeyOf(node)
  if (node === self) return 'a node cannot change its own type: run this on another full node'
  if (state.isNodeRevoked(subject)) return `${node} is revoked`
  if (isSclerotium(nodeType)) {
    if (hasLostAuthority(state, subject)) {
      return (
        `${node} has been a full node before, and a key never gets its authority back: ` +
        'rotate its node key first (identity rotate --what node-key), which gives it a new id'
      )
    }
    return allowsMember(state, { subject, nodeType })
      ? undefined
      : `in this network a quorum decides on full nodes: propose to admit ${node} first`
  }
  if (state.mandate !== undefined) {
    return 'in this network a quorum decides on members, and it can only exclude a full node'
  }
  const { authorityThreshold } = state.genesis.quorum
  return isAuthority(state, subject) && state.authorities.length <= authorityThreshold
    ? `this network needs ${authorityThreshold} authorities to sign: add a full node first`
    : undefined
}

function hasLostAuthority(state: MandatedState, node: Uint8Array): boolean {
  return (
    state.isCertificateRevoked(fullCertificatesSerial(node)) ||
    state.acts.some(({ fact: { statement } }) => {
      return statement.kind === 'authority-removed' && areEqual(statement.node, node)
    })
  )
}
