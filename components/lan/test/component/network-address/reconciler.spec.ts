import { createCrypto, createSigner, networkIdOf } from '@mycelium/identity'
import { pause } from '@mycelium/interface/system'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { statusCodec } from '../../../src/component/lan/gateway-state.ts'
import { AddressReconciler } from '../../../src/component/network-address/reconciler.ts'
import { allocationStore, VPN_ADDRESS } from '../../../src/component/network-address/store.ts'

const address = '10.0.0.1'
const plan = { range: { first: 0x0a_00_00_01, last: 0x0a_00_00_01 }, publications: [] }

it('the status names no dead holder, although no other node has taken its lease', async () => {
  const clock = createVirtualClock()
  const group = createMemoryKeyValueStates({ clock })
  onTestFinished(() => group.stop())
  const signer = createSigner(new Uint8Array(32))
  const network = networkIdOf(createCrypto(), signer.publicKey)
  const stored = { clock, logger: console, state: group.states[0]!, network, signer }
  await allocationStore(stored).create(VPN_ADDRESS.key, { value: { slot: address, taken: [] } }, {})
  const peers = [{ peer: 'other' }]
  await using reconciler = new AddressReconciler({
    ...stored,
    kind: VPN_ADDRESS,
    loop: { wake: () => {} },
    user: { isServing: () => false },
    fabric: { nodeId: 'self', peers },
    directory: { offersOf: () => [] },
    leases: {
      async *watch(_: string, { signal }: { readonly signal: AbortSignal }) {
        yield { holder: 'other', record: statusCodec.encode({ planAt: 0, problems: [], address }) }
        await pause(60_000, signal, clock)
      },
    },
  } as never)
  await clock.advance(0)
  await reconciler.reconcile(plan)
  await clock.advance(0)
  expect(reconciler.describe(plan)).toEqual({ address, holder: 'other' })
  peers.pop()
  expect(reconciler.describe(plan)).toEqual({
    address,
    lack: expect.stringContaining("no full node holds the VPN's address now"),
    remedy: 'wait, or check mycelium status',
  })
})
