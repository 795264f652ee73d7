/** Runs git in the sandbox, where a local port is the only way to the server. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { chown, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { rootCertificates } from 'node:tls'
import { codeOf, NotReadyError, UsageError } from '@mycelium/component'
import { quoteForeign } from '@mycelium/interface/errors'
import {
  COMMIT,
  findRef,
  type RepositoryAddress,
  type ResolvedRef,
} from '../../core/git/address.ts'
import { type FetchLimits, type GitSandbox, ROOT, TREE } from './git-sandbox.ts'
import type { Repository } from '../schemas/git.ts'

const HOME = `${ROOT}/git`
const KNOWN_HOSTS = `${HOME}/known_hosts`
const SSH_CONFIG = `${HOME}/ssh_config`
/** How much of git's complaint is passed on. The server chooses a part of it. */
const COMPLAINT_LENGTH_MAX = 400
const TOO_LARGE = /No space left|out of memory|unable to (?:write|create) (?:file|symlink)/i
/** The lines with which git ends every failure of SSH. */
const BOILERPLATE = /^(?:fatal: Could not read from remote|Please make sure|and the repository)/

export interface GitInit extends Pick<GitSandbox, 'git' | 'owner'> {
  readonly address: RepositoryAddress
  readonly repository: Repository
  readonly credential: string | undefined
  readonly limits: FetchLimits
  /** The port on the loopback interface: an HTTP proxy, or the SSH server itself. */
  readonly relayPort: number
}

/**
 * Fetches one commit. Its methods reject with `ERR_NODE_USAGE` if the commit is too large, and with
 * `ERR_NODE_NOT_READY` if another attempt may succeed.
 */
export class GitClient {
  /** The fingerprint of an SSH server, once it has answered. */
  hostKey: string | undefined
  readonly #init: GitInit
  readonly #timeout: AbortSignal
  /** The fingerprints of the server that are not the wanted one, by their type of key. */
  readonly #otherKeys = new Map<string, string>()

  private constructor(init: GitInit) {
    this.#init = init
    this.#timeout = AbortSignal.timeout(init.limits.timeoutMs)
  }

  static async open(init: GitInit): Promise<GitClient> {
    for (const folder of [HOME, TREE]) {
      await mkdir(folder)
      await chown(folder, init.owner, init.owner)
    }
    for (const [name, text] of Object.entries(filesFor(init))) {
      await writeFile(`${HOME}/${name}`, text, { mode: 0o600 })
      await chown(`${HOME}/${name}`, init.owner, init.owner)
    }
    return new GitClient(init)
  }

