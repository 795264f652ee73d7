import { buffer, text } from 'node:stream/consumers'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import { createMemoryChannelPair, type MemoryChannelPair } from '@mycelium/interface/testing'
import { describe, expect, it, vi } from 'vitest'
import { DATA_BYTES_MAX } from '../src/constants.ts'
import type { MuxRole } from '../src/core/mux-types.ts'
import { StreamMux } from '../src/core/stream-mux.ts'
import { MuxConnection } from '../src/mux-connection.ts'
import type { MuxStream } from '../src/mux-stream.ts'
import { decodeFrame, encodeFrame } from '../src/wire.ts'
import { until } from './endpoint-kit.ts'

const never = new AbortController().signal

interface Ends {
  readonly pair: MemoryChannelPair
  readonly client: MuxConnection
  readonly server: MuxConnection
  /** The streams that the server has accepted. */
  readonly streams: MuxStream[]
}

function connectEnds(onStream?: (stream: MuxStream) => void, streamsMax = 8): Ends {
  const pair = createMemoryChannelPair({ acceptor: 'server' as NodeId })
  const client = new MuxConnection(pair.opener, { role: 'opener', streamsMax })
  const streams: MuxStream[] = []
  const server: MuxConnection = new MuxConnection(pair.acceptor, {
    role: 'acceptor',
    streamsMax,
    onStream:
      onStream ??
      ((stream): void => {
        streams.push(stream)
        server.accept(stream)
      }),
  })
  return { pair, client, server, streams }
}
const closed = async (stream: MuxStream): Promise<Error | null> => {
  await until(() => stream.closed)
  return stream.errored
}

describe('streams over a channel', () => {
  it('each side can half-close independently', async () => {
    const { client, server, streams } = connectEnds()
    const near = await client.open({ signal: never })
    near.end('question')
    const [far] = streams
    if (far === undefined) throw new Error('no stream')
    expect(await text(far)).toBe('question')
    expect(far.writable).toBe(true)
    far.write('an ')
    far.end('answer')
    expect(await text(near)).toBe('an answer')
    await until(() => client.streamCount + server.streamCount === 0)
    expect([near.errored, far.errored]).toEqual([null, null])
  })

  it('a reader that leaves its loop early resets the stream', async () => {
    const { client, streams } = connectEnds()
    const near = await client.open({ signal: never })
    near.on('error', () => {}).write('the first part')
    for await (const _ of streams[0]!) break
    expect(await closed(near)).toBeInstanceOf(Error)
  })

  it('large data arrives intact in both directions', async () => {
    const { client, streams } = connectEnds()
    const near = await client.open({ signal: never })
    for (const far of streams) far.pipe(far)
    const sent = Buffer.alloc(5_000_000)
    for (let at = 0; at < sent.byteLength; at += 4) sent.writeUInt32LE(at, at)
    near.end(sent)
    expect((await buffer(near)).equals(sent)).toBe(true)
  })

  it('an unread stream blocks no other, and applies backpressure to its writer', async () => {
    const { client, streams } = connectEnds()
    const stopped = await client.open({ signal: never })
    const [far] = streams
    let written = 0
    let isFull = false
    const chunk = Buffer.alloc(65_536)
    const fill = (): void => {
      stopped.write(chunk, () => {
        written += chunk.byteLength
        fill()
      })
    }
    fill()
    // Another stream is not blocked meanwhile.
    const other = await client.open({ signal: never })
    streams[1]?.pipe(streams[1])
    for (let turn = 0; turn < 50; turn++) {
      const before = written
      other.write('x')
      await new Promise((resolve) => {
        other.once('data', resolve)
      })
      isFull = written === before
    }
    expect(isFull).toBe(true)
    expect(written).toBeLessThan(1_000_000)
    expect(far?.receivedBytes).toBeLessThan(1_000_000)
    stopped.destroy()
    expect(await closed(far as MuxStream)).toMatchObject({ code: 'ERR_ENDPOINTS_RESET' })
  })

  it('destroying a stream resets it', async () => {
    const { client, streams } = connectEnds()
    const near = await client.open({ signal: never })
    streams[0]?.destroy()
    expect(await closed(near)).toMatchObject({ code: 'ERR_ENDPOINTS_RESET', node: 'server' })
    expect(client.streamCount).toBe(0)
  })

  it('a refusal includes its reason', async () => {
    const { client } = connectEnds((stream) => {
      stream.resetCode = 'unreachable'
      stream.destroy()
    })
    await expect(client.open({ signal: never })).rejects.toMatchObject({
      code: 'ERR_ENDPOINTS_REFUSED',
      why: 'unreachable',
    })
  })

  it('the stream limit is enforced, and closing a stream frees a slot', async () => {
    const { client } = connectEnds(undefined, 1)
    const only = await client.open({ signal: never })
    await expect(client.open({ signal: never })).rejects.toMatchObject({
      code: 'ERR_ENDPOINTS_FULL',
      max: 1,
    })
    only.destroy()
    await until(() => client.streamCount === 0)
    // The reset is sent before the next stream is opened.
    const again = await client.open({ signal: never })
    expect(again.destroyed).toBe(false)
  })

  it('opening a stream can be aborted by its signal', async () => {
    const opened: MuxStream[] = []
    const { client, server } = connectEnds((stream) => opened.push(stream))
    const giveUp = new AbortController()
    const opening = client.open({ signal: giveUp.signal })
    await until(() => opened.length === 1)
    giveUp.abort(new Error('enough'))
    await expect(opening).rejects.toThrow('enough')
    await until(() => server.streamCount === 0)
    await expect(client.open({ signal: giveUp.signal })).rejects.toThrow('enough')
  })

  it('a stream stalls while the channel is suspended, and then resumes', async () => {
    const { pair, client, streams } = connectEnds()
    const near = await client.open({ signal: never })
    pair.suspend()
    near.end(Buffer.alloc(500_000, 7))
    const [far] = streams
    pair.resume()
    expect(far === undefined ? 0 : (await buffer(far)).byteLength).toBe(500_000)
  })
})

