import { expect, it } from 'vitest'
import {
  isOptional,
  mustAnswer,
  optionalPortsOf,
  portTargets,
  Silences,
  siteTargets,
} from '../../../src/core/status/client-view.ts'

const address = '192.0.2.7'
const targetsOf = (...ports: string[]) => portTargets({ address, host: address, ports })
const [PORT] = targetsOf('5432:5432/tcp')

/** Plays rounds 5 s apart: `x` fails, and `X` fails during a change. Returns each one's result. */
function play(rounds: string): string {
  const silences = new Silences()
  const results = rounds.split('').map((round, index) => {
    const times = { startedAt: index * 5_000, endedAt: index * 5_000 }
    const failed = round === '.' ? [] : [PORT!]
    const { silent, late } = silences.note({ ...times, failed, isChanging: round === 'X' })
    return silent.length > 0 ? '!' : late.length > 0 ? '?' : '.'
  })
  return results.join('')
}

it.each([
  ['a takeover', '.xxxx.xxxx.', '...........'],
  ['a failure', '.xxxxxx.', '.....!!.'],
  ['a slow start', 'Xxxxxxx.xxxxx', '....???.....!'],
  ['a start that never ends', `X${'x'.repeat(25)}`, `....${'?'.repeat(20)}!!`],
])('%s', (_, rounds, results) => {
  expect(play(rounds)).toBe(results)
})

it.each([
  ['.xxx.Xxxxxxx..', { msMin: 30_000, msMax: 40_000 }],
  ['.-xxxxxx.', { msMin: 25_000, msMax: undefined }],
  ['xxxxxx------.', { msMin: 55_000, msMax: undefined }],
  ['.xxxxxx xxxxx.', { msMin: 20_000, msMax: undefined }],
])('bounds an outage that has counted by the last answer, if any: %s', (rounds, outage) => {
  const silences = new Silences()
  const outages = rounds.split('').flatMap((round, index) => {
    const times = { startedAt: index * 5_000, endedAt: index * 5_000 }
    const failed = /x/i.test(round) ? [PORT!] : []
    // In a round `-`, nothing answers and nothing has to. In a blank one, nothing is probed.
    const hasAnswer = round === ' ' ? undefined : round === '.'
    silences.note({ ...times, failed, isChanging: round === 'X', hasAnswer })
    return silences.takeEnded() ?? []
  })
  expect(outages).toEqual([outage])
})

it('reads optional ports and ranges from the labels of services', () => {
  const labels = { 'mycelium.optional-ports': '21, 7000-7010,all' }
  const ports = optionalPortsOf({ services: { ftp: { labels }, web: {} } })
  const all = ['port 21', 'port 22', 'port 7010', 'port 7011', 'https://shop.local']
  expect(all.filter((one) => isOptional(one, ports))).toEqual(['port 21', 'port 7010'])
})

it('probes each TCP port of the LAN address, up to a limit', () => {
  const some = targetsOf('80-81:8080-8081/tcp', '53:53/udp', '127.0.0.1:90:90/tcp')
  expect(some.map(({ label }) => label)).toEqual(['port 80', 'port 81'])
  expect(targetsOf('1000-1999:1000-1999/tcp')).toHaveLength(32)
})

it('expects a port that has answered, unless a further service has stopped', () => {
  const answered = { 'port 5432': ['migrate'] }
  expect(mustAnswer(PORT!, {}, [])).toBe(false)
  expect(mustAnswer(PORT!, answered, ['migrate'])).toBe(true)
  expect(mustAnswer(PORT!, answered, ['db', 'migrate'])).toBe(false)
  expect(mustAnswer({ ...PORT!, address: undefined }, {}, [])).toBe(true)
})

it('sends one request for each route whose service is not stopped', () => {
  const route = { names: ['shop.example.org', 'shop.local'], port: 80, isTls: false }
  const site = {
    ...{ choice: { routes: [], isPublic: false, keepsPorts: false }, isPassedThrough: false },
    routes: ['web', 'api', 'old'].map((service) => ({ ...route, service, path: `/${service}` })),
  }
  const targets = siteTargets(site, address, { old: 'stopped' })
  expect(targets.map(({ type, label }) => `${type} ${label}`)).toEqual([
    'request https://shop.example.org/web',
    'request https://shop.example.org/api',
    'handshake https://shop.local',
  ])
  expect(targets.every((one) => mustAnswer(one, {}, []))).toBe(true)
  expect(siteTargets(site, address, { 'mycelium-https': 'stopped' })).toEqual([])
})
