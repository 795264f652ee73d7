/** Tests `listen`, `connect` and `loadOrCreateKey` over loopback. */
import { createHash, generateKeyPairSync, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chmod, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { pipe } from 'it-pipe'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  type Channel,
  connect,
  createNodeCertificate,
  listen,
  type ListenOptions,
  loadOrCreateKey,
} from '../src/index.ts'
import { Cable } from '../src/testing/cable.ts'
import { removeFolder, TEST_INIT, temporaryFolder } from './channel-harness.ts'

const HOST = '127.0.0.1'
const [ann, bob] = [createNodeCertificate('ann'), createNodeCertificate('bob')]
const AS_ANN = { ...TEST_INIT, key: ann, pin: bob.fingerprint }
const AS_BOB = { ...TEST_INIT, key: bob, allow: [ann.fingerprint] }
const { bufferBytesMax, messageBytesMax } = TEST_INIT
const PATIENCE = { timeout: 30_000 }

type Handler = (channel: Channel) => unknown

async function serve(handler: Handler, more: Partial<ListenOptions> = {}): Promise<string> {
  const server = await listen(`${HOST}:0`, { ...AS_BOB, ...more }, handler)
  onTestFinished(() => server.close())
  return server.address
}

async function echo(channel: Channel): Promise<void> {
  for await (const bytes of channel) await channel.send(bytes)
}

async function textsOf(source: AsyncIterable<Uint8Array>): Promise<string[]> {
  const texts: string[] = []
  for await (const bytes of source) texts.push(Buffer.from(bytes).toString())
  return texts
}

describe('a channel', () => {
  it('carries text and bytes both ways, and names its peer', async () => {
    const channel = await connect(
      await serve(async (own) => {
        await own.send(own.peer)
        await echo(own)
      }),
      AS_ANN,
    )
    await channel.send('grüß')
    await channel.send(Uint8Array.of(33))
    await channel.end()
    expect(await textsOf(channel)).toEqual([ann.fingerprint, 'grüß', '!'])
    expect(channel.peer).toBe(bob.fingerprint)
    await expect(channel.send('late')).rejects.toMatchObject({ code: 'ERR_BULK_CLOSED' })
  })

  it('is a stage of it-pipe at both ends', async () => {
    const channel = await connect(await serve((own) => pipe(own, own)), AS_ANN)
    expect(await pipe(['one', 'two'], channel, textsOf)).toEqual(['one', 'two'])
  })

  it('can be read again after an abort', async () => {
    const channel = await connect(await serve(echo), AS_ANN)
    const stop = new AbortController()
    const reading = textsOf(channel.receive({ signal: stop.signal }))
    stop.abort(new Error('enough'))
    await expect(reading).rejects.toThrow('enough')
    await channel.sink(['again'])
    expect(await textsOf(channel)).toEqual(['again'])
  })

  it('goes on over another address when one fails', async () => {
    const address = await serve(echo)
    const cable = new Cable({ host: HOST, port: Number(address.split(':')[1]) })
    onTestFinished(() => cable.close())
    const { port } = (await cable.listen({ host: HOST, port: 0 })) as { port: number }
    const channel = await connect([`${HOST}:${port}`, address], AS_ANN)
    await vi.waitUntil(() => channel.bulk.links().length === 2, PATIENCE)
    cable.cut()
    expect(await pipe(['still'], channel, textsOf)).toEqual(['still'])
  })

  const writers = {
    'a stream': (channel: Channel, chunks: Iterable<Uint8Array>) =>
      pipeline(Readable.from(chunks, { objectMode: false }), channel.toNodeStream()),
    sink: (channel: Channel, chunks: Iterable<Uint8Array>) => channel.sink(chunks),
  }
  it.each(Object.entries(writers))('holds back %s until the reader reads', async (_, write) => {
    const mayRead = Promise.withResolvers<void>()
    const address = await serve(async (own) => {
      const stream = own.toNodeStream()
      await once(stream, 'readable')
      await mayRead.promise
      const hash = createHash('sha256')
      for await (const chunk of stream) hash.update(chunk as Uint8Array)
      await own.send(hash.digest('hex'))
    })
    const channel = await connect(address, AS_ANN)
    const sent = createHash('sha256')
    let takenBytes = 0
    function* chunks(): Generator<Uint8Array> {
      for (; takenBytes < 8 * bufferBytesMax; takenBytes += messageBytesMax) {
        const chunk = randomBytes(messageBytesMax)
        sent.update(chunk)
        yield chunk
      }
    }
    const writing = write(channel, chunks())
    await vi.waitUntil(() => takenBytes >= 1.5 * bufferBytesMax, PATIENCE)
    // These take many round trips, in which an unchecked writer would go on.
    for (let turn = 0; turn < 5; turn++) await (await connect(await serve(echo), AS_ANN)).close()
    expect(takenBytes).toBeLessThan(3 * bufferBytesMax)
    mayRead.resolve()
    await writing
    expect(await textsOf(channel)).toEqual([sent.digest('hex')])
  })

  it('splits a large chunk of a stream, and skips an empty one', async () => {
    const address = await serve((own) => pipeline(own.toNodeStream(), own.toNodeStream()))
    const stream = (await connect(address, AS_ANN)).toNodeStream()
    const large = 'x'.repeat(3 * messageBytesMax + 1)
    stream.write('')
    stream.end(large)
    expect(await text(stream)).toBe(large)
  })

  it('never lets a broken stream look complete', async () => {
    const failed = Promise.withResolvers<Error>()
    const began = Promise.withResolvers<void>()
    const read: Handler = (own) => (began.resolve(), text(own.toNodeStream()))
    const channel = await connect(await serve(read, { onError: failed.resolve }), AS_ANN)
    async function* broken(): AsyncGenerator<string> {
      yield 'half'
      await began.promise
      throw new Error('the disk failed')
    }
    await expect(pipeline(broken, channel.toNodeStream())).rejects.toThrow('the disk failed')
    expect(await failed.promise).toMatchObject({ code: 'ERR_BULK_ABORTED' })
  })
})

