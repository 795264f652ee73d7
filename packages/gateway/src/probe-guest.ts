import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { pause, withClock } from '@mycelium/interface/system'
import { isAnswerTo } from './core/dns-message.ts'
import { arpFrame, parseMac, readArp } from './core/ethernet.ts'
import { batchOf, framesIn } from './core/frame-batch.ts'
import { addressOf, readPacket, TCP } from './core/packet.ts'
import {
  ACK,
  readSegment,
  type SegmentFields,
  segmentFrame,
  SYN,
  WINDOW_MAX,
} from './core/tcp-segment.ts'
import { datagramFrame, readDatagram } from './core/udp-frame.ts'
import type { PasstSegment } from './passt-types.ts'
import type { Segment } from './tap.ts'

/** An address for documentation (RFC 5737), which the probe's passt leads to the loopback. */
const SERVER = '192.0.2.1'
const GUEST_PORT = 40_000
const DNS_PORT = 53
/** A query for the IPv4 address of `invalid`, which no server has (RFC 6761). */
const QUERY = Uint8Array.of(
  0,
  1,
  1,
  0,
  0,
  1,
  0,
  0,
  0,
  0,
  0,
  0,
  7,
  ...Buffer.from('invalid'),
  0,
  0,
  1,
  0,
  1,
)
const REPEAT_MS = 50
/** The time for all steps together. They take under a second even on a busy machine. */
const PROBE_MS_MAX = 5_000

export interface ProbeDeps {
  /** The gateway's segment, which nothing else receives from. The caller closes it. */
  readonly segment: Segment
  /** The passt behind that segment. The probe becomes its only guest. */
  readonly passt: PasstSegment
  readonly clock?: Clock
}

export interface ProbeInit {
  /** The addresses that the probe has as a guest. */
  readonly guest: { readonly mac: string; readonly address: string }
  /** The gateway's IPv4 address. */
  readonly router: string
}

/** The step at which a probe has failed, and for `passt` what is known of the cause. */
export interface ProbeFailure {
  readonly step: 'arp' | 'dns' | 'passt'
  readonly why?: string | undefined
}

/**
 * Acts as a guest: it finds the router by ARP, sends it a DNS query, and sends data over TCP
 * through passt to a socket of its own. Rejects with the signal's reason.
 *
 * @returns undefined if all of that works
 */
export async function probeAsGuest(
  deps: ProbeDeps,
  init: ProbeInit,
  { signal = new AbortController().signal }: AbortOptions = {},
): Promise<ProbeFailure | undefined> {
  const { clock } = withClock(deps)
  const { segment, passt } = deps
  const token = randomBytes(16)
  let hasArrived = false
  const server = createServer((socket) => {
    socket.on('error', () => {}).unref() // passt resets it when it ends
    socket.on('data', (bytes: Buffer) => (hasArrived ||= token.equals(bytes)))
  })
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const guest = new ProbeGuest(init, (server.address() as AddressInfo).port, token)
    segment.receive(
      (frames) => [...framesIn(frames)].forEach((frame) => guest.hear(frame)),
      () => {},
    )
    passt.setGuests([{ ...init.guest, reachedAt: '127.0.0.1', ports: [], loopbackAt: SERVER }])
    for (const end = clock.now() + PROBE_MS_MAX; !hasArrived;) {
      const why = passt.problemOf(init.guest.mac)
      if (why !== undefined) return { step: 'passt', why }
      if (clock.now() >= end) return { step: guest.step }
      segment.send(guest.next())
      await pause(REPEAT_MS, signal, clock)
      signal.throwIfAborted()
    }
    return undefined
  } finally {
    server.close()
  }
}

/** Builds the frames of each step, which are repeated until the answer has come. */
class ProbeGuest {
  readonly #init: ProbeInit
  readonly #serverPort: number
  readonly #token: Uint8Array
  #routerMac: Uint8Array | undefined
  #hasAnswer = false
  /** The next sequence number of the server, once it has accepted the connection. */
  #ack: number | undefined

  constructor(init: ProbeInit, serverPort: number, token: Uint8Array) {
    this.#init = init
    this.#serverPort = serverPort
    this.#token = token
  }

  get step(): ProbeFailure['step'] {
    if (this.#routerMac === undefined) return 'arp'
    return this.#hasAnswer ? 'passt' : 'dns'
  }

  next(): Uint8Array {
    const { guest, router } = this.#init
    const mac = this.#routerMac
    if (mac === undefined) return arpFrame('request', guest, { address: router })
    if (!this.#hasAnswer) {
      const from = { mac: parseMac(guest.mac), address: ipv4Bytes(guest.address), port: GUEST_PORT }
      const to = { mac, address: ipv4Bytes(router), port: DNS_PORT }
      return datagramFrame({ from, to, payload: QUERY })
    }
    if (this.#ack === undefined) return this.#segment(mac, { flags: SYN, sequence: 0 })
    return this.#segment(mac, { flags: ACK, sequence: 1, ack: this.#ack, data: this.#token })
  }

  hear(frame: Uint8Array): void {
    const arp = readArp(frame)
    if (arp?.by.address === this.#init.router) this.#routerMac = parseMac(arp.by.mac)
    const datagram = readDatagram(frame)
    if (datagram && isAnswerTo(QUERY, datagram.payload)) this.#hasAnswer = true
    const packet = readPacket(frame)
    const segment = packet?.protocol === TCP ? readSegment(packet) : undefined
    if (segment?.flags === (SYN | ACK)) this.#ack = (segment.sequence + 1) >>> 0
  }

  #segment(routerMac: Uint8Array, fields: SegmentFields): Uint8Array {
    const { guest } = this.#init
    const from = { address: addressOf(guest.address), port: GUEST_PORT }
    const to = { address: addressOf(SERVER), port: this.#serverPort }
    const frame = segmentFrame({ from, to }, { ...fields, window: WINDOW_MAX })
    frame.set([...routerMac, ...parseMac(guest.mac)])
    return batchOf([frame])
  }
}