  /** Returns the full name of the ref, and the commit that it has now. */
  async resolve(): Promise<ResolvedRef> {
    const { ref = 'HEAD' } = this.#init.repository
    if (COMMIT.test(ref)) return { name: ref, commit: ref }
    const found = findRef(await this.#run('ls-remote', '--', this.#remote, ref, `${ref}^{}`), ref)
    if (found) return found
    throw new NotReadyError(`the repository has no branch or tag ${ref}`, {
      fix: 'give one by --ref, or all digits of a commit',
    })
  }

  /** Writes the files of a ref to {@link TREE}, and removes all else. */
  async checkOut({ name, commit }: ResolvedRef): Promise<void> {
    const format = commit.length === 40 ? 'sha1' : 'sha256'
    await this.#run('init', '--quiet', '--template=', `--object-format=${format}`)
    const alone = '--no-recurse-submodules'
    await this.#run('fetch', '--quiet', '--depth=1', '--no-tags', alone, '--', this.#remote, name)
    if ((await this.#run('rev-parse', '--verify', 'FETCH_HEAD^{commit}')).trim() !== commit)
      throw new NotReadyError('the repository has changed during the fetch', { fix: 'try again' })
    await this.#run('read-tree', '--reset', '-u', alone, commit)
    await rm(HOME, { recursive: true })
  }

  get #remote(): string {
    const { protocol, user, host, port, path } = this.#init.address
    return protocol === 'https' ? `https://${host}:${port}${path}` : `${user}@${host}:${path}`
  }

  async #run(...words: readonly string[]): Promise<string> {
    const [program = '', ...args] = [...this.#init.git, ...words]
    const env = environmentFor(this.#init)
    const options = { env, cwd: TREE, signal: this.#timeout, killSignal: 'SIGKILL' } as const
    const [error, stdout, stderr] = await new Promise<[unknown, string, string]>((resolve) => {
      execFile(program, args, options, (...outcome) => resolve(outcome)).stdin?.end()
    })
    if (await this.#skipsHostKey()) return await this.#run(...words)
    if (error) throw this.#explain(error, stderr)
    return stdout
  }

  /**
   * Checks the server's key. Returns true if it is not the wanted one, after it has told SSH to ask
   * for another type: a server has a key of each type, and a fingerprint does not say which it is.
   * SSH accepts any key at first. That gives nothing away: a login signs only its session.
   */
  async #skipsHostKey(): Promise<boolean> {
    const { address, repository } = this.#init
    const [, type = '', key] = (await readFile(KNOWN_HOSTS, 'utf8')).split(/\s/)
    if (key !== undefined) {
      const digest = createHash('sha256').update(key, 'base64').digest('base64')
      this.hostKey = `SHA256:${digest.replace(/=+$/, '')}`
      if ((repository.hostKey ?? this.hostKey) === this.hostKey) return false
      if (!this.#otherKeys.has(type)) {
        this.#otherKeys.set(type, this.hostKey)
        await writeFile(KNOWN_HOSTS, '')
        await writeFile(SSH_CONFIG, sshConfigFor(this.#init, [...this.#otherKeys.keys()]))
        return true
      }
    }
    const [first] = this.#otherKeys.values()
    if (first === undefined) return false
    throw new NotReadyError(
      `${address.host} has the host key ${first}, and not ${repository.hostKey}`,
      { fix: 'if the server has really changed its key, deploy with --git-host-key FINGERPRINT' },
    )
  }

  #explain(error: unknown, stderr: string): Error {
    const { address, limits } = this.#init
    if (this.#timeout.aborted) {
      return new NotReadyError(`the fetch has not ended within ${limits.timeoutMs / 1_000} s`, {
        fix: 'try again, or deploy from a clone',
      })
    }
    if (TOO_LARGE.test(stderr) || codeOf(error) === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER')
      return tooLargeError(limits)
    const missing = /failed to execute (git)|(ssh): (?:command )?not found/.exec(stderr)
    if (missing) {
      const fix = `install ${missing[1] ?? 'openssh-client'} on the full nodes`
      return new NotReadyError(`this node has no ${missing[1] ?? missing[2]}`, { fix })
    }
    const complaint = stderr
      .split(/[\r\n]+/)
      .filter((line) => line !== '' && !BOILERPLATE.test(line))
      .map((line) => line.replace(/^(?:fatal|error): |\.$/g, '').replaceAll(/[^ -~]/g, '?'))
      .join('; ')
      .replaceAll('@127.0.0.1', `@${address.host}`)
      .replace(/could not read Username.*/, 'the server wants another token, or does not have it')
    return new NotReadyError(
      `the repository cannot be fetched: ${quoteForeign(complaint.slice(0, COMPLAINT_LENGTH_MAX))}`,
      { fix: fixFor(address, complaint) },
    )
  }
}

export function tooLargeError({ fileCount, mebibytes }: FetchLimits): UsageError {
  return new UsageError(
    `the commit is too large: a node takes ${fileCount} files, and ${mebibytes} MiB for them and ` +
      'their compressed form',
    { remedy: 'deploy from a clone' },
  )
}

function fixFor({ protocol }: RepositoryAddress, complaint: string): string {
  if (protocol === 'ssh') return 'check the URL, and that --git-key has access and no passphrase'
  return /certificate|SSL/.test(complaint)
    ? "name the file of the server's CA in NODE_EXTRA_CA_CERTS"
    : 'check the URL, and give --git-token-file for a private repository'
}

/** @param skipped - the types of host key that SSH must not ask for */
function sshConfigFor({ address, relayPort }: GitInit, skipped: readonly string[] = []): string {
  // An RSA key has several algorithms, and each algorithm has a variant for certificates.
  const patterns = skipped.map((type) => (type === 'ssh-rsa' ? '*rsa*' : `${type}*`))
  return [
    ...['HostName 127.0.0.1', `Port ${relayPort}`, `HostKeyAlias ${address.host}`],
    ...[`IdentityFile ${HOME}/key`, 'IdentitiesOnly yes', 'BatchMode yes', 'LogLevel ERROR'],
    ...[`UserKnownHostsFile ${KNOWN_HOSTS}`, 'GlobalKnownHostsFile /dev/null'],
    ...['StrictHostKeyChecking accept-new', 'UpdateHostKeys no'],
    ...(skipped.length > 0 ? [`HostKeyAlgorithms -${patterns.join()}`] : []),
  ].join('\n')
}

function filesFor(init: GitInit): Record<string, string> {
  const { address, repository, credential, relayPort } = init
  const { authorities } = repository
  const isHttps = address.protocol === 'https'
  const login = Buffer.from(`${address.user}:${credential}`).toString('base64')
  const config = [
    ...['[core]', 'hooksPath = /dev/null', 'bigFileThreshold = 8m'],
    ...['[fetch]', 'unpackLimit = 1', '[pack]', 'threads = 1', '[maintenance]', 'auto = false'],
    ...['[http]', `proxy = http://127.0.0.1:${relayPort}`],
    ...(authorities ? [`sslCAInfo = ${HOME}/ca.pem`] : []),
    ...(isHttps && credential ? [`extraHeader = Authorization: Basic ${login}`] : []),
  ]
  return {
    '.gitconfig': config.join('\n'),
    ssh_config: sshConfigFor(init),
    known_hosts: '',
    ...(authorities && { 'ca.pem': [...rootCertificates, authorities].join('\n') }),
    ...(!isHttps && { key: `${credential?.replaceAll('\r', '').trim()}\n` }),
  }
}

/** Git gets none of the daemon's variables and settings, which may have credentials. */
function environmentFor({ address }: GitInit): NodeJS.ProcessEnv {
  return {
    PATH: process.env['PATH'],
    HOME,
    GIT_DIR: `${HOME}/objects.git`,
    GIT_WORK_TREE: TREE,
    GIT_CONFIG_NOSYSTEM: '1',
    GIT_ATTR_NOSYSTEM: '1',
    GIT_TERMINAL_PROMPT: '0',
    GIT_ALLOW_PROTOCOL: address.protocol,
    GIT_SSH_COMMAND: `ssh -F ${SSH_CONFIG}`,
  }
}
