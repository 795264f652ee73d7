import { expect, it } from 'vitest'
import { directoryOf } from '../../src/core/directory.ts'

// A guest's name stands for its addresses.
const guest = (name: string) => ({ name, address: name, mac: name, belongsTo: 'now' })
const member = (project: string, service: string, host: number, owner = 'now') => {
  return { project, owner, pool: 8 * host, services: [{ service, host, aliases: [] }] }
}
const members = [
  member('store', 'db', 2),
  member('shop', 'web', 3),
  member('blog', 'old', 4, 'gone'),
]
const { resolve, vlans } = directoryOf(
  'garden.internal',
  [...['store', 'shop', 'blog'].map(guest), { ...guest('tenant'), namespace: 'club' }],
  [{ name: 'data', vlan: 2, members }],
)

it.each([
  ['blog', 'store.garden.internal', ['store']],
  ['blog', 'absent.garden.internal', []],
  ['blog', 'garden.internal', []],
  ['blog', 'store.my-garden.internal', undefined],
  ['tenant', 'store.garden.internal', []],
  ['tenant', 'tenant.garden.internal', ['tenant']],
  ['shop', 'db', ['10.199.2.2']],
  ['shop', 'db.store', ['10.199.2.2']],
  ['shop', 'old', undefined],
  ['blog', 'db', undefined],
  ['no guest', 'db.store', undefined],
])('%s asks for %s and gets %j', (asker, name, addresses) => {
  expect(resolve({ asker, name })).toEqual(addresses)
})

it('gives a later VM of the same name no membership', () => {
  expect(vlans).toMatchObject([{ id: 2, members: [{ vm: 'store' }, { vm: 'shop' }] }])
})
