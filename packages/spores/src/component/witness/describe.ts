import type { ShownPlace } from './commands.ts'
import type { PlacesContext } from './context.ts'

/** From this node's own copy, so it answers without a majority too. */
export function showPlaces({ keptPlaces, primary }: PlacesContext): ShownPlace[] {
  return keptPlaces.all.map(({ id, record, servers }) => ({
    id,
    url: record.url,
    hasLogin: record.logins !== undefined,
    servedBy: [...servers],
    hasVote: primary.status().pair?.place === id,
  }))
}
