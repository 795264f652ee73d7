/** The network's CA for HTTPS. Only full nodes can decrypt its key. */
import {
  createPrivateKey,
  generateKeyPairSync,
  hkdfSync,
  randomBytes,
  X509Certificate,
} from 'node:crypto'
import { BlockList, isIPv4 } from 'node:net'
import { API_HOST_NAME, findEarlierMember, NotReadyError } from '@mycelium/component'
import { buildCertificate, type CertificateInit } from '@mycelium/identity/x509'
import type { AbortOptions } from '@mycelium/interface'
import { CA_KEY } from '../constants.ts'
import type { Context } from './context.ts'
import { CA_SECRET } from './secret.ts'
import type { CaRecord } from './store.ts'

const ISSUER = 'mycelium network authority'
const KEY_FORM = { type: 'pkcs8', format: 'der' } as const
/** The CA can vouch for no site on the Internet, even on a machine that trusts it. */
const PERMITTED = [
  'local',
  'internal',
  '10.0.0.0/8',
  '127.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
]
const AUTHORITY = { usage: 'authority', permitted: PERMITTED } as const

/** The keys use P-256, because many TLS clients reject Ed25519. */
const newKeyPair = () => generateKeyPairSync('ec', { namedCurve: 'P-256' })

/** Returns the CA. It creates one if there is none, or if all holders of its key are revoked. */
export async function ensureCa(context: Context, options: AbortOptions): Promise<CaRecord> {
  const decide = (now: CaRecord | undefined) =>
    now && CA_SECRET.dueHoldersOf(context, now).some((node) => node in now.copies)
      ? { value: now, isUnchanged: true }
      : { value: createCa(context) }
  return (await context.store.ca.update(CA_KEY, decide, options)).value
}

/**
 * Issues a key and a chain for this node's listener, as PEM. They stay in memory.
 * @throws {NotReadyError} if the CA's key has not been sealed for this node yet
 */
export function certifyServer(context: Context, ca: CaRecord): { key: string; cert: string } {
  const { publicKey, privateKey } = newKeyPair()
  return {
    cert: signServer(context, ca, { subject: API_HOST_NAME, hosts: [API_HOST_NAME], publicKey }),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}

type ServerInit = Pick<CertificateInit, 'subject' | 'hosts' | 'publicKey' | 'validity'>

/** The CA for other components. What needs its key throws `ERR_NODE_NOT_READY` without it. */
export class NetworkAuthority {
  readonly #context: Context

  constructor(context: Context) {
    this.#context = context
  }

  /** The CA's certificate as PEM, once this node has its key. */
  get certificate(): string | undefined {
    const [ca] = this.#context.store.ca.values
    return ca && this.#context.membership.node in ca.copies ? ca.certificate : undefined
  }

  /** Creates the CA if there is none. */
  async ensure(options: AbortOptions): Promise<void> {
    await ensureCa(this.#context, options)
  }

  /** Returns whether a certificate may name this host. One other host makes all of it invalid. */
  permits(host: string): boolean {
    return PERMITTED.some((permitted) => {
      const [base = '', prefixLength] = permitted.split('/')
      if (prefixLength === undefined) return /^[a-z0-9.-]+$/.test(host) && host.endsWith(`.${base}`)
      const subnet = new BlockList()
      subnet.addSubnet(base, Number(prefixLength))
      return isIPv4(host) && subnet.check(host)
    })
  }

  /** Returns whether the present CA has signed a server's certificate. */
  hasIssued(certificate: X509Certificate): boolean {
    const { certificate: root, intermediate = root } = this.#record
    return certificate.verify(new X509Certificate(intermediate).publicKey)
  }

  /** Returns the chain that the server sends, as PEM. Its own certificate is the first. */
  signServer(init: ServerInit): string {
    return signServer(this.#context, this.#record, init)
  }

  /** Returns 32 bytes that are the same on all full nodes, and that no other node can compute. */
  deriveSecret(purpose: string): Buffer {
    const key = CA_SECRET.open(this.#context, this.#record)
    return Buffer.from(hkdfSync('sha256', key, '', purpose, 32))
  }

  get #record(): CaRecord {
    const [ca] = this.#context.store.ca.values
    if (ca) return ca
    throw new NotReadyError("this node does not know the network's CA yet", { fix: 'try again' })
  }
}

function signServer(context: Context, ca: CaRecord, init: ServerInit): string {
  const issuerKey = createPrivateKey({ key: CA_SECRET.open(context, ca), ...KEY_FORM })
  const own = buildCertificate({ ...init, issuer: ISSUER, issuerKey, usage: 'server' })
  return own + (ca.intermediate ?? '')
}

/** The first version that reads a CA with an intermediate. */
export const INTERMEDIATE_SINCE = '0.2.0'

/**
 * Creates a CA that no node has known. Some clients ignore the constraints of a root, so the key
 * that is kept is that of an intermediate (ADR 127). An earlier release can use only a root.
 */
export function createCa(context: Context): CaRecord {
  const { publicKey, privateKey } = newKeyPair()
  const own = { ...AUTHORITY, subject: ISSUER, publicKey }
  const sealed = (record: CaRecord) => CA_SECRET.seal(context, record, privateKey.export(KEY_FORM))
  if (findEarlierMember(context, INTERMEDIATE_SINCE) !== undefined) {
    const certificate = buildCertificate({ ...own, issuer: ISSUER, issuerKey: privateKey })
    return sealed({ version: 1, certificate, copies: {} })
  }
  const root = newKeyPair()
  // The number tells it from a former root in a device's list.
  const issuer = `mycelium network root ${randomBytes(4).toString('hex')}`
  const byRoot = { ...AUTHORITY, issuer, issuerKey: root.privateKey }
  return sealed({
    version: 2,
    certificate: buildCertificate({
      ...byRoot,
      subject: issuer,
      publicKey: root.publicKey,
      isRoot: true,
    }),
    intermediate: buildCertificate({ ...own, ...byRoot }),
    copies: {},
  })
}
