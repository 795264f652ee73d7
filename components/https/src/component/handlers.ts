import { X509Certificate } from 'node:crypto'
import { domainToASCII } from 'node:url'
import {
  callerOf,
  type InputOf,
  NotReadyError,
  requireFullNode,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import { DNS_NAME, isLocalName, NAME_LENGTH_MAX } from '@mycelium/compose/component'
import type { AbortOptions } from '@mycelium/interface'
import type { LAN_COMMANDS } from '@mycelium/lan'
import { createAccountKey, openProvider } from '../acme.ts'
import type { CertificateViews, Commands, DomainView } from './commands.ts'
import type { Context } from './context.ts'
import { certificatesOf } from './describe.ts'
import { DOMAIN_SECRET, parseSecrets } from './secret.ts'

/** A domain leaves room for a project's name of at least 15 characters. */
const DOMAIN_LENGTH_MAX = NAME_LENGTH_MAX - 16

export async function showDomain(
  { domains, call }: Context,
  options: AbortOptions,
): Promise<DomainView> {
  const record = await domains.find('', options)
  if (record === undefined) return {}
  const { shared } = await callerOf<typeof LAN_COMMANDS>({ call })('house.list', {}, options)
  const { domain, provider, server, dnsAlias } = record
  return { domain, provider, server, dnsAlias, address: shared?.address }
}

export async function setDomain(
  context: Context,
  input: InputOf<Commands['domain.set']>,
  options: AbortOptions,
): Promise<DomainView> {
  requireFullNode(context, 'manage certificates')
  const { domains, sites } = context
  const { server, serverCa, dnsWaitSeconds } = input
  const domain = domainOf(input.domain)
  const dnsAlias = input.dnsAlias === undefined ? undefined : aliasOf(input.dnsAlias)
  if (serverCa !== undefined) checkCertificate(serverCa)
  const provider = input.provider
    .toLowerCase()
    .replace(/^dns_/, '')
    .replace(/^cloudflare$/, 'cf')
  const { credentials } = await openProvider({ ...input, provider }, options)
  await context.call('house.reserve-shared', { isReserved: true }, options)
  const dns = { provider, dnsWaitSeconds, dnsAlias }
  const fields = { version: 1, domain, server, serverCa, ...dns } as const
  await domains.replace(
    '',
    (previous) => {
      // An account that a revoked node knows could get certificates for names that it has proved.
      const isKept =
        previous !== undefined &&
        DOMAIN_SECRET.isHeld(context, previous) &&
        DOMAIN_SECRET.knownToRevoked(context, previous).length === 0
      const accountKey = isKept
        ? parseSecrets(DOMAIN_SECRET.open(context, previous)).accountKey
        : createAccountKey()
      const secrets = Buffer.from(JSON.stringify({ accountKey, credentials }))
      return DOMAIN_SECRET.seal(context, { ...fields, copies: {} }, secrets, { previous })
    },
    options,
  )
  for (const { project } of await sites.list(options)) await sites.askForCheck(project, options)
  return await showDomain(context, options)
}

export async function removeDomain(
  context: Context,
  options: AbortOptions,
): Promise<ResultOf<Commands['domain.remove']>> {
  requireFullNode(context, 'manage certificates')
  await context.domains.replace('', () => undefined, options)
  await context.call('house.reserve-shared', { isReserved: false }, options)
  const users = (await context.sites.list(options)).filter(({ names }) => !names.every(isLocalName))
  return { stillUsedBy: users.map(({ project }) => project) }
}

export async function renew(
  context: Context,
  name: string,
  signal: AbortSignal,
): Promise<CertificateViews> {
  requireFullNode(context, 'manage certificates')
  const { sites } = context
  const isRunning = await context.withCertificates(name, signal, async () => true)
  if (!isRunning || !(await sites.askForCheck(name, { signal, isForced: true })))
    throw new UsageError(`${name} is not a running project with certificates: see mycelium https`)
  const site = await sites.untilChecked(name, signal)
  if (site) return certificatesOf(site)
  throw new NotReadyError(`the renewal for ${name} goes on`, { fix: 'later, see mycelium https' })
}

function domainOf(text: string): string {
  const domain = domainToASCII(text.trim().replaceAll(/^(?:https?:\/\/|\*\.)|[./]$/gi, ''))
  if (!DNS_NAME.test(domain) || domain.length > DOMAIN_LENGTH_MAX)
    throw new UsageError(`a domain is like example.org, of at most ${DOMAIN_LENGTH_MAX} characters`)
  if (isLocalName(domain))
    throw new UsageError('names in .local and .internal need no domain: deploy with --https')
  return domain
}

function aliasOf(text: string): string {
  const alias = domainToASCII(text.trim().replace(/\.$/, ''))
  if (DNS_NAME.test(alias) && !isLocalName(alias)) return alias
  throw new UsageError('--dns-alias must be a public name, such as home.example.net')
}

function checkCertificate(text: string): X509Certificate {
  try {
    return new X509Certificate(text)
  } catch (cause) {
    throw new UsageError('--acme-ca must be a certificate in the PEM format', { cause })
  }
}
