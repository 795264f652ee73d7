/** The records through which projects ask the component `https` for certificates. */
import { NamedStore, type SignedRecordStoreDeps } from '@mycelium/component/records'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import * as z from 'zod'
import { CERTIFICATE_KINDS } from '../core/https/proxy-layout.ts'
import { HTTPS_PREFIX } from './schemas/https.ts'

/** The key of the network's domain. Only the component `https` writes it. */
export const DOMAIN_KEY = `${HTTPS_PREFIX}domain`

/** How long a command waits for certificates. Their issuing continues afterwards. */
const CHECK_MS_MAX = 300_000
const POLL_INTERVAL_MS = 500

/** What the last check has found of one certificate. Times are milliseconds since 1970. */
const certificate = z.looseObject({
  kind: z.enum(CERTIFICATE_KINDS),
  names: z.array(z.string()),
  /** These are absent while the guest serves no certificate for all of the names. */
  validFrom: z.number().optional(),
  validUntil: z.number().optional(),
  /** The ACME directory that it came from. */
  server: z.string().optional(),
  /** Why it could not be issued or renewed. */
  problem: z.string().optional(),
  /** Its names for which the DNS has no address. */
  unresolved: z.array(z.string()).optional(),
  /** The names of the TXT records that its orders have not removed. */
  leftRecords: z.array(z.string()).optional(),
})

const schema = z.looseObject({
  version: z.literal(1),
  project: z.string(),
  names: z.array(z.string()),
  /** It grows with each change after which the certificates must be checked. */
  revision: z.int(),
  /** The last revision that asks for new certificates, even if the present ones are good. */
  forced: z.int().optional(),
  checked: z
    .looseObject({
      revision: z.int(),
      at: z.number(),
      /** How many checks in a row have had a problem. */
      failures: z.int(),
      certificates: z.array(certificate),
      /** A digest of the network's CA at that time, if the site has local names. */
      authority: z.string().optional(),
    })
    .optional(),
})

export type SiteRecord = z.output<typeof schema>

/** Stores one record for each project that needs certificates. */
export class SiteStore extends NamedStore<SiteRecord> {
  readonly #clock: Clock
  readonly #domain: NamedStore<{ readonly domain: string }>

  constructor(deps: SignedRecordStoreDeps) {
    super(deps, `${HTTPS_PREFIX}sites/`, schema)
    this.#clock = deps.clock
    this.#domain = new NamedStore(deps, DOMAIN_KEY, z.object({ domain: z.string() }))
  }

  /** Has a full node check the certificates soon. Returns undefined if there is no such site. */
  async askForCheck(
    project: string,
    options: AbortOptions & { readonly isForced?: boolean },
  ): Promise<SiteRecord | undefined> {
    const asked = (now: SiteRecord | undefined): SiteRecord | undefined => {
      const revision = (now?.revision ?? 0) + 1
      return now && { ...now, revision, ...(options.isForced && { forced: revision }) }
    }
    return await this.replace(project, asked, options)
  }

  /** Returns the site once it has been checked, or undefined after five minutes. */
  async untilChecked(project: string, signal: AbortSignal): Promise<SiteRecord | undefined> {
    const until = this.#clock.now() + CHECK_MS_MAX
    for (; this.#clock.now() < until; await pause(POLL_INTERVAL_MS, signal, this.#clock)) {
      signal.throwIfAborted()
      const site = await this.find(project, { signal })
      if (site?.checked?.revision === site?.revision) return site
    }
    return undefined
  }

  async readDomain(options: AbortOptions): Promise<string | undefined> {
    return (await this.#domain.find('', options))?.domain
  }
}
