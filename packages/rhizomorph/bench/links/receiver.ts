/** The receiving process, which reads from the most recently opened channel. */
import { createHash } from 'node:crypto'
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { BulkMessage, NodeId } from '@mycelium/interface'
import type { LinkedChannel } from '../../src/linked-channel.ts'
import { createTlsChannels } from '../../src/tls-channels.ts'
import { answerParent, tellParent } from './answering.ts'
import {
  type Delivery,
  type EndConfig,
  type ListenReport,
  type ReceiveReport,
  type ReceiverOrder,
  sharedNow,
  type StatusReport,
  type TransferOrder,
} from './orders.ts'

const { peerFingerprint, ...keys } = JSON.parse(process.argv[2] ?? '') as EndConfig
const channels = createTlsChannels(
  { clock: createSystemClock(), random: createSystemRandom() },
  {
    ...keys,
    local: 'receiver' as NodeId,
    peers: [{ node: 'sender' as NodeId, fingerprint: peerFingerprint }],
    listen: { host: '0.0.0.0', port: 0 },
  },
)
let accepted: { readonly channel: LinkedChannel; readonly messages: AsyncGenerator<BulkMessage> }
let isAccepted = Promise.withResolvers<void>()

async function listen(): Promise<ListenReport> {
  await channels.start()
  const incoming = channels.accept('')
  void (async () => {
    for await (const channel of incoming) {
      accepted = { channel, messages: channel.receive() }
      isAccepted.resolve()
      channel.addEventListener('closed', () => {
        isAccepted = Promise.withResolvers()
      })
    }
  })()
  const { port = 0 } = channels.address ?? {}
  return { port }
}

async function receive({ bytes, isHashed }: TransferOrder): Promise<ReceiveReport> {
  await isAccepted.promise
  const { channel, messages } = accepted
  const hash = createHash('sha256')
  const deliveries: Delivery[] = []
  let isHalfTold = false
  for (let count = 0; count < bytes;) {
    const next = await messages.next()
    if (next.done === true) throw new Error(`the channel ended after ${count} bytes`)
    count += next.value.bytes.byteLength
    deliveries.push([sharedNow(), count])
    if (isHashed) hash.update(next.value.bytes)
    channel.recycle(next.value.bytes)
    if (count < bytes / 2 || isHalfTold) continue
    isHalfTold = true
    tellParent({ event: 'half' })
  }
  return { sha256: hash.digest('hex'), deliveries }
}

async function status(): Promise<StatusReport> {
  await isAccepted.promise
  const { channel } = accepted
  return { ...channel.stats(), residentBytes: process.memoryUsage.rss(), links: channel.links() }
}

answerParent<ReceiverOrder>(async (order) => {
  switch (order.kind) {
    case 'listen':
      return await listen()
    case 'receive':
      return await receive(order)
    case 'status':
      return await status()
  }
})
