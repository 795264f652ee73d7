import { expect, it } from 'vitest'
import { takeDevGateway } from '../../../src/component/gateway/dev-gateway.ts'

/** This subnet is far enough from the default that no other test uses it. */
const ADDRESS = '10.120.0.1/24'

it('a dev network gets its previous subnet, unless another one is using it', async () => {
  await using first = await takeDevGateway(ADDRESS)
  expect(first.address).toBe(ADDRESS)
  await using second = await takeDevGateway(ADDRESS)
  expect(second.address).not.toBe(ADDRESS)
  await first[Symbol.asyncDispose]()
  await using third = await takeDevGateway(ADDRESS)
  expect(third.address).toBe(ADDRESS)
})
