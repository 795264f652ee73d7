/** Lists what is wrong with a network. */
import {
  defineFindings,
  type Finding,
  type ServiceReport,
  type StatusWarning,
} from '@mycelium/component/core'
import type { Advised } from '@mycelium/interface/errors'
import type { MachineFacts, NetworkFacts, Survey, VerdictFinding } from './facts.ts'

/** The key of {@link noMajorityFinding}. */
export const NO_MAJORITY = 'no-majority'

const SEVERITIES: readonly VerdictFinding['severity'][] = ['critical', 'warning', 'advice']
const BAD_STATES = ['down', 'degraded', 'unprotected', 'starting'] as const
/** These warnings follow a revocation or a recovery, and must not hide the state of services. */
const LAST = ['backup-paused', 'secret-known']
/** The warnings of `status` that are effects of other findings, with the codes of those. */
const CAUSES: Readonly<Record<string, readonly string[]>> = {
  'backup-paused': ['backup-recovering'],
  'connection-fails': ['unreachable'],
  decisions: ['unreachable'],
}

/** The findings about a machine that can cost a service its standby, or the network a vote. */
const OUT_OF_SERVICE = ['unreachable', 'drain', 'data-disk-full', 'data-disk-hung']

/** A finding with the sentence that the first line of the verdict has for it. */
export interface HeadedFinding extends VerdictFinding {
  readonly headline: string
}

