/** Runs the key-value compliance suite against a group of three replicas. */
import { keyValueStateCases, type KeyValueStateSetup } from '@mycelium/interface/testing'
import { sampleOf } from '@mycelium/test-support/long-form'
import { describe, it } from 'vitest'
import { TestGroup } from './group-kit.ts'

const QUOTA_BYTES = 6 * 1_024 * 1_024

/** @param isMember - whether the clients run on the replicas */
function setupWith(isMember: boolean): () => Promise<KeyValueStateSetup> {
  return async () => {
    const group = await TestGroup.begin({
      clients: isMember ? 0 : 3,
      state: { quotaBytes: QUOTA_BYTES },
    })
    return {
      clients: group.nodes.slice(0, 3).map(({ client }) => ({ state: client })),
      clock: group.clock,
      limits: { callsMax: 256, quotaBytes: QUOTA_BYTES },
      elapse: (ms) => group.elapse(ms),
      setConnected: async (index, isConnected) => {
        const { name } = group.node(index)
        if (isConnected) group.connect(name)
        else group.cutOff(name)
      },
      restart: async () => {
        for (const server of group.servers) await group.kill(server)
        for (const server of group.servers) await group.start(server)
      },
      compact: (revision) => group.compact(revision),
      close: (index) => group.node(index).client.close(),
      [Symbol.asyncDispose]: () => group[Symbol.asyncDispose](),
    }
  }
}

describe('clients of a three-member group satisfy the key-value contract', () => {
  for (const { name, run } of keyValueStateCases) it(name, () => run(setupWith(false)))
})

/**
 * A member that was cut off gets the missed changes first, and only then learns of the compaction.
 */
const NOT_AT_MEMBERS = 'a watch whose next revision was compacted while cut off ends'

describe('members of a three-member group, as its clients, satisfy the contract', () => {
  for (const { name, run } of sampleOf(keyValueStateCases)) {
    if (name !== NOT_AT_MEMBERS) it(name, () => run(setupWith(true)))
  }
})
