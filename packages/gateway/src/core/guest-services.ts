/** The DHCP and NTP servers for one guest. They keep no state, so any of its hosts can answer. */
import { viewOf } from '@mycelium/interface/bytes'
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import {
  DHCP_SERVER_PORT,
  type DhcpAnswer,
  dhcpAnswerOf,
  type DhcpQuestion,
  readDhcpQuestion,
} from './dhcp-message.ts'
import { isGroup, parseMac } from './ethernet.ts'
import { LENGTH_BYTES } from './frame-batch.ts'
import { seal } from './packet.ts'
import { type Datagram, datagramFrame, readDatagram } from './udp-frame.ts'

/** What a guest is told by DHCP. */
export interface GuestNetwork {
  readonly mac: string
  /** Its address with the prefix length, such as `10.77.0.2/24`. */
  readonly address: string
  /** The address of its router, at which it also finds names, the time and DHCP. */
  readonly router: string
  /** One DNS label. */
  readonly hostName: string
  /** If true, it gets no route and no name server. */
  readonly isIsolated: boolean
}

/** The address never changes while the guest runs, so the length hardly matters. */
const LEASE_SECONDS = 86_400
/** The sender of replies to broadcasts. Guests find the router's own MAC address by ARP. */
const SERVER_MAC = '52:54:00:00:00:01'
const UNSPECIFIED = '0.0.0.0'

const NTP_PORT = 123
const NTP_BYTES = 48
/** The offsets of NTP's fields (RFC 5905, figure 8). */
const NTP_AT = { poll: 2, source: 12, reference: 16, origin: 24, receive: 32, transmit: 40 }
const [VERSION_BITS, MODE_BITS, CLIENT_MODE, SERVER_MODE] = [0x38, 0x07, 3, 4]
/** The quality of the host's clock is unknown, so a guest should prefer any other server. */
const STRATUM = 10
/** The address by which NTP servers name their own clock as their source. */
const LOCAL_CLOCK = [127, 127, 1, 1]
/** One millisecond, as a power of two. */
const PRECISION = -10
const MS_FROM_1900_TO_1970 = 2_208_988_800_000

/**
 * Answers a guest's DHCP request, or its NTP request to its router.
 *
 * @param frame - any frame of the guest, without a length prefix
 * @returns a length-prefixed frame, or undefined if there is nothing to answer
 * @throws {RangeError} an address in `guest` is malformed
 */
export function answerGuest(
  guest: GuestNetwork,
  frame: Uint8Array,
  unixMs: number,
): Uint8Array | undefined {
  const request = readDatagram(frame)
  const answer = request && (answerDhcp(guest, request) ?? answerNtp(guest, request, unixMs))
  if (answer === undefined) return undefined
  const bytes = datagramFrame(answer)
  seal(bytes.subarray(LENGTH_BYTES))
  return bytes
}

function answerDhcp(guest: GuestNetwork, { from, to, payload }: Datagram): Datagram | undefined {
  const question = to.port === DHCP_SERVER_PORT ? readDhcpQuestion(payload) : undefined
  if (question?.clientMac !== guest.mac.toLowerCase()) return undefined
  if ((question.server ?? guest.router) !== guest.router) return undefined
  const answer = decide(guest, question)
  // RFC 2131, 4.1 says where a reply goes.
  const isBroadcast =
    answer.type === 'nak' || (question.wantsBroadcast && question.own === UNSPECIFIED)
  const address = isBroadcast ? '255.255.255.255' : (answer.lease?.address ?? question.own)
  const mac = isBroadcast ? new Uint8Array(6).fill(0xff) : parseMac(guest.mac)
  const sender = isGroup(to.mac) ? parseMac(SERVER_MAC) : to.mac
  return {
    from: { ...to, mac: sender, address: ipv4Bytes(guest.router) },
    to: { ...from, mac, address: ipv4Bytes(address) },
    payload: dhcpAnswerOf(question, answer),
  }
}

function decide(guest: GuestNetwork, { type, requested, own }: DhcpQuestion): DhcpAnswer {
  const { router: server, hostName, isIsolated } = guest
  const [address = '', prefixLength] = guest.address.split('/')
  // An imported or cloned disk remembers its former address.
  if (type === 'request' && (requested ?? own) !== address) return { type: 'nak', server }
  return {
    type: type === 'discover' ? 'offer' : 'ack',
    server,
    settings: { prefixLength: Number(prefixLength), hostName, isRouter: !isIsolated },
    ...(type !== 'inform' && { lease: { address, seconds: LEASE_SECONDS } }),
  }
}

function answerNtp(
  { router }: GuestNetwork,
  { from, to, payload: request }: Datagram,
  unixMs: number,
): Datagram | undefined {
  if (to.port !== NTP_PORT || to.address.join('.') !== router) return undefined
  const first = request[0] ?? 0
  if (request.length < NTP_BYTES || (first & MODE_BITS) !== CLIENT_MODE) return undefined
  const payload = new Uint8Array(NTP_BYTES)
  payload.set([(first & VERSION_BITS) | SERVER_MODE, STRATUM, request[NTP_AT.poll] ?? 0, PRECISION])
  payload.set(LOCAL_CLOCK, NTP_AT.source)
  payload.set(request.subarray(NTP_AT.transmit, NTP_BYTES), NTP_AT.origin)
  // The seconds wrap in 2036, as NTP intends.
  const now = (BigInt(Math.round(unixMs) + MS_FROM_1900_TO_1970) << 32n) / 1_000n
  for (const at of [NTP_AT.reference, NTP_AT.receive, NTP_AT.transmit])
    viewOf(payload).setBigUint64(at, now)
  return { from: to, to: from, payload }
}
