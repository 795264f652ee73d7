import { expect, it } from 'vitest'
import { A, B, entry, primary, web } from '../../../sim/authority/records.ts'
import {
  instancesOf,
  type Presence,
  SEED_AGE_MS_MAX,
  type TierRecord,
} from '../../../src/core/discovery/authority.ts'

function find(records: readonly TierRecord[], presence: Presence = 'alive', now = 0) {
  return instancesOf('web', records, { now, presenceOf: () => presence })
}

it('ranks Primary over Seed over Latent, and lists an instance once', () => {
  expect(find([entry('latent'), entry('seed'), primary()])).toMatchObject([
    { source: 'primary', asOf: 7 },
  ])
  expect(find([entry('latent', { asOf: 9 }), entry('seed')])).toMatchObject([{ source: 'seed' }])
  expect(find([entry('latent', { services: [web(), web()] })])).toMatchObject([
    { source: 'latent' },
  ])
})

it('hides what the Primary does not list, however new the entry is', () => {
  expect(find([entry('latent', { version: 99 }), primary({ instances: [] })])).toEqual([])
})

it('compares the epoch before the tier, for each node by itself', () => {
  const restored = entry('latent', { epoch: 1, services: [web({ name: 'new' })] })
  expect(find([primary(), restored])).toMatchObject([{ name: 'new', source: 'latent' }])
  expect(find([primary(), { ...restored, node: B, services: [] }])).toMatchObject([
    { node: A, source: 'primary' },
  ])
  expect(find([primary({ version: 9 }), primary({ epoch: 1, instances: [] })])).toEqual([])
})

it('takes addresses, endpoints and health from the highest version in any tier', () => {
  const services = [web({ endpoints: ['new:80'], health: 'failing' })]
  const moved = { addresses: ['/new'], services }
  expect(find([primary(), entry('latent', { ...moved, version: 6 })])).toMatchObject([
    { source: 'primary', addresses: ['/new'], endpoints: ['new:80'], isHealthy: false },
  ])
  expect(find([primary(), entry('seed', { ...moved, version: 4 })])).toMatchObject([
    { addresses: ['/old'], endpoints: ['old:80'], isHealthy: true },
  ])
})

it('takes details from the Primary alone', () => {
  const newer = entry('seed', { version: 6 })
  expect(find([primary(), newer])[0]?.details).toEqual({ roles: ['writer'] })
  expect(find([primary(), { ...newer, epoch: 1 }])[0]).not.toHaveProperty('details')
})

it('does not let an old seed file hide what gossip knows', () => {
  const seed = entry('seed', { epoch: 1 })
  expect(find([seed, entry('latent', { version: 2, services: [] })])).toEqual([])
  const failing = entry('latent', { version: 2, services: [web({ health: 'failing' })] })
  expect(find([seed, failing])).toMatchObject([{ source: 'latent', isHealthy: false }])
})

it('calls no instance on a node that is away healthy', () => {
  for (const record of [primary(), entry('seed'), entry('latent')]) {
    expect(find([record], 'away')).toMatchObject([{ health: 'passing', isHealthy: false }])
  }
})

it('takes a seed file that is no longer rewritten as a sign that its node is away', () => {
  const seed = [entry('seed')]
  expect(find(seed, 'unknown', SEED_AGE_MS_MAX)).toMatchObject([{ isHealthy: true }])
  expect(find(seed, 'unknown', SEED_AGE_MS_MAX + 1)).toMatchObject([{ presence: 'away' }])
  expect(find(seed, 'alive', SEED_AGE_MS_MAX + 1)).toMatchObject([{ isHealthy: true }])
})

it('lists only the service, and its healthy instances first', () => {
  const services = [web({ name: 'a', health: 'failing' }), web({ name: 'b', health: 'unchecked' })]
  const found = find([entry('latent', { services: [...services, web({ service: 'db' })] })])
  expect(found.map(({ name }) => name)).toEqual(['b', 'a'])
})
