/** What a node gives its Primary Spore, so that either of two machines may die. */
import type { Crypto, NetworkId, Signer } from '@mycelium/identity'
import type { NodeId, Place } from '@mycelium/interface'

export interface NamedPlace {
  /** The same at all nodes: 1 to 32 small letters, digits and `-`. With another it is left out. */
  readonly id: string
  /** Not closed with the Primary. */
  readonly place: Place
  /** The node with whose machine it dies. */
  readonly servedBy?: NodeId
  /** It is to lose its third voter, for which a machine that is alone still needs it. */
  readonly isRemoved?: boolean
}

export interface ThirdDeps {
  /** Of this node: its id is made of this key. */
  readonly signer: Signer
  readonly crypto: Pick<Crypto, 'verify'>
  readonly network: NetworkId
  /**
   * In order of preference; the first 16 count. Asked many times a second. It must be right from
   * `start` on, without a majority: a machine that starts alone needs the place to have one. A
   * place that neither voter names loses its third voter.
   */
  readonly places: () => readonly NamedPlace[]
}
