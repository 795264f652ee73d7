/**
 * Determines which log is the network's. A quorum of the full nodes signs its genesis, and each
 * node signs only one. Two quorums share an honest node, so there is only one log. The shared state
 * plays no part.
 */
import { authorityIdsOf, type Crypto, type MandatedState, nodeIdOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { GENESIS_DATA_BYTES_MAX, MEMBERS_MAX } from '../constants.ts'
import { GENESIS, type LogGenesis, proveLineage } from '../core/lineage.ts'
import { faultsMaxOf, quorumOf } from '../core/members.ts'
import { demand, isSigned, kind, signed, type Signed } from '../core/signed.ts'
import { decode, HASH, type Hash, integer, list, struct } from '../wire.ts'
import type { Card } from './peer-rpc.ts'
import { DECIDED_STATE, type DecidedState } from './decided-state.ts'

/** The `data` of a genesis. */
export interface GenesisData {
  /** The generation starts at 1, and grows whenever operators abandon a log. */
  readonly generation: number
  readonly decidedState: DecidedState
}
export const GENESIS_DATA = struct<GenesisData>({
  generation: integer(1),
  decidedState: DECIDED_STATE,
})

export const genesisDataOf = ({ data }: LogGenesis): GenesisData =>
  decode(GENESIS_DATA, data, GENESIS_DATA_BYTES_MAX)

/** A founder's signature on the id of the log. */
export const PLEDGE = kind('pledge', HASH)

export interface SignedGenesis {
  /** The genesis, whose name is the id of the network. */
  readonly genesis: LogGenesis
  readonly pledges: readonly Signed<Hash>[]
}
export const SIGNED_GENESIS = struct<SignedGenesis>({
  genesis: GENESIS,
  pledges: list(signed(PLEDGE), MEMBERS_MAX),
})

export const foundersOf = ({ founders }: LogGenesis): NodeId[] =>
  founders.map(({ signer }) => signer)

type Facts = Pick<MandatedState, 'authorities' | 'isNodeRevoked' | 'mandate' | 'acts' | 'genesis'>

/** Returns the full nodes, sorted by id. */
export function fullNodesIn(state: Facts): NodeId[] {
  const ids = authorityIdsOf(state)
  const nodes = state.authorities.flatMap((key, at) => (state.isNodeRevoked(key) ? [] : ids[at]!))
  return nodes.filter((node) => state.mandate?.members.includes(node) ?? true).sort()
}

/**
 * Verifies a signed genesis.
 * @returns the id of its log
 * @throws {UnprovenError | MalformedError} it is not signed by a quorum of its founders
 */
export function verifySignedGenesis(
  crypto: Crypto,
  { genesis, pledges }: SignedGenesis,
  network: string,
): Hash {
  const { log } = proveLineage(crypto, { genesis, changes: [] })
  demand(genesis.name === network, 'the log is of another network')
  genesisDataOf(genesis)
  const founders = foundersOf(genesis)
  for (const pledge of pledges) {
    const isGood = pledge.body === log && founders.includes(pledge.signer)
    demand(isGood && isSigned(crypto, PLEDGE, pledge), `${pledge.signer} has not founded this log`)
  }
  const count = new Set(pledges.map(({ signer }) => signer)).size
  demand(count >= quorumOf(founders.length), 'too few of its founders have signed the log')
  return log
}

/** Returns whether `nodes` includes more than f members, so that at least one is honest. */
export function hasHonest(nodes: readonly NodeId[], members: readonly NodeId[]): boolean {
  const count = members.filter((node) => nodes.includes(node)).length
  return count > Math.max(0, faultsMaxOf(members.length))
}

type Progress = Pick<Card, 'log' | 'height'>

/** Returns whether an honest full node knows of a later decision in the same log. */
export function isBehind(
  own: Progress,
  state: Facts,
  heard: ReadonlyMap<NodeId, Progress>,
): boolean {
  const ahead = [...heard].filter(([, { log, height }]) => log === own.log && height > own.height)
  const nodes = ahead.map(([node]) => node)
  return hasHonest(nodes, fullNodesIn(state))
}

/** Returns whether an honest full node has been heard, and none knows of a later decision. */
export function isCurrent(
  own: Progress,
  state: Facts,
  heard: ReadonlyMap<NodeId, Progress>,
): boolean {
  const level = [...heard].filter(([, { log, height }]) => log === own.log && height <= own.height)
  const nodes = level.map(([node]) => node)
  return hasHonest(nodes, fullNodesIn(state)) && !isBehind(own, state, heard)
}

/**
 * Returns whether a node without a log should adopt this verified genesis.
 *
 * @param heard - the log of each node that has responded, including this one
 */
export function isOfNetwork(
  { genesis, pledges }: SignedGenesis,
  state: Facts,
  heard: ReadonlyMap<NodeId, Hash | undefined>,
): boolean {
  const log = pledges[0]?.body
  const full = fullNodesIn(state)
  const holders = full.filter((node) => heard.get(node) === log)
  if (hasHonest(holders, full)) return true
  const answered = full.filter((node) => heard.has(node))
  if (answered.length < quorumOf(full.length)) return false
  if (answered.some((node) => (heard.get(node) ?? log) !== log)) return false
  // Most full nodes joined later and know no more than this one. Check that the founders were the
  // full nodes at that time.
  const since = new Map(state.genesis.genesisNodes.map((key) => [nodeIdOf(key), -Infinity]))
  for (const { fact } of state.acts) {
    const { statement, at } = fact
    if (statement.kind !== 'authority-added' || since.has(nodeIdOf(statement.node))) continue
    since.set(nodeIdOf(statement.node), (at + 1) * 1_000)
  }
  const founders = foundersOf(genesis)
  const earlyNodes = full.filter((node) => (since.get(node) ?? 0) <= genesis.foundedAt)
  return (
    founders.every((node) => since.has(node)) &&
    earlyNodes.slice(0, MEMBERS_MAX).every((node) => founders.includes(node))
  )
}
