/** Lists what is wrong with a network. */
import type { ServiceReport, ServiceState } from '@mycelium/component/core'
import type { Finding, MachineFacts, NetworkFacts, Survey } from './facts.ts'

/** The key of {@link noMajorityFinding}. */
export const NO_MAJORITY = 'no-majority'

const SEVERITIES: readonly Finding['severity'][] = ['critical', 'warning', 'advice']

/** The states of a service that are findings, with the words that follow its name. */
const SERVICE_FINDINGS: Partial<Record<ServiceState, readonly [Finding['severity'], string]>> = {
  down: ['critical', 'is down'],
  degraded: ['critical', 'has failed in part'],
  unprotected: ['warning', 'lacks protection'],
  starting: ['warning', 'is not ready'],
}

/** Returns the findings, the gravest first. Among equals, causes come before their effects. */
export function findingsOf(facts: NetworkFacts): Finding[] {
  if (facts.survey === 'revoked') return surveyFindings(facts)
  const all = [
    ...facts.machines.flatMap(machineFindings),
    ...facts.warnings.map((warning) => warningFinding(warning, facts.observer)),
    ...surveyFindings(facts),
  ]
  return SEVERITIES.flatMap((severity) => all.filter((one) => one.severity === severity))
}

/** Returns the finding of a node that cannot use the shared state. */
export function noMajorityFinding(observer: string): Finding {
  return {
    key: NO_MAJORITY,
    severity: 'critical',
    message: `${observer} reaches no working majority of the voters, so services on it stop.`,
    fix: `start or reconnect the other machines; mycelium status on ${observer} says which`,
  }
}

function machineFindings(machine: MachineFacts): Finding[] {
  const { name, node, isReachable, drain, hasExpiredCertificate } = machine
  const finding = (kind: string, message: string, fix: string): Finding => {
    return { key: `${kind}/${node}`, severity: 'warning', message, fix }
  }
  const revoke = `if it is gone for good: mycelium revoke ${name}`
  if (!isReachable && drain === undefined)
    return [finding('unreachable', `${name} is unreachable.`, `check its power and LAN; ${revoke}`)]
  if (!isReachable) {
    const off = finding('unreachable', `${name} is off (${drain}).`, `start it; ${revoke}`)
    return [{ ...off, isExpected: true }]
  }
  if (drain !== undefined) {
    const fix = `wait for its reboot, or end the drain: mycelium resume ${name}`
    return [{ ...finding('drain', `${name} is ${drain}.`, fix), isExpected: true }]
  }
  if (!hasExpiredCertificate) return []
  const fix = 'check its clock, and keep a full node running to renew it'
  return [finding('certificate', `The certificate of ${name} has expired.`, fix)]
}

function warningFinding(warning: NetworkFacts['warnings'][number], observer: string): Finding {
  const { name, node, subject, isAdvice, isCritical } = warning
  // The reader of an alert or of the page does not sit at the node that gives the warning.
  const [message = '', fix = ''] = [warning.message, warning.fix].map((text) =>
    node === undefined ? text.replaceAll(/\bthis (?:node|machine)\b/g, observer) : text,
  )
  return {
    key: [name, node, subject].filter((part) => part !== undefined).join('/'),
    severity: isAdvice ? 'advice' : isCritical ? 'critical' : 'warning',
    // Any other first word may be a name, whose case must stay.
    message: sentence(message.replace(/^(?:the|a|no|nothing|two|another) /, capitalized)),
    fix,
  }
}

function surveyFindings({ survey, observer, machines }: NetworkFacts): Finding[] {
  if (survey === 'no-majority') return [noMajorityFinding(observer)]
  if (survey === 'revoked') {
    const message = `${observer} has been removed from the network.`
    return [
      { key: survey, severity: 'critical', message, fix: 'stop its daemon, and ask a member' },
    ]
  }
  if ('failure' in survey) {
    const [cause, fix = 'try again, or ask another node'] = survey.failure.split('. To do: ')
    const message = sentence(`${observer} cannot check the services: ${cause}`)
    return [{ key: 'unchecked', severity: 'warning', message, fix }]
  }
  const all = [...survey.services.flatMap(serviceFindings), ...riskFindings(survey, machines)]
  const isMaintenance = machines.some(({ drain }) => drain !== undefined)
  return all.map((one) =>
    isMaintenance && one.severity === 'warning' ? { ...one, isExpected: true } : one,
  )
}

function serviceFindings({ kind, name, state, message, details }: ServiceReport): Finding[] {
  const [severity, words] = SERVICE_FINDINGS[state] ?? []
  if (severity === undefined) return []
  const [cause = '', fix = `see ${details}`] = message.split('. To do: ')
  return [
    {
      key: `${kind}/${name}#${state}`,
      severity,
      message: sentence(`The ${kind} ${name} ${words}: ${cause.replace(`${state}: `, '')}`),
      fix,
      ...(state === 'starting' && { isExpected: true }),
    },
  ]
}

/** Reports the machines whose failure would stop the whole network. */
function riskFindings({ shortfalls }: Survey, machines: readonly MachineFacts[]): Finding[] {
  const needed = machines.filter(({ node }) =>
    shortfalls.get(node)?.some(({ severity }) => severity === 'blocked'),
  )
  if (needed.length === 0) return []
  const key = 'no-spare-vote'
  if (machines.length === 1) {
    const fix = 'add a machine: mycelium code create'
    return [{ key, severity: 'advice', message: 'The network has only one machine.', fix }]
  }
  const names = needed.map(({ name }) => name).join(' or ')
  const fix = machines.every(({ isReachable, drain }) => isReachable && drain === undefined)
    ? 'fix the faults, if any; it takes three full nodes, or two and mycelium witness add'
    : 'bring the missing machines back'
  return [{ key, severity: 'warning', message: `The network stops if ${names} fails.`, fix }]
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

function sentence(text: string): string {
  return text.endsWith('.') ? text : `${text}.`
}
