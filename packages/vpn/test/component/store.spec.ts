import { createCrypto, createSigner, networkIdOf, nodeIdOf } from '@mycelium/identity'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { expect, it, onTestFinished } from 'vitest'
import type { Context } from '../../src/component/context.ts'
import { VpnStore } from '../../src/component/store.ts'
import { VPN_KEY } from '../../src/constants.ts'

it("a full node that joins later gets the server's key, which is stored only sealed", async () => {
  const clock = createSystemClock()
  const group = createMemoryKeyValueStates({ clock })
  onTestFinished(() => group.stop())
  const network = networkIdOf(createCrypto(), createSigner(new Uint8Array(32)).publicKey)
  const authorities: string[] = []
  const join = (): VpnStore => {
    const seed = new Uint8Array(32).fill(authorities.length)
    const signer = createSigner(seed)
    const node = nodeIdOf(signer.publicKey)
    authorities.push(node)
    const membership = { node, status: () => ({ network: { authorities } }) }
    const deps = { clock, logger: console, state: group.states[0], network, signer, seed }
    return new VpnStore({ ...deps, membership } as unknown as Context)
  }
  const first = join()
  const before = first.newRecord({ endpoint: 'a.test:1', subnet: '10.76.0.0/24' })
  await first.create(VPN_KEY, { value: before }, {})
  await using mirror = first.follow({ key: VPN_KEY })
  await mirror.whole
  const second = join()
  expect(() => second.privateKeyOf(before)).toThrow('the VPN')
  await first.reseal({})
  const after = (await second.read(VPN_KEY, {}))!.value
  expect(second.privateKeyOf(after)).toBe(first.privateKeyOf(before))
  expect(JSON.stringify(after)).not.toContain(first.privateKeyOf(before))
})
