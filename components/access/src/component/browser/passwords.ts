/**
 * Hashes passwords and codes. Every member can read the hashes, so they are keyed with a secret
 * that only full nodes have.
 */
import { createHmac, randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import { UsageError } from '@mycelium/component'
import { PASSWORD_CHARS } from '../../constants.ts'
import type { StoredPassword } from '../../core/accounts.ts'

/** OWASP's parameters for 32 MiB. From that size on, glibc returns the memory to the kernel. */
const COST = { N: 2 ** 15, r: 8, p: 3, maxmem: 2 ** 26 }

export const keyedHash = (key: Uint8Array, data: string | Uint8Array): string =>
  createHmac('sha256', key).update(data).digest('hex')

/** @throws {UsageError} if the password is too short or too long */
export function checkNewPassword(password: string): void {
  const { min, max } = PASSWORD_CHARS
  if (password.length < min || password.length > max)
    throw new UsageError(`a password must have ${min} to ${max} characters`)
}

export async function hashPassword(
  key: Uint8Array,
  password: string,
  salt = randomBytes(16).toString('base64url'),
): Promise<StoredPassword> {
  const stretched = await new Promise<Buffer>((resolve, reject) => {
    // Keyboards differ in how they compose accented letters.
    scrypt(password.normalize('NFKC'), salt, 32, COST, (error, bytes) =>
      error ? reject(error) : resolve(bytes),
    )
  })
  return { salt, hash: keyedHash(key, stretched) }
}

/** Checks a password. It takes as long without a stored one, which hides who has an account. */
export async function isPassword(
  key: Uint8Array,
  password: string,
  stored: StoredPassword | undefined,
): Promise<boolean> {
  const { hash } = await hashPassword(key, password, stored?.salt)
  return stored !== undefined && timingSafeEqual(Buffer.from(hash), Buffer.from(stored.hash))
}
