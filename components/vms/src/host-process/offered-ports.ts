/** The message in which a host process tells a peer where it accepts lease releases and probes. */
import { type AddressInfo, isIP } from 'node:net'
import * as z from 'zod'
import type { SocketPlace } from '@mycelium/endophyte'
import { targetsElsewhere } from '@mycelium/rhizomorph'

/** Released hosts reject a longer list. They ignore the field `more`, which has the rest. */
export const LISTED_MAX = 4
const ADDRESSES_MAX = 16
const WILDCARDS: Readonly<Record<number, string>> = { 4: '0.0.0.0', 6: '::' }

const place = z.object({
  host: z.string().refine((host) => isIP(host) > 0),
  port: z.int().min(1).max(65_535),
})
const offer = z
  .array(place.extend({ more: z.array(place).max(ADDRESSES_MAX).optional() }))
  .max(LISTED_MAX)

/** Pairs each address of this machine with the port that listens on it, and puts loopback last. */
export function encodeOffer(
  reachable: readonly string[],
  listening: readonly Pick<AddressInfo, 'address' | 'port'>[],
): Uint8Array {
  const places = reachable.flatMap((host) => {
    const server =
      listening.find(({ address }) => address === host) ??
      listening.find(({ address }) => address === WILDCARDS[isIP(host)])
    return server && isIP(host) > 0 ? [{ host, port: server.port }] : []
  })
  const rank = ({ host }: SocketPlace): number => Number(host === '::1' || host.startsWith('127.'))
  const sorted = places.toSorted((one, other) => rank(one) - rank(other))
  const more = sorted.slice(LISTED_MAX, ADDRESSES_MAX)
  const listed = sorted.slice(0, LISTED_MAX).map((one, at) => (at > 0 ? one : { ...one, more }))
  return Buffer.from(JSON.stringify(listed))
}

/** Returns the offered ports that lead to the peer's machine. Throws if the message is invalid. */
export function decodeOffer(bytes: Uint8Array): readonly SocketPlace[] {
  const listed = offer.parse(JSON.parse(Buffer.from(bytes).toString()))
  const all = [...listed, ...(listed[0]?.more ?? [])]
  return targetsElsewhere(all.map(({ host, port }) => ({ host, port })))
}
