/** The status text for the shared state and its witness. */
import type { NodeId } from '@mycelium/interface'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import type { MembersView } from '../protocol/model.ts'
import type { PairStanding } from './pair-standing.ts'

/** Explains why two replicas have one voter. */
export const ONE_OF_TWO = ': without a witness, only one of two nodes votes'

/**
 * Describes a replica's quorum and fault tolerance for people.
 *
 * @param isFaulty - returns whether a node's disk is known to be faulty
 */
export function describeQuorum(
  { leader, members }: Pick<MembersView, 'leader' | 'members'>,
  phase: 'member' | 'waiting' | 'removed',
  isFaulty: (node: NodeId) => boolean = () => false,
): string {
  if (phase === 'removed') return 'was removed: mycelium members add NODE lets it rejoin'
  if (phase === 'waiting') return 'waiting to be added as a replica'
  const all = members.filter(({ role }) => role !== 'learner')
  const voters = all.length
  const needed = Math.floor(voters / 2) + 1
  if (leader === undefined) return `no leader: ${needed} of ${voters} needed`
  if (voters === 1 && members.length === 2) {
    return `1 voter, tolerates 0 failures${ONE_OF_TWO}`
  }
  const silent = all.filter(({ isActive }) => isActive === false).length
  const faulty = all.filter(({ node, isActive }) => isActive !== false && isFaulty(node)).length
  const spare = Math.max(0, voters - needed - silent - faulty)
  const more = silent + faulty === 0 ? '' : ' more'
  return [
    `${voters} ${voters === 1 ? 'voter' : 'voters'}`,
    ...(silent > 0 ? [`${silent} unreachable`] : []),
    ...(faulty > 0 ? [`${faulty} with a faulty disk`] : []),
    `tolerates ${spare}${more} ${spare === 1 ? 'failure' : 'failures'}`,
  ].join(', ')
}

/** Describes for people which of two machines with a witness may fail, and what limits that. */
export function pairWords(
  standing: PairStanding,
  nameOf: (node: NodeId) => string = String,
): string {
  checkFields('standing', standing, { place: 'string?', mayDie: 'array' })
  checkType('nameOf', nameOf, 'function')
  const { place, mayDie, limit, blockedBy, leaseTtlMs } = standing
  const [first, second] = mayDie
  const only = first === undefined ? 'tolerates 0 failures' : `only ${nameOf(first)} may fail`
  const tolerance = second === undefined ? only : 'tolerates 1 failure'
  const head =
    place === undefined
      ? '1 voter, the witness has no vote yet'
      : `2 voters and a witness, ${tolerance}`
  const away = limit?.unreachable ? `${nameOf(limit.unreachable)} is unreachable, and ` : ''
  const hung = blockedBy ? `writes wait, because the disk of ${nameOf(blockedBy)} hangs and ` : ''
  const why = limit === undefined ? '' : `: ${hung}${away}${describeLimit(limit, nameOf)}`
  const error = limit?.error === undefined ? '' : ` (${limit.error})`
  const slow =
    leaseTtlMs === undefined ? '' : `; the witness is slow, leases need a TTL of ${leaseTtlMs} ms`
  return head + why + error + slow
}

/** Describes for people why a pair does not tolerate the failure of either machine. */
export function describeLimit(
  { why, node, since }: NonNullable<PairStanding['limit']>,
  nameOf: (node: NodeId) => string,
): string {
  const name = node === undefined ? 'a machine' : nameOf(node)
  const time = since === undefined ? '' : ` since ${new Date(since).toJSON()}`
  switch (why) {
    case 'forming':
      return 'the witness is being set up'
    case 'unable':
      return `${name} does not know the witness, is unreachable, or runs an older version`
    case 'silent':
      return `${name} is unreachable`
    case 'alone':
      return `${name} is running alone${time}`
    case 'waiting':
      return (
        `${name} is unreachable, and only it has the writes${time}; ` +
        'if it is permanently lost, keep it off and run mycelium kv restore --from-disk'
      )
    case 'catching-up':
      return `${name} is catching up`
    case 'place-away':
      return `${name} cannot use the witness`
    case 'place-full':
      return `${name} finds the witness full`
    case 'place-empty':
      return `${name} finds no records on the witness, which may not be mounted`
    case 'place-lost':
      return `${name} finds that the witness has lost records`
    case 'place-apart':
      return `${name} does not see the other's writes: the witness is copied, not shared`
    case 'split':
      return (
        'split brain, the states may differ: stop both, and ' +
        'run mycelium kv restore --from-disk on one'
      )
    case 'disk-stuck':
      return `the disk of ${name} hangs`
    case 'behind':
      return `the log of ${name} is older than the records on the witness`
    case 'served':
      return `${name} serves the witness itself`
  }
}
