/** Looks at the certificates that a project serves, and replaces those that need it. */
import { X509Certificate } from 'node:crypto'
import { withRemedy } from '@mycelium/component'
import type { ProxyCertificates } from '@mycelium/compose'
import { isLocalName, type SiteRecord } from '@mycelium/compose/component'
import { checkRequest } from '@mycelium/identity/x509'
import { dueTimeOf } from '../core/schedule.ts'
import { checkNames } from './check-names.ts'
import type { Context } from './context.ts'
import { issuerOf, subjectOf, type Wanted } from './issuers.ts'

type Found = NonNullable<SiteRecord['checked']>['certificates'][number]

const PROBLEM_LENGTH_MAX = 500

/** Returns the state of each certificate. It rejects only if `signal` aborts. */
export async function checkSite(
  context: Context,
  site: SiteRecord,
  signal: AbortSignal,
): Promise<Found[]> {
  const { project, checked, forced = 0 } = site
  const isForced = forced > (checked?.revision ?? 0)
  const all: Found[] = []
  for (const kind of ['local', 'domain'] as const) {
    const names = site.names.filter((name) => isLocalName(name) === (kind === 'local'))
    if (names.length === 0) continue
    const earlier = checked?.certificates.find((one) => one.names.join() === names.join())
    const found: Found = { ...earlier, kind, names, problem: undefined }
    const check = { wanted: { project, kind, names }, found, isForced, signal }
    // During and soon after an order, a lookup could make the LAN's resolver cache an empty answer.
    if (kind === 'domain') Object.assign(found, await checkNames(context, check))
    try {
      await context.withCertificates(project, signal, (proxy) => checkOne(context, proxy, check))
    } catch (error) {
      signal.throwIfAborted()
      found.problem = withRemedy(error).slice(0, PROBLEM_LENGTH_MAX)
    }
    all.push(found)
  }
  return all
}

interface Check {
  readonly wanted: Wanted
  /** It is updated after each step, so that it stays true if a later one fails. */
  readonly found: Found
  readonly isForced: boolean
  readonly signal: AbortSignal
}

async function checkOne(context: Context, proxy: ProxyCertificates, check: Check): Promise<void> {
  const { wanted, found, isForced, signal } = check
  const { project, kind, names } = wanted
  const present = await observe(proxy, found)
  const issuer = await issuerOf(context, wanted, signal)
  const isGood =
    present && issuer.hasIssued(present, found.server) && context.clock.unixMs() < dueTimeOf(found)
  if (!isGood || isForced) {
    const expected = { subject: subjectOf(wanted), hosts: names }
    const checked = checkRequest(await proxy.request(kind, names), expected)
    if (!checked) throw new Error(`its guest asks for more or other than the names of ${project}`)
    const noteLeftRecord = (name: string): void =>
      void (found.leftRecords = [...new Set(found.leftRecords).add(name)])
    await proxy.install(kind, await issuer.sign(checked, noteLeftRecord))
    if (!(await observe(proxy, found))?.publicKey.equals(checked.publicKey))
      throw new Error('its proxy does not serve the new certificate')
    context.logger.log('info', 'certificate is issued', { project, names: names.join() })
  }
  found.server = issuer.server
}

/** Returns the served certificate if it has all names, and notes its validity. */
async function observe(
  proxy: ProxyCertificates,
  found: Found,
): Promise<X509Certificate | undefined> {
  const text = await proxy.served(found.names[0] ?? '')
  const served = text === undefined ? undefined : new X509Certificate(text)
  const complete = found.names.every((name) => served?.checkHost(name)) ? served : undefined
  found.validFrom = complete && Date.parse(complete.validFrom)
  found.validUntil = complete && Date.parse(complete.validTo)
  return complete
}
