/** Issues certificates that never expire. They use P-256, as some gRPC libraries reject Ed25519. */
import { createPrivateKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { buildCertificate, type CertificateInit } from '@mycelium/identity/x509'

/** A certificate authority, as PEM. Anyone who has `key` can issue client certificates. */
export interface Authority {
  readonly cert: string
  readonly key: string
}

/** TLS credentials as PEM, with the field names of `node:tls`. `key` is secret. */
export interface Credentials {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

const ISSUER = 'mycelium etcd authority'

/** Creates a self-signed certificate authority. */
export function createAuthority(): Authority {
  return certify({ subject: ISSUER, usage: 'authority' })
}

/**
 * Issues a server certificate.
 * @param hosts - the names and addresses by which clients reach it
 */
export function certifyServer({ cert, key }: Authority, hosts: readonly string[]): Credentials {
  const what = { subject: 'mycelium etcd server', usage: 'server', hosts } as const
  return { ca: cert, ...certify(what, createPrivateKey(key)) }
}

/**
 * Issues a client certificate.
 * @throws {RangeError} if `name` is not 1 to 64 bytes long
 */
export function certifyClient({ cert, key }: Authority, name: string): Credentials {
  return { ca: cert, ...certify({ subject: name, usage: 'client' }, createPrivateKey(key)) }
}

function certify(
  what: Pick<CertificateInit, 'subject' | 'usage' | 'hosts'>,
  signer?: KeyObject,
): Authority {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  return {
    cert: buildCertificate({ ...what, publicKey, issuer: ISSUER, issuerKey: signer ?? privateKey }),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}
