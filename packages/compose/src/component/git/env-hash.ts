import { scrypt } from 'node:crypto'

/**
 * Hashes the env file of a followed project. The function is slow and salted, because the file may
 * have passwords, and every member can read the result.
 */
export function hashEnv(env: string, { id }: { readonly id: string }): Promise<string> {
  return new Promise((resolve, reject) => {
    scrypt(env, id, 32, (error, hash) => (error ? reject(error) : resolve(hash.toString('base64'))))
  })
}
