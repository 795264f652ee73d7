/**
 * Signed JSON files that a person can read. The text is canonical: keys are sorted, the indent is
 * two spaces, and a newline ends it. The signature covers the text without the `signature` field,
 * including fields that a later version adds.
 */
import { type Crypto, type NetworkId, nodeIdOf, publicKeyOf, type Signer } from '@mycelium/identity'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { SporesRecordError } from '../errors.ts'

const VERSION = 1
/** The prefix of the signed bytes, so that no other document of a node can pass as such a file. */
const CONTEXT = 'mycelium seed file\n'
/** How far a sequence may be ahead of the reader's clock. A later one would outrank new files. */
export const SEQUENCE_AHEAD_MS_MAX = 86_400_000

/** Where a file is stored. It is signed for that location. */
export interface FileLocation {
  readonly network: NetworkId
  /** The path below the network's directory. */
  readonly path: string
}

/** A file whose signature has been verified. */
export interface SignedJson {
  readonly node: NodeId
  /** The Unix time of the write in ms, raised if necessary to exceed the writer's previous one. */
  readonly sequence: number
  readonly fields: Readonly<Record<string, unknown>>
}

export function signJson(
  signer: Signer,
  location: FileLocation,
  { sequence, fields }: Omit<SignedJson, 'node'>,
): Uint8Array {
  const node = nodeIdOf(signer.publicKey)
  const body = { ...fields, ...location, version: VERSION, node, sequence }
  const signature = Buffer.from(signer.sign(Buffer.from(CONTEXT + canonicalText(body))))
  return Buffer.from(canonicalText({ ...body, signature: signature.toString('base64') }))
}

/**
 * Verifies and decodes a file. The caller decides whether its writer may write that path.
 *
 * @throws {SporesRecordError} `ERR_SPORES_RECORD`
 */
export function readJson(
  crypto: Pick<Crypto, 'verify'>,
  expected: FileLocation & { readonly unixMs: UnixMs; readonly bytesMax: number },
  bytes: Uint8Array,
): SignedJson {
  const refusal = (why: string): Error => new SporesRecordError(expected.path, why)
  if (bytes.length > expected.bytesMax) throw refusal('it is too long')
  try {
    // A byte order mark and CRLF are ignored, because copying a file as text can add them.
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes).replaceAll('\r\n', '\n')
    const file = JSON.parse(text) as Readonly<Record<string, unknown>>
    const { signature, ...fields } = file
    const { version, network, path, node, sequence } = fields
    if (version !== VERSION) throw refusal('its format version is not supported')
    if (network !== expected.network) throw refusal('it is of another network')
    if (path !== expected.path) throw refusal('it is signed for another path')
    if (typeof node !== 'string' || typeof signature !== 'string' || typeof sequence !== 'number') {
      throw refusal('it lacks a field')
    }
    if (canonicalText(file) !== text) throw refusal('it is not canonical JSON')
    const signed = Buffer.from(CONTEXT + canonicalText(fields))
    if (!crypto.verify(publicKeyOf(node), signed, Buffer.from(signature, 'base64'))) {
      throw refusal('its signature is wrong')
    }
    if (sequence > expected.unixMs + SEQUENCE_AHEAD_MS_MAX) {
      throw refusal('it is dated more than a day ahead of this clock')
    }
    return { node: node as NodeId, sequence, fields }
  } catch (cause) {
    if (cause instanceof SporesRecordError) throw cause
    throw new SporesRecordError(expected.path, 'it cannot be read', { cause })
  }
}

function canonicalText(file: object): string {
  const sorted = (_key: string, value: unknown): unknown =>
    typeof value !== 'object' || value === null || Array.isArray(value)
      ? value
      : Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)))
  return `${JSON.stringify(file, sorted, 2)}\n`
}
