/** Checks what the kernel makes of joined segments. `npm run test:kvm` runs it on stock kernels. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import { joinBytes } from '@mycelium/interface/bytes'
import { arpFrame, readArp } from '../src/core/ethernet.ts'
import { batchOf, framesIn, LENGTH_BYTES } from '../src/core/frame-batch.ts'
import { type End, IP_AT, readPacket } from '../src/core/packet.ts'
import { openTap, withVirtualIps } from '../src/index.ts'
import { end, read, transfer } from './packets.ts'

const OWN = { address: '203.0.113.240', mac: '02:00:00:00:00:f3' }
const CLIENT = { address: '203.0.113.2', mac: '02:00:00:00:00:22' }
const GUEST = { address: '10.77.0.2/24', mac: '52:54:00:00:00:02', port: 7 }
const SIZES = [...Array.from({ length: 50 }, () => 1_400), 333]
const TAGS_AT = 12

const segments = (from: End) => transfer({ from, to: end(CLIENT.address, 40_000) }, SIZES)

/**
 * Sends a transfer from a virtual IP, and asserts that the same segments arrive. They leave through
 * a TAP interface without offloads, so the kernel does the work of a network card.
 *
 * @param vlans - the number of VLANs that are stacked on that interface
 * @returns whether the segments were joined
 */
export async function checkSegmentsOnCable(
  vlans: number,
  segmentationOffload = true,
): Promise<boolean> {
  const cable = openTap({ name: 'cable0' })
  for (let id = 1; id <= vlans; id++) {
    const names = ['link', `cable${id - 1}`, 'name', `cable${id}`]
    execFileSync('ip', ['link', 'add', ...names, 'up', 'type', 'vlan', 'id', `${id}`])
  }
  const [arrived, events] = [[] as Uint8Array[], new EventEmitter()]
  cable.receive((frames) => {
    for (const tagged of framesIn(frames)) {
      const tags = tagged.subarray(TAGS_AT, TAGS_AT + 4 * vlans)
      const frame = joinBytes([tagged.subarray(0, TAGS_AT), tagged.subarray(TAGS_AT + tags.length)])
      if (readPacket(frame)) arrived.push(frame.slice(IP_AT))
      if (!readArp(frame)) continue
      const reply = arpFrame('reply', CLIENT, OWN).subarray(LENGTH_BYTES)
      cable.send(batchOf([joinBytes([reply.subarray(0, TAGS_AT), tags, reply.subarray(TAGS_AT)])]))
    }
    if (arrived.length >= SIZES.length) events.emit('all')
  }, assert.ifError)
  const segment = withVirtualIps(
    { send: () => {}, receive: () => {}, close: () => {} },
    {},
    { segmentationOffload },
  )
  const link = { name: `cable${vlans}`, mac: '02:00:00:00:00:01', address: '203.0.113.1/24' }
  const carry = async (frames: readonly Uint8Array[]): Promise<Uint8Array[]> => {
    segment.send(batchOf(frames))
    await once(events, 'all', { signal: AbortSignal.timeout(30_000) }).catch(() =>
      assert.fail(`only ${arrived.length} segments arrived`),
    )
    return arrived.splice(0)
  }
  try {
    segment.publish([{ protocol: 'tcp', address: OWN.address, port: 80, guest: GUEST }])
    const lease = { validUntil: Infinity, lost: new AbortController().signal }
    segment.open({ link, ...OWN, lease, wasHeld: true })
    const expected = segments(end(OWN.address, 80)).map((frame) => frame.slice(IP_AT))
    // The first batch waits for ARP, and only the second is joined.
    const sent = () => segments(end(GUEST.address, GUEST.port))
    for (let batch = 0; batch < 2; batch++) assert.deepEqual(await carry(sent()), expected)
    // Joined segments get new checksums, whereas others keep their wrong ones.
    const wrong = sent().map((frame) => frame.fill(1, read(frame).sumAt, read(frame).sumAt + 2))
    return isDeepStrictEqual(await carry(wrong), expected)
  } finally {
    for (const one of [segment, cable]) one.close()
  }
}
