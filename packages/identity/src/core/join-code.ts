/** Short join codes, such as `7QK4-FXM2-91TD`, which a person reads on one screen and types. */
import type { Random } from '@mycelium/interface'
import { CODE_SECRET_CHARS, CODE_TAG_CHARS } from '../constants.ts'
import { TokenError } from '../errors.ts'

/** Crockford's Base32, which has no I, L, O or U. */
const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'
const CODE_CHARS = CODE_TAG_CHARS + CODE_SECRET_CHARS

export interface JoinCode {
  /** The public name of the code. It is independent of the secret, and is sent in the clear. */
  readonly tag: string
  /** The password of the key exchange. Neither it nor a hash of it may leave the process. */
  readonly secret: string
}

export function randomJoinCode(random: Random): JoinCode {
  // 256 is a multiple of the alphabet's size, so every character is equally likely.
  const characters = [...random.bytes(CODE_CHARS)].map((byte) => ALPHABET[byte % ALPHABET.length])
  return split(characters.join(''))
}

/** Returns a code in groups of four characters. */
export function formatJoinCode({ tag, secret }: JoinCode): string {
  return (tag + secret).replaceAll(/(.{4})(?=.)/g, '$1-')
}

/**
 * Reads a typed code. Letter case, dashes and spaces do not matter. O is read as 0, and I and L are
 * read as 1.
 *
 * @throws {TokenError} `ERR_IDENTITY_TOKEN`. The message never quotes the code.
 */
export function parseJoinCode(text: string): JoinCode {
  const compact = text.replaceAll(/[\s\p{Dash}]/gu, '')
  if (compact.length !== CODE_CHARS) {
    throw new TokenError(
      `a join code has ${CODE_CHARS} letters and digits, but this one has ${compact.length}`,
    )
  }
  const wrong = compact.search(/[^0-9A-TV-Z]/i)
  if (wrong >= 0) throw new TokenError(`character ${wrong + 1} cannot be part of a join code`)
  return split(compact.toUpperCase().replaceAll('O', '0').replaceAll(/[IL]/g, '1'))
}

function split(code: string): JoinCode {
  return { tag: code.slice(0, CODE_TAG_CHARS), secret: code.slice(CODE_TAG_CHARS) }
}
