import { UsageError } from '@mycelium/component'
import { inOneLine } from '@mycelium/component/cli'
import type { Command } from 'commander'

/** Of a key in UTF-8: what the state puts before it comes on top. */
export const KEY_BYTES_MAX = 1_000

export const KEY_RULE = 'must be text of 1 to 1,000 bytes'
export const PREFIX_RULE = 'must be text of at most 1,000 bytes'

export function isKey(text: string): boolean {
  return text !== '' && isPrefix(text)
}

export function isPrefix(text: string): boolean {
  return text.isWellFormed() && Buffer.byteLength(text) <= KEY_BYTES_MAX
}

/** An argument that names one key, or all that begin so. @throws {UsageError} */
export function checkKey(text: string, init: { readonly isPrefix?: boolean } = {}): string {
  if (init.isPrefix === true && !isPrefix(text)) throw new UsageError(`the prefix ${PREFIX_RULE}`)
  if (init.isPrefix !== true && !isKey(text)) throw new UsageError(`the key ${KEY_RULE}`)
  return text
}

/** Text if it is text; otherwise what it is in base64. */
export function textOf(base64: string): string {
  const bytes = Buffer.from(base64, 'base64')
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return `base64:${base64}`
  }
}

/**
 * Node puts U+FFFD where the bytes of an argument are no UTF-8, and nobody can tell what they were:
 * another key or value than was meant would be written.
 *
 * @throws {UsageError} an argument or option of the command has it
 */
export function checkArguments(command: Command): void {
  const given = [...command.args, ...Object.values<unknown>(command.opts())]
  const changed = given.find((one) => typeof one === 'string' && one.includes('\ufffd'))
  if (changed === undefined) return
  throw new UsageError(
    `${inOneLine(String(changed))} is no UTF-8, or holds U+FFFD, which cannot be told apart: ` +
      'give a value by --file FILE, a key by the file of kv txn',
  )
}
