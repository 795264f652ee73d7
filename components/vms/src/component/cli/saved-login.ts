/**
 * Finds the credentials that `docker login` and `podman login` have saved. See
 * containers-auth.json(5).
 */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '@mycelium/component'
import { readBounded } from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import type { ImageReference, RegistryLogin } from '@mycelium/images'
import * as z from 'zod'

/** The size limit of a credentials file. Tokens take a few kilobytes each. */
const FILE_BYTES_MAX = 4_194_304
/** The timeout of a credential helper, which may ask the user to unlock a keyring. */
const HELPER_TIMEOUT_MS = 120_000
/** Docker's name for docker.io, in its file and in requests to helpers. */
const HUB_SERVER = 'https://index.docker.io/v1/'

const text = z.string().nullish()
const helperName = z.string().regex(/^[\w.-]*$/)
const ENTRY = z.object({ auth: text, username: text, password: text, identitytoken: text })
const FILE = z.object({
  auths: z.record(z.string(), ENTRY).nullish(),
  credHelpers: z.record(z.string(), helperName).nullish(),
  credsStore: helperName.nullish(),
})
const HELPER_ANSWER = z.object({ Username: z.string(), Secret: z.string() })

export interface LoginSearch {
  readonly env: NodeJS.ProcessEnv
  readonly signal: AbortSignal
  /**
   * Reports a file or helper that is skipped. That is no error, since most images need no
   * credentials.
   */
  readonly note: (line: string) => void
}

export async function findSavedLogin(
  reference: ImageReference,
  search: LoginSearch,
): Promise<{ readonly file: string; readonly login: RegistryLogin } | undefined> {
  for (const file of filesOf(search.env)) {
    try {
      const login = await loginIn(file, reference, search)
      if (login) return { file, login }
    } catch (error) {
      search.signal.throwIfAborted()
      if (!(error instanceof UsageError)) throw error
      search.note(`${file} is ignored: ${error.message}`)
    }
  }
  return undefined
}

function filesOf(env: NodeJS.ProcessEnv): readonly string[] {
  const { REGISTRY_AUTH_FILE, DOCKER_CONFIG, XDG_RUNTIME_DIR, XDG_CONFIG_HOME, HOME } = env
  if (REGISTRY_AUTH_FILE) return [REGISTRY_AUTH_FILE]
  const below = (folder: string | undefined, name: string): string =>
    folder ? join(folder, name) : ''
  return [
    below(DOCKER_CONFIG || below(HOME, '.docker'), 'config.json'),
    below(XDG_RUNTIME_DIR, 'containers/auth.json'),
    below(XDG_CONFIG_HOME || below(HOME, '.config'), 'containers/auth.json'),
  ].filter((file) => existsSync(file))
}

async function loginIn(
  file: string,
  reference: ImageReference,
  search: LoginSearch,
): Promise<RegistryLogin | undefined> {
  const content = await readBounded({ file, what: 'a credentials file', bytesMax: FILE_BYTES_MAX })
  const { auths, credHelpers, credsStore } = parse(FILE, decodeText(content), 'it')
  const helper = entryFor(reference, credHelpers ?? {}) ?? credsStore
  const entry = entryFor(reference, auths ?? {})
  const kept = entry && loginOf(entry)
  if (!helper) return kept
  const helped = await askHelper(`docker-credential-${helper}`, reference, search).catch(
    (error: unknown) => {
      // The file may have been copied from a machine that has the helper.
      if (!kept) throw error
      return undefined
    },
  )
  return helped ?? kept
}

/**
 * Returns the entry with the longest matching key. Keys are hosts, URLs or, for podman, hosts with
 * a repository prefix.
 */
function entryFor<Value>(
  { registry, repository }: ImageReference,
  entries: Readonly<Record<string, Value>>,
): Value | undefined {
  const scopeOf = (key: string): string => {
    const scope = key.toLowerCase().replace(/^https?:\/\/([^/]*).*|\/$/, '$1')
    return scope.replace(/^(?:index|registry-1)\.(?=docker\.io$)/, '')
  }
  return Object.entries(entries)
    .filter(([key]) => `${registry}/${repository}/`.startsWith(`${scopeOf(key)}/`))
    .sort(([one], [other]) => scopeOf(other).length - scopeOf(one).length)[0]?.[1]
}

function loginOf(entry: z.output<typeof ENTRY>): RegistryLogin | undefined {
  const { auth, username, password, identitytoken } = entry
  if (identitytoken) return { identityToken: identitytoken }
  if (!auth) return username && password ? { user: username, password } : undefined
  // `echo user:password | base64` also encodes a newline.
  const pair = Buffer.from(auth, 'base64')
    .toString()
    .replace(/\r?\n$/, '')
  const colon = pair.indexOf(':')
  if (colon < 0) throw new UsageError('its auth is not USER:PASSWORD in base64')
  return { user: pair.slice(0, colon), password: pair.slice(colon + 1) }
}

async function askHelper(
  program: string,
  { registry }: ImageReference,
  { env, signal }: LoginSearch,
): Promise<RegistryLogin | undefined> {
  const options = { env, signal, timeout: HELPER_TIMEOUT_MS, maxBuffer: FILE_BYTES_MAX }
  const output = await new Promise<string | undefined>((resolve, reject) => {
    const { stdin } = execFile(program, ['get'], options, (error, stdout) => {
      if (!error) resolve(stdout)
      else if (stdout.includes('credentials not found')) resolve(undefined)
      else if (error.code === 'ENOENT') reject(new UsageError(`${program} is not installed`))
      else reject(new UsageError(`${program} get ended with ${error.code ?? error.signal}`))
    })
    // If the helper does not read its input, its exit status decides.
    stdin?.on('error', () => {}).end(registry === 'docker.io' ? HUB_SERVER : registry)
  })
  if (output === undefined) return undefined
  const { Username: user, Secret: password } = parse(HELPER_ANSWER, output, `what ${program} says`)
  if (password === '') return undefined
  return user === '<token>' ? { identityToken: password } : { user, password }
}

function parse<Schema extends z.ZodType>(
  schema: Schema,
  json: string,
  what: string,
): z.output<Schema> {
  try {
    // `trim` also removes a byte order mark.
    return schema.parse(JSON.parse(json.trim() || '{}'))
  } catch {
    // The cause is omitted because it would quote the credentials.
    throw new UsageError(`${what} is not JSON as Docker writes it`)
  }
}
