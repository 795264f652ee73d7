import { once } from 'node:events'
import { connect, createServer, type ListenOptions, type Server, type Socket } from 'node:net'

/** A proxy between two addresses that a test can cut or corrupt. */
export class Cable {
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  #cut = false
  #isBad = false
  /** The bytes that may still pass from the near to the far end before the cut. */
  #allowance: { bytes: number; readonly onUsedUp: () => void } | undefined

  constructor(
    target: { readonly path: string } | { readonly host: string; readonly port: number },
  ) {
    this.#server = createServer((near) => {
      if (this.#cut) {
        near.destroy()
        return
      }
      const far = connect(target)
      near.on('data', (chunk: Buffer) => {
        this.#count(chunk.length)
        // This runs before `pipe` sees the chunk, because `pipe` is attached later.
        if (this.#isBad) chunk.writeUInt8(chunk.readUInt8(chunk.length - 1) ^ 1, chunk.length - 1)
      })
      for (const [socket, other] of [
        [near, far],
        [far, near],
      ] as const) {
        this.#sockets.add(socket)
        socket.on('error', () => {}) // whoever is at the end sees it close
        socket.on('close', () => {
          this.#sockets.delete(socket)
          other.destroy()
        })
        socket.pipe(other)
      }
    })
  }

  async listen(options: ListenOptions): Promise<ReturnType<Server['address']>> {
    await once(this.#server.listen(options), 'listening')
    return this.#server.address()
  }

  cut(): void {
    this.#cut = true
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Cuts the cable after `bytes` bytes from the near end. The last ones may or may not arrive. */
  async cutAfter(bytes: number): Promise<void> {
    await new Promise<void>((onUsedUp) => {
      this.#allowance = { bytes, onUsedUp }
    })
  }

  #count(bytes: number): void {
    if (this.#allowance === undefined) return
    this.#allowance.bytes -= bytes
    if (this.#allowance.bytes > 0) return
    const { onUsedUp } = this.#allowance
    this.#allowance = undefined
    this.cut()
    onUsedUp()
  }

  mend(): void {
    this.#cut = false
    this.#isBad = false
  }

  /** From now on, flips one bit in every chunk from the near to the far end. */
  spoil(): void {
    this.#isBad = true
  }

  async close(): Promise<void> {
    this.cut()
    await this.#server[Symbol.asyncDispose]()
  }
}
