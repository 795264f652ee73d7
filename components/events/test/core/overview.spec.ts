import {
  defineFindings,
  type ServiceReport,
  type Shortfall,
  type StatusWarning,
} from '@mycelium/component/core'
import { expect, it } from 'vitest'
import type { Survey } from '../../src/core/facts.ts'
import { type MachineFacts, type NetworkFacts, overviewOf } from '../../src/index.ts'

const BLOCKED: Shortfall = { severity: 'blocked', message: 'there is no majority' }
const STOPPED: Shortfall = { severity: 'stopped', message: 'the VM web stops' }
const WEAKENED: Shortfall = { severity: 'weakened', message: 'the VM web has no standby' }

type Machine = Partial<MachineFacts> & { readonly costs?: Shortfall }

function factsOf(machines: Record<string, Machine>, ...services: ServiceReport[]): NetworkFacts {
  const all = Object.entries(machines)
  return {
    observer: 'ann',
    machines: all.map(([name, more]) => ({ name, node: name, isReachable: true, ...more })),
    warnings: [],
    survey: {
      services,
      shortfalls: new Map(all.map(([name, { costs }]) => [name, costs ? [costs] : []])),
    },
  }
}

const web = (state: ServiceReport['state'], message = 'why'): ServiceReport => {
  return { kind: 'VM', name: 'web', state, message, details: 'mycelium vm show web' }
}
const THREE = { ann: {}, bob: {}, cat: {} }
const NEEDED = { ann: { costs: BLOCKED }, bob: { costs: BLOCKED } }

/** Returns a warning whose kind has this template. */
function declared(message: string, what = '', more = {}): StatusWarning {
  const kind = {
    scope: 'network',
    severity: 'warning',
    message,
    fix: 'restart {this node}',
  } as const
  const make: (...values: never[]) => StatusWarning = defineFindings({ any: kind }).any
  return make({ what, ...more } as never)
}

it.each([
  ['well', 'All is well. Any one machine may fail.', factsOf(THREE, web('running'))],
  ['well', 'All is well. Any one machine may fail.', factsOf(THREE, web('stopped'))],
  [
    'well',
    'All is well. Any one machine may fail.',
    factsOf({ ...THREE, ann: { costs: WEAKENED } }),
  ],
  [
    'well',
    'All is well. Any one machine may fail.',
    factsOf(THREE, { ...web('running'), slowed: 'why' }),
  ],
  [
    'warning',
    'The VM web answers slowly. Any one machine may fail.',
    factsOf(THREE, { ...web('running'), delayed: 'why. To do: this' }),
  ],
  [
    'well',
    'All is well. Any one machine may fail, except bob.',
    factsOf({ ...THREE, bob: { costs: STOPPED } }),
  ],
  [
    'well',
    'All is well. Any one machine may fail. The edge 192.0.2.7 may not fail.',
    factsOf(THREE, { ...web('running'), kind: 'edge', name: '192.0.2.7', mayFail: false }),
  ],
  ['well', 'All is well, but no machine may fail.', factsOf({ ann: { costs: BLOCKED } })],
  [
    'well',
    'All is well. Only cat may fail.',
    factsOf({ ann: { costs: STOPPED }, bob: { costs: STOPPED }, cat: {} }),
  ],
  ['warning', 'The network stops if ann or bob fails. No machine may fail.', factsOf(NEEDED)],
  [
    'warning',
    'cat is unreachable. There is 1 more problem. No further machine may fail.',
    factsOf({ ...NEEDED, cat: { isReachable: false } }),
  ],
  [
    'critical',
    'cat is unreachable. The VM web is down. There is 1 more problem. ' +
      'No further machine may fail.',
    factsOf({ ...NEEDED, cat: { isReachable: false } }, web('down')),
  ],
  [
    'warning',
    'cat is draining. Any one further machine may fail.',
    factsOf({ ...THREE, cat: { drain: 'draining' } }),
  ],
  [
    'warning',
    'The certificate of cat has expired. Any one machine may fail.',
    factsOf({ ...THREE, cat: { hasExpiredCertificate: true } }),
  ],
])('%s: %s', (level, verdict, facts) => {
  expect(overviewOf(facts)).toMatchObject({ level, verdict, isComplete: true })
})

it.each([
  ['no-majority', 'critical'],
  ['revoked', 'critical'],
  [{ failure: 'no answer' }, 'warning'],
] as const)('promises nothing without a survey: %o', (survey, level) => {
  const overview = overviewOf({ ...factsOf(THREE), survey })
  expect(overview).toMatchObject({ level, isComplete: false })
  expect(overview.verdict).toMatch(/^ann .* It is not known which machine may fail\.$/)
  expect(overview.machines.filter((one) => 'mayFail' in one)).toEqual([])
})

