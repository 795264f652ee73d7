/** Asks this machine's name servers what clients get for a certificate's names. */
import { Resolver } from 'node:dns/promises'
import { addAbortListener } from 'node:events'
import { codeOf } from '@mycelium/component'
import type { Clock } from '@mycelium/interface'
import type { CertificateState } from '../core/schedule.ts'

const PATIENCE = { timeout: 2_000, tries: 2 }
/** The value of a proof is a SHA-256 digest in base64url (RFC 8555, section 8.4). */
const PROOF = /^[\w-]{43}$/
/** This covers the hourly check after an order, although a CA dates certificates back an hour. */
const RECENT_MS = 4 * 3_600_000

/** The records of a type, or why there are none. It is `unknown` if no server has answered. */
type Answer = readonly string[] | 'no-name' | 'no-data' | 'unknown'

interface Check {
  /** What the last check has found. */
  readonly found: CertificateState
  readonly isForced: boolean
  readonly signal: AbortSignal
}

/**
 * Returns the names that have no address, and the TXT records that orders have left. No name
 * counts as unresolved if the name servers do not know the zone. If they fail, nothing changes.
 */
export async function checkNames(
  { clock }: { readonly clock: Clock },
  { found, isForced, signal }: Check,
): Promise<Pick<CertificateState, 'unresolved' | 'leftRecords'>> {
  const { names, validFrom = 0, unresolved = [], leftRecords: known = [] } = found
  signal.throwIfAborted()
  const resolver = new Resolver(PATIENCE)
  using _ = addAbortListener(signal, () => resolver.cancel())
  const zones = await zonesOf(resolver, names[0] ?? '')
  if (!zones.some(hasRecords)) return { unresolved: zones.every(isDenial) ? [] : unresolved }
  const addresses = await Promise.all(names.map((name) => answerOf(resolver.resolve4(name))))
  // A cached denial of the TXT record would delay the next order, so it is asked for only if it
  // may be hiding the name, or soon after an order. An interrupted order is always repeated.
  const isRecent = !isForced && clock.unixMs() - validFrom < RECENT_MS
  const suspects = names
    .filter((_, index) => isRecent || addresses[index] === 'no-data')
    .map((name) => `_acme-challenge.${name}`)
  const records = [...new Set([...known, ...suspects])]
  const areLeft = await Promise.all(records.map((record) => holdsProof(resolver, record)))
  return {
    unresolved: names.filter((name, index) =>
      addresses[index] === 'unknown' ? unresolved.includes(name) : isDenial(addresses[index]),
    ),
    leftRecords: records.filter((record, index) => areLeft[index] ?? known.includes(record)),
  }
}

/** Asks for the servers of each zone below the top level in which the name could be. */
function zonesOf(resolver: Resolver, name: string): Promise<Answer[]> {
  const labels = name.split('.')
  const zones = labels.slice(0, -1).map((_, index) => labels.slice(index).join('.'))
  return Promise.all(zones.map((zone) => answerOf(resolver.resolveNs(zone))))
}

/** Returns undefined if that is unknown. A proof behind a CNAME may be that of another name. */
async function holdsProof(resolver: Resolver, record: string): Promise<boolean | undefined> {
  const [texts, aliases] = await Promise.all([
    answerOf(resolver.resolveTxt(record).then((all) => all.flat())),
    answerOf(resolver.resolveCname(record)),
  ])
  if (texts === 'unknown' || aliases === 'unknown') return undefined
  return !hasRecords(aliases) && hasRecords(texts) && texts.some((text) => PROOF.test(text))
}

function answerOf(query: Promise<string[]>): Promise<Answer> {
  return query.catch((error: unknown) => {
    const code = codeOf(error)
    return code === 'ENOTFOUND' ? 'no-name' : code === 'ENODATA' ? 'no-data' : 'unknown'
  })
}

const isDenial = (answer: Answer | undefined): boolean =>
  answer === 'no-name' || answer === 'no-data'

const hasRecords = (answer: Answer): answer is readonly string[] =>
  typeof answer !== 'string' && answer.length > 0
