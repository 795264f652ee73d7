import { beforeEach, expect, it } from 'vitest'
import { hostsOf, type PrivateNetwork, withAttachments } from '../../src/core/networks.ts'
import { type JoinPlan, planJoin, stillFree } from '../../src/core/plan-join.ts'

let networks: readonly PrivateNetwork[]
beforeEach(() => {
  networks = ['data', 'jobs'].map((name, index) => ({ name, vlan: index + 2, members: [] }))
})

/** Joins the networks unless that is refused. A service is given as `NAME ALIAS...`. */
function join(project: string, wanted: Record<string, readonly string[]>): JoinPlan {
  const requests = Object.entries(wanted).map(([name, services]) => ({
    name,
    services: services
      .map((text) => text.split(' '))
      .map(([service = '', ...aliases]) => ({ service, aliases })),
  }))
  const plan = planJoin(networks, { project, owner: '' }, requests)
  if (plan.refusals.length === 0)
    networks = withAttachments(networks, { project, owner: '' }, plan.attachments)
  return plan
}

it('keeps the address of a service, and gives a new one none that is still in use', () => {
  join('shop', { data: ['old', 'db'] })
  expect(join('shop', { data: ['new', 'db'] }).attachments).toMatchObject([
    { pool: 240, services: [{ host: 4 }, { host: 3 }] },
  ])
})

it('fits 27 projects with a service each, and gives no address twice', () => {
  for (let at = 0; at < 27; at++) join(`p${at}`, { data: [`s${at}`] })
  expect(networks[0]?.members).toHaveLength(27)
  expect(join('last', { data: ['last'] }).refusals.join()).toContain('too few free addresses')
  const many = Array.from({ length: 20 }, (_, at) => `more${at}`)
  expect(join('p0', { data: many }).refusals.join()).toContain('too few free addresses')
  const hosts = networks.flatMap(({ members }) => members.flatMap(hostsOf))
  expect(new Set(hosts).size).toBe(hosts.length)
})

it.each(['db', 'DB', 'web postgres', 'web db.store'])('refuses the clashing service %s', (one) => {
  join('store', { data: ['db postgres'] })
  expect(join('shop', { data: [one] }).refusals).toEqual([
    expect.stringContaining('to shop on the network data and to store on the network data'),
  ])
})

it('allows one name on two networks, unless a project is on both', () => {
  join('store', { data: ['db'] })
  expect(join('queue', { jobs: ['db'] }).refusals).toEqual([])
  const both = { data: ['web'], jobs: ['web'] }
  expect(join('shop', both).refusals).toHaveLength(1)
  join('queue', {})
  expect(join('shop', both).refusals).toEqual([])
  expect(join('queue', { jobs: ['db'] }).refusals).toHaveLength(1)
})

it('returns no attachment whose addresses, names or network have gone', () => {
  const { attachments } = join('store', { data: ['db'] })
  const free = () => stillFree(networks, { project: 'store', owner: '' }, attachments)
  join('shop', { data: ['web'] })
  join('store', {})
  expect(free()).toEqual(attachments)
  join('shop', { data: ['web db'] })
  expect(free()).toEqual([])
  join('shop', { data: ['web', 'cache'] })
  expect(free()).toEqual([])
  networks = [{ name: 'data', vlan: 9, members: [] }]
  expect(free()).toEqual([])
})
