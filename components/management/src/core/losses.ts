/** Decides what the network loses if a machine goes now. */

/** Something that the network has only as long as enough machines hold it. */
export interface HeldDuty<Loss> {
  /** Who holds it now, reachable and in sync. */
  readonly holders: readonly string[]
  /** How many holders it needs. */
  readonly needed: number
  /** Who can become a holder without a user's help. */
  readonly candidates: readonly string[]
  readonly waitsFor: string
  readonly loss: Loss
  /** Duties with one id share their candidates. */
  readonly id?: string | undefined
}

export interface Verdict<Loss> {
  /** What is lost however long one waits. */
  readonly losses: readonly Loss[]
  /** What has to happen first, so that nothing else is lost. */
  readonly waits: readonly string[]
  /** The ids of the duties that others have to take over. */
  readonly moving: readonly string[]
}

/**
 * Returns what is lost if machines go now. Votes, standbys, replicas, gateways and mounts are all
 * duties here, and the components that own them say who holds them.
 *
 * @param leaving - the machine, and all others that are unreachable or may be switched off
 */
export function whatIsLost<Loss>(
  leaving: readonly string[],
  duties: readonly HeldDuty<Loss>[],
): Verdict<Loss> {
  const countOf = (ids: readonly string[]): number =>
    new Set(ids.filter((id) => !leaving.includes(id))).size
  const short = duties.filter(({ holders, needed }) => countOf(holders) < needed)
  const candidatesOf = ({ id, candidates }: HeldDuty<Loss>): readonly string[] =>
    id === undefined ? candidates : duties.flatMap((one) => (one.id === id ? one.candidates : []))
  const curable = short.filter(
    (one) => countOf([...one.holders, ...candidatesOf(one)]) >= one.needed,
  )
  return {
    losses: short.filter((one) => !curable.includes(one)).map(({ loss }) => loss),
    waits: [...new Set(curable.map(({ waitsFor }) => waitsFor))],
    moving: curable.flatMap(({ id }) => id ?? []),
  }
}

/**
 * Returns what to wait for until every candidate that stays is a holder. If only the needed ones
 * were awaited, each restart in a row would leave one holder fewer than the one before.
 */
export function whatIsBehind(
  leaving: readonly string[],
  duties: readonly HeldDuty<unknown>[],
): string[] {
  return duties
    .filter(({ holders, candidates }) =>
      candidates.some((id) => !leaving.includes(id) && !holders.includes(id)),
    )
    .map(({ waitsFor }) => waitsFor)
}
