import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { joinStreams } from '@mycelium/interface/streams'
import type { Firmware } from '../core/qemu/firmware.ts'
import { withFlashFilter } from '../disk/flash-filter.ts'
import { NamelessSocket } from '../qemu/nameless-socket.ts'
import { serveAbsentDisk } from './absent-disk.ts'
import type { LeaseGate } from './lease-gate.ts'

/**
 * Proxies NBD connections to whichever server currently serves the disk. QEMU may not open
 * paths of the node. The proxy also holds the connection until the next server is there, whereas
 * QEMU's own retry could be up to 16 s late. No request passes while the VM's lease is late.
 */
export class DiskProxy implements Disposable {
  readonly #socket: NamelessSocket
  #disk: { readonly path: string; readonly gate: LeaseGate } | undefined
  /** The size of the disk, while it is withheld. */
  #withheldBytes: number | undefined
  /** The connections of QEMU and of a TPM, each with its own to the server if there is one. */
  readonly #servers = new Map<Duplex, Duplex | undefined>()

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
    for (const client of this.#servers.keys()) this.#join(client)
  }

  /** Makes QEMU reconnect, and repeat its requests to the server that is plugged in. */
  stopWithholding(): void {
    this.#withheldBytes = undefined
    for (const client of this.#servers.keys()) this.#drop(client)
  }

  /** Drops the server. QEMU then reconnects and repeats its unanswered requests. */
  unplug(): void {
    this.#disk = undefined
    for (const [client, server] of this.#servers) if (server) this.#drop(client)
  }

  [Symbol.dispose](): void {
    for (const client of this.#servers.keys()) this.#drop(client)
    this.#socket[Symbol.dispose]()
  }

  #take(client: Duplex): void {
    this.#servers.set(this.#watch(client, client), undefined)
    if (this.#withheldBytes === undefined) this.#join(client)
    else serveAbsentDisk(client, this.#withheldBytes)
  }

  #join(client: Duplex): void {
    if (this.#withheldBytes !== undefined || !this.#disk || this.#servers.get(client)) return
    const server = this.#watch(connect(this.#disk.path), client)
    this.#servers.set(client, server)
    this.#holdWhileLate(client, server, this.#disk.gate)
    joinStreams(client, server)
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

  #watch(socket: Duplex, client: Duplex): Duplex {
    socket.on('error', () => {}) // 'close' follows
    return socket.once('close', () => this.#drop(client))
  }

  #drop(client: Duplex): void {
    client.destroy()
    this.#servers.get(client)?.destroy()
    this.#servers.delete(client)
  }
}
