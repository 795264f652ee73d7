/** What a node provides so that two machines with a witness tolerate the failure of either. */
import type { Crypto, NetworkId, Signer } from '@mycelium/identity'
import type { NodeId, Place } from '@mycelium/interface'

/** A witness ("place"): a directory or bucket that can be the third voter of two machines. */
export interface NamedPlace {
  /**
   * The id, equal on all nodes: 1 to 32 lowercase letters, digits and `-`. With any other, the
   * witness is ignored.
   */
  readonly id: string
  /** The witness's storage. Stopping the `Primary` does not close it. */
  readonly place: Place
  /** The node whose machine serves the witness, so that they fail together. */
  readonly servedBy?: NodeId
  /** True if the witness is being removed. A machine that is alone still needs it until then. */
  readonly isRemoved?: boolean
}

/** The dependencies for using a witness as the third voter. */
export interface ThirdDeps {
  /** Signs with this node's key, from which its id is derived. */
  readonly signer: Signer
  /**
   * Returns the id that is derived from a node's signing key, if that is not the node's own id.
   * @default the node's id
   */
  readonly writerOf?: (node: NodeId) => NodeId
  readonly crypto: Pick<Crypto, 'verify'>
  readonly network: NetworkId
  /**
   * Returns the witnesses in order of preference, of which the first 16 count. It is called many
   * times a second. It must be correct from `start` on and without a quorum, because a machine that
   * starts alone needs the witness to get one. A witness that neither voter lists loses its vote.
   */
  readonly places: () => readonly NamedPlace[]
  /**
   * Returns true while both machines are about to stop. This one then leaves a free vote alone, so
   * that either can start first.
   * @default never
   */
  readonly leavesVoteFree?: () => boolean
  /**
   * Returns true for a node that has been removed from the network. The other machine of the pair
   * then takes a free vote at once, before a removed leader notices that it is cut off. A removed
   * machine takes none.
   * @default no node is revoked
   */
  readonly isRevoked?: (node: NodeId) => boolean
}