/** The kinds that only the verdict has. That of a service is named after its state. */
export const VERDICT_FINDINGS = defineFindings({
  'no-majority': {
    scope: 'network',
    severity: 'critical',
    message: '{observer} reaches no working majority of the voters, so services on it stop',
    fix: [
      'start or reconnect the other machines or the witness; mycelium status on {observer} says',
      'which',
    ],
  },
  revoked: {
    scope: 'network',
    severity: 'critical',
    message: '{observer} has been removed from the network',
    fix: 'stop its daemon, and ask a member',
  },
  /** The check has failed, or has taken 10 s. */
  unchecked: {
    scope: 'network',
    severity: 'warning',
    message: '{observer} cannot check the services: {why}',
    fix: 'try again, or ask another node',
  },
  unreachable: {
    scope: 'network',
    severity: 'warning',
    subject: 'node',
    message: '{name} is unreachable',
    fix: 'check its power and LAN; if it is gone for good: mycelium revoke {name}',
  },
  /** A revocation needs a majority, and may cost a service that is down its only current data. */
  needed: {
    code: 'unreachable',
    scope: 'network',
    severity: 'warning',
    subject: 'node',
    message: '{name} is unreachable',
    fix: 'check its power and LAN',
  },
  /** See docs/how-to/stolen-machine.md#at-once. */
  'locked-out': {
    code: 'unreachable',
    scope: 'network',
    severity: 'warning',
    subject: 'node',
    message: '{name} is locked out, because a compromised node has signed its certificate',
    fix: [
      'if it is yours, let it rejoin: mycelium status on it says how. Otherwise, run',
      'mycelium revoke {name} --reason compromised',
    ],
  },
  off: {
    code: 'unreachable',
    scope: 'network',
    severity: 'warning',
    subject: 'node',
    dependsOn: ['drain'],
    message: '{name} is off ({drain})',
    fix: 'start it; if it is gone for good: mycelium revoke {name}',
  },
  drain: {
    scope: 'network',
    severity: 'warning',
    subject: 'node',
    dependsOn: ['unreachable'],
    message: '{name} is {drain}',
    fix: 'when it is to work again: mycelium resume {name}',
  },
  reboot: {
    code: 'drain',
    scope: 'network',
    severity: 'warning',
    subject: 'node',
    message: '{name} is {drain}',
    fix: 'wait for its reboot, or end the drain: mycelium resume {name}',
  },
  resuming: {
    code: 'drain',
    scope: 'network',
    severity: 'warning',
    subject: 'node',
    message: '{name} is resuming',
    fix: 'wait until its work is back, or stop waiting: mycelium resume {name} --force',
  },
  certificate: {
    scope: 'network',
    severity: 'warning',
    subject: 'node',
    message: 'the certificate of {name} has expired',
    fix: 'check its clock, and keep a full node running to renew it',
  },
  down: {
    scope: 'network',
    severity: 'critical',
    message: 'the {kind} {name} is down: {why}',
    fix: 'see {details}',
  },
  degraded: {
    scope: 'network',
    severity: 'critical',
    message: 'the {kind} {name} has failed in part: {why}',
    fix: 'see {details}',
  },
  /** It lacks a standby or a replica. */
  unprotected: {
    scope: 'network',
    severity: 'warning',
    dependsOn: OUT_OF_SERVICE,
    message: 'the {kind} {name} lacks protection: {why}',
    fix: 'see {details}',
  },
  starting: {
    scope: 'network',
    severity: 'warning',
    dependsOn: ['unreachable', 'backup-recovering'],
    message: 'the {kind} {name} is not ready: {why}',
    fix: 'see {details}',
  },
  /** A command is working on a project's first deploy. */
  deploying: {
    scope: 'network',
    severity: 'advice',
    message: 'the {kind} {name} is being deployed',
    fix: 'wait, or see {details}',
  },
  /** A project's disk is 80 % full. */
  'at-risk': {
    scope: 'network',
    severity: 'warning',
    message: 'the {kind} {name} is at risk: {why}',
    fix: 'see {details}',
  },
  /** It shows after a minute. See docs/how-to/projects.md#keep-a-busy-project-responsive. */
  delayed: {
    scope: 'network',
    severity: 'warning',
    message: 'the {kind} {name} answers slowly: {why}',
    fix: 'see {details}',
  },
  /** It shows after 30 minutes. */
  slowed: {
    scope: 'network',
    severity: 'advice',
    message: 'the {kind} {name} could work faster: {why}',
    fix: 'see {details}',
  },
  'one-machine': {
    code: 'no-spare-vote',
    scope: 'network',
    severity: 'advice',
    message: 'the network has only one machine',
    fix: 'add a machine: mycelium code create',
  },
  'no-spare-vote': {
    scope: 'network',
    severity: 'warning',
    message: 'the network stops if {names} fails',
    fix: 'fix the faults, if any; it takes three full nodes, or two and mycelium witness add URL',
  },
  'witness-vote-limited': {
    code: 'no-spare-vote',
    scope: 'network',
    severity: 'warning',
    message: 'the network stops if {names} fails',
    fix: 'fix the faults, if any; mycelium status says what limits the vote of the witness',
  },
  /** `surviveSiteLoss` is on, and the voters cannot spread over three sites. */
  'site-needed': {
    scope: 'network',
    severity: 'warning',
    dependsOn: ['unreachable'],
    message: 'the network stops if it loses {which}',
    fix: 'run full nodes in three sites; mycelium nodes shows the site of each',
  },
  'votes-missing': {
    code: 'no-spare-vote',
    scope: 'network',
    severity: 'warning',
    dependsOn: OUT_OF_SERVICE,
    message: 'the network stops if {names} fails',
    fix: 'bring the missing machines back',
  },
})

/**
 * Returns the findings. Dead machines come first, since they cause most of the rest. Then comes the
 * gravest. Among equals, drains come first, then the services that keep clients out or lack
 * protection, and then causes before their effects.
 */
