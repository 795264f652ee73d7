import { once } from 'node:events'
import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { acceptStreams, type MultiplexedStream, openStreams } from '@mycelium/endpoints'
import { describe, expect, it, onTestFinished } from 'vitest'
import {
  FRAMES_PER_OPEN,
  FRAMES_PER_SECOND,
  LINK_FRAMES_PER_SECOND,
  STREAMS_MAX,
} from '../src/constants.ts'
import { PURPOSES } from '../src/wire.ts'
import { addressOf, record, startBridge, startListener, startService, until } from './bridge-kit.ts'
import { endOf, linkHeader, streamFrame, UntrustedPeer } from './untrusted-peer.ts'

const ID = '0123456789abcdef'
const never = new AbortController()
const aborted = { code: 'ERR_BULK_ABORTED' }

async function start() {
  const { listener, dialerInit } = await startListener()
  const echo = await startService()
  listener.setExports([echo.exportAs('echo')])
  const peer = new UntrustedPeer(dialerInit)
  onTestFinished(() => peer.stop())
  /** Checks that the bridge still serves a correct peer. */
  const expectWorking = async (): Promise<void> => {
    await peer.stop()
    listener.setExports([echo.exportAs('echo')])
    const dialer = await startBridge(dialerInit)
    await until(() => dialer.state === 'connected')
    expect(await text((await dialer.connect('echo')).end('fine'))).toBe('fine')
  }
  return { listener, peer, echo, expectWorking }
}

/** Resolves to the number of bytes that arrive until the other side closes the socket. */
async function bytesUntilClosed(socket: Duplex): Promise<number> {
  let bytes = 0
  socket.on('error', () => {}).on('data', ({ length }: Buffer) => (bytes += length))
  await new Promise((resolve) => socket.once('close', resolve))
  return bytes
}

