/** Measures memory use while the receiver does not read. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ReceiveReport, SendReport } from './orders.ts'
import { Ends } from './setting.ts'

const MESSAGE_BYTES: number = 1024 * 1024
const POLL_MS = 100
/** The wait that shows whether the sender would accept more. */
const STILL_MS = 1_000

interface Megabytes {
  readonly sender: number
  readonly receiver: number
}

export interface StoppedReport {
  /** The resident memory before the transfer. `fullMegabytes` is the same with full buffers. */
  readonly idleMegabytes: Megabytes
  readonly fullMegabytes: Megabytes
  /** The peak number of bytes that the sender had accepted and the receiver had not read. */
  readonly heldBytes: number
}

/**
 * Sends `bytes` to a receiver that reads nothing until `fullBytes` are buffered. `bytes` must be
 * the larger. Rejects if data is lost.
 */
export async function stopReceiver(bytes: number, fullBytes: number): Promise<StoppedReport> {
  await using ends = await Ends.create()
  await ends.open([{ host: '127.0.0.1', port: ends.port }])
  const idleMegabytes = await residentMegabytes(ends)
  const order = { bytes, messageBytes: MESSAGE_BYTES, isHashed: true }
  const sent = ends.sender.ask<SendReport>({ kind: 'send', ...order })
  while ((await acceptedBytes(ends)) < fullBytes) await delay(POLL_MS)
  await delay(STILL_MS)
  const heldBytes = await acceptedBytes(ends)
  const fullMegabytes = await residentMegabytes(ends)
  const received = await ends.receiver.ask<ReceiveReport>({ kind: 'receive', ...order })
  if (received.sha256 !== (await sent).sha256) throw new Error('something else came than was sent')
  return { idleMegabytes, fullMegabytes, heldBytes }
}

async function acceptedBytes(ends: Ends): Promise<number> {
  return (await ends.status()).sender.acceptedBytes
}

async function residentMegabytes(ends: Ends): Promise<Megabytes> {
  const { sender, receiver } = await ends.status()
  return { sender: sender.residentBytes / 1e6, receiver: receiver.residentBytes / 1e6 }
}
