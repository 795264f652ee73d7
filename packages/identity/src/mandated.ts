import type { NodeId } from '@mycelium/interface'
import type { Serial } from '@mycelium/interface/serial'
import type { Authority } from './authority.ts'
import { publicKeyOf } from './core/ids.ts'
import type { Mandate } from './core/quorum-policy.ts'
import type { MandatedState } from './core/network-state.ts'
import { NotMemberError } from './errors.ts'
import type { NetworkRecords } from './network-records.ts'

/** The controls of a member whose network changes members and keys by quorum decision. */
export interface Mandated {
  readonly state: MandatedState
  /**
   * Applies a quorum policy at once. With `undefined`, an authority's signature is enough again.
   * The policy is not stored, so set it again before the node listens. Resolves when the facts that
   * it releases are durable.
   */
  obey(mandate: Mandate | undefined): Promise<void>
  /** Issues the facts still needed to exclude a node. Its facts up to `lastNumber` stay valid. */
  exclude(node: NodeId, lastNumber: number): Promise<void>
  /** @param secret - 32 bytes: the next isolation key, or the seed of the next network key */
  rotate(what: 'isolation-key' | 'network-key', secret: Uint8Array): Promise<void>
  /** Resolves to true if this node has the network key, which it needs to rotate that key. */
  hasNetworkKey(): Promise<boolean>
}

export interface MandatedDeps {
  readonly records: NetworkRecords
  readonly authority: Authority
  readonly serial: Serial
  /** Publishes newly valid facts, and closes the connections that they invalidate. */
  readonly kept: (envelopes: readonly Uint8Array[]) => void
}

export function createMandated({ records, authority, serial, kept }: MandatedDeps): Mandated {
  if (records.member === undefined) throw new NotMemberError()
  const { state } = records.member
  return {
    state,
    obey: async (mandate) => {
      const freed = state.obey(mandate)
      kept(freed)
      if (freed.length > 0) await records.appendFacts(freed)
    },
    exclude: (node, lastNumber) =>
      serial.run(() => authority.exclude(publicKeyOf(node), lastNumber)),
    rotate: (what, secret) =>
      serial.run(() =>
        what === 'network-key'
          ? authority.rotateNetworkKey('scheduled', secret)
          : authority.rotateIsolationKey(secret),
      ),
    hasNetworkKey: async () => (await authority.networkSigner()) !== undefined,
  }
}