describe('a peer with a valid key', () => {
  it('gets no channel for a purpose of the members', async () => {
    const { peer, echo } = await start()
    const purposes = ['', 'x', 'endpoint/echo', 'vm/', 'ram/', 'storage/', 'volumes/1', 'tasks/']
    const more = ['pods/1', 'splices/1', 'vm-conversion/1', 'bench/net', 'bridge/', 'bridge/2/pair']
    for (const purpose of [...purposes, ...more]) {
      await expect(peer.open(`${purpose}a`)).rejects.toMatchObject({ code: 'ERR_BULK_REFUSED' })
    }
    expect(await endOf(await peer.open(`${PURPOSES.toListener}/more`))).toMatchObject(aborted)
    expect(echo.sockets).toEqual([])
  })

  it('gets no answer to a protocol of the members, inside TLS or without it', async () => {
    const { listener, peer } = await start()
    const select = '\u0013/multistream/1.0.0\n\u0018/mycelium/handshake/1.0\n'
    for (const request of [select, 'GET /v1/status HTTP/1.1\r\nhost: x\r\n\r\n']) {
      const inside = await peer.connect()
      inside.write(request)
      expect(await bytesUntilClosed(inside)).toBe(0)
      const plain = connect(addressOf(listener))
      plain.write(request)
      // A TLS alert has 7 bytes.
      expect(await bytesUntilClosed(plain)).toBeLessThanOrEqual(7)
    }
  })

  it('reaches nothing that is not exported, and puts no text into the events', async () => {
    const { listener, peer, echo } = await start()
    const refused = record(listener, 'refused')
    const streams = openStreams(await peer.open(PURPOSES.toListener))
    const names = [`127.0.0.1:${echo.address.port}`, 'ECHO', '../echo', 'echo\n', '__proto__']
    const labels = ['echo', `\u001b[2J echo`, '', `${ID} constructor`]
    for (const label of [...names.map((name) => `${ID} ${name}`), ...labels]) {
      await expect(streams.open(label, never)).rejects.toMatchObject({ why: 'unknown-service' })
    }
    await listener.stop()
    expect(echo.sockets).toEqual([])
    for (const { id, name } of refused) expect(`${id} ${name}`).toMatch(/^\w* \w*$/)
  })

  it('cannot replace its key by pairing again', async () => {
    const { peer, expectWorking } = await start()
    const channel = await peer.open(PURPOSES.pair)
    await channel.send(Buffer.from('a'.repeat(64)))
    expect((await channel.receive().next()).value?.bytes[0]).toBe(1)
    await expectWorking()
  })

  it('loses its channel for an oversized frame, and for limits that fit no frame', async () => {
    const { peer, expectWorking } = await start()
    const channel = await peer.open(PURPOSES.toListener)
    await channel.send(streamFrame('open', 2, 'x'.repeat(256)))
    expect(await endOf(channel)).toMatchObject(aborted)
    for (const purpose of [PURPOSES.toListener, PURPOSES.toDialer]) {
      expect(await endOf(await peer.open(purpose, { messageBytesMax: 8 }))).toMatchObject(aborted)
    }
    const link = await peer.connect(PURPOSES.toListener)
    link.write(linkHeader('data', 2 ** 32 - 1))
    await bytesUntilClosed(link)
    await expectWorking()
  })

  it.each([
    ['no JSON', 'hello\n', 'not JSON'],
    ['a line without an end', 'x'.repeat(40_000), 'more than 32768 bytes'],
    ['a name with markup', '[{"name":"<b>"}]\n', 'a malformed export'],
  ])('loses its channel for a list of exports with %s', async (_, line, message) => {
    const { listener, peer } = await start()
    const { ended } = acceptStreams(await peer.open(PURPOSES.toDialer), {
      onRequest(request) {
        request.accept()
        request.stream.write(line)
      },
    })
    await ended
    expect(listener.lastError?.message).toContain(message)
    expect(listener.offers).toEqual([])
  })

  it('opens no more streams than the bridge allows, and no faster', async () => {
    const { listener, peer } = await start()
    const connect = async (): Promise<Duplex> => new Duplex({ read() {}, write() {} })
    const wide = { isHealthy: true, connect, streamsMax: STREAMS_MAX }
    listener.setExports(['a', 'b'].map((name) => ({ ...wide, name })))
    const refused = record(listener, 'refused')
    const startMs = performance.now()
    const channel = await peer.open(PURPOSES.toListener)
    void endOf(channel)
    for (let id = 2; id <= STREAMS_MAX + 2; id++) {
      await channel.send(streamFrame('open', id, `${ID} ${id % 2 === 0 ? 'a' : 'b'}`))
    }
    await until(() => refused.length > 0)
    expect([listener.streamCount, refused[0]?.why]).toEqual([STREAMS_MAX, 'busy'])
    // This is a lower bound, which a busy machine cannot break.
    const limitMs = (1_000 * STREAMS_MAX * FRAMES_PER_OPEN) / FRAMES_PER_SECOND
    expect(performance.now() - startMs).toBeGreaterThan(0.9 * limitMs)
  })

  it('cannot queue one-byte frames as one object each', async () => {
    const { listener, peer } = await start()
    const chunks: Buffer[] = []
    let resume: (() => void) | undefined
    const stalled = new Duplex({
      read() {},
      write(chunk: Buffer, _, done) {
        if (chunks.push(chunk) === 1) resume = done
        else done()
      },
    })
    listener.setExports([{ name: 'stalled', isHealthy: true, connect: async () => stalled }])
    const channel = await peer.open(PURPOSES.toListener)
    const streams = openStreams(channel)
    const stream: MultiplexedStream = await streams.open(`${ID} stalled`, never)
    const bytes = Buffer.from(Array.from({ length: 5_000 }, (_, index) => index % 251))
    for (const byte of bytes) await channel.send(streamFrame('data', 2, Buffer.of(byte)))
    // The refusal comes after all those frames were handled.
    await expect(streams.open('later', never)).rejects.toThrow('refuses')
    stream.end()
    resume?.()
    await once(stalled, 'finish')
    expect(Buffer.concat(chunks).equals(bytes)).toBe(true)
    expect(chunks.length).toBeLessThan(20)
  })

  it('has its keep-alive frames read no faster than the limit', async () => {
    const { peer } = await start()
    const link = await peer.connect(PURPOSES.toListener)
    const ping = Buffer.concat([linkHeader('ping', 8), Buffer.alloc(8)])
    const startMs = performance.now()
    link.write(Buffer.alloc(2 * LINK_FRAMES_PER_SECOND * ping.length, ping))
    link.write(linkHeader('data', 2 ** 32 - 1))
    await bytesUntilClosed(link)
    // Of the 2 s, a burst and the last two reads are free. A busy machine cannot break this bound.
    expect(performance.now() - startMs).toBeGreaterThan(1_000)
  })

  it('keeps one channel for each direction, however many it opens', async () => {
    const { peer, expectWorking } = await start()
    const first = await peer.open(PURPOSES.toListener)
    const second = await peer.open(PURPOSES.toListener)
    expect(await endOf(first)).toMatchObject(aborted)
    expect(second.state).toBe('open')
    await expectWorking()
  })
})
