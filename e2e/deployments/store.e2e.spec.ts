import { IS_LONG_FORM, ONLY_LONG } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import { Hosts, NO_CONTAINERS } from './containers.ts'
import { History } from './history.ts'
import { StoreDeployment } from './store-deployment.ts'

/** It is longer than an election, and than the leases of the memory and the volume. */
const BLOCK_MS = 6_000
const OPTIONS = { skip: NO_CONTAINERS !== '', timeout: 1_200_000 }

describe(
  `in containers, the history of all clients is linearizable${NO_CONTAINERS}`,
  OPTIONS,
  () => {
    it('while a store with a memory and a volume grows, shrinks and is replaced', async () => {
      await using hosts = await Hosts.create()
      using history = new History()
      const store = new StoreDeployment(hosts, history, ['spores', 'ram', 'storage'])
      await store.found([0, 1, 2])
      await store.addClient()
      expect(await store.openTwice(0, 'spores')).toBe('ERR_SPORES_IN_USE')
      expect(await store.openTwice(1, 'storage')).toBe('ERR_STORAGE_BUSY')
      await store.block([0], BLOCK_MS)
      await store.change([0, 1, 2, 3, 4], [0, 1, 2], 'close')
      // Only one of the first three members stays, so the volume's replicas have to move.
      await store.change([2, 3, 5], [2, 3, 4], 'kill')
      await store.expectToleratedFailure(2)
      if (IS_LONG_FORM) {
        await store.addClient()
        for (const host of [2, 3, 5]) await store.restart(host, 'wipe')
        for (const blocked of [[2], [3], [5], [2, 3, 5]]) await store.block(blocked, BLOCK_MS)
        for (const host of [5, 3, 2]) await store.restart(host, 'kill')
        await store.change([2, 5, 6], [5, 2], 'close')
        await store.expectToleratedFailure(5)
      }
      await store.settle()
      await history.expectLinearizable()
    })

    it.runIf(IS_LONG_FORM)(
      `while three members become one, and three again${ONLY_LONG}`,
      async () => {
        await using hosts = await Hosts.create()
        using history = new History()
        const store = new StoreDeployment(hosts, history, ['spores'])
        await store.found([0, 1, 2])
        await store.addClient()
        await store.change([2], [2, 0], 'kill')
        await store.restart(2, 'kill')
        await store.change([2, 3, 4], [2], 'kill')
        await store.expectToleratedFailure(2)
        await store.settle()
        await history.expectLinearizable()
      },
    )
  },
)
