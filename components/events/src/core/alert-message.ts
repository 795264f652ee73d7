/** Puts alerts into words. */
import { toDo } from '@mycelium/interface/errors'
import type { AlertStep } from './alerts.ts'
import type { VerdictFinding } from './facts.ts'

/** The most findings that one message lists. */
const FINDINGS_MAX = 10
const TITLE_CHARS_MAX = 160

/** A message to a receiver. A webhook gets it as JSON. */
export interface AlertMessage {
  readonly schema: 'mycelium.alert/1'
  /** The same in the messages of an alert's beginning and its end. */
  readonly id: string
  readonly network: string
  readonly state: 'begun' | 'ended' | 'test' | 'reminder'
  readonly severity: 'critical' | 'warning' | 'none'
  /** One line. */
  readonly title: string
  /** The whole message, as plain text. */
  readonly text: string
  readonly findings: readonly VerdictFinding[]
}

/** The network at the moment of a message. */
export interface Occasion {
  readonly network: string
  readonly verdict: string
}

export function alertMessage(
  step: Exclude<AlertStep, { readonly type: 'narrowed' }>,
  { network, verdict }: Occasion,
): AlertMessage {
  const { id, title } = step.incident
  const common = { id, network, state: step.type }
  if (step.type === 'ended') {
    const text = `This trouble in ${network} is over: ${title}\n\nNow: ${verdict}`
    return buildAlert({ ...common, title: `Resolved in ${network}: ${title}`, text })
  }
  const { text, findings } = listing(`There is trouble in ${network}.`, step.findings)
  const severity = step.findings.some((one) => one.severity === 'critical') ? 'critical' : 'warning'
  return { ...buildAlert({ ...common, title: `${network}: ${title}`, text }), severity, findings }
}

/** Returns the weekly message about the projects that can be updated. */
export function reminderMessage(
  all: readonly VerdictFinding[],
  { network }: Occasion,
): AlertMessage {
  const count = all.length === 1 ? '1 project' : `${all.length} projects`
  const { text, findings } = listing(`In ${network}, ${count} can be updated.`, all)
  const title = `${network}: ${count} can be updated`
  return { ...buildAlert({ id: 'updates', network, state: 'reminder', title, text }), findings }
}

export function testMessage({ network, verdict }: Occasion): AlertMessage {
  const text = `This is a test of the alerts of ${network}.\n\nNow: ${verdict}`
  return buildAlert({ id: 'test', network, state: 'test', title: `${network}: test alert`, text })
}

function listing(
  opening: string,
  all: readonly VerdictFinding[],
): Pick<AlertMessage, 'text' | 'findings'> {
  const findings = all.slice(0, FINDINGS_MAX)
  const more = all.length - findings.length
  const text = [
    opening,
    ...findings.map(({ message, fix }) => `${message}\n${toDo('', fix)}`),
    ...(more > 0 ? [`mycelium overview lists ${more} more.`] : []),
  ].join('\n\n')
  return { text, findings }
}

function buildAlert(fields: Omit<AlertMessage, 'schema' | 'severity' | 'findings'>): AlertMessage {
  const title = fields.title.replaceAll(/\s+/g, ' ').slice(0, TITLE_CHARS_MAX).toWellFormed()
  return { schema: 'mycelium.alert/1', ...fields, title, severity: 'none', findings: [] }
}