describe('a server', () => {
  it('aborts the channel of a handler that throws, warns, and goes on', async () => {
    const address = await serve(async (own) => {
      const [word = ''] = await textsOf(own)
      if (word === 'bad') throw new Error('the handler failed')
      await own.send(word)
    })
    const ask = async (word: string) => await pipe([word], await connect(address, AS_ANN), textsOf)
    const warned = once(process, 'warning')
    await expect(ask('bad')).rejects.toMatchObject({ code: 'ERR_BULK_ABORTED' })
    expect(await warned).toMatchObject([{ message: 'the handler failed' }])
    expect(await ask('good')).toEqual(['good'])
  })

  it('aborts its channels when it is closed, without reporting that', async () => {
    const errors: Error[] = []
    const onError = (error: Error): void => void errors.push(error)
    const server = await listen(`${HOST}:0`, { ...AS_BOB, onError }, echo)
    const reading = textsOf(await connect(server.address, AS_ANN))
    await Promise.all([expect(reading).rejects.toThrow('aborted'), server.close()])
    expect(errors).toEqual([])
  })

  it('refuses a key that it does not allow, and an address that is taken', async () => {
    const address = await serve(echo, { allow: [bob.fingerprint] })
    await expect(connect(address, AS_ANN)).rejects.toMatchObject({
      code: 'ERR_BULK_UNREACHABLE',
      message: expect.stringContaining(`no server at ${address} accepts the key`),
    })
    await expect(listen(address, AS_BOB, echo)).rejects.toMatchObject({ code: 'EADDRINUSE' })
  })

  it('changes whom it allows, and aborts the channels of a key that it drops', async () => {
    const cat = createNodeCertificate('cat')
    await using server = await listen(`${HOST}:0`, { ...AS_BOB, onError() {} }, echo)
    const reading = textsOf(await connect(server.address, AS_ANN))
    expect(() => server.setAllowed(['cat'])).toThrow(/^each of fingerprints must be a fingerprint/)
    server.setAllowed([ann.fingerprint, cat.fingerprint])
    const kept = await connect(server.address, { ...AS_ANN, key: cat })
    server.setAllowed([cat.fingerprint])
    await expect(reading).rejects.toMatchObject({ code: 'ERR_BULK_ABORTED' })
    const refused = { code: 'ERR_BULK_UNREACHABLE' }
    await expect(connect(server.address, AS_ANN)).rejects.toMatchObject(refused)
    expect(await pipe(['still open'], kept, textsOf)).toEqual(['still open'])
  })

  it('refuses a channel beyond its limit, and an empty message', async () => {
    const address = await serve(echo, { sessionsMax: 1 })
    await using first = await connect(address, AS_ANN)
    await expect(connect(address, AS_ANN)).rejects.toMatchObject({ code: 'ERR_BULK_REFUSED' })
    await expect(first.send('')).rejects.toThrow(RangeError)
  })

  it.each(['7200', 'host', 'host:', ':7200', 'host:65536', '::1:7200'])(
    'refuses the address %s',
    async (address) => {
      await expect(listen(address, AS_BOB, echo)).rejects.toThrow(/^address must be HOST:PORT/)
    },
  )
})

