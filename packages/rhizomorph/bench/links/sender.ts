/** The sending process, which opens channels over the given paths. */
import { createHash, randomBytes } from 'node:crypto'
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { LinkedChannel } from '../../src/linked-channel.ts'
import { createTlsChannels } from '../../src/tls-channels.ts'
import { answerParent } from './answering.ts'
import type { EndConfig, SenderOrder, SendReport, StatusReport, TransferOrder } from './orders.ts'

/** Each block of this size gets a unique stamp, so that misplaced data changes the hash. */
const STAMPED_BYTES = 4_096

const { peerFingerprint, ...keys } = JSON.parse(process.argv[2] ?? '') as EndConfig
const remote = 'receiver' as NodeId
const channels = createTlsChannels(
  { clock: createSystemClock(), random: createSystemRandom() },
  { ...keys, local: 'sender' as NodeId, peers: [{ node: remote, fingerprint: peerFingerprint }] },
)
/** Buffers for reuse, because first touching new memory costs more than sending it. */
let free: Buffer[] = []
let channel: LinkedChannel | undefined
let goesOn = Promise.withResolvers<void>()

function current(): LinkedChannel {
  if (channel === undefined) throw new Error('no channel was opened')
  return channel
}

async function send(order: TransferOrder): Promise<SendReport> {
  const { bytes, messageBytes, isHashed, isHeld = false } = order
  const to = current()
  const hash = createHash('sha256')
  if (free[0]?.byteLength !== messageBytes) free = []
  const template = free[0] ?? randomBytes(messageBytes)
  let stamp = 0
  for (let left = bytes; left > 0; left -= messageBytes) {
    if (isHeld && left <= bytes / 4) await goesOn.promise
    const buffer = free.pop() ?? Buffer.from(template)
    if (isHashed) {
      for (let at = 0; at < messageBytes; at += STAMPED_BYTES) buffer.writeUInt32LE(stamp++, at)
      hash.update(buffer)
    }
    await to.send(buffer, { onReleased: () => free.push(buffer) })
  }
  await to.flush()
  return { sha256: hash.digest('hex') }
}

function status(): StatusReport {
  const from = current()
  return { ...from.stats(), residentBytes: process.memoryUsage.rss(), links: from.links() }
}

answerParent<SenderOrder>(async (order) => {
  switch (order.kind) {
    case 'open':
      await channel?.close()
      channels.setPaths(remote, order.paths)
      channel = await channels.open(remote, 'bench/links')
      return {}
    case 'set-paths':
      return channels.setPaths(remote, order.paths)
    case 'send':
      goesOn = Promise.withResolvers()
      return await send(order)
    case 'go-on':
      return goesOn.resolve()
    case 'status':
      return status()
  }
})
