import { expect, it } from 'vitest'
import type { ServiceStatus } from '../../../src/core/status/service-status.ts'
import { Judgement, type Observation } from '../../../src/core/updates/judgement.ts'

const ANSWERING = { silent: [], late: [], unheld: [] }
const WEB = { name: 'web', containerId: '', image: '', startedAt: '', isStopped: false }
const restarts = { count: 3, totalCount: 3, reason: 'exited' } as const

const seen = (own: Partial<ServiceStatus> = {}, unanswered = {}): Observation => ({
  services: [{ ...WEB, state: 'running', ...own }],
  unanswered: { ...ANSWERING, ...unanswered },
})

/** Observes every 5 s for two hours, and returns the first verdict with its second. */
function verdictOf(at: (second: number) => Observation | undefined, monitorMs = 0): string {
  const judgement = new Judgement({ running: ['web'], monitorMs })
  for (let second = 0; second < 7_200; second += 5) {
    const verdict = judgement.note(at(second), 1_000 * second)
    if (verdict.type === 'passed') return `${second}: passed`
    if (verdict.type === 'failed') return `${second}: ${verdict.cause}`
  }
  return 'none'
}

it.each([
  [seen(), '60: passed'],
  [seen({ state: 'exited', exitCode: 137, isStopped: true }), 'none'],
  [seen({ name: 'spare', state: 'exited', exitCode: 137, isStopped: true }), '60: passed'],
  [seen({ name: 'job', state: 'exited', exitCode: 0 }), '60: passed'],
  [seen({ state: 'exited', exitCode: 0 }), '60: web has exited'],
  [seen({ state: 'exited', exitCode: 1 }), '60: web has exited with code 1'],
  [{ ...seen({ state: 'exited', exitCode: 0 }), isBooting: true }, '1860: web is not ready'],
  [seen({ health: 'unhealthy' }), '60: web is unhealthy'],
  [seen({ state: 'restarting' }), '180: web keeps restarting'],
  [seen({}, { late: ['port 80'] }), '300: port 80 does not answer'],
  [{ services: undefined, unanswered: ANSWERING }, '600: its engine does not answer'],
  [seen({ health: 'starting' }, { silent: ['port 80'] }), '1860: web is not ready'],
  [seen({ health: 'unhealthy' }, { unheld: ['port 80'] }), 'none'],
  [seen({ state: 'created', waitsFor: { share: 'nas', problem: 'it is off' } }), 'none'],
  [{ ...seen({ health: 'unhealthy' }), hasSilentShare: true }, 'none'],
  [undefined, 'none'],
])('judges the lasting state %#', (observation, verdict) => {
  expect(verdictOf(() => observation)).toBe(verdict)
})

it('forgives crashes that have stopped', () => {
  const at = (second: number) => seen({ restarts, ...(second < 100 && { hasJustCrashed: true }) })
  expect(verdictOf(at)).toBe('160: passed')
})

it('fails a version that is never well for a minute', () => {
  const at = (second: number) => seen({ health: second % 80 < 40 ? 'healthy' : 'unhealthy' })
  expect(verdictOf(at)).toBe('1880: web is unhealthy')
})

it('watches for as long as `monitor` asks', () => {
  const at = (second: number) => seen({ health: second < 200 ? 'healthy' : 'unhealthy' })
  expect([verdictOf(at), verdictOf(at, 300_000)]).toEqual(['60: passed', '260: web is unhealthy'])
})
