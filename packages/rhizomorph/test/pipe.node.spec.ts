import type { BulkChannel } from '@mycelium/interface'
import { pipe } from 'it-pipe'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createUnixChannels, type UnixChannels } from '../src/unix-channels.ts'
import { ACCEPTOR, OPENER, removeFolder, temporaryFolder, TEST_INIT } from './channel-harness.ts'

/** Together the messages are four times as large as a channel's buffer, so senders must wait. */
const MESSAGE_BYTES = TEST_INIT.bufferBytesMax / 16
const NUMBERS = Array.from({ length: 64 }, (_, index) => index)

function* messages(): Generator<Uint8Array> {
  for (const number of NUMBERS) yield new Uint8Array(MESSAGE_BYTES).fill(number)
}

async function* increment(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const bytes of source) yield bytes.map((byte) => byte + 1)
}

async function lastBytes(source: AsyncIterable<Uint8Array>): Promise<unknown[]> {
  const found = []
  for await (const bytes of source) found.push(bytes[MESSAGE_BYTES - 1])
  return found
}

describe('a channel in pipe() of it-pipe', () => {
  let folder: string
  let providers: readonly UnixChannels[]
  let opener: BulkChannel
  let acceptor: BulkChannel

  beforeEach(async () => {
    folder = await temporaryFolder()
    const client = createUnixChannels({}, { ...TEST_INIT, local: OPENER, folder })
    const server = createUnixChannels({}, { ...TEST_INIT, local: ACCEPTOR, folder })
    providers = [client, server]
    await server.start()
    const accepted = server.accept('pipe/')[Symbol.asyncIterator]()
    opener = await client.open(ACCEPTOR, 'pipe/1')
    acceptor = (await accepted.next()).value as BulkChannel
  })
  afterEach(async () => {
    await Promise.all(providers.map(async (provider) => await provider.stop()))
    await removeFolder(folder)
  })

  it('is the last stage at the sender and the first at the receiver', async () => {
    const [received] = await Promise.all([pipe(acceptor, lastBytes), pipe(messages(), opener)])
    expect(received).toEqual(NUMBERS)
  })

  it('is a middle stage whose peer transforms the messages, and closes at the end', async () => {
    const [received] = await Promise.all([
      pipe(messages(), opener, lastBytes),
      pipe(acceptor, increment, acceptor),
    ])
    expect(received).toEqual(NUMBERS.map((number) => number + 1))
    expect([opener.state, acceptor.state]).toEqual(['closed', 'closed'])
  })

  it('fails the pipelines at both ends when an earlier stage throws', async () => {
    const failure = new Error('the source failed')
    function* failing(): Generator<Uint8Array> {
      yield new Uint8Array(MESSAGE_BYTES)
      throw failure
    }
    await Promise.all([
      expect(pipe(failing(), opener)).rejects.toBe(failure),
      expect(pipe(acceptor, lastBytes)).rejects.toMatchObject({ code: 'ERR_BULK_ABORTED' }),
    ])
  })
})
