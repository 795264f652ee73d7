import type { WitnessView } from './commands.ts'
import type { WitnessContext } from './context.ts'

/** Lists the witnesses from this node's cache, so it also works without a quorum. */
export function describeWitnesses({ keptPlaces, primary }: WitnessContext): WitnessView[] {
  return keptPlaces.all.map(({ id, record, servers }) => ({
    id,
    url: record.url,
    hasLogin: record.logins !== undefined,
    servedBy: [...servers],
    hasVote: primary.status().pair?.place === id,
  }))
}
