import type { NodeId } from '@mycelium/interface'
import type { Serial } from '@mycelium/interface/serial'
import type { Authority } from './authority.ts'
import { publicKeyOf } from './core/ids.ts'
import type { Mandate } from './core/quorum-policy.ts'
import type { MandatedState } from './core/network-state.ts'
import { NotMemberError } from './errors.ts'
import type { NetworkRecords } from './network-records.ts'

/** A member of a network that decides together about members and keys. */
export interface Mandated {
  readonly state: MandatedState
  /**
   * Holds from this call on; `undefined`: an authority's signature is enough again. It is not
   * stored: give it again before the node listens. Resolves when the facts that it frees are.
   */
  obey(mandate: Mandate | undefined): Promise<void>
  /** States what is missing of an exclusion. Its facts up to `lastNumber` go on counting. */
  exclude(node: NodeId, lastNumber: number): Promise<void>
  /** @param secret - 32 bytes: the next isolation key, or the seed of the next network key */
  rotate(what: 'isolation-key' | 'network-key', secret: Uint8Array): Promise<void>
  /** Only the node that has it can rotate it. */
  hasNetworkKey(): Promise<boolean>
}

export interface MandatedDeps {
  readonly records: NetworkRecords
  readonly authority: Authority
  readonly serial: Serial
  /** Tells of facts that count from now on, and closes what may stand no longer. */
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
