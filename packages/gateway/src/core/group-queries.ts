/**
 * The queries that make a guest report its multicast groups at once: IGMPv3 (RFC 3376) and MLDv2
 * (RFC 3810). A switch that snoops on such reports would otherwise send the groups to the port of
 * the card's former holder until its own next query, for up to two minutes.
 */
import { viewOf } from '@mycelium/interface/bytes'
import { REMOTE_MAC } from './ethernet.ts'
import { sealIpv6 } from './ipv6.ts'
import { checksumOf } from './packet.ts'

/** The longest time that the guest takes to answer. */
const ANSWER_MS = 100
/** The robustness and the query interval in seconds that both RFCs have as defaults. */
const NO_SOURCES = [2, 125, 0, 0]

const zeroes = (count: number): number[] => Array.from({ length: count }, () => 0)

function summed(bytes: readonly number[], sumAt: number): Uint8Array {
  const all = Uint8Array.from(bytes)
  viewOf(all).setUint16(sumAt, checksumOf(all))
  return all
}

function igmpQuery(): Uint8Array {
  const routerAlert = [0x94, 4, 0, 0]
  const header = [0x46, 0xc0, 0, 36, ...zeroes(4), 1, 2, ...zeroes(6), 224, 0, 0, 1, ...routerAlert]
  const query = [0x11, ANSWER_MS / 100, ...zeroes(6), ...NO_SOURCES]
  const ethernet = [1, 0, 0x5e, 0, 0, 1, ...REMOTE_MAC, 0x08, 0]
  return Uint8Array.from([...ethernet, ...summed(header, 10), ...summed(query, 2)])
}

function mldQuery(): Uint8Array {
  const ethernet = [0x33, 0x33, 0, 0, 0, 1, ...REMOTE_MAC, 0x86, 0xdd]
  const [linkLocal, allNodes] = [
    [0xfe, 0x80, ...zeroes(14)],
    [0xff, 2, ...zeroes(13), 1],
  ]
  const header = [0x60, ...zeroes(6), 1, ...linkLocal, ...allNodes]
  const routerAlert = [58, 0, 5, 2, 0, 0, 1, 0]
  const query = [130, ...zeroes(4), ANSWER_MS, ...zeroes(18), ...NO_SOURCES]
  return sealIpv6(Uint8Array.from([...ethernet, ...header, ...routerAlert, ...query]))
}

export function groupQueries(): readonly Uint8Array[] {
  return [igmpQuery(), mldQuery()]
}