it('advises no revocation while a service is down', () => {
  const facts = factsOf({ ...THREE, cat: { isReachable: false } }, web('down'))
  expect(overviewOf(facts).findings[0]?.fix).toBe('check its power and LAN')
})

it('advises a witness only if there is none', () => {
  expect(overviewOf(factsOf(NEEDED)).findings[0]?.fix).toContain('witness add')
  const facts = factsOf({ ...NEEDED, bob: { costs: BLOCKED, witnessLink: 'up' } })
  expect(overviewOf(facts).findings[0]?.fix).not.toContain('witness add')
})

it('advises a revocation only where a majority can carry it out', () => {
  const facts = factsOf({ ...THREE, cat: { isReachable: false } })
  expect(overviewOf(facts).findings[0]?.fix).toContain('mycelium revoke cat')
  const alone = overviewOf({ ...facts, survey: 'no-majority' })
  expect(alone.findings[0]).toMatchObject({
    key: 'unreachable/cat',
    fix: 'check its power and LAN',
  })
})

it("takes the remedy from a service's report, or else names the command that tells more", () => {
  const fixOf = (message: string, remedy?: string) =>
    overviewOf(factsOf(THREE, { ...web('down', message), remedy })).findings[0]
  expect(fixOf('it is lost. To do: wait', 'wait')).toMatchObject({
    message: 'The VM web is down: it is lost.',
    fix: 'wait',
  })
  expect(fixOf('it is lost. To do: wait')?.fix).toBe('see mycelium vm show web')
})

it('warns of a risk to a service that runs', () => {
  const risk = 'its disk is 80 % full. To do: enlarge it'
  expect(
    overviewOf(factsOf(THREE, { ...web('running'), risk, remedies: { risk: 'enlarge it' } })),
  ).toMatchObject({
    level: 'warning',
    findings: [{ message: 'The VM web is at risk: its disk is 80 % full.', fix: 'enlarge it' }],
  })
})

it('counts warnings, but not advice', () => {
  const warning = declared('the state is full')
  const verdictWith = (more: object) =>
    overviewOf({ ...factsOf(THREE), warnings: [{ ...warning, ...more }] }).verdict
  expect(verdictWith({})).toMatch(/^The state is full\. /)
  expect(verdictWith({ isAdvice: true })).toMatch(/^All is well/)
})

it('expects less protection during maintenance, but no outage and no second loss', () => {
  const off = { cat: { isReachable: false, drain: 'rebooting' }, dan: { isReachable: false } }
  const { findings } = overviewOf(factsOf({ ...NEEDED, ...off }, web('unprotected'), web('down')))
  expect(findings.map(({ key, isExpected = false }) => [key, isExpected])).toEqual([
    ['unreachable/dan', false],
    ['VM/web#down', false],
    ['unreachable/cat', true],
    ['VM/web#unprotected', true],
    ['no-spare-vote', true],
  ])
})

it.for([true, false])('expects a start in a drain unless it keeps clients out: %s', (isSilent) => {
  const facts = factsOf({ ...THREE, cat: { drain: 'drained' } }, { ...web('starting'), isSilent })
  const start = overviewOf(facts).findings.find(({ key }) => key === 'VM/web#starting')
  expect(start).toBeDefined()
  expect(start?.isExpected ?? false).toBe(!isSilent)
})

it('puts a dead machine before a drain, and says that the draining machine may not fail', () => {
  const pair = { ann: { drain: 'draining', costs: STOPPED }, bob: { isReachable: false } }
  const { verdict, machines } = overviewOf(factsOf(pair))
  expect(verdict).toBe('bob is unreachable. There is 1 more problem. No further machine may fail.')
  expect(machines[0]).toMatchObject({ state: 'maintenance', mayFail: false })
})

it('does not expect that a machine goes off before its drain has ended', () => {
  const { findings } = overviewOf(factsOf({ cat: { drain: 'draining', isReachable: false } }))
  expect(findings.map((one) => [one.message, one.isExpected])).toEqual([
    ['cat is unreachable.', undefined],
  ])
})

it.each([
  ['draining', 'when it is to work again: mycelium resume cat'],
  ['drained', 'when it is to work again: mycelium resume cat'],
  ['draining for a reboot', 'wait for its reboot, or end the drain: mycelium resume cat'],
  ['resuming', 'wait until its work is back, or stop waiting: mycelium resume cat --force'],
])('advises for a machine that is %s: %s', (drain, fix) => {
  const { findings } = overviewOf(factsOf({ ...THREE, cat: { drain } }))
  expect(findings).toMatchObject([{ key: 'drain/cat', fix }])
})

it('advises to add a machine if the last one runs something that lacks protection', () => {
  const { findings } = overviewOf(factsOf({ ann: {} }, web('unprotected')))
  expect(findings).toMatchObject([{ fix: 'add a machine: mycelium code create' }])
})

