import { once } from 'node:events'
import { chmod, rm } from 'node:fs/promises'
import { createServer, type Server } from 'node:net'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { lockFolder, openPrivateFolder } from '@mycelium/disk'
import type { AbortOptions, BlockVolume, Logger, Startable } from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkReleasedOptions,
  checkType,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import {
  Connection,
  type ConnectionHost,
  type NbdSession,
  type NbdTransmission,
} from './connection.ts'
import {
  CONNECTIONS_MAX_DEFAULT,
  EXPORTS_MAX,
  HANDSHAKE_TIMEOUT_MS_DEFAULT,
  PREFERRED_BYTES_MIN,
  STRING_BYTES_MAX,
} from './constants.ts'
import type { ExportView } from './core/handshake.ts'
import { NbdClosedError, NbdFolderLockedError } from './errors.ts'
import { ServedVolume } from './served-volume.ts'

/** A volume and the name under which clients request it. */
export interface NbdExport {
  /** At most 4,096 bytes of UTF-8. A client that names no export gets '', or the only one. */
  readonly name: string
  readonly volume: BlockVolume
  /** A description, shown when exports are listed. */
  readonly description?: string
}

export interface NbdServerInit {
  /** See {@link NbdServer.setExports}. @default none */
  readonly exports?: readonly NbdExport[]
  /**
   * The directory of the listening socket `nbd`, created with mode 0700 if missing. Without it, the
   * server serves only connections passed to {@link NbdServer.accept}.
   */
  readonly folder?: string
  /**
   * The maximum number of connections. Further ones are closed.
   * @default 64
   */
  readonly connectionsMax?: number
  /**
   * The time within which a client must choose its export.
   * @default 30_000
   */
  readonly handshakeTimeoutMs?: number
  /** Receives an `nbd:fault` warning for each protocol violation by a client. */
  readonly logger?: Logger
  /**
   * Wraps each connection at the end of its handshake. The server then reads requests from the
   * returned stream, and writes each reply to it as one chunk. If it throws, the client is
   * disconnected.
   */
  readonly interpose?: (transmission: NbdTransmission) => Duplex
}

/** Serves volumes to NBD clients. It does not close the volumes. */
export interface NbdServer extends Startable {
  /** The path of the listening socket, if `folder` is set. */
  readonly socketPath: string | undefined
  /** Starts listening. Rejects with `ERR_NBD_FOLDER_LOCKED`, or `ERR_NBD_CLOSED` after `stop`. */
  start(options?: AbortOptions): Promise<void>
  /** Finishes requests in flight, closes all connections, and settles when no volume is in use. */
  stop(): Promise<void>
  /**
   * Replaces the exports. Clients of an export that was removed or has another volume get their
   * pending replies, and are then disconnected.
   *
   * @throws {TypeError} a name occurs twice
   * @throws {RangeError} there are more than 1,024 exports, or a name or description is too long
   */
  setExports(exports: readonly NbdExport[]): void
  /** Serves an existing connection until it ends. */
  accept(connection: Duplex): void
}

/** A server whose clients can pass to another one, such as one in a newer process. */
export interface ReleasingNbdServer extends NbdServer {
  /**
   * Stops like {@link stop}, but leaves the connections open between two requests. Those in their
   * handshake are closed. It must not be combined with `interpose`.
   */
  release(): Promise<readonly NbdSession[]>
  /** Serves a connection that a server has released. */
  resume(session: NbdSession): void
}

const SOCKET_NAME = 'nbd'
const LOCK_PURPOSE = 'mycelium-nbd'
/** Linux's `sun_path` has 108 bytes including the final zero, and longer paths are silently cut. */
const SOCKET_PATH_BYTES_MAX = 107

class VolumeServer implements ReleasingNbdServer {
  readonly socketPath: string | undefined
  readonly #init: NbdServerInit
  readonly #host: ConnectionHost
  readonly #connections = new Set<Connection>()
  #views: readonly ExportView[] = []
  #served: ReadonlyMap<string, ServedVolume> = new Map()
  #server: Server | undefined
  #unlock: (() => Promise<void>) | undefined
  #starting: Promise<void> | undefined
  #stopping: Promise<void> | undefined

