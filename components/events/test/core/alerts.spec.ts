import { expect, it } from 'vitest'
import { alertMessage } from '../../src/core/alert-message.ts'
import { EXPECTED_DELAYS } from '../../src/core/alerts.ts'
import type { MachineFacts } from '../../src/core/facts.ts'
import { findingsOf } from '../../src/core/findings.ts'
import { type Finding, FindingAges, type Incident, nextAlert } from '../../src/index.ts'

/** The delay, in checks. */
const DELAY = 4

/** The finding `e` is expected, and `v` is advice. */
const findingOf = (key: string): Finding => {
  const severity = key === 'v' ? 'advice' : 'warning'
  return { key, severity, message: key, fix: 'fix', isExpected: key === 'e' }
}

/**
 * Plays checks, each a word with the keys of its findings. With `?` the check is incomplete, and
 * with `!` another node has become the sender. Returns the messages, with the check of each.
 */
function play(checks: string): string[] {
  let ages = new FindingAges(DELAY)
  let open: readonly Incident[] = []
  return checks.split(' ').flatMap((check, now) => {
    if (check.includes('!')) ages = new FindingAges(DELAY)
    const findings = (check.match(/\w(?:#\d)?/g) ?? []).map(findingOf)
    ages.observe({ findings, isComplete: !check.includes('?') }, now)
    const step = nextAlert(open, ages)
    open = step?.open ?? open
    if (step === undefined || step.type === 'narrowed') return []
    const { keys, id } = step.incident
    return `${now} ${step.type} ${step.type === 'begun' ? keys.join('') : id}`
  })
}

it.each([
  ['short trouble', 'a a a a - - a a a a - -', []],
  ['advice', 'v v v v v v', []],
  ['lasting trouble', 'a a a a a a a - - - -', ['4 begun a', '8 ended a']],
  [
    'one cause with several effects',
    'a ab ab abc abc abc bc c c c - -',
    ['4 begun abc', '11 ended a'],
  ],
  ['trouble that comes and goes', 'a - a - a - a - a - a - a - -', ['8 begun a', '14 ended a']],
  ['further trouble', 'a a a a a ab ab ab ab ab a a a', ['4 begun a', '9 begun b', '11 ended b']],
  ['a part that returns', 'ab ab ab ab ab b b ab ab ab ab ab', ['4 begun ab', '11 begun a']],
  ['a change of state', 'a#1 a#1 a#1 a#1 a#1 a#2 a#2 a#2 a#2 -', ['4 begun a#1', '9 ended a#1']],
  ['checks that fail', 'a a a a a ? ? ? ? - - -', ['4 begun a', '11 ended a']],
  ['a new sender', 'a a a a a !a a a a a a ! - -', ['4 begun a', '13 ended a']],
])('%s', (_, checks, messages) => {
  expect(play(checks)).toEqual(messages)
})

it('waits longer for what is expected, but not forever', () => {
  expect(play('e '.repeat(100).trim())).toEqual([`${EXPECTED_DELAYS * DELAY} begun e`])
})

/** Plays periods of ten checks with these findings, and returns the messages. */
function playPeriods(...periods: Finding[][]): string[] {
  const ages = new FindingAges(DELAY * 10_000)
  let open: readonly Incident[] = []
  const checks = periods.flatMap((findings) => Array.from({ length: 10 }, () => findings))
  return checks.flatMap((findings, index) => {
    ages.observe({ findings, isComplete: true }, index * 10_000)
    const step = nextAlert(open, ages)
    open = step?.open ?? open
    return step && step.type !== 'narrowed' ? `${step.type} ${step.incident.title}` : []
  })
}

const DEAD = findingOf('unreachable/ann')
const effect = (key: string, severity: Finding['severity'] = 'warning'): Finding => {
  return { ...findingOf(key), severity, dependsOn: ['unreachable'] }
}

it('covers the late effects of a dead machine by its alert, until all have ended', () => {
  const [votes, volume] = [effect('no-spare-vote'), effect('volume/data#unprotected')]
  const [silent, syncing] = [effect('project/a#degraded', 'critical'), effect('project/a#starting')]
  expect(
    playPeriods([DEAD], [silent, DEAD, votes], [silent, DEAD, votes, volume], [syncing], []),
  ).toEqual(['begun unreachable/ann', 'ended unreachable/ann'])
})

const FULL = findingOf('data-disk-full/ann')
const lasting = (findings: Finding[]): Finding[][] =>
  Array.from({ length: EXPECTED_DELAYS }, () => findings)

it('tells once of a machine that returns with a full disk, unless that lasts', () => {
  const told = ['begun unreachable/ann', 'ended unreachable/ann']
  expect(playPeriods([DEAD], [FULL], [FULL], [])).toEqual(told)
  expect(playPeriods([DEAD], [FULL], [FULL])).toEqual(told.slice(0, 1))
  expect(playPeriods([DEAD], ...lasting([FULL]))).toContain('begun data-disk-full/ann')
  expect(playPeriods([DEAD], [findingOf('data-disk-full/bob')])).toHaveLength(3)
})

it('gives no all-clear for a full disk because its machine has lost power', () => {
  const ofDisk = playPeriods([FULL], [DEAD], [FULL]).filter((one) => one.includes('disk'))
  expect(ofDisk).toEqual(['begun data-disk-full/ann'])
})

/** Returns the findings of a network in which `ann` has this state. */
function findingsWith(ann: Partial<MachineFacts>, isProtected = true): Finding[] {
  const machines = ['ann', 'bob'].map((name) => ({ name, node: name, isReachable: true }))
  const state = isProtected ? 'running' : 'unprotected'
  const services = [{ kind: 'project', name: 'a', state, message: '', details: '' }] as const
  return findingsOf({
    ...{ observer: 'bob', warnings: [], survey: { services, shortfalls: new Map() } },
    machines: machines.with(0, { ...machines[0]!, ...ann }),
  })
}

it('covers the loss of a standby by the alert of its full disk', () => {
  expect(playPeriods([FULL], [FULL, ...findingsWith({}, false)], [])).toHaveLength(2)
})

it('tells once of a drain, although its machine is off for a time', () => {
  const drained = lasting(findingsWith({ drain: 'drained' }))
  const off = lasting(findingsWith({ drain: 'drained', isReachable: false }, false))
  expect(playPeriods(...drained, ...off, ...drained, [])).toHaveLength(2)
  expect(playPeriods(...off, ...drained, [])).toHaveLength(2)
})

it('tells of a failure that begins long after a machine has died, or has another cause', () => {
  const silent = effect('project/a#degraded', 'critical')
  expect(playPeriods([DEAD], [DEAD], [silent, DEAD])).toHaveLength(2)
  expect(playPeriods([DEAD], [DEAD, findingOf('state-full')])).toHaveLength(2)
  const risk = findingOf('project/a#at-risk')
  expect(playPeriods([risk], [risk, effect('project/a#unprotected')])).toHaveLength(2)
})

it('ends the alert of a machine while a service has another, but not that of the service', () => {
  const alone = effect('project/a#unprotected')
  const full: Finding = { ...findingOf('project/a#degraded'), severity: 'critical' }
  expect(playPeriods([DEAD, alone], [full])).toEqual([
    'begun unreachable/ann (and 1 more)',
    'begun project/a#degraded',
    'ended unreachable/ann (and 1 more)',
  ])
  expect(playPeriods([alone], [full])).toEqual([
    'begun project/a#unprotected',
    'begun project/a#degraded',
  ])
})

it('tells of a lack of protection that outlasts the failure which has hidden it', () => {
  const [failed, alone] = [
    effect('project/a#degraded', 'critical'),
    effect('project/a#unprotected'),
  ]
  const told = ['begun project/a#degraded', 'ended project/a#degraded']
  expect(playPeriods([failed], [alone], [])).toEqual(told)
  expect(playPeriods([failed], ...lasting([alone]))).toEqual([
    ...told,
    'begun project/a#unprotected',
  ])
})

it('tells once of a start that keeps clients out and is then called a failure', () => {
  const [late, silent] = [effect('project/a#starting'), effect('project/a#degraded', 'critical')]
  expect(playPeriods([late], [silent], [late], [])).toEqual([
    'begun project/a#starting',
    'ended project/a#starting',
  ])
  const slow = Array.from({ length: 7 }, () => [{ ...late, isExpected: true }])
  expect(playPeriods(...slow, [silent])).toContain('begun project/a#degraded')
})

it('tells once of a service that fails again while it starts', () => {
  const failed: Finding = { ...findingOf('project/a#degraded'), severity: 'critical' }
  const starting = { ...effect('project/a#starting'), isExpected: true }
  expect(playPeriods([failed], [starting], [failed], [])).toEqual([
    'begun project/a#degraded',
    'ended project/a#degraded',
  ])
})

const BOOTING = effect('project/a#starting')
const DOWN = effect('project/a#down', 'critical')
const FILLED: Finding = { ...findingOf('project/a#degraded'), severity: 'critical' }

it.each([
  ['a boot shows a full disk', [[BOOTING], [FILLED]]],
  ['a project that was down returns with a full disk', [[DOWN], [FILLED]]],
  ['a project with a full disk loses its machine', [[FILLED], [DOWN], [BOOTING], [FILLED]]],
])('tells once of an outage in which %s', (_, periods) => {
  const { key } = periods[0]![0]!
  expect(playPeriods(...periods, [])).toEqual([`begun ${key}`, `ended ${key}`])
})

it('tells that a service is down, if it had failed in part long before', () => {
  expect(playPeriods([FILLED], [FILLED], [FILLED], [DOWN])).toContain('begun project/a#down')
})

it('gives each of two findings without a subject its own alert', () => {
  const said = (message: string): Finding => ({ ...findingOf('placement'), message })
  const [web, db] = [said('web'), said('db')]
  expect(playPeriods([web], [db, web], [db], [said('db, still')], [])).toEqual([
    'begun web',
    'begun db',
    'ended web',
    'ended db',
  ])
})

it('bounds a message, and keeps its title on one line', () => {
  const findings = Array.from({ length: 12 }, (_, index) => findingOf(`${index}`))
  const incident = { id: 'a', title: `one\r\nBcc: two ${'x'.repeat(10_000)}`, keys: [] }
  const message = alertMessage(
    { type: 'begun', incident, findings, open: [] },
    { network: 'garden', verdict: '' },
  )
  expect(message.title).toMatch(/^garden: one Bcc: two x{139}$/)
  expect(message.findings).toHaveLength(10)
  expect(message.text).toMatch(/lists 2 more\.$/)
})
