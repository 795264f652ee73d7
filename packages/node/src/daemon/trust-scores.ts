import type { Judge } from '@mycelium/component'
import type { TrustSource } from '@mycelium/identity'

/**
 * Supplies the judge's scores to the handshake. Only a proven Byzantine fault counts as history, so
 * a low score alone refuses nobody (ADR 157).
 */
export function scoresBy(judge: () => Judge | undefined): TrustSource {
  return {
    historyOf: (node) => (judge()?.standingOf(node).isRefused ? 0 : undefined),
    consensusOf: (node) => {
      const points = judge()?.standingOf(node).points
      return points && 500 + Math.floor(points / 2)
    },
  }
}
