import type { Clock, NodeId, Random } from '@mycelium/interface'
import type { Serial } from '@mycelium/interface/serial'
import type { Authority } from './authority.ts'
import { KEY_BYTES } from './constants.ts'
import { nodeIdOf, publicKeyOf } from './core/ids.ts'
import type { Crypto } from './core/model.ts'
import { isPastRenewal } from './core/renewal.ts'
import { createSigner } from './crypto.ts'
import { JoinError, MemberAlreadyError, NotMemberError, UndecidedError } from './errors.ts'
import { unixSecondsOf } from './handshake-run.ts'
import { dialIssuers, type Joining, readToken } from './joining.ts'
import { openKeyUpdate, sealKeyUpdate, validKeysOf } from './key-update.ts'
import type { MemberHost } from './member-host.ts'
import type { JoinInit } from './membership-types.ts'
import type { MemberRecords, NetworkRecords } from './network-records.ts'
import { textOf } from './wire.ts'

/** A running node's dial may join one that began without the token, so a rejoin tries again. */
const REJOIN_TRIES_MAX = 3
/** The digits of a time in a rotation's name, which make the names sort as text. */
const TIME_DIGITS = 12

/** The ways back for a member that was off for a long time, or whose key others may have. */
export interface Recovery {
  /**
   * Names the newest rotation of the isolation key. A later rotation's name sorts later. It is
   * undefined if the key was never rotated, or if this node does not have the newest key.
   */
  rotation(): string | undefined
  /**
   * Returns the current isolation keys and the facts about members and keys, encrypted for one
   * node. The caller must know that the node is a member. Returns `undefined` if it is revoked.
   *
   * @throws {RangeError} if the facts exceed 720 KiB
   */
  sealKeys(node: NodeId): Uint8Array | undefined
  /**
   * Verifies and stores what {@link sealKeys} returned on another member. Resolves to true if it
   * held a valid key that this node lacked. Old or forged keys change nothing.
   *
   * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`: it is damaged, or for another node
   */
  acceptKeys(sealed: Uint8Array): Promise<boolean>
  /** Returns true if the certificate expired too long ago for any authority to renew it. */
  isPastRenewal(): boolean
  /**
   * Gets a new certificate and the current keys with a join token. The node keeps its id and its
   * records, and gets the token's type and roles. Throws like `Membership.join`, but
   * `ERR_IDENTITY_MEMBER_ALREADY` only if it is connected to the token's issuer.
   *
   * @throws {NodeTypeError} `ERR_IDENTITY_NODE_TYPE`: this is a full node, and the token is not for
   * one. The token is then used, and nothing has changed on this node
   */
  rejoin(token: string, init: JoinInit): Promise<void>
  /**
   * Makes a new key an authority beside this one, and stores it for the next start. Unlike
   * `rotateNodeKey`, it leaves the present key an authority. So after a crash at any point, the key
   * with which the node starts can revoke the other.
   *
   * @param note - must store the new id durably. Nothing has changed when it is called
   * @throws {NotAuthorityError} `ERR_IDENTITY_NOT_AUTHORITY`
   * @throws {UndecidedError} `ERR_IDENTITY_UNDECIDED`: a quorum decides on members
   */
  addNextKey(note: (next: NodeId) => Promise<void>): Promise<NodeId>
  /** Returns true if this node may have another key at its next start. */
  hasNextKey(): boolean
}

export interface RecoveryDeps {
  readonly records: NetworkRecords
  readonly host: MemberHost
  readonly authority: Authority
  readonly serial: Serial
  readonly random: Random
  readonly clock: Clock
  readonly crypto: Crypto
  readonly isConnected: (node: NodeId) => boolean
}

export class MemberRecovery implements Recovery {
  readonly #deps: RecoveryDeps

  constructor(deps: RecoveryDeps) {
    this.#deps = deps
  }

  rotation(): string | undefined {
    const { records } = this.#deps
    const state = records.member?.state
    if (state === undefined || state.isolationRotatedAt === 0) return undefined
    const [hash] = state.isolationHashes(this.#now())
    if (hash === undefined || records.isolationKeyOf(hash) === undefined) return undefined
    return `${String(state.isolationRotatedAt).padStart(TIME_DIGITS, '0')}.${textOf(hash, 'hex')}`
  }

  sealKeys(node: NodeId): Uint8Array | undefined {
    const member = this.#member()
    if (member.state.isNodeRevoked(publicKeyOf(node))) return undefined
    return sealKeyUpdate(member, node, this.#now())
  }

  async acceptKeys(sealed: Uint8Array): Promise<boolean> {
    const { records, host, serial, crypto } = this.#deps
    const member = this.#member()
    const seed = records.privateKey().subarray(0, KEY_BYTES)
    const update = openKeyUpdate(member, { sealed, seed })
    const before = this.rotation()
    const isolationKeys = validKeysOf({ crypto, member }, update, this.#now())
    if (isolationKeys.length === 0) return false
    await serial.run(() => host.takeKeys({ ...update, isolationKeys }))
    return this.rotation() !== before
  }

  isPastRenewal(): boolean {
    const { member } = this.#deps.records
    return member !== undefined && isPastRenewal(member, this.#now())
  }

  async rejoin(text: string, init: JoinInit): Promise<void> {
    const { host, isConnected } = this.#deps
    const { network } = this.#member().state
    const token = readToken(text, { network, now: this.#now(), isRejoin: true })
    if (token.issuers.some(({ node }) => isConnected(node))) throw new MemberAlreadyError(network)
    if (host.joining !== undefined) throw new JoinError('another attempt is in progress', undefined)
    const joining: Joining = { token }
    host.joining = joining
    try {
      for (let tries = 1; !joining.isAdmitted; tries++) {
        delete joining.refused
        await dialIssuers(joining, () => joining.isAdmitted === true, init).catch((error) => {
          if (tries >= REJOIN_TRIES_MAX || joining.storeError || init.signal?.aborted) throw error
        })
      }
    } finally {
      host.joining = undefined
    }
  }

  addNextKey(note: (next: NodeId) => Promise<void>): Promise<NodeId> {
    const { records, authority, serial, random } = this.#deps
    return serial.run(async () => {
      const { own, state } = this.#member()
      if (state.mandate) throw new UndecidedError()
      const seed = random.bytes(KEY_BYTES)
      const { publicKey: subject } = createSigner(seed)
      const { nodeType, roles, capabilities } = own
      const certificate = await authority.certify({ subject, nodeType, roles, capabilities })
      await note(nodeIdOf(subject))
      await authority.issueFact({ kind: 'authority-added', node: subject })
      await records.replaceKey(seed, certificate)
      return nodeIdOf(subject)
    })
  }

  hasNextKey(): boolean {
    return this.#deps.records.isReplaced
  }

  #member(): MemberRecords {
    const { member } = this.#deps.records
    if (member === undefined) throw new NotMemberError()
    return member
  }

  #now(): number {
    return unixSecondsOf(this.#deps.clock)
  }
}