describe('bundles', () => {
  const COUNT = 8
  const words = Array.from({ length: COUNT }, (_, at) => `word ${at}`)

  /** Sends a word on each of several streams in one turn, and returns the responses. */
  async function sayAll(client: MuxConnection): Promise<string[]> {
    const streams = await Promise.all(words.map(() => client.open({ signal: never })))
    return await Promise.all(streams.map((stream, at) => text(stream.end(words[at]))))
  }

  /** Runs an echoing peer of an older version that does not support bundles. */
  function withoutBundles(channel: BulkChannel, role: MuxRole, heard: string[] = []) {
    const mux = new StreamMux({ role, streamsMax: COUNT, dataBytesMax: DATA_BYTES_MAX })
    const send = (): void => {
      for (let next = mux.next('bulk'); next !== undefined; next = mux.next('bulk')) {
        void channel.send(encodeFrame(next.frame))
      }
    }
    const run = async (): Promise<void> => {
      for await (const { bytes } of channel.receive()) {
        const frame = decodeFrame(bytes)
        // An old opener would mistake such a frame for credit on its first stream.
        if (role === 'opener') expect(frame.type).not.toBe('credit')
        for (const effect of mux.step({ type: 'frame', frame })) {
          const { id } = effect
          if (effect.type === 'opened') mux.step({ type: 'accept', id })
          if (effect.type === 'ended') mux.step({ type: 'end', id })
          if (effect.type !== 'data') continue
          heard.push(Buffer.concat(effect.parts).toString())
          mux.step({ type: 'write', id, parts: effect.parts })
        }
        send()
      }
    }
    return { mux, send, running: run() }
  }

  it('carry the small frames of one turn, both ways', async () => {
    const { pair, client, server } = connectEnds((stream) => {
      server.accept(stream.pipe(stream))
    }, 2 * COUNT)
    await sayAll(client)
    const sends = [pair.opener, pair.acceptor].map((channel) => vi.spyOn(channel, 'send'))
    expect(await sayAll(client)).toEqual(words)
    // Each stream has three frames each way.
    for (const { mock } of sends) expect(mock.calls.length).toBeLessThan(2 * COUNT)
  })

  it('are not sent to an acceptor that does not support them', async () => {
    const pair = createMemoryChannelPair()
    const { running } = withoutBundles(pair.acceptor, 'acceptor')
    const client = new MuxConnection(pair.opener, { role: 'opener', streamsMax: COUNT })
    expect(await Promise.race([sayAll(client), running])).toEqual(words)
  })

  it('are not sent to an opener that does not support them', async () => {
    const pair = createMemoryChannelPair()
    const left = [...words]
    const server: MuxConnection = new MuxConnection(pair.acceptor, {
      role: 'acceptor',
      streamsMax: COUNT,
      onStream: (stream) => {
        server.accept(stream)
        stream.write(left.shift())
      },
    })
    const heard: string[] = []
    const { mux, send, running } = withoutBundles(pair.opener, 'opener', heard)
    for (let count = 0; count < COUNT; count++) mux.open()
    send()
    await Promise.race([until(() => heard.length === COUNT), running])
    expect(heard).toEqual(words)
  })

  it('do not accumulate while the channel is blocked', async () => {
    const pair = createMemoryChannelPair({ bufferBytesMax: 4_096 })
    withoutBundles(pair.acceptor, 'acceptor')
    const client = new MuxConnection(pair.opener, { role: 'opener', streamsMax: 1 })
    const near = await client.open({ signal: never })
    pair.suspend()
    let written = 0
    for (let turn = 0; turn < 200; turn++) {
      near.write(Buffer.alloc(64), () => written++)
      await new Promise(setImmediate)
    }
    expect(written).toBeLessThan(4_096 / 64)
    expect(client.isClosed).toBe(false)
  })
})

describe('the end of the channel', () => {
  it.each<[string, (ends: Ends) => void]>([
    ['is lost', ({ pair }): void => pair.lose()],
    ['is aborted here', ({ client }): void => client.abort(new Error('enough'))],
    ['is aborted there', ({ server }): void => server.abort(new Error('enough'))],
    ['is closed there', ({ pair }): void => void pair.acceptor.close()],
  ])('%s: all its streams are reset, and no new ones open', async (_, endIt) => {
    const ends = connectEnds()
    const { client, server } = ends
    const near = await client.open({ signal: never })
    endIt(ends)
    expect(await closed(near)).toMatchObject({ code: 'ERR_ENDPOINTS_RESET' })
    await Promise.all([client.ended, server.ended])
    expect([client.isClosed, server.isClosed, client.streamCount]).toEqual([true, true, 0])
    await expect(client.open({ signal: never })).rejects.toMatchObject({
      code: 'ERR_ENDPOINTS_RESET',
    })
  })

  it.each([
    ['no frame', Uint8Array.of(1, 2, 3)],
    ['a frame of no stream', Buffer.concat(encodeFrame({ type: 'end', id: 9 }))],
  ])('%s from the peer ends it', async (_, bytes) => {
    const pair = createMemoryChannelPair()
    const server = new MuxConnection(pair.acceptor, { role: 'acceptor', streamsMax: 1 })
    await pair.opener.send(bytes)
    await server.ended
    expect(pair.acceptor.state).toBe('closed')
    await expect(pair.opener.receive().next()).rejects.toMatchObject({ code: 'ERR_BULK_ABORTED' })
  })
})
