import type { Clock, NodeId } from '@mycelium/interface'
import type { Serial } from '@mycelium/interface/serial'
import { KEY_BYTES } from './constants.ts'
import { publicKeyOf } from './core/ids.ts'
import type { Crypto } from './core/model.ts'
import { isPastRenewal } from './core/renewal.ts'
import { JoinError, MemberAlreadyError, NotMemberError } from './errors.ts'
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

/** The ways back into the network for a member that was off for a long time. */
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
}

export interface RecoveryDeps {
  readonly records: NetworkRecords
  readonly host: MemberHost
  readonly serial: Serial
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

  #member(): MemberRecords {
    const { member } = this.#deps.records
    if (member === undefined) throw new NotMemberError()
    return member
  }

  #now(): number {
    return unixSecondsOf(this.#deps.clock)
  }
}
