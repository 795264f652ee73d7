/** Connects viewers to the VNC server of one QEMU. */
import { once } from 'node:events'
import { closeSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { Serial } from '@mycelium/interface/serial'
import { BUTTON_RELEASES, KEY_RELEASES } from '../core/qemu/input-releases.ts'
import { pathOf } from '../core/qemu/qemu-descriptors.ts'
import { QemuClosedError } from '../errors.ts'
import type { QmpClient } from './qmp-client.ts'
import { listenForViewers } from './screen-socket.ts'
import type { QemuUser } from './spawner.ts'

/** The most connections to one screen. */
export const VIEWERS_MAX = 8
/** How much output may wait for its checkpoint, or for a slow viewer. QEMU then has to wait. */
const HELD_BYTES_MAX = 4 * 2 ** 20
/** How much QEMU reads from a viewer in one turn of its main loop. */
const INPUT_BYTES_MAX = 4_096
/** The keyboard buffers 16 bytes and a release has up to 3, so the guest gets them in steps. */
const RELEASE_STEP = { keys: 4, ms: 10 } as const

/** Calls `release` once no takeover can undo what the guest has done so far. It keeps the order. */
export type WhenCommitted = (release: () => void) => void

interface ScreenDeps {
  readonly qmp: QmpClient
  readonly user: QemuUser | undefined
  /** True if the guest ran in another QEMU before. */
  readonly isLoaded: boolean
  /** True from the command that pauses the guest for a checkpoint until it runs again. */
  readonly isPaused: () => boolean
}

type Done = (error?: Error | null) => void

export class Screen implements Disposable {
  readonly #deps: ScreenDeps
  readonly #viewers = new Set<Duplex>()
  /** The descriptor that refers to QEMU's socket. */
  #fd: number | undefined
  /** Viewers connect in turn, because that socket has a backlog of one. */
  readonly #openings = new Serial()
  #resumed = Promise.withResolvers<void>()
  #isGone = false

  constructor(deps: ScreenDeps) {
    this.#deps = deps
    for (const event of ['RESUME', 'SHUTDOWN'] as const) {
      deps.qmp.addEventListener(event, () => {
        this.#resumed.resolve()
        this.#resumed = Promise.withResolvers()
      })
    }
  }

  /** Implements `Qemu.openScreen`. */
  async open(whenCommitted: WhenCommitted = (release) => release()): Promise<Duplex> {
    return await this.#openings.run(() => this.#connect(whenCommitted))
  }

  [Symbol.dispose](): void {
    this.#isGone = true
    this.#resumed.resolve()
    for (const viewer of this.#viewers) viewer.destroy()
    void this.#openings.idle.then(() => this.#fd !== undefined && closeSync(this.#fd))
  }

  async #connect(whenCommitted: WhenCommitted): Promise<Duplex> {
    this.#fd ??= await this.#listen()
    if (this.#viewers.size >= VIEWERS_MAX)
      throw new RangeError(`viewers must be at most ${VIEWERS_MAX} for one screen`)
    const socket = connect(pathOf(this.#fd))
    const viewer = this.#wrap(socket, whenCommitted)
    this.#viewers.add(viewer.on('close', () => this.#viewers.delete(viewer)))
    await Promise.race([once(socket, 'data'), once(socket, 'close')])
    if (viewer.destroyed) throw new QemuClosedError('QEMU has closed its screen')
    return viewer
  }

  async #listen(): Promise<number> {
    const { qmp, user, isLoaded } = this.#deps
    // The guest may hold keys of which this QEMU knows nothing, and QEMU ignores a viewer that
    // releases those.
    const releases = isLoaded ? [...BUTTON_RELEASES, ...KEY_RELEASES] : []
    while (releases.length > 0) {
      const events = releases.splice(0, RELEASE_STEP.keys)
      await this.#whileRunning(() => qmp.execute('input-send-event', { events }))
      await setTimeout(RELEASE_STEP.ms)
    }
    return await listenForViewers(qmp, user)
  }

  #wrap(socket: Socket, whenCommitted: WhenCommitted): Duplex {
    let heldBytes = 0
    const viewer: Duplex = new Duplex({
      read: () => void (heldBytes < HELD_BYTES_MAX && socket.resume()),
      write: (bytes: Buffer, _, done: Done) => void this.#send(socket, bytes).then(done, done),
      final: () => void viewer.destroy(),
      destroy: (error, done) => void this.#close(socket).then(() => done(error)),
    })
    socket.on('data', (bytes: Buffer) => {
      heldBytes += bytes.length
      if (heldBytes + viewer.readableLength >= HELD_BYTES_MAX) socket.pause()
      whenCommitted(() => {
        heldBytes -= bytes.length
        viewer.push(bytes)
      })
    })
    socket.on('error', () => {}).on('close', () => viewer.destroy())
    return viewer
  }

  async #send(socket: Socket, bytes: Buffer): Promise<undefined> {
    for (let at = 0; at < bytes.length; at += INPUT_BYTES_MAX) {
      const part = bytes.subarray(at, at + INPUT_BYTES_MAX)
      await this.#whileRunning(() =>
        Promise.all([
          new Promise((written) => socket.write(part, written)),
          // The next pause queues behind this command, which gives QEMU a turn to read the input.
          this.#deps.qmp.execute('query-status'),
        ]),
      )
    }
  }

  /** QEMU releases the keys of a viewer that leaves, but not its buttons. Never rejects. */
  async #close(socket: Socket): Promise<void> {
    await this.#whileRunning(() => {
      socket.destroy()
      return this.#deps.qmp.execute('input-send-event', { events: BUTTON_RELEASES })
    }).catch(() => {}) // the guest has ended
  }

  /** Runs a step between two checkpoints, because QEMU discards the input of a paused guest. */
  async #whileRunning(step: () => Promise<unknown>): Promise<void> {
    while (this.#deps.isPaused() && !this.#isGone) await this.#resumed.promise
    await step()
  }
}
