/**
 * The other side of a bridge, which floods it in the way that its parent asks for. It needs the
 * network namespace of the test that starts it.
 */
import { once } from 'node:events'
import { setImmediate as turn } from 'node:timers/promises'
import type { BulkChannel } from '@mycelium/interface'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import { acceptInvitation, createBridgeKey, type DialingBridgeInit } from '../../src/index.ts'
import { PURPOSES } from '../../src/wire.ts'
import { endOf, linkHeader, streamFrame, UntrustedPeer } from '../untrusted-peer.ts'

const ID = '0123456789abcdef'
/** Each round of a flood sends this many frames. */
const ROUND = 1_000

type Flood = (peer: UntrustedPeer, signal: AbortSignal) => Promise<unknown>

/** Sends the frames that `frameOf` makes for ever higher numbers, as fast as they are taken. */
async function sendFrames(
  channel: BulkChannel,
  signal: AbortSignal,
  frameOf: (count: number) => Buffer,
): Promise<void> {
  for (let count = 0; ; count++) {
    await channel.send(frameOf(count), { signal, mayWait: true })
    if (count % ROUND === 0) await turn(undefined, { signal })
  }
}

const opening =
  (name: string): Flood =>
  async (peer, signal) => {
    const channel = await peer.open(PURPOSES.toListener)
    void endOf(channel)
    await sendFrames(channel, signal, (count) => streamFrame('open', count + 2, `${ID} ${name}`))
  }

const FLOODS = {
  'streams to an export': opening('echo'),
  'streams to no export': opening('secret'),
  async 'frames of one byte'(peer, signal) {
    const channel = await peer.open(PURPOSES.toListener)
    await channel.send(streamFrame('open', 2, `${ID} echo`))
    await channel.receive().next()
    await sendFrames(channel, signal, () => streamFrame('data', 2, 'x'))
  },
  async 'keep-alive frames'(peer, signal) {
    const link = (await peer.connect(PURPOSES.toListener)).resume()
    const ping = Buffer.concat([linkHeader('ping', 8), Buffer.alloc(8)])
    const pings = Buffer.concat(Array.from({ length: ROUND }, () => ping))
    while (!link.destroyed) {
      if (link.write(pings)) await turn(undefined, { signal })
      else await once(link, 'drain', { signal })
    }
  },
  async 'oversized frames'(peer, signal) {
    const link = (await peer.connect(PURPOSES.toListener)).resume()
    await once(link.end(linkHeader('data', 2 ** 32 - 1)), 'close', { signal })
  },
  channels: (peer) =>
    Promise.all([PURPOSES.toListener, PURPOSES.toDialer].map((it) => peer.open(it))),
} satisfies Record<string, Flood>

let init: DialingBridgeInit

const procedures = {
  /** Becomes the other side, and returns the names of the floods. */
  async accept(token: string) {
    const key = createBridgeKey()
    const { addresses, fingerprint } = await acceptInvitation({ token, key })
    init = { key, dial: addresses, peer: fingerprint }
    return Object.keys(FLOODS)
  },

  /** Floods for `ms`, and begins again whenever the bridge ends the connection. */
  async flood(name: keyof typeof FLOODS, ms: number) {
    const signal = AbortSignal.timeout(ms)
    while (!signal.aborted) {
      const peer = new UntrustedPeer(init)
      await FLOODS[name](peer, signal).catch(() => {})
      await peer.stop()
    }
  },
}

serveProcedures(procedures)
