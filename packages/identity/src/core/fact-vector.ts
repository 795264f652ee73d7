/**
 * A fact vector summarises which facts a member has, as runs of consecutive numbers per issuer. The
 * key is `<issuer in hex>` for a run from 1 and `<issuer>+<first>` for a later run. The value is
 * the run's last number. Gaps are normal, because facts expire.
 *
 * Runs cannot reveal equivocation. Facts that do not expire are therefore also spread over 256
 * buckets by issuer and number, and the key `=<bucket>` holds a digest of a bucket's envelopes.
 * Members exchange a whole bucket if its digests differ.
 */
import { VECTOR_ENTRIES_MAX, VECTOR_BUCKETS } from '../constants.ts'
import { isPermanent } from './authority-rules.ts'
import type { FactRecord } from './fact-record.ts'

export type FactVector = ReadonlyMap<string, number>

/**
 * Returns the vector of some facts. Issuers beyond 1,024 entries are omitted, so peers resend their
 * facts.
 */
export function vectorOf(records: readonly FactRecord[]): FactVector {
  const digests = digestsOf(records)
  const vector = new Map<string, number>()
  for (const [issuer, ofIssuer] of byIssuer(records)) {
    const runs = runsIn(issuer, ofIssuer)
    if (vector.size + runs.length + digests.size > VECTOR_ENTRIES_MAX) break
    for (const [key, value] of runs) vector.set(key, value)
  }
  for (const [key, value] of digests) vector.set(key, value)
  return vector
}

/**
 * Returns up to `bytesMax` of the facts that a peer with this vector lacks: first those with
 * missing numbers, then those that may differ, each in the order given.
 *
 * @param vector - the peer's vector. Malformed entries are ignored
 */
export function missingFrom(
  vector: FactVector,
  records: readonly FactRecord[],
  bytesMax: number,
): readonly Uint8Array[] {
  const runs = runsOf(vector)
  const digests = digestsOf(records)
  const lacking: FactRecord[] = []
  const differing: FactRecord[] = []
  for (const record of records) {
    const { issuer, fact } = record
    const isThere = (runs.get(issuer) ?? []).some(
      ([first, last]) => first <= fact.number && fact.number <= last,
    )
    const bucket = bucketOf(record)
    if (!isThere) lacking.push(record)
    else if (isPermanent(record) && vector.get(bucket) !== digests.get(bucket))
      differing.push(record)
  }
  const missing: Uint8Array[] = []
  let bytes = 0
  for (const { envelope } of [...lacking, ...differing]) {
    bytes += envelope.byteLength
    if (bytes > bytesMax) break
    missing.push(envelope)
  }
  return missing
}

type Run = readonly [first: number, last: number]

function runsOf(vector: FactVector): ReadonlyMap<string, readonly Run[]> {
  const runs = new Map<string, Run[]>()
  for (const [key, last] of vector) {
    const [issuer = '', first = '1'] = key.split('+', 2)
    const run: Run = [Number(first), last]
    const known = runs.get(issuer)
    if (known === undefined) runs.set(issuer, [run])
    else known.push(run)
  }
  return runs
}

function byIssuer(records: Iterable<FactRecord>): ReadonlyMap<string, readonly FactRecord[]> {
  const issuers = new Map<string, FactRecord[]>()
  for (const record of records) {
    const ofIssuer = issuers.get(record.issuer)
    if (ofIssuer === undefined) issuers.set(record.issuer, [record])
    else ofIssuer.push(record)
  }
  return issuers
}

type Entry = readonly [key: string, value: number]

function runsIn(issuer: string, records: readonly FactRecord[]): readonly Entry[] {
  const entries: Entry[] = []
  const numbers = records.map(({ fact }) => fact.number).toSorted((one, other) => one - other)
  let first = numbers[0] ?? 1
  numbers.forEach((number, index) => {
    const next = numbers[index + 1]
    if (next !== undefined && next <= number + 1) return
    entries.push([first === 1 ? issuer : `${issuer}+${first}`, number])
    first = next ?? 1
  })
  return entries
}

/** Returns a fact's bucket. Issuers start at different buckets, because most have few facts. */
const bucketOf = ({ issuer, fact }: FactRecord): string =>
  `=${(parseInt(issuer.slice(0, 8), 16) + fact.number) % VECTOR_BUCKETS}`

/**
 * Returns an order-independent 48-bit sum per bucket. It need not resist attacks, because whoever
 * can sign facts can also send them to everyone.
 */
function digestsOf(records: readonly FactRecord[]): ReadonlyMap<string, number> {
  const digests = new Map<string, number>()
  for (const record of records.filter(isPermanent)) {
    const bucket = bucketOf(record)
    const digest = parseInt(record.id.slice(0, 12), 16)
    digests.set(bucket, ((digests.get(bucket) ?? 0) + digest) % 2 ** 48)
  }
  return digests
}
