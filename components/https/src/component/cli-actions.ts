import { clientOf, EXIT_CONFLICT, NotReadyError, UsageError } from '@mycelium/component'
import {
  acceptLosses,
  type CommandAction,
  type CommandContext,
  readBounded,
  renderTable,
} from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import { parseCredentials } from '../core/credentials.ts'
import { providerWarnings } from '../core/providers.ts'
import {
  type CertificateViews,
  type DomainView,
  FILE_BYTES_MAX,
  HTTPS_COMMANDS,
} from './commands.ts'

interface DomainOptions {
  readonly dns: string
  readonly envFile: string
  readonly acmeServer?: string
  readonly acmeCa?: string
  readonly dnsWait?: number
  readonly dnsAlias?: string
  readonly yes?: boolean
}

const NO_ADDRESS =
  'No gateway holds its address now. One does while a project has --https. ' +
  'To see the DNS records then: mycelium domain'
const TO_DEPLOY = 'To serve a project: mycelium deploy --https SERVICE:PORT'

const ask = clientOf(HTTPS_COMMANDS)
const read = async (file: string, what: string): Promise<string> =>
  decodeText(await readBounded({ file, what, bytesMax: FILE_BYTES_MAX }))

export const setDomain: CommandAction<DomainOptions> = async (options, context, [domain = '']) => {
  const { dns: provider, envFile, acmeServer: server, acmeCa, dnsWait } = options
  const credentials = parseCredentials(await read(envFile, 'the credentials'))
  if (typeof credentials === 'number')
    throw new UsageError(`${envFile}:${credentials}: must be NAME=VALUE, such as CF_Token=...`)
  const serverCa = acmeCa === undefined ? undefined : await read(acmeCa, 'the certificate')
  const dns = { provider, credentials, dnsWaitSeconds: dnsWait, dnsAlias: options.dnsAlias }
  const input = { domain, server, serverCa, ...dns }
  const { dnsAlias: former } = await ask('domain.show', {}, context)
  const loss = `the domain loses its alias, so orders may fail. To keep it: --dns-alias ${former}`
  const losses = former !== undefined && dns.dnsAlias === undefined ? [loss] : []
  if (!(await acceptLosses(losses, options, context))) return EXIT_CONFLICT
  const view = await ask('domain.set', input, context)
  context.result('mycelium.domain/1', view, () => domainLines(view, context.typed))
}

export const printCa: CommandAction = async (_, context) => {
  const { authority } = await ask('https.list', {}, context)
  if (authority === undefined) {
    const fix = 'deploy a project with --https, and run this on a full node'
    throw new NotReadyError('this node has no CA', { fix })
  }
  context.result('mycelium.https.ca/1', { authority }, () => authority.trim().split('\n'))
}

export function domainLines(view: DomainView, typed: CommandContext['typed']): string[] {
  const { domain, provider = '', server, address } = view
  const lines = domain
    ? [
        `Projects get names in ${domain}, with certificates from ${server} (DNS: ${provider}).`,
        ...(address ? recordLines(view) : [NO_ADDRESS]),
        'Outside the LAN, a public name must lead to your edge or router instead.',
        ...providerWarnings(provider),
        TO_DEPLOY,
      ]
    : ['There is no domain. To set one: mycelium domain set example.org --dns cf --env-file FILE']
  return lines.map((line) => typed(line))
}

function recordLines({ domain, dnsAlias, address }: DomainView): string[] {
  return dnsAlias
    ? [
        `It needs two DNS records: *.${domain} CNAME ${dnsAlias}, and ${dnsAlias} A ${address}`,
        `A name with a record of its own also needs: _acme-challenge.NAME CNAME ${dnsAlias}`,
      ]
    : [
        `Give each name a DNS record before its deploy: PROJECT.${domain} A ${address}`,
        `The wildcard *.${domain} A ${address} is not enough, because each order hides it from ` +
          'that name. To use a wildcard, add --dns-alias.',
      ]
}

export function certificateLines(
  { certificates }: { readonly certificates: CertificateViews },
  typed: CommandContext['typed'],
): string[] {
  const rows = certificates.map(({ project, names, server, validUntil }) => [
    project,
    validUntil === undefined ? 'none' : new Date(validUntil).toISOString().slice(0, 10),
    validUntil === undefined ? '' : server ? new URL(server).host : "the network's CA",
    names.join(' '),
  ])
  const problems = certificates.flatMap(({ names, problem }) =>
    problem ? `${names[0]}: ${problem}` : [],
  )
  if (rows.length === 0) return [typed(`There are no certificates. ${TO_DEPLOY}`)]
  return [...renderTable(['PROJECT', 'EXPIRES', 'ISSUER', 'NAMES'], rows), ...problems]
}
