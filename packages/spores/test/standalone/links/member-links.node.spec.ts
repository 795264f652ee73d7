import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import { messageTransportCases, type MessageTransportSetup } from '@mycelium/interface/testing'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { JumpingClock } from '@mycelium/rhizomorph/testing'
import { describe, it, vi } from 'vitest'
import { MemberLinks } from '../../../src/standalone/links/member-links.ts'
import { PATIENT } from '../../node-kit.ts'

const NODES = ['a', 'b', 'c'] as NodeId[]
const HANDLERS_MAX = 8

async function setup(): Promise<MessageTransportSetup> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-links-'))
  const [clock, stopped] = [new JumpingClock(), new AbortController()]
  const pairOf = (...nodes: NodeId[]): string => nodes.toSorted().join()
  const cut = new Set<string>()
  const opened: BulkChannel[] = []
  const providers = NODES.map((local) => createUnixChannels({}, { local, folder }))
  await Promise.all(providers.map((provider) => provider.start()))
  const members = providers.map((provider, index) => {
    const self = NODES[index] as NodeId
    const channels: BulkChannelProvider = {
      accept: (prefix) => provider.accept(prefix),
      open: async (peer, purpose, options) => {
        if (cut.has(pairOf(self, peer))) throw new Error('the test has cut the link')
        const channel = await provider.open(peer, purpose, options)
        opened.push(channel)
        return channel
      },
    }
    const links = new MemberLinks({ clock, logger: { log: () => {} }, channels }, self)
    const transport = links.transport('test', { handlersMax: HANDLERS_MAX })
    const peers = NODES.filter((node) => node !== self)
    links.want(peers)
    return { transport, running: links.run(stopped.signal) }
  })
  const transports = members.map(({ transport }) => transport)
  const untilSettled = async (): Promise<void> => {
    const isRight = ({ self }: (typeof transports)[number], peers: readonly NodeId[]): boolean =>
      NODES.every((node) => node === self || peers.includes(node) !== cut.has(pairOf(self, node)))
    await vi.waitUntil(() => transports.every((one) => isRight(one, one.peers())), PATIENT)
  }
  await untilSettled()
  return {
    transports,
    handlersMax: HANDLERS_MAX,
    disconnect: async (one, other) => {
      cut.add(pairOf(one, other))
      for (const channel of opened) {
        if (cut.has(pairOf(channel.local, channel.remote))) channel.abort(new Error('cut'))
      }
      await untilSettled()
    },
    connect: async (one, other) => {
      cut.delete(pairOf(one, other))
      await untilSettled()
    },
    elapse: async (ms) => clock.jump(ms),
    [Symbol.asyncDispose]: async () => {
      stopped.abort()
      await Promise.all(providers.map((provider) => provider.stop()))
      await Promise.all(members.map(({ running }) => running))
      await rm(folder, { recursive: true })
    },
  }
}

describe('the links of a store are a MessageTransport', () => {
  for (const { name, run } of messageTransportCases) it(name, () => run(setup))
})
