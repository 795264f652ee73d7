/** Tests that a project's membership follows its deploys, rollbacks, copies and removal. */
import { NetworkStore } from '@mycelium/names'
import { attachmentsOf, type Member } from '@mycelium/names/core'
import { expect, it } from 'vitest'
import { sourceOf } from '../../engine/engine-kit.ts'
import { name, ProjectsKit, SHOP, useSharedState } from '../projects-kit.ts'

useSharedState()

const RIVAL: Member = {
  project: 'rival',
  owner: '',
  pool: 8,
  services: [{ service: 'db', host: 99, aliases: [] }],
}
const sharing = (service: string, network = 'data') =>
  sourceOf(
    {
      [service]: { image: `${service}:1`, network_mode: undefined, networks: { [network]: null } },
    },
    { model: { services: {}, networks: { [network]: { name: network, external: true } } } },
  )

async function start() {
  const kit = new ProjectsKit()
  const store = new NetworkStore(kit.deps)
  const reset = (...members: Member[]) =>
    store.change('default', () => [{ name: 'data', vlan: 2, members }], {})
  const joined = async (): Promise<string[]> =>
    attachmentsOf(await store.read('default', {}), name).flatMap(({ services }) =>
      services.map(({ service, host }) => `${service} ${host}`),
    )
  await reset()
  return { kit, reset, joined }
}

it('refuses a missing network and a clash, in the plan and before there is a guest', async () => {
  const { kit, reset } = await start()
  await reset(RIVAL)
  expect((await kit.plan(sharing('db', 'jobs'))).lacks.join()).toContain('network create jobs')
  expect((await kit.plan(sharing('db'))).lacks.join()).toContain('the name db would lead both')
  await expect(kit.deploy(sharing('db'))).rejects.toThrow('the name db would lead both')
  expect(kit.vm).toBeUndefined()
})

it('keeps the addresses of running services through a failed deploy, and frees them', async () => {
  const { kit, joined } = await start()
  const { changes } = await kit.deploy(sharing('db'))
  expect(changes).toContain('private network data: joined, db is 10.199.2.2')
  expect([...kit.engine.files.values()].join()).toContain("'promisc' 'on'")
  expect((await kit.plan(sharing('db'))).changes).toEqual([])
  expect([(await kit.deploy(sharing('db'))).changes, kit.vmDisks.snapshots]).toEqual([[], []])
  kit.engine.unknown.add('sql:1')
  await expect(kit.deploy(sharing('sql'))).rejects.toThrow('cannot be pulled')
  expect(await joined()).toEqual(['db 2'])
  kit.engine.unknown.clear()
  kit.engine.onCompose = () => 'it is broken'
  await expect(kit.deploy(sharing('sql'))).rejects.toThrow('it is broken')
  expect(await joined()).toEqual(['sql 3', 'db 2'])
  kit.engine.onCompose = () => undefined
  await kit.deploy(sharing('sql'))
  expect(await joined()).toEqual(['sql 3'])
  await kit.run('project.remove', { name, volumes: true })
  expect(await joined()).toEqual([])
})

it('returns with a rollback, or says that its place is taken', async () => {
  const { kit, reset, joined } = await start()
  await kit.deploy(sharing('db'))
  expect((await kit.deploy(SHOP)).changes).toContain('private network data: left')
  await kit.disks.rollBack(name, 'deploy-1', {})
  expect(await joined()).toEqual(['db 2'])
  await reset(RIVAL)
  await kit.disks.rollBack(name, 'deploy-1', {})
  expect(await joined()).toEqual([])
  expect((await kit.view()).notes.join()).toContain('lost its place on the private network data')
  expect((await kit.deploy(sharing('sql'))).project.notes.join()).not.toContain('lost its place')
})

it.each([
  ['a restored project joins again', false, ['db 2']],
  ['a clone or a restore test stays out', true, []],
])('%s', async (_, isIsolated, expected) => {
  const { kit, joined } = await start()
  await kit.deploy(sharing('db'))
  const [template] = await kit.disks.templates({})
  await kit.disks.erase(name, {})
  const copy = { ...template!, vm: { ...template!.vm, isIsolated } }
  await kit.disks.createFrom(copy, { sizeBytes: 0, fill: async () => {} }, {})
  expect(await joined()).toEqual(expected)
})
