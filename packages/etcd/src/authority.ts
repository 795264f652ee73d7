/** Certificates without an end, of P-256: some libraries of gRPC take no Ed25519. */
import { createPrivateKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { buildCertificate, type CertificateInit } from '@mycelium/identity/x509'

/** As PEM. Whoever has `key` can let anybody in. */
export interface Authority {
  readonly cert: string
  readonly key: string
}

/** As PEM, and as `node:tls` names them. `key` is secret. */
export interface Credentials {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

const ISSUER = 'mycelium etcd authority'

export function createAuthority(): Authority {
  return certify({ subject: ISSUER, usage: 'authority' })
}

/** @param hosts - names and addresses by which clients reach it */
export function certifyServer({ cert, key }: Authority, hosts: readonly string[]): Credentials {
  const what = { subject: 'mycelium etcd server', usage: 'server', hosts } as const
  return { ca: cert, ...certify(what, createPrivateKey(key)) }
}

/** @throws {RangeError} `name` has not 1 to 64 bytes */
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
