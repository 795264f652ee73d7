import type { ShownPlace } from './commands.ts'
import type { PlacesContext } from './context.ts'

/** Lists the witnesses from this node's cache, so it also works without a quorum. */
export function showPlaces({ keptPlaces, primary }: PlacesContext): ShownPlace[] {
  return keptPlaces.all.map(({ id, record, servers }) => ({
    id,
    url: record.url,
    hasLogin: record.logins !== undefined,
    servedBy: [...servers],
    hasVote: primary.status().pair?.place === id,
  }))
}
