import { chmod, rm } from 'node:fs/promises'
import { createServer, type Server } from 'node:net'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { lockFolder, openPrivateFolder } from '@mycelium/disk'
import type { BlockVolume, Logger, Startable } from '@mycelium/interface'
import { Connection, type ConnectionHost, type NbdTransmission } from './connection.ts'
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

/** A volume under the name by which clients ask for it. */
export interface NbdExport {
  /** At most 4,096 bytes of UTF-8. Who names none gets the one called '', or the only one. */
  readonly name: string
  readonly volume: BlockVolume
  /** For people who list exports. */
  readonly description?: string
}

export interface NbdServerInit {
  /** See {@link NbdServer.setExports}. @default none */
  readonly exports?: readonly NbdExport[]
  /**
   * Made with mode 0700 if missing: the server listens on the socket `nbd` in it. Without it there
   * are only connections that are given to {@link NbdServer.accept}.
   */
  readonly folder?: string
  /** Connections at a time; further ones are closed. @default 64 */
  readonly connectionsMax?: number
  /** Milliseconds in which a client must have chosen its export. @default 30_000 */
  readonly handshakeTimeoutMs?: number
  /** Told of clients that do not keep the protocol, as warnings `nbd:fault`. */
  readonly logger?: Logger
  /**
   * Takes each connection over at the end of its handshake. The server goes on with the stream that
   * it returns: it reads requests there, and writes each reply as one chunk. If it throws, the
   * client is disconnected.
   */
  readonly interpose?: (transmission: NbdTransmission) => Duplex
}

/** Serves volumes to NBD clients. Does not close them. */
export interface NbdServer extends Startable {
  /** Where it listens, if it has a folder. */
  readonly socketPath: string | undefined
  /** Rejects `ERR_NBD_FOLDER_LOCKED`, or `ERR_NBD_CLOSED` after `stop`. */
  start(): Promise<void>
  /** Answers what is under way, closes all connections, and settles when no volume is in use. */
  stop(): Promise<void>
  /**
   * The exports are these now. Clients of one that is gone, or has another volume, are answered
   * what they have asked and then disconnected.
   *
   * @throws {TypeError} a name is there twice
   * @throws {RangeError} more than 1,024 exports, or a name or description is too long
   */
  setExports(exports: readonly NbdExport[]): void
  /** Serves one connection that was made elsewhere, from now until it ends. */
  accept(connection: Duplex): void
}

const SOCKET_NAME = 'nbd'
const LOCK_PURPOSE = 'mycelium-nbd'
/** `sun_path` of Linux has 108 bytes with its final zero; a longer path is cut without a word. */
const SOCKET_PATH_BYTES_MAX = 107

class VolumeServer implements NbdServer {
  readonly socketPath: string | undefined
  readonly #init: NbdServerInit
  readonly #host: ConnectionHost
  readonly #connections = new Set<Connection>()
  #views: readonly ExportView[] = []
  #served: ReadonlyMap<string, ServedVolume> = new Map()
  #server: Server | undefined
  #release: (() => Promise<void>) | undefined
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
      if (served.has(name)) throw new TypeError(`exports must have names of their own: ${name}`)
      const one = before.get(volume) ?? new ServedVolume(volume)
      before.set(volume, one) // under two names it is still one
      served.set(name, one)
    }
    this.#served = served
    this.#views = exports.map(viewOf)
    for (const connection of this.#connections) {
      const { exportName, served: used } = connection
      if (exportName !== undefined && served.get(exportName) !== used) connection.end()
    }
  }

  async start(): Promise<void> {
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
      await rm(this.socketPath, { force: true }) // ours by the lock: a dead server left it
      const server = createServer({ allowHalfOpen: true }, (socket) => this.accept(socket))
      await listen(server, this.socketPath)
      // Until now the folder kept others out.
      await chmod(this.socketPath, 0o600)
      server.on('error', ({ message }) => this.#host.fault(message))
      this.#server = server
      this.#release = release
    } catch (error) {
      await release()
      throw error
    }
  }

  accept(stream: Duplex): void {
    const max = this.#init.connectionsMax ?? CONNECTIONS_MAX_DEFAULT
    if (this.#stopping !== undefined || this.#connections.size >= max) {
      stream.once('error', () => {}) // nobody is interested any more
      stream.destroy()
      return
    }
    const connection = new Connection(stream, this.#host)
    this.#connections.add(connection)
    void connection.ended.then(() => this.#connections.delete(connection))
  }

  async stop(): Promise<void> {
    await (this.#stopping ??= this.#stop())
  }

  async #stop(): Promise<void> {
    await this.#starting?.catch(() => {})
    const server = this.#server
    const closed = server && new Promise((resolve) => server.close(resolve))
    for (const connection of this.#connections) connection.end()
    await Promise.all([...this.#connections].map(({ ended }) => ended))
    await closed
    await this.#release?.()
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

function listen(server: Server, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen(path, () => {
      server.off('error', reject)
      resolve()
    })
  })
}

/**
 * Serves volumes over the NBD protocol.
 *
 * @throws {TypeError | RangeError} see {@link NbdServer.setExports}; or `folder` is too long
 */
export function createNbdServer(init: NbdServerInit = {}): NbdServer {
  return new VolumeServer(init)
}
