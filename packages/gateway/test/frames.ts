/** Ethernet frames for tests. */
import { LENGTH_BYTES } from '../src/core/frame-batch.ts'

export const GUEST = { mac: '52:54:00:00:00:01', address: '10.0.0.1' }
export const OTHER = { mac: '52:54:00:00:00:02', address: '10.0.0.2' }
const BROADCAST = 'ff:ff:ff:ff:ff:ff'

const macBytes = (mac: string): number[] => mac.split(':').map((part) => Number.parseInt(part, 16))
const ipBytes = (address: string): number[] => address.split('.').map(Number)

export interface PacketInit {
  /** The destination MAC address. */
  readonly to?: string
  readonly from?: { readonly mac: string; readonly address: string }
  /** A number that identifies the packet, stored in its last four bytes. */
  readonly mark?: number
  readonly bytes?: number
}

/** Builds an Ethernet frame with an IPv4 packet. */
export function packet(init: PacketInit = {}): Uint8Array {
  const { to = BROADCAST, from = GUEST, mark = 0, bytes = 60 } = init
  const frame = new Uint8Array(bytes)
  frame.set([...macBytes(to), ...macBytes(from.mac), 0x08, 0x00])
  frame.set(ipBytes(from.address), 26)
  new DataView(frame.buffer).setUint32(bytes - 4, mark)
  return frame
}

/** Builds an ARP frame that announces `sender`, or a RARP frame if `type` is 0x8035. */
export function arp(
  sender: { readonly mac: string; readonly address: string },
  from: string = sender.mac,
  type = 0x0806,
): Uint8Array {
  const frame = new Uint8Array(60)
  frame.set([...macBytes(BROADCAST), ...macBytes(from), type >> 8, type & 0xff])
  frame.set([...macBytes(sender.mac), ...ipBytes(sender.address)], 22)
  return frame
}

/** Joins frames into a batch, each prefixed by its length. */
export function batch(...frames: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(frames.reduce((sum, { length }) => sum + LENGTH_BYTES + length, 0))
  const view = new DataView(bytes.buffer)
  let at = 0
  for (const frame of frames) {
    view.setUint32(at, frame.length)
    bytes.set(frame, at + LENGTH_BYTES)
    at += LENGTH_BYTES + frame.length
  }
  return bytes
}

/** Returns the marks that {@link packet} put into the frames of these batches. */
export function marksIn(batches: readonly Uint8Array[]): readonly number[] {
  return batches.flatMap((bytes) => {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    const marks: number[] = []
    for (let at = 0; at < bytes.length;) {
      at += LENGTH_BYTES + view.getUint32(at)
      marks.push(view.getUint32(at - 4))
    }
    return marks
  })
}
