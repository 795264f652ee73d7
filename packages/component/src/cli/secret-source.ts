/** Reads tokens, passwords and passphrases from a file, standard input or a terminal prompt. */
import { addAbortListener } from 'node:events'
import { open } from 'node:fs/promises'
import type { AbortOptions } from '@mycelium/interface'
import { decodeText, tokensIn, unquoted } from '../core/typed-text.ts'
import { codeOf, UsageError } from '../errors.ts'
import { pathIn } from '../machine/paths.ts'
import { Secret } from './secret.ts'

/** The maximum size of a token or passphrase. Real ones are far shorter. */
const SECRET_BYTES_MAX = 8_192

export interface SecretInit {
  /** The kind of secret, for messages: `token` or `passphrase`. */
  readonly what: string
  /** The option that names the secret's file, where `-` means standard input. */
  readonly flag: string
  readonly file: string | undefined
  /** An environment variable that may name the file instead. */
  readonly variable?: string
}

/** Reads one join token. Rejects with `ERR_NODE_USAGE` if there is none or more than one. */
export async function readToken(init: SecretInit, options: AbortOptions): Promise<Secret> {
  const text = decodeText(await readSecret(init, options))
  const [token = text, ...more] = tokensIn(text)
  if (more.length > 0) throw new UsageError(`there are ${more.length + 1} tokens: give one`)
  return new Secret(token)
}

/** Reads a password, keeping any quotes. Rejects with `ERR_NODE_USAGE` if there is none. */
export async function readPassword(init: SecretInit, options: AbortOptions): Promise<Secret> {
  return new Secret(decodeText(await readSecret(init, options)).trim())
}

/** Reads the credentials of S3 or WebDAV from `--login-file`, or asks for them. */
export async function readLogin(
  file: string | undefined,
  signal: AbortSignal,
): Promise<{ readonly user: string; readonly password: string }> {
  const init = { what: 'login (USER:PASSWORD)', flag: '--login-file', file }
  const text = unquoted((await readPassword(init, { signal })).reveal())
  const [, user, password] = /^(.+?)(?::|\r?\n)(.+)$/.exec(text) ?? []
  if (user !== undefined && password !== undefined) return { user, password }
  throw new UsageError('the credentials must be USER:PASSWORD, or each on its own line')
}

/**
 * Calls `use` with the passphrase, including any quotes. If that is wrong, it retries without the
 * quotes, and then with the raw bytes read as UTF-8, because earlier versions encrypted with those
 * forms.
 *
 * Rejects as `use` does, or with `ERR_NODE_USAGE` if there is no passphrase.
 */
export async function withPassphrase<Result>(
  init: SecretInit,
  use: (passphrase: string) => Promise<Result>,
  options: AbortOptions = {},
): Promise<Result> {
  const bytes = await readSecret(init, options)
  const plain = bytes.toString().trim()
  const text = decodeText(bytes).trim()
  let wrong: unknown
  for (const passphrase of new Set([text, unquoted(text) || text, plain])) {
    try {
      return await use(passphrase)
    } catch (error) {
      if (codeOf(error) !== 'ERR_IDENTITY_PASSPHRASE_WRONG') throw error
      wrong = error
    }
  }
  throw wrong
}

/**
 * Reads a secret from a file, standard input or the terminal, without echo. It never comes from an
 * argument, which every user of the machine can read.
 *
 * Rejects with `ERR_NODE_USAGE` if there is none.
 */
async function readSecret(init: SecretInit, { signal }: AbortOptions): Promise<Buffer> {
  const { what, flag, variable } = init
  const file = init.file ?? (variable === undefined ? undefined : pathIn(process.env[variable]))
  if (file === undefined && !process.stdin.isTTY) {
    throw new UsageError(
      `the ${what} is missing: give ${flag} FILE, or ${flag} - for standard input`,
    )
  }
  let bytes: Buffer
  if (file === undefined) bytes = Buffer.from(await promptFor(what, signal))
  else if (file === '-') bytes = await readInput(signal)
  else bytes = await readSecretFile(what, file)
  if (decodeText(bytes).trim() === '') throw new UsageError(`the ${what} is empty`)
  if (bytes.length > SECRET_BYTES_MAX) {
    throw new UsageError(`the ${what} is longer than ${SECRET_BYTES_MAX} bytes`)
  }
  return bytes
}

async function readSecretFile(what: string, path: string): Promise<Buffer> {
  try {
    // Read at most one byte beyond the limit, because a device may never end.
    await using file = await open(path, 'r')
    const buffer = Buffer.alloc(SECRET_BYTES_MAX + 1)
    let length = 0
    for (;;) {
      const { bytesRead } = await file.read(buffer, length, buffer.length - length, null)
      length += bytesRead
      if (bytesRead === 0 || length === buffer.length) break
    }
    return buffer.subarray(0, length)
  } catch (cause) {
    const { message } = cause as Error
    throw new UsageError(`the ${what} cannot be read: ${message}`, { cause })
  }
}

async function readInput(signal: AbortSignal | undefined): Promise<Buffer> {
  let bytes = Buffer.alloc(0)
  using _ = signal && addAbortListener(signal, () => process.stdin.destroy())
  try {
    for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
      bytes = Buffer.concat([bytes, chunk])
      if (bytes.length > SECRET_BYTES_MAX) break
    }
  } catch (error) {
    if (signal?.aborted !== true) throw error
  }
  signal?.throwIfAborted()
  return bytes
}

const CONTROL_C = '\u0003'
const BACKSPACES: readonly string[] = ['\u007f', '\b']

/** Reads one line from the terminal without echoing it. */
async function promptFor(what: string, signal: AbortSignal | undefined): Promise<string> {
  const { stdin, stderr } = process
  // Turn echo off before the prompt appears, so that fast typing is never shown.
  stdin.setRawMode(true)
  stderr.write(`${what}: `)
  stdin.setEncoding('utf8')
  try {
    return await new Promise((resolve, reject) => {
      let text = ''
      signal?.addEventListener('abort', () => {
        reject(signal.reason as Error)
      })
      stdin.on('data', (typed: string) => {
        for (const character of typed) {
          if (character === '\r' || character === '\n') return resolve(text.trim())
          if (character === CONTROL_C) return process.kill(process.pid, 'SIGINT')
          text = BACKSPACES.includes(character) ? text.slice(0, -1) : text + character
        }
      })
      stdin.on('end', () => {
        resolve(text.trim())
      })
    })
  } finally {
    stdin.setRawMode(false)
    stdin.pause()
    stderr.write('\n')
  }
}