export function findingsOf(facts: NetworkFacts): HeadedFinding[] {
  if (facts.survey === 'revoked') return surveyFindings(facts)
  const surveyed = surveyFindings(facts)
  const isUrgent = ({ key, isExpected }: VerdictFinding): boolean =>
    key.endsWith('#unprotected') || (key.endsWith('#starting') && !isExpected)
  const all = [
    ...facts.machines.filter((one) => !isDead(one)).flatMap(machineFindings),
    ...surveyed.filter(isUrgent),
    ...facts.warnings.map((warning) => warningFinding(warning, facts.observer)),
    ...surveyed.filter((one) => !isUrgent(one)),
  ]
  const isNeeded = facts.survey === NO_MAJORITY || surveyed.some(({ key }) => key.endsWith('#down'))
  const death = VERDICT_FINDINGS[isNeeded ? 'needed' : 'unreachable']
  const deathFinding = ({ name, node, isLockedOut }: MachineFacts): HeadedFinding =>
    inVerdict((isLockedOut ? VERDICT_FINDINGS['locked-out'] : death)({ name, node }))
  const isLast = ({ key }: VerdictFinding): boolean => LAST.includes(key.replace(/\/.*/, ''))
  const last = all.filter(isLast).sort((one, other) => one.key.localeCompare(other.key))
  const ordered = [...all.filter((one) => !isLast(one)), ...last]
  return [
    ...facts.machines.filter(isDead).map(deathFinding),
    ...SEVERITIES.flatMap((severity) => ordered.filter((one) => one.severity === severity)),
  ]
}

/** Returns the finding of a node that cannot use the shared state. */
export function noMajorityFinding(observer: string): VerdictFinding {
  return withoutHeadline(inVerdict(VERDICT_FINDINGS[NO_MAJORITY]({ observer })))
}

export function withoutHeadline({ headline: _, ...finding }: HeadedFinding): VerdictFinding {
  return finding
}

function inVerdict(finding: Finding): HeadedFinding {
  const { name, subject, kind } = finding
  return {
    key: subject === undefined ? name : `${name}/${subject}`,
    severity: kind.severity,
    ...sentencesOf(finding),
    ...(kind.dependsOn && { dependsOn: kind.dependsOn }),
  }
}

/** Returns true if a machine is unreachable, and no drain has said that it may be switched off. */
function isDead({ isReachable, drain = '' }: MachineFacts): boolean {
  return !isReachable && !/^(?:drained|rebooting)/.test(drain)
}

function machineFindings(machine: MachineFacts): HeadedFinding[] {
  const { name, node, isReachable, drain, hasExpiredCertificate } = machine
  if (drain !== undefined) {
    const kind = drain === 'resuming' ? drain : drain.includes('reboot') ? 'reboot' : 'drain'
    const drained = VERDICT_FINDINGS[isReachable ? kind : 'off']({ name, node, drain })
    return [{ ...inVerdict(drained), isExpected: true }]
  }
  return hasExpiredCertificate ? [inVerdict(VERDICT_FINDINGS.certificate({ name, node }))] : []
}

/** Words a warning of `status` for a reader who does not sit at the node that gives it. */
export function warningFinding(warning: StatusWarning, observer: string): HeadedFinding {
  const { name, node, subject, isAdvice, isCritical } = warning
  return {
    key: [name, node, subject].filter((part) => part !== undefined).join('/'),
    severity: isAdvice ? 'advice' : isCritical ? 'critical' : 'warning',
    ...sentencesOf(warning, (text) => text.replaceAll(/\{this \w+\}/g, observer)),
    ...(Object.hasOwn(CAUSES, name) && { dependsOn: CAUSES[name] }),
  }
}

function surveyFindings(facts: NetworkFacts): HeadedFinding[] {
  const { survey, observer, machines } = facts
  if (typeof survey === 'string') return [inVerdict(VERDICT_FINDINGS[survey]({ observer }))]
  if ('failure' in survey) {
    const why = { message: survey.failure, remedy: survey.remedy }
    return [inVerdict(VERDICT_FINDINGS.unchecked({ observer, why }))]
  }
  // Only another machine can protect what the last one runs.
  const alone = { fix: VERDICT_FINDINGS['one-machine']().fix }
  const ofServices = survey.services
    .flatMap(serviceFindings)
    .map((one) =>
      machines.length === 1 && one.key.endsWith('#unprotected') ? { ...one, ...alone } : one,
    )
  const all = [...ofServices, ...riskFindings(survey, machines), ...siteFindings(survey, facts)]
  const isMaintenance = machines.some(({ drain }) => drain !== undefined)
  // A start that keeps clients out is an outage, also during maintenance.
  const isHarmless = ({ key, severity }: VerdictFinding): boolean =>
    severity === 'warning' && !key.endsWith('#starting')
  return all.map((one) => (isMaintenance && isHarmless(one) ? { ...one, isExpected: true } : one))
}

