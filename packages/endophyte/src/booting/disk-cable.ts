import { connect, type Socket } from 'node:net'
import { NamelessSocket } from '../qemu/nameless-socket.ts'

/**
 * Leads QEMU to whatever serves its disk at the moment. QEMU may open no path of the node; and here
 * its connection waits for the next server, where it would try again up to 16 s late.
 */
export class DiskCable implements Disposable {
  readonly #socket = new NamelessSocket((client) => this.#take(client))
  #path: string | undefined
  /** QEMU has one connection at a time. */
  #client: Socket | undefined
  #server: Socket | undefined

  /** For QEMU to connect to. */
  get fd(): number {
    return this.#socket.fd
  }

  plugIn(path: string): void {
    this.#path = path
    this.#join()
  }

  /** QEMU connects again, and repeats what was not answered. */
  unplug(): void {
    this.#path = undefined
    if (this.#server) this.#drop()
  }

  [Symbol.dispose](): void {
    this.#drop()
    this.#socket[Symbol.dispose]()
  }

  #take(client: Socket): void {
    this.#drop()
    this.#client = this.#watch(client)
    this.#join()
  }

  #join(): void {
    if (this.#path === undefined || this.#client === undefined || this.#server) return
    this.#server = this.#watch(connect(this.#path))
    this.#client.pipe(this.#server).pipe(this.#client)
  }

  #watch(socket: Socket): Socket {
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
