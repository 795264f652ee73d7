/** Signs and verifies the entries that nodes publish about themselves. */
import {
  type CborValue,
  type Crypto,
  decodeCanonical,
  encodeCanonical,
  type NetworkId,
  nodeIdOf,
  type Signer,
} from '@mycelium/identity'
import {
  type Entry,
  ENTRY_BYTES_MAX,
  type EntryContent,
  type InstanceEntry,
} from '../core/discovery/entry.ts'
import { checkType } from '@mycelium/interface/arguments'
import { SporesRecordError } from '../errors.ts'
import { readRecord, signRecord } from '../records/records.ts'

/** The key that entries are signed for, so that no other record can pass as an entry. */
const KEY = 'entry'
const HEALTHS: readonly unknown[] = ['passing', 'failing', 'unchecked']

/**
 * Signs this node's entry.
 *
 * @throws {RangeError} if the signed entry has more than 1,024 bytes
 */
export function signEntry(
  signer: Signer,
  network: NetworkId,
  version: number,
  content: EntryContent,
): Entry {
  checkType('content', content, 'object')
  checkType('services', content.services, 'array')
  const { epoch, addresses, nodeType, cores, memoryBytes } = content
  const services = content.services.map((one) => [one.service, one.name, one.endpoints, one.health])
  const fields = [epoch, addresses, nodeType, cores, memoryBytes, services]
  const encoded = encodeCanonical(content.isHub === true ? [...fields, true] : fields)
  const bytes = signRecord(signer, { network, key: KEY }, { at: version, content: encoded })
  if (bytes.length > ENTRY_BYTES_MAX) {
    throw new RangeError(`an entry must have at most ${ENTRY_BYTES_MAX} bytes, got ${bytes.length}`)
  }
  return { ...content, node: nodeIdOf(signer.publicKey), version, bytes }
}

/**
 * Verifies and decodes an entry. Fields that a later version appends are ignored.
 *
 * @throws {SporesRecordError} `ERR_SPORES_RECORD` if it is malformed, forged or of another network
 */
export function readEntry(
  crypto: Pick<Crypto, 'verify'>,
  network: NetworkId,
  bytes: Uint8Array,
): Entry {
  checkType('bytes', bytes, 'bytes')
  if (bytes.length > ENTRY_BYTES_MAX) throw new SporesRecordError(KEY, 'it is too long')
  const { writer, at, content } = readRecord(crypto, { network, key: KEY }, bytes)
  const decoded = decodeContent(content)
  if (decoded === undefined) throw new SporesRecordError(KEY, 'its content is malformed')
  return { ...decoded, node: writer, version: at, bytes }
}

function decodeContent(bytes: Uint8Array): EntryContent | undefined {
  let fields: CborValue
  try {
    fields = decodeCanonical(bytes, { bytesMax: ENTRY_BYTES_MAX })
  } catch {
    return undefined // invalid CBOR is refused like a wrong shape
  }
  const [epoch, addresses, nodeType, cores, memoryBytes, instances, isHub] = listOf(fields)
  if (!isCount(epoch) || !isCount(cores) || !isCount(memoryBytes)) return undefined
  if (!isTexts(addresses) || typeof nodeType !== 'string') return undefined
  if (!Array.isArray(instances)) return undefined
  const services = listOf(instances).map(decodeInstance)
  if (!services.every((one) => one !== undefined)) return undefined
  return {
    epoch,
    addresses,
    nodeType,
    cores,
    memoryBytes,
    services,
    ...(isHub === true && { isHub }),
  }
}

function decodeInstance(value: unknown): InstanceEntry | undefined {
  const [service, name, endpoints, health] = listOf(value)
  if (typeof service !== 'string' || typeof name !== 'string') return undefined
  if (!isTexts(endpoints) || !HEALTHS.includes(health)) return undefined
  return { service, name, endpoints, health: health as InstanceEntry['health'] }
}

export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

export function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((one) => typeof one === 'string')
}
