import { closeSync, mkdtempSync, openSync, rmdirSync, unlinkSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import { join } from 'node:path'

/** open(2): a descriptor that only names the file. Equal on x86-64 and arm64; Node has no name. */
export const O_PATH = 0o10_000_000
/** This directory exists as long as the machine runs, unlike those for temporary files. */
export const FOLDER = '/dev/shm'

/**
 * An unlinked Unix socket, which no crash can leave behind. Only a process that inherits the
 * descriptor can connect to it, through /proc/self/fd, even as another user.
 */
export class NamelessSocket implements Disposable {
  readonly #server: Server
  readonly #fd: number
  #isHandedOn = false

  /**
   * @param connected - called with each connection, which is still paused
   * @throws the system's error
   */
  constructor(connected: (connection: Socket) => void) {
    const server = createServer({ pauseOnConnect: true }, connected)
    server.on('error', () => {}) // the next step fails if there is no socket
    const folder = mkdtempSync(join(FOLDER, 'mycelium-'))
    const path = join(folder, 's')
    try {
      // This binds synchronously.
      server.listen({ path, readableAll: true, writableAll: true }).unref()
      this.#fd = openSync(path, O_PATH)
      unlinkSync(path)
    } catch (error) {
      server.close()
      throw error
    } finally {
      rmdirSync(folder)
    }
    this.#server = server
  }

  /** The descriptor for the program that will connect. */
  get fd(): number {
    return this.#fd
  }

  /** Closes this process's descriptor once the program has inherited it. Idempotent. */
  handedOn(): void {
    if (this.#isHandedOn) return
    this.#isHandedOn = true
    closeSync(this.#fd)
  }

  /** Idempotent. */
  [Symbol.dispose](): void {
    this.handedOn()
    this.#server.close()
  }
}
