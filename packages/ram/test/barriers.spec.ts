import { setImmediate as turn } from 'node:timers/promises'
import type { BulkChannel } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { JOIN_PAGES_MAX } from '../src/index.ts'
import { Barriers } from '../src/barriers.ts'
import { channelPair, makeStandby, PAGE, startPrimary } from './kit/cluster.ts'

const BYTES = (JOIN_PAGES_MAX + 1) * PAGE

it('a standby that has yet to write its fills delays no checkpoint of the others', async () => {
  await using side = await startPrimary(BYTES, { compression: 'lz4' })
  await using quick = makeStandby('quick', BYTES)
  await using slow = makeStandby('slow', BYTES)
  const { primary, region } = side
  const checkpoint = async () => (await (await primary.checkpoint()).acknowledged).by
  const [toQuick, toSlow] = [channelPair('quick'), channelPair('slow')]
  region.buffer.fill(1)
  primary.attach(toQuick.opener)
  await quick.standby.attach(toQuick.acceptor)
  while ((await checkpoint()).length === 0) await turn()

  const reading = Promise.withResolvers<void>()
  const messages = toSlow.acceptor.receive()
  const receive: BulkChannel['receive'] = async function* () {
    await reading.promise
    yield* messages
  }
  const { lz4: before } = primary.stats().pages
  primary.attach(toSlow.opener)
  await slow.standby.attach(Object.assign(toSlow.acceptor, { receive }))
  while (primary.stats().pages.lz4 - before < BYTES / PAGE) await turn()
  for (let count = 0; count < 5; count++) {
    const { acknowledged } = await primary.checkpoint()
    expect(primary.standbys().map(({ phase }) => phase)).toEqual(['in-sync', 'filling'])
    await acknowledged
  }

  reading.resolve()
  while ((await checkpoint()).length < 2) await turn()
  expect(Buffer.compare(region.buffer, slow.region.buffer)).toBe(0)
})

it('a standby of a released version is sent no barrier', async () => {
  const { opener } = channelPair('released')
  await new Barriers(Uint8Array.of(1)).pass(opener)
  expect(opener.stats().acceptedBytes).toBe(0)
})
