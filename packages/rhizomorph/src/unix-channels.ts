import { addAbortListener } from 'node:events'
import { chmod, lstat, mkdir, unlink } from 'node:fs/promises'
import { createServer, type Server, Socket } from 'node:net'
import { join, resolve } from 'node:path'
import type {
  AbortOptions,
  BulkChannelProvider,
  Clock,
  Defaulted,
  NodeId,
  Random,
  Startable,
} from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { withClockAndRandom } from '@mycelium/interface/system'
import { CHANNEL_INIT, checkOpen, checkProvider, signalOf } from './arguments.ts'
import { ChannelAcceptor } from './channel-acceptor.ts'
import {
  type ChannelConfig,
  type ChannelInit,
  type IdleKeepAliveRule,
  resolveChannelConfig,
} from './channel-config.ts'
import { openChannel } from './channel-opener.ts'
import type { DuplexChannel } from './duplex-channel.ts'
import { SocketFolderError } from './errors.ts'
import { InPlaceSocket, READ_BYTES } from './in-place-socket.ts'
import type { LinkedChannel } from './linked-channel.ts'
import { ProviderState } from './provider-state.ts'

/** Linux's `sun_path` has 108 bytes including the final zero. Longer paths are cut silently. */
const SOCKET_PATH_BYTES_MAX = 107
/** The node IDs that are valid as file names. */
const FILE_NAME = /^[A-Za-z0-9_-][A-Za-z0-9._-]*$/

export interface UnixChannelsDeps {
  readonly clock: Clock
  readonly random: Random
  /** Lets idle channels ping less often. */
  readonly idleKeepAlive?: IdleKeepAliveRule
}

export interface UnixChannelsInit extends ChannelInit {
  readonly local: NodeId
  /**
   * The directory of all nodes' sockets, created with mode 0700 if missing. It must belong to this
   * user and be closed to others, because any process that can enter it may claim any identity.
   */
  readonly folder: string
}

/** Channels between processes of one user on one machine. Listens between `start` and `stop`. */
export interface UnixChannels extends BulkChannelProvider, Startable {
  open(remote: NodeId, purpose: string, options?: AbortOptions): Promise<LinkedChannel>
  accept(prefix: string, options?: AbortOptions): AsyncIterable<LinkedChannel>
  /** Path of the socket of `node`. */
  socketPath(node: NodeId): string
}

/**
 * Creates a provider of channels over Unix sockets in a private directory.
 *
 * @throws {TypeError} `init.local` is not a valid file name
 * @throws {RangeError} the socket path would be too long, or a limit is out of range
 */
export function createUnixChannels(
  deps: Defaulted<UnixChannelsDeps>,
  init: UnixChannelsInit,
): UnixChannels {
  const shape = { local: 'string', folder: 'string', ...CHANNEL_INIT } as const
  checkProvider('createUnixChannels', [deps, {}], [init, shape])
  return new SocketFolder(withClockAndRandom(deps), init)
}

class SocketFolder implements UnixChannels {
  readonly #deps: UnixChannelsDeps
  readonly #local: NodeId
  readonly #folder: string
  readonly #config: ChannelConfig
  readonly #acceptor: ChannelAcceptor
  readonly #opened = new Set<DuplexChannel>()
  readonly #readBuffer = Buffer.allocUnsafeSlow(READ_BYTES)
  readonly #state = new ProviderState()
  #server: Server | undefined

  constructor(deps: UnixChannelsDeps, { local, folder, ...init }: UnixChannelsInit) {
    this.#deps = deps
    this.#local = local
    this.#folder = resolve(folder)
    this.#config = resolveChannelConfig(init)
    this.#acceptor = new ChannelAcceptor(deps, local, this.#config)
    this.socketPath(local)
  }

  socketPath(node: NodeId): string {
    checkType('node', node, 'string')
    if (!FILE_NAME.test(node)) throw new TypeError(`node must be a file name, got ${node}`)
    const path = join(this.#folder, `${node}.sock`)
    const bytes = Buffer.byteLength(path)
    if (bytes > SOCKET_PATH_BYTES_MAX) {
      throw new RangeError(
        `folder must leave room for a socket path of ${SOCKET_PATH_BYTES_MAX} bytes, got ${bytes}`,
      )
    }
    return path
  }

  /**
   * Rejects `ERR_RHIZOMORPH_SOCKET_FOLDER`: the folder is open to others, or another process
   * listens.
   */
  async start(options?: AbortOptions): Promise<void> {
    await this.#state.start(options, () => this.#listen(options?.signal))
  }

  async #listen(signal: AbortSignal | undefined): Promise<void> {
    await checkFolder(this.#folder)
    const path = this.socketPath(this.#local)
    await removeStale(path, this.#folder)
    signal?.throwIfAborted()
    const server = createServer((socket) => this.#acceptor.handle(socket, path))
    this.#server = server
    await listen(server, path, this.#folder)
    await chmod(path, 0o600)
    if (this.#state.isStopped) await server[Symbol.asyncDispose]()
  }

  async stop(): Promise<void> {
    await this.#state.stop(() => this.#stop())
  }

  async #stop(): Promise<void> {
    const reason = new Error('the provider of the channel was stopped')
    const closed = this.#server?.[Symbol.asyncDispose]()
    for (const channel of this.#opened) channel.abort(reason)
    await this.#acceptor.stop(reason)
    await closed
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async open(remote: NodeId, purpose: string, options?: AbortOptions): Promise<LinkedChannel> {
    checkOpen(remote, purpose)
    const given = signalOf('open', options)
    this.#state.opening()
    const key = this.socketPath(remote)
    const connect = async ({ signal }: Signal): Promise<Socket> =>
      await connectTo(new InPlaceSocket(this.#readBuffer), key, signal)
    const path = { key, connect }
    const init = { local: this.#local, remote, purpose, paths: [path] }
    const rest = { config: this.#config, opened: this.#opened }
    return await openChannel(this.#deps, { ...init, ...rest }, { ...(given && { signal: given }) })
  }

  accept(prefix: string, options: AbortOptions = {}): AsyncIterable<LinkedChannel> {
    return this.#acceptor.accept(prefix, options)
  }
}

interface Signal {
  readonly signal: AbortSignal
}

async function checkFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const stat = await lstat(folder)
  if (!stat.isDirectory()) throw new SocketFolderError(folder, 'it is not a directory')
  if (stat.uid !== process.getuid?.())
    throw new SocketFolderError(folder, 'it belongs to another user')
  if ((stat.mode & 0o077) !== 0) {
    const mode = (stat.mode & 0o777).toString(8)
    throw new SocketFolderError(folder, `others can enter it (mode ${mode}): chmod 700 it`)
  }
}

/** Removes the socket of a process that died; refuses if one still answers. */
async function removeStale(path: string, folder: string): Promise<void> {
  try {
    const socket = await connectTo(new Socket(), path, AbortSignal.timeout(1_000))
    socket.destroy()
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') return
    if (code !== 'ECONNREFUSED')
      throw new SocketFolderError(folder, String(error), { cause: error })
    await unlink(path)
    return
  }
  throw new SocketFolderError(folder, `another process listens at ${path}`)
}

async function listen(server: Server, path: string, folder: string): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', (cause) => {
      reject(new SocketFolderError(folder, cause.message, { cause }))
    })
    server.listen(path, resolve)
  })
}

async function connectTo(socket: Socket, path: string, signal: AbortSignal): Promise<Socket> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  socket.once('error', reject).connect({ path }, resolve)
  using _ = addAbortListener(signal, () => {
    socket.destroy()
    reject(signal.reason)
  })
  await promise
  return socket.off('error', reject)
}
