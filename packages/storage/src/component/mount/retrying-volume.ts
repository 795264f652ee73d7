import { codeOf } from '@mycelium/component'
import { type BlockVolume, type Bytes, type FencingEpoch, VolumeIoError } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { BLOCK_BYTES, RETRY_MS, ZEROES_BYTES } from '../../constants.ts'
import { partsOf } from '../../core/messages.ts'
import { FLAGS, NbdLine, type NbdRequest } from '../../nbd/nbd-line.ts'

/** The largest request to send, which is half of the server's limit. */
const PART_BYTES = 2 ** 24
/**
 * The retry delay. It begins short, because a restarted daemon is back in about a second. It grows,
 * because every attempt that reaches the daemon adds an entry to its audit log.
 */
const AGAIN = { firstMs: 100, factor: 1.1, msMax: 1_000 } as const
/** The transient errors `EPERM` and `ESHUTDOWN`: the daemon has lost the lease or is stopping. */
const PASSING: readonly number[] = [1, 108]
/** The permanent errors: no retry can restore the volume as its user left it. */
const FINAL = ['ERR_STORAGE_WRITES_LOST', 'ERR_STORAGE_NOT_FOUND']

interface RetryingVolumeInit {
  readonly id: string
  readonly sizeBytes: number
  /** Resumes the attachment. */
  attach(signal: AbortSignal): Promise<{ readonly socket: string; readonly exportName: string }>
  /** Called on a permanent failure. Every later request fails. */
  onFailed(error: unknown): void
}

/**
 * A client for a volume that the daemon serves. While the daemon is down or lacks the lease,
 * requests wait and are then resent, which neither the kernel nor `nbdfuse` would do.
 */
export class RetryingVolume implements BlockVolume {
  readonly id: string
  readonly sizeBytes: number
  readonly blockBytes: number = BLOCK_BYTES
  /** A placeholder that only marks the volume as writable. The daemon holds the lease. */
  readonly writer = 1n as FencingEpoch
  readonly #init: RetryingVolumeInit
  readonly #end = new AbortController()
  /** The current connection. It resolves to undefined once the volume has ended for good. */
  #line: Promise<NbdLine | undefined>

  constructor(init: RetryingVolumeInit) {
    this.id = init.id
    this.sizeBytes = init.sizeBytes
    this.#init = init
    this.#line = this.#connect(0)
  }

  read(offset: number, bytes: Uint8Array): Promise<void> {
    return this.#inParts({ command: 'read', offset, length: bytes.length, bytes })
  }

  write(
    offset: number,
    source: Bytes,
    { fua = false }: Parameters<BlockVolume['write']>[2] = {},
  ): Promise<void> {
    const bytes = source instanceof Uint8Array ? source : Buffer.concat([...source])
    return this.#inParts({
      command: 'write',
      offset,
      length: bytes.length,
      bytes,
      flags: fua ? FLAGS.fua : 0,
    })
  }

  flush(): Promise<void> {
    return this.#ask({ command: 'flush', offset: 0, length: 0 })
  }

  writeZeroes(
    offset: number,
    length: number,
    { fua = false, unmap = true }: Parameters<BlockVolume['writeZeroes']>[2] = {},
  ): Promise<void> {
    const flags = (fua ? FLAGS.fua : 0) | (unmap ? 0 : FLAGS.noHole)
    return this.#inParts({ command: 'zero', offset, length, flags })
  }

  discard(offset: number, length: number): Promise<void> {
    return this.#inParts({ command: 'trim', offset, length })
  }

  extents(_offset: number, length: number): ReturnType<BlockVolume['extents']> {
    return Promise.resolve([{ length, kind: 'data' }])
  }

  resize(): Promise<void> {
    return Promise.reject(new VolumeIoError(this.id, 'a mount keeps its size'))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort()
    const line = await this.#line
    line?.close()
  }

  /** Splits a request, because rounding to whole blocks can take it past the protocol's limit. */
  async #inParts({ bytes, ...request }: NbdRequest): Promise<void> {
    for (const part of partsOf(request, bytes ? PART_BYTES : ZEROES_BYTES)) {
      const from = part.offset - request.offset
      await this.#ask({
        ...request,
        ...part,
        ...(bytes && { bytes: bytes.subarray(from, from + part.length) }),
      })
    }
  }

  async #ask(request: NbdRequest): Promise<void> {
    for (let line = await this.#line; line; line = await this.#line) {
      const error = await line.ask(request)
      if (error === 0) return
      if (error !== undefined && !PASSING.includes(error))
        throw new VolumeIoError(this.id, `the daemon returned NBD error ${error}`)
      line.close()
      await line.closed
    }
    throw new VolumeIoError(this.id, 'this mount has ended')
  }

  /** Connects even when no request is pending, so the lease is free as briefly as possible. */
  async #connect(afterMs: number): Promise<NbdLine | undefined> {
    const { signal } = this.#end
    let failures = 0
    const againMs = (): number => Math.min(AGAIN.firstMs * AGAIN.factor ** failures++, AGAIN.msMax)
    for (await pause(afterMs, signal); !signal.aborted; await pause(againMs(), signal)) {
      try {
        const { socket, exportName } = await this.#init.attach(signal)
        const line = new NbdLine(socket, exportName)
        void line.closed.then(() => (this.#line = this.#connect(RETRY_MS)))
        return line
      } catch (error) {
        if (!FINAL.includes(codeOf(error))) continue
        this.#init.onFailed(error)
        break
      }
    }
    return undefined
  }
}
