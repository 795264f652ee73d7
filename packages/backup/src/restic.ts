/** Runs stock restic on a repository. Secrets reach it only through its environment. */
import { spawn } from 'node:child_process'
import { addAbortListener, once } from 'node:events'
import { resolve } from 'node:path'
import type { AbortOptions } from '@mycelium/interface'
import { parsePlaceUrl } from '@mycelium/places'
import { findProgram, moveToBackground } from '@mycelium/interface/system'
import { CLEANUP_MS_MAX } from './constants.ts'
import { BackupLockedError, BackupNoResticError, BackupResticError } from './errors.ts'
import type { PruneInit } from './types.ts'

/** How much of the end of a program's output is kept, and how many lines an error shows. */
const OUTPUT_LENGTH_MAX = 8_192
const LINES_MAX = 8
/** The only variables that are passed on. Others could name another repository or login. */
const INHERITED = ['PATH', 'TMPDIR', 'SSL_CERT_FILE', 'SSL_CERT_DIR']

type Variables = Readonly<Record<string, string | undefined>>

/** Runs a command of restic. Rejects with `ERR_BACKUP_RESTIC` or `ERR_BACKUP_LOCKED`. */
export type Restic = (command: string, ownFlags?: readonly string[]) => Promise<void>

/** Finds the programs that the URL needs. Rejects with `ERR_BACKUP_NO_RESTIC`. */
export async function findRestic(url: string, init: PruneInit): Promise<Restic> {
  const { cacheFolder, passphrase } = init
  const program = requireProgram('restic')
  const { flags = [], env } = await locate(url, init)
  const cache = cacheFolder === undefined ? '--no-cache' : `--cache-dir=${resolve(cacheFolder)}`
  const variables = { ...env, RESTIC_PASSWORD: passphrase }
  return async (command, ownFlags = []) => {
    const words = [program, command, cache, ...flags, ...ownFlags]
    const { code, errors } = await run(words, variables, init)
    if (code === 0) return
    const message = `restic ${command} has failed (${code}): ${lastLinesOf(errors)}`
    if (errors.includes('repository is already locked')) throw new BackupLockedError(message)
    throw new BackupResticError(message)
  }
}

/** Translates a URL of `openFileStore` and its login into restic's terms. */
async function locate(
  url: string,
  { login, restServer, ...options }: PruneInit,
): Promise<{ readonly flags?: readonly string[]; readonly env: Variables }> {
  if (restServer !== undefined) {
    // restic 0.14 takes the login of a REST server only in its URL.
    const server = new URL(restServer)
    server.username = encodeURIComponent(login?.user ?? '')
    server.password = encodeURIComponent(login?.password ?? '')
    return { env: { RESTIC_REPOSITORY: `rest:${server.href}` } }
  }
  const address = parsePlaceUrl(url)
  if (address.kind === 'folder') return { env: { RESTIC_REPOSITORY: `local:${address.folder}` } }
  if (address.kind === 'http') throw new RangeError(`url must be writable, got ${address.url}`)
  if (address.kind === 's3') {
    // Without a key, restic would look for one in files and at a cloud's metadata service.
    if (!login?.user || !login.password) throw new RangeError('login must be given for S3')
    const endpoint = new URL(address.url).searchParams.get('endpoint') ?? ''
    if (new URL(endpoint).pathname !== '/')
      throw new RangeError(`url must have an endpoint without a path for restic, got ${endpoint}`)
    return {
      flags: ['--option=s3.bucket-lookup=path', `--option=s3.region=${address.region}`],
      env: {
        RESTIC_REPOSITORY: `s3:${address.base}`,
        ...{ AWS_ACCESS_KEY_ID: login.user, AWS_SECRET_ACCESS_KEY: login.password },
      },
    }
  }
  const rclone = requireProgram('rclone')
  const env = {
    ...{ RESTIC_REPOSITORY: 'rclone::webdav:', RCLONE_CONFIG: '/dev/null' },
    RCLONE_WEBDAV_URL: address.base,
  }
  if (login === undefined) return { env }
  const { code, output, errors } = await run([rclone, 'obscure', '-'], env, options, login.password)
  if (code !== 0) throw new BackupResticError(`rclone has failed (${code}): ${lastLinesOf(errors)}`)
  return { env: { ...env, RCLONE_WEBDAV_USER: login.user, RCLONE_WEBDAV_PASS: output.trim() } }
}

function requireProgram(name: BackupNoResticError['program']): string {
  const path = findProgram(name)
  if (path === undefined) throw new BackupNoResticError(name)
  return path
}

/** Runs a program at low priority, and settles only when it has ended. */
async function run(words: readonly string[], env: Variables, { signal }: AbortOptions, input = '') {
  const [setpriv, nice] = [findProgram('setpriv'), findProgram('nice')]
  const [program = '', ...args] = [
    ...(setpriv ? [setpriv, '--pdeathsig=INT', '--'] : []),
    ...(nice ? [nice, '-n', '19'] : []),
    ...words,
  ]
  const inherited = Object.fromEntries(INHERITED.map((name) => [name, process.env[name]]))
  // Go reads this file besides the system's directory of certificates, as Node does.
  inherited['SSL_CERT_FILE'] ??= process.env['NODE_EXTRA_CA_CERTS']
  signal?.throwIfAborted()
  // In a session of its own, restic cannot hand the terminal to rclone.
  const child = spawn(program, args, { env: { ...inherited, ...env }, detached: true })
  moveToBackground(child)
  const tails = { output: '', errors: '' }
  const keep = (name: keyof typeof tails) => (text: string) => {
    tails[name] = (tails[name] + text).slice(-OUTPUT_LENGTH_MAX)
  }
  child.stdout.setEncoding('utf8').on('data', keep('output'))
  child.stderr.setEncoding('utf8').on('data', keep('errors'))
  child.stdin.on('error', () => {}).end(input) // The exit code tells of a program that ends early.
  let timer: NodeJS.Timeout | undefined
  const interrupt = (): void => {
    child.kill('SIGINT')
    timer = setTimeout(() => child.kill('SIGKILL'), CLEANUP_MS_MAX)
  }
  using _ = signal && addAbortListener(signal, interrupt)
  try {
    const [code, killedBy] = (await once(child, 'close')) as [number | null, string]
    signal?.throwIfAborted()
    return { ...tails, code: code ?? killedBy }
  } finally {
    clearTimeout(timer)
  }
}

/** Returns the end of a program's errors, without the stack trace that restic may append. */
function lastLinesOf(text: string): string {
  const lines = text.split('\n').filter((line) => /\S/.test(line))
  const isTrace = (at: number): boolean => /^\t.*\.(?:go|s):\d+$/.test(lines[at] ?? '')
  const said = lines.filter((_, at) => !isTrace(at) && !isTrace(at + 1))
  return said.slice(-LINES_MAX).join('\n')
}
