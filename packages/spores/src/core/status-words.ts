/** The status text for the shared state and its witness. */
import type { NodeId } from '@mycelium/interface'
import type { MembersView } from './model.ts'
import type { PairStanding } from './pair-standing.ts'

/**
 * Describes a replica's quorum and fault tolerance for people.
 *
 * @param isFaulty - returns whether a node's disk is known to be faulty
 */
export function wordsOf(
  { leader, members }: Pick<MembersView, 'leader' | 'members'>,
  phase: 'member' | 'waiting' | 'removed',
  isFaulty: (node: NodeId) => boolean = () => false,
): string {
  if (phase === 'removed') return 'was removed: members add lets it back'
  if (phase === 'waiting') return 'offers itself to the members'
  const all = members.filter(({ role }) => role !== 'learner')
  const voters = all.length
  const needed = Math.floor(voters / 2) + 1
  if (leader === undefined) return `no leader: ${needed} of ${voters} needed`
  if (voters === 1 && members.length === 2) return 'one voter: with two nodes, one decides'
  // Only the leader knows which voters are unreachable.
  const silent = all.filter(({ isActive }) => isActive === false).length
  const faulty = all.filter(({ node, isActive }) => isActive !== false && isFaulty(node)).length
  const bears = Math.max(0, voters - needed - silent - faulty)
  return [
    `${voters} ${voters === 1 ? 'voter' : 'voters'}`,
    ...(silent > 0 ? [`${silent} silent`] : []),
    ...(faulty > 0 ? [`${faulty} with a faulty disk`] : []),
    silent + faulty === 0 ? `bears ${bears} lost` : `bears ${bears} more lost`,
  ].join(', ')
}

/** Describes for people which of two machines with a witness may fail, and what limits that. */
export function pairWords(
  { place, mayDie, limit, leaseTtlMs }: PairStanding,
  nameOf: (node: NodeId) => string = String,
): string {
  const [first, second] = mayDie
  const only = first === undefined ? 'bears 0 lost' : `only ${nameOf(first)} may be lost`
  const bears = second === undefined ? only : 'bears 1 lost'
  const head =
    place === undefined ? 'one voter, the place has no vote yet' : `2 voters and a place, ${bears}`
  const why = limit === undefined ? '' : `: ${limitWords(limit, nameOf)}`
  const error = limit?.error === undefined ? '' : ` (${limit.error})`
  const slow = leaseTtlMs === undefined ? '' : `; the place is slow, leases need ${leaseTtlMs} ms`
  return head + why + error + slow
}

/** Describes for people why a pair does not tolerate the failure of either machine. */
export function limitWords(
  { why, node, since }: NonNullable<PairStanding['limit']>,
  nameOf: (node: NodeId) => string,
): string {
  const name = node === undefined ? 'a machine' : nameOf(node)
  const time = since === undefined ? '' : ` since ${new Date(since).toJSON()}`
  switch (why) {
    case 'forming':
      return 'the third voter is being set up'
    case 'unable':
      return `${name} does not know the place, is away, or runs an older version`
    case 'silent':
      return `${name} is silent`
    case 'alone':
      return `${name} goes on alone${time}`
    case 'waiting':
      return (
        `${name} is away, and only it has what was written${time}; ` +
        'if it is lost: make sure that it stays off, then kv restore'
      )
    case 'catching-up':
      return `${name} is catching up`
    case 'place-away':
      return `${name} cannot use the place`
    case 'place-full':
      return `${name} finds the place full`
    case 'place-empty':
      return `${name} finds no records at the place, which may not be mounted`
    case 'place-lost':
      return `${name} finds that the place has lost records`
    case 'place-apart':
      return `${name} does not find at the place what the other writes: it is copied, not shared`
    case 'split':
      return 'both have gone on alone, their states may differ: stop both, and kv restore on one'
    case 'disk-stuck':
      return `the disk of ${name} hangs`
    case 'behind':
      return `the log of ${name} is older than the records at the place`
    case 'served':
      return `${name} serves the place itself`
  }
}
