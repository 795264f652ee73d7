/**
 * Derives the keys of a store from its secret. Each member's TLS key depends on its address. So
 * every member can pin the keys of all others, and mutual TLS 1.3 is the whole proof of membership:
 * nothing that was recorded can be replayed, and a connection that is relayed to another member is
 * refused.
 *
 * Two further keys sign certificates: one those of members, which clients verify, and one those of
 * clients, which members verify. So neither kind of certificate passes for the other.
 */
import {
  createPrivateKey,
  createPublicKey,
  hkdfSync,
  type KeyObject,
  randomBytes,
  scrypt,
  X509Certificate,
} from 'node:crypto'
import { createSigner, type Signer } from '@mycelium/identity'
import { buildCertificate } from '@mycelium/identity/x509'
import type { NodeId } from '@mycelium/interface'
import { certifyNodeKey, fingerprintOf, type NodeCertificate } from '@mycelium/rhizomorph'
import { clientNameOf, encodeToken, KEY_BYTES, subjectOf } from './token.ts'

/** Separates these keys from others that the same secret may give. Changing it changes all keys. */
const CONTEXT = 'mycelium-spores-store/1'
/** The labels of the signing keys. They contain a space, so no address is equal to one. */
const MEMBERS_AUTHORITY = 'authority of members'
const CLIENTS_AUTHORITY = 'authority of clients'
/**
 * Anyone who can connect sees a public key, and can test guesses of the secret against it. These
 * parameters of scrypt (RFC 7914) make each guess take 32 MiB of memory.
 */
const SCRYPT = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 2 ** 20 } as const

export interface MemberKeys {
  /** Returns the key and certificate of a member. */
  readonly keyOf: (member: NodeId) => NodeCertificate
  /** Returns the key with which a member signs its records on a witness. */
  signerOf(member: NodeId): Signer
  /** Returns a token with a new random key. */
  readonly createToken: () => string
  /** Returns the name of the token that has a certificate, if a member has made it. */
  clientOf(certificate: X509Certificate): string | undefined
}

export async function deriveMemberKeys(secret: string): Promise<MemberKeys> {
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
  scrypt(secret, CONTEXT, KEY_BYTES, SCRYPT, (error, key) => (error ? reject(error) : resolve(key)))
  const root = await promise
  const seedOf = (label: string): Uint8Array =>
    new Uint8Array(hkdfSync('sha256', root, CONTEXT, label, KEY_BYTES))
  const derive = (label: string): KeyObject => privateKeyOf(seedOf(label))
  const [ofMembers, ofClients] = [derive(MEMBERS_AUTHORITY), derive(CLIENTS_AUTHORITY)]
  const verifiesClients = createPublicKey(ofClients)
  return {
    keyOf: (member) => {
      const key = derive(member)
      const certificate = certify(subjectOf(member), { key, issuerKey: ofMembers })
      return {
        certificate: certificate.toString(),
        privateKey: key.export({ type: 'pkcs8', format: 'pem' }).toString(),
        fingerprint: fingerprintOf(certificate),
      }
    },
    signerOf: (member) => createSigner(seedOf(`records of ${member}`)),
    createToken: () => {
      const seed = randomBytes(KEY_BYTES)
      const certificate = certify('client', { key: privateKeyOf(seed), issuerKey: ofClients })
      return encodeToken({ seed, authority: createPublicKey(ofMembers), certificate })
    },
    clientOf: (certificate) =>
      certificate.verify(verifiesClients) ? clientNameOf(certificate) : undefined,
  }
}

function privateKeyOf(seed: Uint8Array): KeyObject {
  return createPrivateKey(certifyNodeKey('key', seed).privateKey)
}

function certify(
  subject: string,
  { key, issuerKey }: { readonly key: KeyObject; readonly issuerKey: KeyObject },
): X509Certificate {
  const publicKey = createPublicKey(key)
  return new X509Certificate(buildCertificate({ subject, issuer: 'store', publicKey, issuerKey }))
}
