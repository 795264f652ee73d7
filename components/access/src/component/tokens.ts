/** Secrets, and the tokens in which people carry them to another machine. */
import { hash, randomBytes } from 'node:crypto'
import { type Login, loginSchema, UsageError } from '@mycelium/component'

/** It begins like a join token, so it is found in saved files and redacted in logs like one. */
const PREFIX = 'myc1_login-'

/** Returns a random secret of 256 bits. It cannot be guessed, so a plain hash protects it. */
export const newSecret = (): string => randomBytes(32).toString('base64url')
export const hashOf = (secret: string): string => hash('sha256', secret)

export function encodeToken(login: Login): string {
  return PREFIX + Buffer.from(JSON.stringify(login)).toString('base64url')
}

/** @throws {UsageError} if the text is no whole token */
export function decodeToken(text: string): Login {
  try {
    const bytes = Buffer.from(text.replaceAll(/\s/g, '').slice(PREFIX.length), 'base64url')
    return loginSchema.parse(JSON.parse(bytes.toString()))
  } catch {
    // The parser's message would quote the secret.
    throw new UsageError('this is no whole token of "person add" or "key create": copy it again')
  }
}
