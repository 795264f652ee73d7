/** Says which of two machines reach their witness. */
import type { PrimaryState } from '@mycelium/spores/component'
import type { MachineFacts } from '../../core/facts.ts'

type Status = ReturnType<PrimaryState['primary']['status']>

export interface PairFacts extends Pick<Status, 'pair'> {
  readonly view?: { readonly members: readonly { node: string; role: string }[] } | undefined
}

/** Returns the state of a machine's link to the witness, if it is one of a pair that has one. */
export function witnessLinkOf(
  node: string,
  { pair, view }: PairFacts,
): MachineFacts['witnessLink'] {
  const { role } = view?.members.find((one) => one.node === node) ?? {}
  // Until the witness votes, one machine of the pair is a learner.
  if (!pair || !role || (role === 'learner' && pair.place !== undefined)) return undefined
  const { why = '', node: limited } = pair.limit ?? {}
  if (limited === node && why.startsWith('place-')) return 'down'
  // A limit names only the first problem. The other machine may fail only if this one has none.
  const isSound =
    pair.mayDie.some((other) => other !== node) ||
    ['served', 'catching-up'].includes(why) ||
    (why === 'alone' && limited === node)
  return isSound ? 'up' : 'unknown'
}
