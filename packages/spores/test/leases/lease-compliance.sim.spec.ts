/** Runs the fencing lease compliance suite against a group of three replicas. */
import { fencingLeasesCases, type FencingLeasesSetup } from '@mycelium/interface/testing'
import { describe, it } from 'vitest'
import { TestGroup } from '../client/group-kit.ts'

/** This is longer than a restart with an election, so that a lease survives one. */
const TTL_MS = 8_000

/** @param isMember - whether the clients run on the replicas */
function setupWith(isMember: boolean): () => Promise<FencingLeasesSetup> {
  return async () => {
    const group = await TestGroup.begin({ clients: isMember ? 0 : 3 })
    return {
      clients: group.nodes.slice(0, 3).map(({ name, leases }) => ({ self: name, leases })),
      clock: group.clock,
      ttlMs: TTL_MS,
      elapse: (ms) => group.elapse(ms),
      setConnected: async (index, isConnected) => {
        const { name } = group.node(index)
        if (isConnected) group.connect(name)
        else group.cutOff(name)
      },
      restartGrantor: async () => {
        for (const server of group.servers) await group.kill(server)
        for (const server of group.servers) await group.start(server)
      },
      stop: (index) => group.node(index).leases.stop(),
      [Symbol.asyncDispose]: () => group[Symbol.asyncDispose](),
    }
  }
}

describe('leases from a three-member group satisfy the lease contract', () => {
  for (const { name, run } of fencingLeasesCases) it(name, () => run(setupWith(false)))
})

describe('leases held by the members themselves satisfy the lease contract', () => {
  for (const { name, run } of fencingLeasesCases) it(name, () => run(setupWith(true)))
})
