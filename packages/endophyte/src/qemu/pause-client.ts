import type { Duplex } from 'node:stream'

/** The requests of `native/src/shim/qemu_pause.c`. */
const REQUESTS = { stop: 's', save: 'v', continue: 'c' } as const

/**
 * Pauses, saves and resumes a guest through the shim in its QEMU, which is faster than QMP. Each
 * request resolves to false if it was not carried out, for whatever reason, and never rejects.
 */
export class PauseClient {
  readonly #socket: Duplex
  /** The requests that wait for a response, oldest first. */
  readonly #waiting: ((isDone: boolean) => void)[] = []

  constructor(socket: Duplex) {
    this.#socket = socket
    socket.on('data', (responses: Uint8Array) => {
      for (const response of responses) this.#waiting.shift()?.(response === 1)
    })
    socket.once('close', () => {
      for (const resolve of this.#waiting.splice(0)) resolve(false)
    })
    socket.resume()
  }

  /** Pauses a running guest, and then saves its devices. */
  stopAndSave(): { readonly stopped: Promise<boolean>; readonly saved: Promise<boolean> } {
    this.#socket.write(REQUESTS.stop + REQUESTS.save)
    return { stopped: this.#response(), saved: this.#response() }
  }

  /** Resumes a paused guest. */
  continue(): Promise<boolean> {
    this.#socket.write(REQUESTS.continue)
    return this.#response()
  }

  #response(): Promise<boolean> {
    return new Promise((resolve) => {
      if (this.#socket.destroyed) resolve(false)
      else this.#waiting.push(resolve)
    })
  }
}
