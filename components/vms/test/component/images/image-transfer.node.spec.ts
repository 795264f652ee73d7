import { hash, randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { expect, it, onTestFinished } from 'vitest'
import {
  PIECES_MAX,
  receiveImage,
  sendImage,
} from '../../../src/component/images/image-transfer.ts'

const MIB = 2 ** 20

it('keeps only a few small pieces of an image in memory', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'image-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [small, diskPath] = [join(folder, 'small'), join(folder, 'large')]
  writeFileSync(small, 'boot')
  writeFileSync(diskPath, randomBytes((PIECES_MAX + 6) * MIB))
  const [from, to] = ['from', 'to'] as [NodeId, NodeId]
  await using sender = createUnixChannels({}, { local: from, folder })
  await using receiver = createUnixChannels({}, { local: to, folder })
  await receiver.start()
  const incoming = receiver.accept('image')[Symbol.asyncIterator]().next()
  const channel = await sender.open(to, 'image')

  // The pieces arrive, but the sender learns of that only when it has no room for more.
  const held: (() => void)[] = []
  let [heldCountMax, pieceBytesMax] = [0, 0]
  const send: BulkChannel['send'] = async (bytes, { onReleased } = {}) => {
    await channel.send(bytes)
    pieceBytesMax = Math.max(pieceBytesMax, (bytes as Uint8Array).byteLength)
    if (onReleased) heldCountMax = Math.max(heldCountMax, held.push(onReleased))
    if (held.length >= PIECES_MAX)
      await channel.flush().then(() => setImmediate(() => held.shift()?.()))
  }
  const image = { kernelPath: small, initrdPath: small, kernelArguments: '', diskPath }
  const [received] = await Promise.all([
    receiveImage((await incoming).value as BulkChannel, folder),
    sendImage(image, { send, messageBytesMax: channel.messageBytesMax } as BulkChannel).then(() =>
      channel.close(),
    ),
  ])
  expect([heldCountMax, pieceBytesMax]).toEqual([PIECES_MAX, MIB + 8])
  const [sent, kept] = [diskPath, received.diskPath!].map((path) =>
    hash('sha256', readFileSync(path)),
  )
  expect(kept).toBe(sent)
})
