import { createSystemClock } from '@mycelium/interface/system'
import { certifyNodeKey, startLinkRelay } from '@mycelium/rhizomorph'
import { expect, it } from 'vitest'
import { OTHER_KEY } from '../../../src/component/edge/describe.ts'
import { Uplink } from '../../../src/component/edge/uplink.ts'
import { NODE_KEYS } from '../../../src/component/edge/wire.ts'
import { fakeNetwork, idOf, seedOf } from '../../edge-kit.ts'

it('says that the edge has another key', { timeout: 90_000 }, async () => {
  const host = '127.0.0.1'
  await using relay = await startLinkRelay(
    { trust: { ...NODE_KEYS, mayLink: () => true }, serve: () => {} },
    { credentials: certifyNodeKey(idOf(9), seedOf(9)), listen: { hosts: [host], port: 0 } },
  )
  const deps = { clock: createSystemClock(), logger: { log: () => {} }, seed: seedOf(1) }
  const edge = { node: idOf(0), host, port: relay.port }
  await using uplink = new Uplink({ ...deps, ...fakeNetwork(idOf(1)).deps }, edge)
  await expect.poll(() => uplink.failure, { timeout: 60_000 }).toBe(OTHER_KEY)
})