it('is patient with a service that starts, unless its clients get no answer', () => {
  const isExpected = (isSilent: boolean) =>
    overviewOf(factsOf(THREE, { ...web('starting'), isSilent })).findings[0]?.isExpected
  expect([isExpected(false), isExpected(true)]).toEqual([true, undefined])
})

it('names the known secrets after the services, in one order on every machine', () => {
  const warnings = ['b', 'a'].map((subject) => {
    return { name: 'secret-known', subject, message: 'it is known', fix: 'replace it' }
  })
  const { findings } = overviewOf({ ...factsOf(THREE, web('starting')), warnings })
  expect(findings.map(({ key }) => key)).toEqual([
    'VM/web#starting',
    'secret-known/a',
    'secret-known/b',
  ])
})

/** A site without an entry in `costs` has no machine in service. */
function withSites(costs: Record<string, Shortfall[]>, more: Partial<NetworkFacts> = {}) {
  const facts = factsOf(THREE)
  const survey = { ...(facts.survey as Survey), siteShortfalls: new Map(Object.entries(costs)) }
  return overviewOf({ ...facts, survey, sites: ['x', 'y', 'z'], ...more })
}

it.each<[Record<string, Shortfall[]>, string]>([
  [{ x: [], y: [WEAKENED], z: [] }, 'Any one site may fail.'],
  [{ x: [STOPPED], y: [], z: [] }, 'Of the sites, only y or z may fail.'],
  [{ x: [BLOCKED], y: [BLOCKED], z: [STOPPED] }, 'No site may fail.'],
  [{ x: [BLOCKED], y: [BLOCKED] }, 'No further site may fail.'],
])('says which site may fail: %j', (costs, sentence) => {
  expect(withSites(costs).verdict).toBe(`All is well. Any one machine may fail. ${sentence}`)
})

it('warns if a network that is to survive the loss of a site would not', () => {
  const asked = { survivesSiteLoss: true }
  expect(withSites({ x: [], y: [STOPPED], z: [] }, asked).level).toBe('well')
  expect(withSites({ x: [BLOCKED], y: [], z: [] }, asked).verdict).toMatch(
    /^The network stops if it loses the site x\. /,
  )
  expect(withSites({}, { ...asked, sites: [] }).verdict).toContain('loses its only site')
})

it.each([
  ['old backups were not checked: {what}', 'no restic. Run: apt', 'Old backups were not checked.'],
  ['guests have {what} GB; they are old', '1.5', 'Guests have 1.5 GB.'],
  ['{what} does not resolve', 'a.example', 'a.example does not resolve.'],
  ['{what} is not recovered yet', 'old', 'old is not recovered yet.'],
  ['the label {what} is unused', '"a: b"', 'The label "a: b" is unused.'],
  ['{this machine} may swap: {what}', 'it is on', 'ann may swap.'],
])('says only the first clause of: %s', (message, what, headline) => {
  const { verdict } = overviewOf({ ...factsOf(THREE), warnings: [declared(message, what)] })
  expect(verdict).toBe(`${headline} Any one machine may fail.`)
})

it('capitalizes a first placeholder that is no name', () => {
  const warnings = [declared('{what} has no backup', 'the network', { startsWithWord: true })]
  expect(overviewOf({ ...factsOf(THREE), warnings }).verdict).toMatch(/^The network has no backup/)
})

it('names the observer only where a finding means it, and not in foreign text', () => {
  const warning = declared('the keys of {this node} are refused: {what}', 'this machine is full')
  expect(warning.message).toBe('the keys of this node are refused: this machine is full')
  expect(overviewOf({ ...factsOf(THREE), warnings: [warning] }).findings).toEqual([
    {
      ...{ key: 'any', severity: 'warning', fix: 'restart ann' },
      message: 'The keys of ann are refused: this machine is full.',
    },
  ])
})

it('shows the fault of an earlier release as it is', () => {
  const message = 'bob: this node does not serve SSH: the port is taken'
  const warnings = [{ name: 'ssh-port', node: 'bob', message, fix: 'free it' }]
  expect(overviewOf({ ...factsOf(THREE), warnings })).toMatchObject({
    verdict: `${message}. Any one machine may fail.`,
    findings: [{ message: `${message}.` }],
  })
})

it('puts lost protection before other warnings', () => {
  const warnings = [{ name: 'backup-maintenance', message: 'old backups stay', fix: 'fix it' }]
  const { verdict } = overviewOf({ ...factsOf(THREE, web('unprotected')), warnings })
  expect(verdict).toMatch(/^The VM web lacks protection\. There is 1 more problem\./)
})

it('does not warn of a first deploy that is under way', () => {
  expect(overviewOf(factsOf(THREE, { ...web('starting'), isDeploying: true }))).toMatchObject({
    level: 'well',
    findings: [{ severity: 'advice', message: 'The VM web is being deployed.' }],
  })
})
