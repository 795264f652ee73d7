/** Helpers that set up a small network of members and open channels between them. */
import { randomBytes } from 'node:crypto'
import type { BulkChannel } from '@mycelium/interface'
import type { BulkChannelSetup } from '@mycelium/interface/testing'
import { afterEach, expect } from 'vitest'
import type { LinkedChannel } from '../src/linked-channel.ts'
import type { NodeChannelsInit } from '../src/node-types.ts'
import type { Cable } from '../src/testing/cable.ts'
import { MemberNet, type NetMember } from '../src/testing/member-net.ts'
import { TEST_INIT } from './channel-harness.ts'

export const INIT = { ...TEST_INIT, retryMs: 1 }

/** A network of an opener, an acceptor that is reached over `cables`, and a relay. */
export interface Net {
  readonly net: MemberNet
  readonly opener: NetMember
  readonly acceptor: NetMember
  readonly relay: NetMember
  readonly cables: readonly Cable[]
}

let nets: MemberNet[] = []
afterEach(async () => {
  await Promise.all(nets.map(async (net) => await net[Symbol.asyncDispose]()))
  nets = []
})

/**
 * Creates a network whose acceptor is reached over `wires` cables, or directly if that is 0. With
 * `webSockets`, the cables lead to the acceptor's WebSocket port, and its direct port is
 * unreachable. The other options apply to the opener.
 */
export async function createNet(
  wires: number,
  { webSockets, ...rest }: Partial<NodeChannelsInit> = {},
): Promise<Net> {
  const init = { ...INIT, ...(webSockets && { webSockets }) }
  const net = new MemberNet([{ ...INIT, ...rest }, init, { ...INIT, isRelay: true }])
  nets.push(net)
  const [opener, acceptor, relay] = (await net.start()).members
  if (!opener || !acceptor || !relay) throw new Error('a member is missing')
  const cables: Cable[] = []
  const hosts: string[] = []
  for (let index = 0; index < wires; index++) {
    const { cable, host } = await net.wireTo(acceptor, webSockets ? 'webSocketPort' : 'port')
    cables.push(cable)
    hosts.push(host)
  }
  if (wires > 0) acceptor.hosts = hosts
  return { net, opener, acceptor, relay, cables }
}

export interface Ends {
  readonly near: LinkedChannel
  readonly far: BulkChannel
}

export async function open({ opener, acceptor }: Pick<Net, 'opener' | 'acceptor'>): Promise<Ends> {
  const accepted = acceptor.channels.accept('test/')[Symbol.asyncIterator]()
  const near = await opener.channels.open(acceptor.node, 'test/channel')
  const next = await accepted.next()
  if (next.done === true) throw new Error('no channel was accepted')
  return { near, far: next.value }
}

export async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) {
    await new Promise((resolve) => {
      setImmediate(resolve)
    })
  }
}

/** Sends 64 messages and compares what arrives. */
export async function exchange(from: BulkChannel, to: BulkChannel): Promise<void> {
  const sent = Array.from({ length: 64 }, () => randomBytes(20_000))
  const received: Uint8Array[] = []
  // Leaving a `for await` loop would close the channel.
  const messages = to.receive()[Symbol.asyncIterator]()
  const receiving = (async () => {
    while (received.length < sent.length) {
      const { value } = await messages.next()
      if (value !== undefined) received.push(Uint8Array.from(value.bytes))
    }
  })()
  for (const message of sent) await from.send(message)
  await from.flush()
  await receiving
  expect(Buffer.concat(received).equals(Buffer.concat(sent))).toBe(true)
}

/** Builds the setup for the channel compliance suite. */
export async function setupOver(world: Net): Promise<BulkChannelSetup> {
  const { near: opener, far: acceptor } = await open(world)
  const { net, cables } = world
  const both = async (state: BulkChannel['state']): Promise<void> =>
    await until(() => opener.state === state && acceptor.state === state)
  return {
    opener,
    acceptor,
    suspend: async () => {
      cables[0]?.cut()
      await both('suspended')
    },
    resume: async () => {
      cables[0]?.mend()
      await both('open')
    },
    lose: async () => {
      cables[0]?.cut()
      await both('suspended')
      net.clock.jump(TEST_INIT.graceMs)
      await both('closed')
    },
    [Symbol.asyncDispose]: async () => await net[Symbol.asyncDispose](),
  }
}
