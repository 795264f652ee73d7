import { expect, it } from 'vitest'
import { addressesFor, type NamedVm } from '../../src/core/guest-names.ts'

const vm = (name: string, last: number, guest: number): NamedVm => ({
  names: [`${name}.local`],
  lanAddress: `192.0.2.${last}`,
  vmAddress: `10.78.0.${last}`,
  ports: [{ own: 8080, guest }],
})

it("gives a guest its own LAN address, and another's VM address if the ports are the same", () => {
  const vms = [vm('shop', 1, 8080), vm('blog', 2, 8080), vm('wiki', 3, 80)]
  expect(Object.fromEntries(addressesFor('10.78.0.1', vms))).toEqual({
    'shop.local': '192.0.2.1',
    'blog.local': '10.78.0.2',
    'wiki.local': '192.0.2.3',
  })
})
