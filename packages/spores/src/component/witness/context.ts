import type { NodeContext } from '@mycelium/component'
import type { PrimaryState } from '../running.ts'
import type { ShownPlace } from './commands.ts'

export type PlacesContext = NodeContext & PrimaryState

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
