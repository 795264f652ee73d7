import { closeSync, constants, openSync } from 'node:fs'
import type { Socket } from 'node:net'
import { shimPath } from '@mycelium/ram'
import { pathOf, STATE_PATH } from '../core/qemu/qemu-descriptors.ts'
import type { QemuVersion } from '../core/qemu/qemu-probe.ts'
import { pinOnFirstUse } from '../pinned-file.ts'
import { NamelessSocket } from '../qemu/nameless-socket.ts'

export const pinnedShim: () => string = pinOnFirstUse(shimPath)

/**
 * The newest major version of QEMU whose functions the shim is known to call correctly. Before you
 * raise it, compare `native/src/shim/qemu_*.c` with the source of that QEMU.
 */
export const SHIM_QEMU_MAJOR_MAX = 10

/**
 * Loads the shim into a QEMU, which then helps to track its own memory: it sends a userfaultfd on
 * one socket, and serves its dirty log on another. On a third, it pauses and resumes the guest.
 *
 * QEMU inherits the library and the sockets as descriptors, so that it needs no access to any
 * directory, and nothing is left in one if this process is killed.
 */
export class Shim {
  readonly #library: number
  readonly #userfault: ShimSocket
  readonly #log: ShimSocket | undefined
  readonly #pause: ShimSocket | undefined
  /** Those of the three sockets that exist. */
  readonly #sockets: ShimSocket[] = []
  /** /dev/userfaultfd, which lets the shim make the kind of userfaultfd that `sync` needs. */
  readonly #device: number | undefined
  #isHandedOn = false

  /** Returns undefined if the system refuses any of it. QEMU then runs without the shim. */
  static open(version: QemuVersion): Shim | undefined {
    try {
      return new Shim(version)
    } catch {
      return undefined
    }
  }

  private constructor({ major }: QemuVersion) {
    const open = (): ShimSocket => {
      const socket = new ShimSocket()
      this.#sockets.push(socket)
      return socket
    }
    const isKnown = major <= SHIM_QEMU_MAJOR_MAX
    this.#library = openSync(pinnedShim(), constants.O_RDONLY)
    try {
      this.#userfault = open()
      this.#log = isKnown ? open() : undefined
      this.#pause = isKnown ? open() : undefined
    } catch (error) {
      for (const socket of this.#sockets) socket.close()
      closeSync(this.#library)
      throw error
    }
    this.#device = openUserfaultDevice()
  }

  /** The descriptors that QEMU must inherit, in this order. */
  get descriptors(): readonly number[] {
    const all = [this.#library, ...this.#sockets.map(({ listener }) => listener.fd), this.#device]
    return all.filter((fd) => fd !== undefined)
  }

  /** QEMU's environment, if its numbers for {@link descriptors} begin with `first`. */
  environment(first: number): NodeJS.ProcessEnv {
    const number = (fd: number): number => first + this.descriptors.indexOf(fd)
    const path = (fd: number): string => pathOf(number(fd))
    const others = process.env['LD_PRELOAD']
    return {
      LD_PRELOAD: [path(this.#library), ...(others ? [others] : [])].join(':'),
      MYCELIUM_UFFD_SOCKET: path(this.#userfault.listener.fd),
      ...(this.#log && { MYCELIUM_DIRTY_LOG_SOCKET: path(this.#log.listener.fd) }),
      ...(this.#pause && {
        MYCELIUM_PAUSE_SOCKET: path(this.#pause.listener.fd),
        MYCELIUM_STATE_PATH: STATE_PATH,
      }),
      ...(this.#device !== undefined && { MYCELIUM_UFFD_DEVICE: `${number(this.#device)}` }),
    }
  }

  /** The connections that the shim has made, for the tracker. */
  get sockets(): { readonly shimSocketFd?: number; readonly logSocketFd?: number } {
    const [shimSocketFd, logSocketFd] = [this.#userfault.connectionFd, this.#log?.connectionFd]
    return {
      ...(shimSocketFd !== undefined && { shimSocketFd }),
      ...(logSocketFd !== undefined && { logSocketFd }),
    }
  }

  /** The connection on which the shim pauses the guest, if it has made one. */
  get pauseSocket(): Socket | undefined {
    return this.#pause?.connection
  }

  /** Closes this process's copies of the descriptors, once QEMU has them. Idempotent. */
  handedOn(): void {
    if (this.#isHandedOn) return
    this.#isHandedOn = true
    closeSync(this.#library)
    if (this.#device !== undefined) closeSync(this.#device)
    for (const { listener } of this.#sockets) listener.handedOn()
  }

  /** Idempotent. */
  close(): void {
    this.handedOn()
    for (const socket of this.#sockets) socket.close()
  }
}

/** A socket that takes one connection of the shim, and leaves reading from it to its user. */
class ShimSocket {
  #connection: Socket | undefined
  readonly listener = new NamelessSocket((connection) => {
    if (this.#connection) return connection.destroy()
    connection.on('error', () => {}) // QEMU's exit is handled elsewhere
    connection.unref()
    this.#connection = connection
  })

  get connection(): Socket | undefined {
    return this.#connection
  }

  get connectionFd(): number | undefined {
    // Node has no public API for a socket's descriptor.
    const handle = (this.#connection as { readonly _handle?: { readonly fd: number } } | undefined)
      ?._handle
    return handle?.fd
  }

  close(): void {
    this.listener[Symbol.dispose]()
    this.#connection?.destroy()
    this.#connection = undefined
  }
}

function openUserfaultDevice(): number | undefined {
  try {
    return openSync('/dev/userfaultfd', constants.O_RDWR)
  } catch {
    return undefined // it needs root and Linux 6.1
  }
}
