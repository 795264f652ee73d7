import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { joinStreams } from '@mycelium/interface/streams'
import type { Firmware } from '../core/firmware.ts'
import { withFlashFilter } from '../disk/flash-filter.ts'
import { NamelessSocket } from '../qemu/nameless-socket.ts'
import { serveAbsentDisk } from './absent-disk.ts'
import type { LeaseGate } from './lease-gate.ts'

/**
 * Proxies QEMU's NBD connection to whichever server currently serves the disk. QEMU may not open
 * paths of the node. The proxy also holds the connection until the next server is there, whereas
 * QEMU's own retry could be up to 16 s late. No request passes while the VM's lease is late.
 */
export class DiskProxy implements Disposable {
  readonly #socket: NamelessSocket
  #disk: { readonly path: string; readonly gate: LeaseGate } | undefined
  /** The size of the disk, while it is withheld. */
  #withheldBytes: number | undefined
  /** QEMU's connection. It has only one at a time. */
  #client: Duplex | undefined
  #server: Duplex | undefined

  /**
   * @param withheldBytes - lets QEMU start with a disk of this size, whose requests reach no server
   * before {@link stopWithholding}
   */
  constructor(firmware: Firmware | undefined, withheldBytes?: number) {
    this.#withheldBytes = withheldBytes
    this.#socket = new NamelessSocket((client) => this.#take(withFlashFilter(client, firmware)))
  }

  /** The descriptor of the socket to which QEMU connects. */
  get fd(): number {
    return this.#socket.fd
  }

  plugIn(path: string, gate: LeaseGate): void {
    this.#disk = { path, gate }
    this.#join()
  }

  /** Makes QEMU reconnect, and repeat its requests to the server that is plugged in. */
  stopWithholding(): void {
    this.#withheldBytes = undefined
    this.#drop()
  }

  /** Drops the server. QEMU then reconnects and repeats its unanswered requests. */
  unplug(): void {
    this.#disk = undefined
    if (this.#server) this.#drop()
  }

  [Symbol.dispose](): void {
    this.#drop()
    this.#socket[Symbol.dispose]()
  }

  #take(client: Duplex): void {
    this.#drop()
    this.#client = this.#watch(client)
    if (this.#withheldBytes === undefined) this.#join()
    else serveAbsentDisk(client, this.#withheldBytes)
  }

  #join(): void {
    if (this.#withheldBytes !== undefined || !this.#disk || !this.#client || this.#server) return
    this.#server = this.#watch(connect(this.#disk.path))
    this.#holdWhileLate(this.#client, this.#server, this.#disk.gate)
    joinStreams(this.#client, this.#server)
  }

  /** Call it before the streams are joined, so that these listeners run first. */
  #holdWhileLate(client: Duplex, server: Duplex, gate: LeaseGate): void {
    client.on('data', () => {
      if (server.writableCorked > 0 || gate.isOpen()) return
      server.cork()
      gate.whenOpen(() => server.uncork())
    })
    // Ending a corked stream would send what it holds.
    client.once('end', () => server.writableCorked > 0 && server.destroy())
  }

  #watch(socket: Duplex): Duplex {
    socket.on('error', () => {}) // 'close' follows
    return socket.once('close', () => {
      if (socket === this.#client || socket === this.#server) this.#drop()
    })
  }

  #drop(): void {
    this.#client?.destroy()
    this.#server?.destroy()
    this.#client = this.#server = undefined
  }
}
