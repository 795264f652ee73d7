/**
 * Scores a connecting node on four factors. The cryptographic proof and the network proof are also
 * mandatory, whatever the score.
 */
import { checkRange } from '@mycelium/interface'
import { SCORE_NEUTRAL, SCORE_WEIGHTS, SCORE_WHOLE } from '../constants.ts'

export interface Factors {
  /** True if the node has a valid, unrevoked certificate and holds its key. */
  readonly crypto: boolean
  /** True if the node proved the isolation key and has the same genesis and key chain. */
  readonly network: boolean
  /** The node's past behaviour, from 0 to 1000, or `undefined` if unknown. */
  readonly history: number | undefined
  /** The node's participation in consensus, on the same scale as {@link history}. */
  readonly consensus: number | undefined
}

/**
 * Returns the score, an integer from 0 to 1000. An unknown factor counts as half its weight. A
 * history of 0 means proven misbehaviour, and makes the consensus factor 0 too.
 *
 * @throws {RangeError} a factor is not an integer from 0 to 1000
 */
export function scoreOf({ crypto, network, history, consensus }: Factors): number {
  const parts: readonly (readonly [number, number])[] = [
    [SCORE_WEIGHTS.crypto, crypto ? SCORE_WHOLE : 0],
    [SCORE_WEIGHTS.network, network ? SCORE_WHOLE : 0],
    [SCORE_WEIGHTS.history, shareOf('history', history)],
    [SCORE_WEIGHTS.consensus, history === 0 ? 0 : shareOf('consensus', consensus)],
  ]
  const sum = parts.reduce((total, [weight, share]) => total + weight * share, 0)
  return Math.floor(sum / SCORE_WHOLE)
}

function shareOf(name: string, value: number | undefined): number {
  if (value === undefined) return SCORE_NEUTRAL
  checkRange(name, value, [0, SCORE_WHOLE])
  return value
}

/**
 * Returns true if a node has both proofs and a score strictly above the threshold. The proofs alone
 * score 700, so the default threshold admits a new node (850) but not one with proven misbehaviour
 * (700).
 */
export function isAdmitted(factors: Factors, threshold: number): boolean {
  return factors.crypto && factors.network && scoreOf(factors) > threshold
}
