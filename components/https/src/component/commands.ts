/** The schemas of the commands for the domain and for certificates. */
import { type CommandSpecs, nothing } from '@mycelium/component'
import { vmName } from '@mycelium/lan'
import * as z from 'zod'

export const DNS_WAIT_SECONDS_MAX = 1_200
/** The most bytes of the credentials, and of a private CA's certificate. */
export const FILE_BYTES_MAX = 8_192

const domain = z.lazy(() =>
  z.object({
    /** All fields are absent if the network has no domain. */
    domain: z.string().optional(),
    provider: z.string().optional(),
    server: z.string().optional(),
    dnsAlias: z.string().optional(),
    /** The address on the LAN at which the domain's names must point. */
    address: z.string().optional(),
  }),
)

const certificates = z.lazy(() =>
  z.array(
    z.object({
      project: z.string(),
      names: z.array(z.string()),
      /** The ACME directory. It is absent for the network's CA. */
      server: z.string().optional(),
      /** Milliseconds since 1970. It is absent if the project serves no certificate. */
      validUntil: z.number().optional(),
      problem: z.string().optional(),
    }),
  ),
)

const CHANGE = { authority: 'admin', where: 'daemon', isAudited: true } as const

/** The commands of a node for HTTPS. */
export const HTTPS_COMMANDS = {
  'domain.show': {
    summary: "Show the network's domain, and the DNS records that it needs",
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: domain,
  },
  // Some providers of acme.sh read files or run programs that their variables name, so this command
  // works only on the local socket.
  'domain.set': {
    ...CHANGE,
    summary: 'Set the domain in which projects get names and certificates',
    auditedFields: ['domain', 'provider', 'server'],
    waitsFor: 'acme.sh to be downloaded, and an address on the LAN',
    silenceMs: 300_000,
    input: z.lazy(() =>
      z.object({
        domain: z.string().max(253),
        provider: z.string().max(64),
        credentials: z.record(z.string(), z.string().max(FILE_BYTES_MAX)),
        server: z
          .string()
          .regex(/^https:\/\/[\w.:/~%-]{1,500}$/, 'must be an https:// URL')
          .default('https://acme-v02.api.letsencrypt.org/directory'),
        serverCa: z.string().max(FILE_BYTES_MAX).optional(),
        dnsWaitSeconds: z.int().min(1).max(DNS_WAIT_SECONDS_MAX).optional(),
        dnsAlias: z.string().max(253).optional(),
      }),
    ),
    output: domain,
  },
  'domain.remove': {
    ...CHANGE,
    auditedFields: [],
    summary: 'Forget the domain and the credentials of its DNS provider',
    access: { role: 'admin', on: 'network' },
    input: nothing,
    output: z.lazy(() => z.object({ stillUsedBy: z.array(z.string()) })),
  },
  'https.list': {
    summary: 'List the certificates that projects serve',
    access: { role: 'read', on: 'anywhere', lists: { field: 'certificates', by: 'project' } },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ certificates, authority: z.string().optional() })),
  },
  'https.renew': {
    ...CHANGE,
    auditedFields: ['name'],
    summary: 'Give a project new keys and certificates now',
    access: { role: 'admin', on: { field: 'name' } },
    waitsFor: 'the certificates',
    silenceMs: 360_000,
    input: z.lazy(() => z.object({ name: vmName })),
    output: z.lazy(() => z.object({ certificates })),
  },
} as const satisfies CommandSpecs

export type Commands = typeof HTTPS_COMMANDS
export type DomainView = z.output<typeof domain>
export type CertificateViews = z.output<typeof certificates>