  constructor(init: NbdServerInit) {
    this.#init = init
    if (init.folder !== undefined) {
      this.socketPath = join(init.folder, SOCKET_NAME)
      if (Buffer.byteLength(this.socketPath) > SOCKET_PATH_BYTES_MAX) {
        throw new RangeError(`folder is too long for a socket in it: ${init.folder}`)
      }
    }
    this.#host = {
      exports: () => this.#views,
      serve: (name) => this.#served.get(name),
      handshakeTimeoutMs: init.handshakeTimeoutMs ?? HANDSHAKE_TIMEOUT_MS_DEFAULT,
      interpose: init.interpose,
      fault: (why) => init.logger?.log('warn', 'nbd:fault', { why }),
    }
    this.setExports(init.exports ?? [])
  }

  setExports(exports: readonly NbdExport[]): void {
    checkType('exports', exports, 'iterable')
    if (exports.length > EXPORTS_MAX) {
      throw new RangeError(`exports must be at most ${EXPORTS_MAX}, got ${exports.length}`)
    }
    const before = new Map([...this.#served.values()].map((one) => [one.volume, one]))
    const served = new Map<string, ServedVolume>()
    for (const { name, volume, description = '' } of exports) {
      for (const text of [name, description]) {
        if (Buffer.byteLength(text) <= STRING_BYTES_MAX) continue
        throw new RangeError(`exports must have texts of at most ${STRING_BYTES_MAX} bytes`)
      }
      if (served.has(name)) throw new TypeError(`exports must have unique names: ${name}`)
      const one = before.get(volume) ?? new ServedVolume(volume)
      before.set(volume, one) // a volume with two names is shared
      served.set(name, one)
    }
    this.#served = served
    this.#views = exports.map(viewOf)
    for (const connection of this.#connections) {
      const { exportName, served: used } = connection
      if (exportName !== undefined && served.get(exportName) !== used) connection.end()
    }
  }

  async start(options?: AbortOptions): Promise<void> {
    givenOptions('start', options, ABORT_OPTIONS).signal?.throwIfAborted()
    if (this.#stopping !== undefined) throw new NbdClosedError()
    await (this.#starting ??= this.#start())
  }

  async #start(): Promise<void> {
    const { folder } = this.#init
    if (folder === undefined || this.socketPath === undefined) return
    await openPrivateFolder(folder)
    const release = await lockFolder(folder, LOCK_PURPOSE)
    if (release === undefined) throw new NbdFolderLockedError(folder)
    try {
      await rm(this.socketPath, { force: true }) // we hold the lock, so the socket is stale
      const server = createServer({ allowHalfOpen: true }, (socket) => this.accept(socket))
      await once(server.listen(this.socketPath), 'listening')
      // Until this point the directory's mode kept other users out.
      await chmod(this.socketPath, 0o600)
      server.on('error', ({ message }) => this.#host.fault(message))
      this.#server = server
      this.#unlock = release
    } catch (error) {
      await release()
      throw error
    }
  }

  accept(stream: Duplex): void {
    this.#serve(stream)
  }

  resume(session: NbdSession): void {
    this.#serve(session.stream, session)
  }

  #serve(stream: Duplex, session?: NbdSession): void {
    const max = this.#init.connectionsMax ?? CONNECTIONS_MAX_DEFAULT
    if (this.#stopping !== undefined || this.#connections.size >= max) {
      stream.once('error', () => {}) // errors no longer matter
      stream.destroy()
      return
    }
    const connection = new Connection(stream, this.#host, session)
    this.#connections.add(connection)
    void connection.ended.then(() => this.#connections.delete(connection))
  }

  async release(): Promise<readonly NbdSession[]> {
    if (this.#stopping !== undefined) throw new NbdClosedError()
    const releasing = this.#releaseAll()
    this.#stopping = releasing.then(() => {})
    await this.#stopping
    return await releasing
  }

  async #releaseAll(): Promise<readonly NbdSession[]> {
    await this.#starting?.catch(() => {})
    this.#server?.close()
    const sessions = await Promise.all([...this.#connections].map((one) => one.release()))
    await this.#unlock?.()
    return sessions.filter((session) => session !== undefined)
  }

  async stop(): Promise<void> {
    await (this.#stopping ??= this.#stop())
  }

  async #stop(): Promise<void> {
    await this.#starting?.catch(() => {})
    const closed = this.#server?.[Symbol.asyncDispose]()
    for (const connection of this.#connections) connection.end()
    await Promise.all([...this.#connections].map(({ ended }) => ended))
    await closed
    await this.#unlock?.()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }
}

function viewOf({ name, description = '', volume }: NbdExport): ExportView {
  return {
    name,
    description,
    preferredBytes: Math.max(PREFERRED_BYTES_MIN, volume.blockBytes),
    isReadOnly: volume.writer === undefined,
    get sizeBytes() {
      return volume.sizeBytes // it may grow
    },
  }
}

const NBD_SERVER_INIT: Shape<NbdServerInit> = {
  exports: 'array?',
  folder: 'string?',
  connectionsMax: 'number?',
  handshakeTimeoutMs: 'number?',
  logger: 'object?',
  interpose: 'function?',
}

/**
 * Creates a server that serves volumes over the NBD protocol.
 *
 * @throws {TypeError | RangeError} as {@link NbdServer.setExports} does, or `folder` is too long
 */
export function createNbdServer(init: NbdServerInit = {}): ReleasingNbdServer {
  checkReleasedOptions('createNbdServer', init, NBD_SERVER_INIT)
  return new VolumeServer(init)
}