function serviceFindings(report: ServiceReport): HeadedFinding[] {
  const { kind, name, state, remedy, remedies, dependsOn, isSilent, details } = report
  const besides = [
    ['at-risk', 'risk'],
    ['delayed', 'delayed'],
    ['slowed', 'slowed'],
  ] as const
  const findingOf = (
    code: (typeof BAD_STATES)[number] | 'deploying' | (typeof besides)[number][0],
    why: Advised,
  ): HeadedFinding => ({
    ...inVerdict(VERDICT_FINDINGS[code]({ kind, name, why, details })),
    key: `${kind}/${name}#${code}`,
  })
  if (report.isDeploying) return [findingOf('deploying', { message: report.message })]
  const ofState = BAD_STATES.filter((one) => one === state).map((bad) => ({
    ...findingOf(bad, { message: report.why ?? report.message, remedy }),
    ...(state === 'starting' && !isSilent && { isExpected: true }),
    ...(dependsOn && { dependsOn }),
  }))
  const others = besides.flatMap(([code, field]) => {
    const message = report[field]
    return message ? findingOf(code, { message, remedy: remedies?.[field] }) : []
  })
  return [...ofState, ...others]
}

/** Reports the machines whose failure would stop the whole network. */
function riskFindings({ shortfalls }: Survey, machines: readonly MachineFacts[]): HeadedFinding[] {
  const needed = machines.filter(({ node }) =>
    shortfalls.get(node)?.some(({ severity }) => severity === 'blocked'),
  )
  if (needed.length === 0) return []
  if (machines.length === 1) return [inVerdict(VERDICT_FINDINGS['one-machine']())]
  const names = needed.map(({ name }) => name).join(' or ')
  const areAllUp = machines.every(({ isReachable, drain }) => isReachable && drain === undefined)
  const hasWitness = machines.some(({ witnessLink }) => witnessLink !== undefined)
  const lack = hasWitness ? 'witness-vote-limited' : 'no-spare-vote'
  return [inVerdict(VERDICT_FINDINGS[areAllUp ? lack : 'votes-missing']({ names }))]
}

/** Reports the sites whose loss would stop a network that is to survive it. */
function siteFindings(
  survey: Survey,
  { sites = [], survivesSiteLoss }: NetworkFacts,
): HeadedFinding[] {
  if (!survivesSiteLoss) return []
  const needed = sites.filter((site) =>
    survey.siteShortfalls?.get(site)?.some(({ severity }) => severity === 'blocked'),
  )
  if (sites.length > 0 && needed.length === 0) return []
  const which = sites.length > 0 ? `the site ${needed.join(' or ')}` : 'its only site'
  return [inVerdict(VERDICT_FINDINGS['site-needed']({ which }))]
}

/** @param fill - fills the placeholders that a wording has for its node */
function sentencesOf(
  said: Pick<StatusWarning, 'message' | 'fix' | 'wording'>,
  fill = (text: string): string => text,
): Pick<HeadedFinding, 'headline' | 'message' | 'fix'> {
  const { message = said.message, fix = said.fix, headline = message } = said.wording ?? {}
  return { headline: sentence(fill(headline)), message: sentence(fill(message)), fix: fill(fix) }
}

function sentence(text: string): string {
  return text.endsWith('.') ? text : `${text}.`
}
