/** Carries the bytes of one serial device of this machine to and from a port of a guest. */
import { randomBytes } from 'node:crypto'
import type { ReadStream } from 'node:tty'
import type { Clock } from '@mycelium/interface'
import { type Advised, advisedOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import {
  encodeFrame,
  FrameDecoder,
  type FromGuest,
  type ToGuest,
} from '../../core/serial/frames.ts'
import { SerialStream } from '../../core/serial/stream.ts'
import type { PortConnection } from '../../engine/streams/serial.ts'
import { openDevice, setLine } from './device.ts'

const RETRY_MS = 2_000
/** Each ping costs the guest a checkpoint. Without any, its reboot might stay unnoticed. */
const PING_SECONDS = 10
/** A connection is given up after this silence of the guest. */
const SILENT_SECONDS_MAX = 40
/** The same once a machine is found silent, which may be its gateway. A takeover is shorter. */
const SUSPECT_SECONDS_MAX = 3

export interface RelayDeps {
  readonly clock: Clock
  /** Checks the other machines, and resolves with true if one of them does not answer. */
  readonly isPeerSilent: () => Promise<boolean>
  /** Runs `work` with a connection to the port. It resolves without that if the guest is off. */
  readonly connect: (
    work: (connection: PortConnection) => Promise<void>,
    signal: AbortSignal,
  ) => Promise<void>
}

export class SerialRelay {
  /** Why the device does not reach its port, or has the wrong settings. */
  problem: Advised | undefined
  readonly #deps: RelayDeps
  readonly #path: string
  readonly #client = randomBytes(8).readBigUInt64BE()
  readonly #stream = new SerialStream()
  #connection: PortConnection | undefined
  #silentSeconds = 0
  /** The seconds since the first data or ping after which the guest has sent nothing. */
  #waitSeconds: number | undefined

  constructor(deps: RelayDeps, path: string) {
    this.#deps = deps
    this.#path = path
  }

  /** Runs until `signal` aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await pause(RETRY_MS, signal, this.#deps.clock)) {
      await openDevice(this.#path)
        .then((device) => this.#serve(device, signal))
        .catch((error: unknown) => void (this.problem = advisedOf(error)))
    }
  }

  /** The device stays open between connections, so that it loses nothing. */
  async #serve(device: ReadStream, stopped: AbortSignal): Promise<void> {
    const lost = new AbortController()
    const signal = AbortSignal.any([stopped, lost.signal])
    const close = (): void => void device.destroy()
    stopped.addEventListener('abort', close)
    device
      .on('error', (error) => lost.abort(error))
      .on('close', () => lost.abort(new Error('it has been removed')))
      .on('data', (bytes: Buffer) => {
        this.#send(this.#stream.read(bytes, this.#deps.clock.now()))
        if (this.#stream.isFull) device.pause()
      })
    while (!signal.aborted) {
      this.#silentSeconds = 0
      const silent = new AbortController()
      const own = AbortSignal.any([signal, silent.signal])
      try {
        await this.#deps.connect((connection) => this.#talk(device, connection, silent), own)
        this.problem = undefined
      } catch (error) {
        this.problem = advisedOf(error)
      }
      // A connection that was given up for its silence has waited long enough.
      if (this.#silentSeconds < SILENT_SECONDS_MAX) await pause(RETRY_MS, signal, this.#deps.clock)
    }
    stopped.removeEventListener('abort', close)
    close()
    throw signal.reason
  }

  async #talk(
    device: ReadStream,
    connection: PortConnection,
    ended: AbortController,
  ): Promise<never> {
    const decoder = new FrameDecoder()
    this.#waitSeconds = undefined
    this.#connection = connection
    this.#send([{ type: 'hello', client: this.#client }])
    const pinging = this.#ping(ended)
    try {
      for await (const bytes of connection.output) {
        for (const frame of decoder.push(bytes)) {
          // A write to the device may take long, which is no silence of the guest.
          this.#silentSeconds = -Infinity
          this.#waitSeconds = undefined
          await this.#take(device, frame)
          this.#silentSeconds = 0
        }
        if (!this.#stream.isFull) device.resume()
      }
      throw new Error('its guest has ended the connection')
    } finally {
      this.#connection = undefined
      this.#stream.disconnected()
      ended.abort()
      await pinging
    }
  }

  async #ping(ended: AbortController): Promise<void> {
    const { clock, isPeerSilent } = this.#deps
    for (;;) {
      await pause(1_000, ended.signal, clock)
      if (ended.signal.aborted) return
      if (++this.#silentSeconds >= SILENT_SECONDS_MAX)
        return ended.abort(new Error('its guest does not answer'))
      const isOverdue = this.#waitSeconds !== undefined && ++this.#waitSeconds === 2
      const isSuspect = isOverdue && (await isPeerSilent()) && this.#waitSeconds !== undefined
      if (isSuspect)
        this.#silentSeconds = Math.max(
          this.#silentSeconds,
          SILENT_SECONDS_MAX - SUSPECT_SECONDS_MAX,
        )
      if (isSuspect || this.#silentSeconds % PING_SECONDS === 0) this.#send([{ type: 'ping' }])
    }
  }

  async #take(device: ReadStream, frame: FromGuest): Promise<void> {
    const now = this.#deps.clock.now()
    switch (frame.type) {
      case 'hello':
        this.problem = undefined
        return this.#send(this.#stream.resume(frame.session, frame.offset, now))
      case 'ack':
        return this.#send(this.#stream.acknowledged(frame.offset, now))
      case 'line':
        this.problem = await setLine(this.#path, frame.settings).then(() => undefined, advisedOf)
        return
      case 'data':
        await new Promise<void>((resolve, reject) => {
          device.write(frame.bytes, (error) => (error ? reject(error) : resolve()))
        })
        return this.#send(this.#stream.written(frame.bytes.length))
    }
  }

  #send(frames: readonly ToGuest[]): void {
    if (frames.some(({ type }) => type === 'data' || type === 'ping')) this.#waitSeconds ??= 0
    // One write makes one packet, and so one checkpoint.
    if (frames.length > 0) this.#connection?.write(Buffer.concat(frames.map(encodeFrame)))
  }
}
