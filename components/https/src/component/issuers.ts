/** The two sources of certificates: the network's CA, and the ACME server of its domain. */
import type { KeyObject, X509Certificate } from 'node:crypto'
import { acquireLock } from '@mycelium/component'
import type { CertificateKind } from '@mycelium/compose'
import { isInDomain, NAME_LENGTH_MAX } from '@mycelium/compose/component'
import { pause } from '@mycelium/interface/system'
import { localNamesOf } from '@mycelium/lan/core'
import { orderCertificate } from '../acme.ts'
import type { Context } from './context.ts'
import { DOMAIN_SECRET, parseSecrets } from './secret.ts'

/** The lock that lets one order at a time use the DNS alias. No project can have its name. */
export const ALIAS_LOCK = 'https/_alias'

const DAY_MS = 86_400_000
const LOCAL_LIFETIME_MS = 90 * DAY_MS
/** The number of polls for a new CA to reach this node's copy of the shared state. */
const CA_POLLS_MAX = 50
const CA_POLL_INTERVAL_MS = 100

export interface Issuer {
  /** The ACME directory. It is absent for the network's CA. */
  readonly server?: string
  /** @param server - the directory from which the project's last certificate came, if known */
  hasIssued(certificate: X509Certificate, server: string | undefined): boolean
  sign(
    checked: { readonly publicKey: KeyObject; readonly request: string },
    onLeftRecord: (name: string) => void,
  ): Promise<string>
}

export interface Wanted {
  readonly project: string
  readonly kind: CertificateKind
  readonly names: string[]
}

export const subjectOf = ({ names: [first = ''] }: Wanted): string =>
  first.slice(0, NAME_LENGTH_MAX)

/** Returns the issuer for these names. Rejects if it must not sign one of them. */
export function issuerOf(context: Context, wanted: Wanted, signal: AbortSignal): Promise<Issuer> {
  return (wanted.kind === 'local' ? networkCa : acmeServer)(context, wanted, signal)
}

async function networkCa(context: Context, wanted: Wanted, signal: AbortSignal): Promise<Issuer> {
  const {
    access: { authority },
    membership,
    clock,
  } = context
  const { project, names: hosts } = wanted
  const own = localNamesOf(project, membership.status().network?.name ?? '')
  if (!hosts.every((name) => own.includes(name)))
    throw new Error(`these are not the names of ${project} in this network: deploy it again`)
  await authority.ensure({ signal })
  for (let poll = 0; poll < CA_POLLS_MAX && !authority.certificate; poll++)
    await pause(CA_POLL_INTERVAL_MS, signal, clock)
  if (!authority.certificate) throw new Error("this node lacks the key of the network's CA")
  return {
    hasIssued: (certificate) => authority.hasIssued(certificate),
    sign: async ({ publicKey }) => {
      // A device's clock may be behind.
      const from = clock.unixMs() - DAY_MS
      const validity = { from, until: from + LOCAL_LIFETIME_MS }
      return authority.signServer({ subject: subjectOf(wanted), hosts, publicKey, validity })
    },
  }
}

async function acmeServer(context: Context, wanted: Wanted, signal: AbortSignal): Promise<Issuer> {
  const record = await context.domains.find('', { signal })
  if (!record || !wanted.names.every((name) => isInDomain(name, record.domain)))
    throw new Error(`the network no longer has this domain: deploy ${wanted.project} again`)
  const { server } = record
  return {
    server,
    hasIssued: (_, earlier = server) => earlier === server,
    sign: async ({ request }, onLeftRecord) => {
      // All orders prove their names at the alias, and some providers replace its records.
      await using lock = record.dnsAlias ? await acquireLock(context, ALIAS_LOCK, { signal }) : null
      const secrets = parseSecrets(DOMAIN_SECRET.open(context, record))
      const options = { signal: lock?.signal ?? signal, onLeftRecord }
      return await orderCertificate({ ...record, ...secrets }, request, options)
    },
  }
}
