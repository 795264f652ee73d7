import type { ServedGuest } from '@mycelium/vms'
import { expect, it } from 'vitest'
import { resolverFor, targetsOf } from '../../src/component/permissions.ts'

// Here each address is the name of its owner.
const people = Object.entries({ ann: 'shop=use', bob: 'default=read', eve: 'network=admin' }).map(
  ([name, grant]) => ({ name, grants: [grant], devices: [{ name, publicKey: '', address: name }] }),
)
const open = { protocol: 'tcp', port: 80 } as const
const guests = Object.entries({
  web: { namespace: 'shop' },
  blog: {},
  copy: { isIsolated: true as const },
}).map(([address, definition]): ServedGuest => ({
  definition: definition as unknown as ServedGuest['definition'],
  address,
  mac: '',
  names: [`${address}.local`],
  ports: [open, { ...open, port: 5_432, isLocal: true }],
}))
const targets = targetsOf(people, guests)

it('opens published ports to any role in the namespace, and to none on the network', () => {
  expect(targets.map(({ clients }) => clients)).toEqual([['ann'], ['bob'], []])
  expect(targets[0]?.ports).toEqual([open])
})

it('hides the names of other guests, and leaves public names to the name servers', () => {
  const known: Record<string, string[]> = { 'web.internal': ['web'], 'web.local': ['lan'] }
  const resolve = resolverFor(targets, ({ name }) => known[name])
  const answersFor = (asker: string) =>
    [...Object.keys(known), 'example.org'].map((name) => resolve({ asker, name }))
  expect(answersFor('ann')).toEqual([['web'], ['web'], undefined])
  expect(answersFor('bob')).toEqual([[], [], undefined])
})
