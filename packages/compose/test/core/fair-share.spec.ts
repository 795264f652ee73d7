import { expect, it } from 'vitest'
import { payerOfCommand } from '../../src/component/shared-slots.ts'
import { shortageOf } from '../../src/core/fair-share.ts'

const LIMITS = { totalMax: 4, namespaceMax: 2, keptCount: 1 }

it.each([
  [{ shop: 1 }, 'shop', undefined],
  [{ shop: 2 }, 'shop', 'namespace'],
  [{ shop: 99 }, 'blog', undefined],
  [{ shop: 2, blog: 1 }, 'blog', 'total'],
  [{ shop: 9, blog: 9 }, 'owner', undefined],
  [{ shop: 2, blog: 1, owner: 1 }, 'owner', 'total'],
  [{ owner: 3 }, 'owner', undefined],
  [{ owner: 4 }, 'shop', 'total'],
])('with %j used, %s lacks: %s', (used, name, shortage) => {
  const payerOf = (one: string) => (one === 'owner' ? undefined : one)
  const charges = Object.entries(used).map(([one, count]) => ({ payer: payerOf(one), count }))
  expect(shortageOf(LIMITS, charges, payerOf(name))).toBe(shortage)
})

it("takes only the local socket and the network's admins for the owner", () => {
  const ann = { name: 'ann', keyHash: '' }
  const tenant = { ...ann, namespace: 'shop' }
  const actors = [undefined, { ...tenant, useNetworkAdmin() {} }, tenant, ann]
  expect(actors.map(payerOfCommand)).toEqual([undefined, undefined, 'shop', 'default'])
})
