/**
 * The page's certificates. A browser that has accepted one by hand refuses any other, so they are
 * kept in the shared state: a restart, or a new holder of the shared address, shows the same one.
 */
import {
  createECDH,
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  X509Certificate,
} from 'node:crypto'
import { isIPv4 } from 'node:net'
import type { AbortOptions } from '@mycelium/interface'
import { PAGE_KEY } from '../constants.ts'
import type { Context } from './context.ts'
import type { PageStore } from './store.ts'

/** The owner of the certificate of the shared address. Every other owner is a node id. */
export const SHARED = 'shared'

const DAY_MS = 86_400_000
/** Apple's systems refuse a server's certificate that is valid for more than 825 days. */
const VALID_MS = 820 * DAY_MS
/** A certificate is renewed when it has this time left. */
const RENEW_MS = 90 * DAY_MS

export interface Credentials {
  readonly key: string
  readonly cert: string
}

interface Hosts {
  readonly required: readonly string[]
  /** These come and go, as a gateway's address does, and are no reason for a new certificate. */
  readonly optional: readonly string[]
}

export class Certificates {
  readonly #context: Context
  readonly #store: PageStore
  /** What was last found to be in order for each owner. It saves parsing in each pass. */
  readonly #checked = new Map<string, string>()
  #key: { readonly ca: string | undefined; readonly value: KeyObject } | undefined

  constructor(context: Context, store: PageStore) {
    this.#context = context
    this.#store = store
  }

  stored(owner: string): string | undefined {
    return this.#store.values[0]?.certificates[owner]
  }

  credentialsOf(owner: string): Credentials | undefined {
    const cert = this.stored(owner)
    // After a replacement of the CA, the stored one lacks its key until the next pass.
    if (cert === undefined || !new X509Certificate(cert).checkPrivateKey(this.#privateKey))
      return undefined
    return { cert, key: this.#privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() }
  }

  /** Replaces a certificate that is missing, lacks a host, is of another CA, or expires soon. */
  async ensure(owner: string, { required, optional }: Hosts, options: AbortOptions): Promise<void> {
    const { access, clock, membership } = this.#context
    const now = clock.unixMs()
    const stored = this.stored(owner)
    const facts = [stored, access.authority.certificate, required, Math.floor(now / DAY_MS)].join()
    if (this.#checked.get(owner) === facts) return
    const isPermitted = (host: string): boolean => access.authority.permits(host)
    const hosts = required.filter(isPermitted)
    if (this.#fits(stored, hosts)) return void this.#checked.set(owner, facts)
    const issued = access.authority.signServer({
      subject: 'mycelium page',
      hosts: [...new Set([...hosts, ...optional.filter(isPermitted)])],
      publicKey: createPublicKey(this.#privateKey),
      validity: { from: now - DAY_MS, until: now + VALID_MS },
    })
    const owners: string[] = [SHARED, ...(membership.status().network?.authorities ?? [])]
    await this.#store.update(
      PAGE_KEY,
      (record) => {
        if (!record || this.#fits(record.certificates[owner], hosts))
          return { value: record, isUnchanged: true }
        const kept = Object.entries(record.certificates).filter(([one]) => owners.includes(one))
        return {
          value: { ...record, certificates: { ...Object.fromEntries(kept), [owner]: issued } },
        }
      },
      options,
    )
  }

  #fits(pem: string | undefined, hosts: readonly string[]): boolean {
    if (pem === undefined) return false
    const [certificate, now] = [new X509Certificate(pem), this.#context.clock.unixMs()]
    const isCurrent =
      Date.parse(certificate.validFrom) <= now && Date.parse(certificate.validTo) > now + RENEW_MS
    // A machine with a wrong clock must not replace the certificate that browsers know.
    const isClockDisputed = this.#context
      .members()
      .some(({ clockAheadMs = 0 }) => Math.abs(clockAheadMs) > DAY_MS / 2)
    return (
      certificate.checkPrivateKey(this.#privateKey) &&
      (isCurrent || isClockDisputed) &&
      hosts.every((host) =>
        isIPv4(host) ? certificate.checkIP(host) : certificate.checkHost(host),
      )
    )
  }

  /** The key is derived from that of the CA, so every full node has it and none stores it. */
  get #privateKey(): KeyObject {
    const { authority } = this.#context.access
    const ca = authority.certificate
    if (this.#key === undefined || this.#key.ca !== ca)
      this.#key = { ca, value: keyOfScalar(authority.deriveSecret('TLS key of the page')) }
    return this.#key.value
  }
}

/** Returns the key on P-256 that has these 32 bytes as its private scalar. */
function keyOfScalar(scalar: Buffer): KeyObject {
  const curve = createECDH('prime256v1')
  curve.setPrivateKey(scalar)
  const point = curve.getPublicKey() // a format byte, and then both coordinates
  const key = {
    kty: 'EC',
    crv: 'P-256',
    d: scalar.toString('base64url'),
    x: point.toString('base64url', 1, 33),
    y: point.toString('base64url', 33),
  }
  return createPrivateKey({ key, format: 'jwk' })
}
