import type { StateService } from '@mycelium/component'
import { expect, it } from 'vitest'
import type { TestNode } from '@mycelium/component/testing'
import { CA_SECRET } from '../../src/component/secret.ts'
import { AccessStore } from '../../src/component/store.ts'
import { CA_KEY } from '../../src/constants.ts'
import { contextOf, openAccess } from './access-kit.ts'

async function holdersAt(node: TestNode): Promise<string[]> {
  const { ca } = new AccessStore((await contextOf(node)) as never)
  return Object.keys((await ca.read(CA_KEY, {}))?.value.copies ?? {}).toSorted()
}

const secretAt = async (node: TestNode) =>
  (await contextOf(node)).access.authority.deriveSecret('test').toString('hex')

it("the CA's key goes to a full node that joins later, and to no light node", async () => {
  const { clock, network, one, two, logIn } = await openAccess(['full', 'light'])
  await logIn('ann', 'default=read')
  const late = await network.add('full')
  await clock.advance(3_000)
  expect(await holdersAt(one)).toEqual([one.id, late.id].toSorted())
  expect(await secretAt(late)).toBe(await secretAt(one))
  await expect(secretAt(two)).rejects.toThrow('has not got the key')
  const offers = (await contextOf(one)).directory.offersOf('mycelium-access')
  expect(offers.map(({ node }) => node)).toEqual([one.id, late.id])
})

it("a revoked node's copy of the key is dropped", async () => {
  const { clock, network, one, two, logIn } = await openAccess()
  await logIn('ann', 'default=read')
  expect(await holdersAt(one)).toContain(two.id)
  await network.revoke(two)
  await clock.advance(3_000)
  expect(await holdersAt(one)).toEqual([one.id])
})

it('the next invitation makes a new CA if all holders of the key are revoked', async () => {
  const { network, one, issue } = await openAccess(['full'])
  const first = await issue(one.call('person.add', { name: 'ann', grants: ['default=read'] }))
  const late = await network.add('full')
  await one.kill()
  // This is the record of a holder that has died before it could seal the key for the new node.
  const context = await late.contextWith<StateService>(['state'])
  const { ca } = new AccessStore(context)
  await ca.update(CA_KEY, (now) => ({ value: CA_SECRET.share(context, now!, [one.id]) }), {})
  await network.revoke(one)
  const second = await issue(late.call('person.invite', { name: 'ann' }))
  expect(second.ca).not.toBe(first.ca)
  expect(await holdersAt(late)).toEqual([late.id])
})
