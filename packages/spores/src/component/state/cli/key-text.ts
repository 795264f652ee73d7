/** Validates and formats keys and values on the command line. */
import { UsageError } from '@mycelium/component'
import { inOneLine } from '@mycelium/component/cli'
import type { Command } from 'commander'

/** The maximum size of a value. With its framing it must fit into one admin socket request. */
export const VALUE_BYTES_MAX = 700_000
/** The maximum size of a backup file: that of a snapshot. Its Base64 still fits into one string. */
export const BACKUP_BYTES_MAX: number = 256 * 2 ** 20
/** The maximum size of a user's key in UTF-8, without the prefix that the state adds. */
export const KEY_BYTES_MAX = 1_000

export const KEY_RULE = 'must be text of 1 to 1,000 bytes'
export const PREFIX_RULE = 'must be text of at most 1,000 bytes'

export function isKey(text: string): boolean {
  return text !== '' && isPrefix(text)
}

export function isPrefix(text: string): boolean {
  return text.isWellFormed() && Buffer.byteLength(text) <= KEY_BYTES_MAX
}

/**
 * Validates an argument that is a key or a prefix.
 * @throws {UsageError}
 */
export function checkKey(text: string, init: { readonly isPrefix?: boolean } = {}): string {
  if (init.isPrefix === true && !isPrefix(text)) throw new UsageError(`the prefix ${PREFIX_RULE}`)
  if (init.isPrefix !== true && !isKey(text)) throw new UsageError(`the key ${KEY_RULE}`)
  return text
}

/** Decodes a value as text, or returns it as `base64:...` if it is not UTF-8. */
export function textOf(base64: string): string {
  const bytes = Buffer.from(base64, 'base64')
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return `base64:${base64}`
  }
}

/**
 * Rejects arguments that contain U+FFFD. Node substitutes it for invalid UTF-8, so the original
 * bytes are lost and the wrong key or value would be written.
 *
 * @throws {UsageError} if an argument or option contains it
 */
export function checkArguments(command: Command): void {
  const given = [...command.args, ...Object.values<unknown>(command.opts())]
  const changed = given.find((one) => typeof one === 'string' && one.includes('\ufffd'))
  if (changed === undefined) return
  throw new UsageError(
    `${inOneLine(String(changed))} is invalid UTF-8 or contains U+FFFD: ` +
      'pass such a value with --file FILE, and such a key with kv txn',
  )
}
