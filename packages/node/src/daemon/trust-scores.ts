import type { Judge } from '@mycelium/component'
import type { TrustSource } from '@mycelium/identity'

/**
 * Supplies the judge's scores to the handshake. They never count as history, so a Byzantine node is
 * accepted until the members decide otherwise.
 */
export function scoresBy(judge: () => Judge | undefined): TrustSource {
  return {
    historyOf: () => undefined,
    consensusOf: (node) => {
      const points = judge()?.standingOf(node).points
      return points && 500 + Math.floor(points / 2)
    },
  }
}
