/** Encodes and decodes gossip messages as canonical CBOR arrays that begin with their type. */
import { type CborValue, decodeCanonical, encodeCanonical } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import {
  type GossipMessage,
  PARTS,
  type Report,
  REPORTS_MAX,
} from '../core/discovery/gossip-model.ts'
import { isCount, listOf } from './entry-wire.ts'

/** The maximum size of a message, which is the default of a fabric's transport. */
const MESSAGE_BYTES_MAX = 262_144
/** The maximum number of CBOR items in a message, with room for the fields of later versions. */
const ITEMS_MAX = 16 * REPORTS_MAX
const NODE_CHARS_MAX = 64

export function encodeGossip(message: GossipMessage): Uint8Array {
  switch (message.type) {
    case 'reports':
      return encodeCanonical([message.type, message.reports.map(encodeReport)])
    case 'hashes':
      return encodeCanonical([message.type, message.hashes])
    case 'parts':
      return encodeCanonical([message.type, message.reports.map(encodeReport), message.parts])
    case 'ping':
    case 'ack':
      return encodeCanonical([message.type, message.origin, message.target])
  }
}

/** Decodes a message. A type that a later version has added is `unknown`, and is not an error. */
export function decodeGossip(bytes: Uint8Array): GossipMessage | 'malformed' | 'unknown' {
  let fields: CborValue
  try {
    fields = decodeCanonical(bytes, { bytesMax: MESSAGE_BYTES_MAX, itemsMax: ITEMS_MAX })
  } catch {
    return 'malformed'
  }
  const [type, first, second] = listOf(fields)
  switch (type) {
    case 'reports': {
      const reports = decodeReports(first)
      return reports ? { type, reports } : 'malformed'
    }
    case 'hashes':
      return isCounts(first) && first.length === PARTS ? { type, hashes: first } : 'malformed'
    case 'parts': {
      const reports = decodeReports(first)
      return reports && isCounts(second) ? { type, parts: second, reports } : 'malformed'
    }
    case 'ping':
    case 'ack':
      return isNode(first) && isNode(second) ? { type, origin: first, target: second } : 'malformed'
    default:
      return typeof type === 'string' ? 'unknown' : 'malformed'
  }
}

function encodeReport({ node, version, bytes, awayMs }: Report): CborValue {
  return [node, version, bytes, awayMs ?? false]
}

function decodeReports(value: unknown): readonly Report[] | undefined {
  if (!Array.isArray(value) || value.length > REPORTS_MAX) return undefined
  const reports = listOf(value).map((one): Report | undefined => {
    const [node, version, bytes, awayMs] = listOf(one)
    if (!isNode(node) || !isCount(version) || !(bytes instanceof Uint8Array)) return undefined
    if (awayMs === false) return { node, version, bytes }
    return isCount(awayMs) ? { node, version, bytes, awayMs } : undefined
  })
  return reports.every((one) => one !== undefined) ? reports : undefined
}

function isCounts(value: unknown): value is readonly number[] {
  return Array.isArray(value) && value.length <= PARTS && value.every(isCount)
}

function isNode(value: unknown): value is NodeId {
  return typeof value === 'string' && value.length <= NODE_CHARS_MAX
}