describe('waiting for a peer', () => {
  const WAITING = { ...AS_ANN, waitForPeer: true }

  it('ends when the server comes, or with the signal', async () => {
    const absent = createServer((socket) => socket.destroy()).listen(0, HOST)
    await once(absent, 'listening')
    const address = `${HOST}:${(absent.address() as { port: number }).port}`
    const stop = new AbortController()
    const given = connect(address, { ...WAITING, signal: stop.signal })
    await once(absent, 'connection')
    stop.abort(new Error('enough'))
    await expect(given).rejects.toThrow('enough')
    const connecting = connect(address, WAITING)
    await once(absent, 'connection')
    await once(absent, 'connection')
    await once(absent.close(), 'close')
    await using _ = await listen(address, AS_BOB, echo)
    expect(await pipe(['here'], await connecting, textsOf)).toEqual(['here'])
  })

  it('ends at a server with another key', async () => {
    await expect(connect(await serve(echo, { key: ann }), WAITING)).rejects.toMatchObject({
      code: 'ERR_RHIZOMORPH_PEER_KEY',
    })
  })
})

describe('a key file', () => {
  async function newFolder(): Promise<string> {
    const folder = await temporaryFolder()
    onTestFinished(() => removeFolder(folder))
    return folder
  }

  it('is created once, for its owner alone, even by racing calls', async () => {
    const folder = join(await newFolder(), 'keys')
    const path = join(folder, 'node.key')
    const keys = await Promise.all([1, 2, 3, 4].map(() => loadOrCreateKey(path)))
    keys.push(await loadOrCreateKey(path))
    expect(new Set(keys.map(({ fingerprint }) => fingerprint)).size).toBe(1)
    expect((await stat(path)).mode & 0o777).toBe(0o600)
    expect(await readdir(folder)).toEqual(['node.key'])
    await chmod(path, 0o660)
    expect((await loadOrCreateKey(path)).fingerprint).toBe(keys[0]?.fingerprint)
    expect((await stat(path)).mode & 0o777).toBe(0o600)
    await chmod(path, 0o644)
    await expect(loadOrCreateKey(path)).rejects.toMatchObject({ code: 'ERR_DISK_UNSAFE_PATH' })
  })

  it('is never replaced if it holds something else', async () => {
    const path = join(await newFolder(), 'node.key')
    const other = generateKeyPairSync('x25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
    for (const content of ['', 'notes', other.toString()]) {
      await writeFile(path, content, { mode: 0o600 })
      await expect(loadOrCreateKey(path)).rejects.toMatchObject({ code: 'ERR_RHIZOMORPH_KEY_FILE' })
      expect(await readFile(path, 'utf8')).toBe(content)
    }
  })
})
