/** Has a child process fetch and read a project, within limits on its time and memory. */
import { type ChildProcess, spawn } from 'node:child_process'
import { on } from 'node:events'
import type { Server } from 'node:net'
import { NotReadyError, UsageError } from '@mycelium/component'
import { prepareComposeProgram } from '@mycelium/images'
import { advise } from '@mycelium/interface/errors'
import { moveToBackground } from '@mycelium/interface/system'
import { parseRepositoryUrl } from '../../core/git/address.ts'
import { FILES_MAX } from '../../read/list-files.ts'
import type { ReadProject } from '../../read/read-project.ts'
import { type Call, contentsOf } from '../call.ts'
import type { Context } from '../context.ts'
import { READ_MS_MAX, readerCommand } from '../text/reader.ts'
import type { GitRequest, GitResponse } from '../sandbox/git-reader.ts'
import { findServer, Relay } from './relay.ts'
import { type FetchLimits, gitSandboxFor } from '../sandbox/git-sandbox.ts'

const LIMITS: FetchLimits = { mebibytes: 256, fileCount: FILES_MAX, timeoutMs: 300_000 }
/** A server that stalls must not hold up the checks of other projects for long. */
const RESOLVE_LIMITS: FetchLimits = { ...LIMITS, timeoutMs: 60_000 }

export interface Fetch extends Omit<
  GitRequest,
  'address' | 'limits' | 'command' | 'git' | 'owner'
> {
  /** The namespace whose network rights apply. */
  readonly namespace: string
}

/** A commit. It has either a project or a refusal, unless it was only resolved. */
export interface Checkout extends AsyncDisposable {
  readonly commit: string
  readonly hostKey: string | undefined
  /** Its files can be opened until the checkout is disposed of. */
  readonly project?: ReadProject
  readonly refusal?: string
}

/**
 * Rejects with `ERR_NODE_FORBIDDEN` if the namespace may not reach the server, and with
 * `ERR_NODE_NOT_READY` if the node is busy or the fetch fails.
 */
export async function checkOut(
  context: Context,
  { namespace, ...wanted }: Fetch,
  call: Call,
  limits: FetchLimits = wanted.isOnlyResolved ? RESOLVE_LIMITS : LIMITS,
): Promise<Checkout> {
  const address = parseRepositoryUrl(wanted.repository.url)
  if (typeof address === 'string') throw new UsageError(address)
  if (address.protocol === 'ssh' && wanted.credential === undefined)
    throw new UsageError('SSH needs a deploy key', { remedy: 'give --git-key FILE' })
  await using ends = new AsyncDisposableStack()
  ends.use(context.checkouts.take(call))
  call.waitFor(`${address.host} to send the repository`)
  const ip = await findServer(context, { host: address.host, namespace }, call)
  const { signal, onProgress } = call
  const { command } = await prepareComposeProgram({ signal, onProgress })
  const { prefix, compose, ...sandbox } = gitSandboxFor(command, limits)
  const reader = ends.use(new Reader([...prefix, ...readerCommand('read-repository')], signal))
  const response = await reader.within(limits.timeoutMs + READ_MS_MAX, async () => {
    const [, listener] = await reader.next()
    using relay = new Relay(listener as Server, address, ip)
    const request: GitRequest = { ...wanted, ...sandbox, address, limits, command: compose }
    await reader.send(request)
    // SAFETY: the reader is this program.
    const said = (await reader.receive()) as GitResponse
    if (!('failure' in said)) return said
    const { problem } = relay
    throw new NotReadyError(problem ? advise(problem, 'check the URL') : said.failure)
  })
  const kept = ends.move()
  const project = 'source' in response && { project: { ...response, open: contentsOf(reader) } }
  return { ...response, ...project, [Symbol.asyncDispose]: () => kept.disposeAsync() }
}

/** The child process, and the channel to it. */
class Reader {
  readonly #child: ChildProcess
  readonly #signal: AbortSignal
  readonly #messages: AsyncIterator<unknown[]>
  #complaint = ''
  #hasStarted = false

  constructor([program = '', ...args]: readonly string[], signal: AbortSignal) {
    this.#signal = signal
    this.#child = spawn(program, args, {
      ...{ cwd: '/', signal, killSignal: 'SIGKILL', serialization: 'advanced' },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    })
    moveToBackground(this.#child)
    this.#child.on('error', (error) => (this.#complaint ||= error.message))
    this.#child.stderr?.on('data', (chunk) => (this.#complaint ||= String(chunk)))
    this.#messages = on(this.#child, 'message', { close: ['close'] })
  }

  /** If the process has ended, the next message that is awaited reports that. */
  readonly send = (message: object): Promise<void> =>
    new Promise((resolve) => this.#child.send(message, () => resolve()))

  readonly receive = async (): Promise<unknown> => (await this.next())[0]

  /** Returns the next message, and the handle that came with it. */
  async next(): Promise<unknown[]> {
    const next = await this.#messages.next().catch(() => undefined)
    this.#signal.throwIfAborted()
    if (next?.done === false) {
      this.#hasStarted = true
      return next.value
    }
    if (this.#hasStarted) {
      const fix = 'deploy from a clone'
      throw new NotReadyError('reading the repository needs too much time or memory', { fix })
    }
    const why = this.#complaint.split('\n', 1).join() || 'it did not start'
    throw new NotReadyError(`this node cannot fetch a repository in a sandbox (${why})`, {
      fix: 'install util-linux and iproute2, and let the daemon create user namespaces',
    })
  }

  /** Kills the process unless `work` ends in time. */
  async within<Result>(ms: number, work: () => Promise<Result>): Promise<Result> {
    const timer = setTimeout(() => this[Symbol.dispose](), ms)
    return await work().finally(() => clearTimeout(timer))
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGKILL')
  }
}
