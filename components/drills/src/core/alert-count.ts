/** The fourth rule of `drill week`: an outage causes one alert, and an alert one all-clear. */

/** Matches the id of an alert which says that the project fails. */
const OF_FAILURE = /#(?:down|degraded|starting)/
/**
 * Matches the id of an alert which says that a machine is missing. Other alerts have their own
 * news, such as a changed address or a disk that has hung.
 */
const OF_ABSENCE = /#unprotected|^(?:unreachable|drain|no-spare-vote)\b/

/** The fields of a webhook's JSON that the drill reads. */
export interface Alert {
  readonly id: string
  readonly state: string
  readonly title: string
}

/**
 * Returns how the messages of one step break the rule, if they do. No alert is open before them.
 * @param failures - how often a machine was cut off or made sick. Each time, a sender may have
 *   failed before it had stored what it sent.
 */
export function judgeAlerts(messages: readonly Alert[], failures: number): string | undefined {
  const states = new Map<string, string>()
  const begun: Alert[] = []
  const repeated: Alert[] = []
  for (const message of messages) {
    const { id, state, title } = message
    if (state !== 'begun' && state !== 'ended') continue
    if (state === 'ended' && !states.has(id)) return `an all-clear has no alert: ${title}`
    if (states.get(id) === state) repeated.push(message)
    else if (state === 'begun') begun.push(message)
    states.set(id, state)
  }
  const open = begun.find(({ id }) => states.get(id) === 'begun')
  if (open) return `an alert has no all-clear: ${open.title}`
  const titlesOf = (some: readonly Alert[]): string => some.map(({ title }) => title).join(' | ')
  if (repeated.length > failures) return `messages were repeated: ${titlesOf(repeated)}`
  const ofFailure = begun.filter(({ id }) => OF_FAILURE.test(id))
  const ofOutage = begun.filter(({ id }) => OF_FAILURE.test(id) || OF_ABSENCE.test(id))
  const excess = ofFailure.length > 1 ? ofFailure : ofOutage.length > failures && ofOutage
  return excess ? `an outage has caused more than one alert: ${titlesOf(excess)}` : undefined
}
