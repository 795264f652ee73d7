/**
 * Derives each member's TLS key from the shared secret and the member's address. So every member
 * can pin the keys of all others, and mutual TLS 1.3 is the whole proof of membership: nothing that
 * was recorded can be replayed, and a connection that is relayed to another member is refused.
 */
import { hkdfSync, scrypt } from 'node:crypto'
import type { NodeId } from '@mycelium/interface'
import { certifyNodeKey, type NodeCertificate } from '@mycelium/rhizomorph'

/** Separates these keys from others that the same secret may give. Changing it changes all keys. */
const CONTEXT = 'mycelium-spores-store/1'
const SEED_BYTES = 32
/**
 * Anyone who can connect sees a public key, and can test guesses of the secret against it. These
 * parameters of scrypt (RFC 7914) make each guess take 32 MiB of memory.
 */
const SCRYPT = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 2 ** 20 } as const

/** Returns a function that gives the key and certificate of a member. */
export async function deriveMemberKeys(
  secret: string,
): Promise<(member: NodeId) => NodeCertificate> {
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
  scrypt(secret, CONTEXT, SEED_BYTES, SCRYPT, (error, key) =>
    error ? reject(error) : resolve(key),
  )
  const root = await promise
  return (member) => {
    const seed = hkdfSync('sha256', root, CONTEXT, member, SEED_BYTES)
    return certifyNodeKey('member', new Uint8Array(seed))
  }
}
