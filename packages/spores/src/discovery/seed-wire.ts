/**
 * The format of seed files. Programs use only the signed entries. The addresses and services next
 * to each entry repeat its content for people.
 */
import type { Crypto, NetworkId, Signer } from '@mycelium/identity'
import type { NodeId, UnixMs } from '@mycelium/interface'
import type { Entry } from '../core/discovery/entry.ts'
import type { SeedContent, SeedState } from '../core/discovery/seed-plan.ts'
import { SporesRecordError } from '../errors.ts'
import { readEntry } from './entry-wire.ts'
import { type FileLocation, readJson, SEQUENCE_AHEAD_MS_MAX, signJson } from './signed-json.ts'

/** The maximum size of a seed file. */
const SEED_FILE_BYTES_MAX = 65_536

/** A seed file whose signatures have been verified. */
export interface SeedFile extends SeedContent {
  /** The Unix time of the write in ms, by the writer's clock. */
  readonly sequence: number
}

/** Signs a seed file. It leaves out the last of the other nodes until the file fits. */
export function encodeSeedFile(
  signer: Signer,
  location: FileLocation,
  { own, others, state, sequence }: SeedFile,
): Uint8Array {
  const peers = others.map((one) => ({ node: one.node, ...describe(one) }))
  for (;;) {
    const fields = { ...describe(own), services: own.services, peers, state }
    const bytes = signJson(signer, location, { sequence, fields })
    if (bytes.length <= SEED_FILE_BYTES_MAX || peers.length === 0) return bytes
    peers.length = Math.floor(peers.length * 0.9)
  }
}

function describe({ addresses, bytes }: Entry): object {
  return { addresses, entry: Buffer.from(bytes).toString('base64') }
}

/** Decodes seed files. It verifies each entry once, although many files carry the same one. */
export class SeedDecoder {
  readonly #crypto: Pick<Crypto, 'verify'>
  readonly #network: NetworkId
  readonly #verified = new Map<string, Entry>()

  constructor(crypto: Pick<Crypto, 'verify'>, network: NetworkId) {
    this.#crypto = crypto
    this.#network = network
  }

  /** @throws {SporesRecordError} `ERR_SPORES_RECORD` if it is not a valid file of `node` */
  decode(
    { path, node, unixMs }: { readonly path: string; readonly node: NodeId; unixMs: UnixMs },
    bytes: Uint8Array,
  ): SeedFile {
    const expected = { network: this.#network, path, unixMs, bytesMax: SEED_FILE_BYTES_MAX }
    const { node: writer, sequence, fields } = readJson(this.#crypto, expected, bytes)
    if (writer !== node) throw new SporesRecordError(path, 'it is signed by another node')
    const { peers, state } = fields
    const isTimely = ({ version }: Entry): boolean => version <= unixMs + SEQUENCE_AHEAD_MS_MAX
    const own = this.#entryOf(path, fields)
    if (own.node !== node || !isTimely(own) || !Array.isArray(peers)) {
      throw new SporesRecordError(path, 'its content is not valid')
    }
    // One node with a wrong clock must not invalidate the files of all that name it.
    const others = peers.map((peer) => this.#entryOf(path, peer)).filter(isTimely)
    return { own, others, sequence, ...(isState(state) && { state }) }
  }

  #entryOf(path: string, holder: unknown): Entry {
    const text = (holder as { readonly entry?: unknown } | null)?.entry
    if (typeof text !== 'string') throw new SporesRecordError(path, 'it lacks an entry')
    const entry =
      this.#verified.get(text) ??
      readEntry(this.#crypto, this.#network, Buffer.from(text, 'base64'))
    this.#verified.set(text, entry)
    return entry
  }
}

function isState(value: unknown): value is SeedState {
  const { group, revision } = (value ?? {}) as Readonly<Record<string, unknown>>
  return typeof group === 'string' && typeof revision === 'string' && /^\d{1,20}$/.test(revision)
}
