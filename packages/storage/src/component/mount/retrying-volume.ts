import { codeOf } from '@mycelium/component'
import { type BlockVolume, type Bytes, type FencingEpoch, VolumeIoError } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { BLOCK_BYTES, RETRY_MS, ZEROES_BYTES } from '../../constants.ts'
import { partsOf } from '../../core/messages.ts'
import { FLAGS, NbdLine, type NbdRequest } from './nbd-line.ts'

/** Half of what a server takes. */
const PART_BYTES = 2 ** 24
/** Each try that reaches a daemon is an entry of its audit log. */
const AGAIN_MS = 1_000
/** `EPERM` and `ESHUTDOWN`: the daemon has lost the lease, or ends. */
const PASSING: readonly number[] = [1, 108]
/** No waiting brings the volume back as its user knows it. */
const FINAL = ['ERR_STORAGE_WRITES_LOST', 'ERR_STORAGE_NOT_FOUND']

interface PatientVolumeInit {
  readonly id: string
  readonly sizeBytes: number
  /** Resumes the attachment. */
  attach(signal: AbortSignal): Promise<{ readonly socket: string; readonly exportName: string }>
  /** From now on every request fails. */
  onFailed(error: unknown): void
}

/**
 * A volume that the daemon serves. While the daemon is away or without the lease, requests wait,
 * and are then sent again: neither the kernel nor `nbdfuse` would do that.
 */
export class RetryingVolume implements BlockVolume {
  readonly id: string
  readonly sizeBytes: number
  readonly blockBytes: number = BLOCK_BYTES
  /** Says only that it takes writes: the daemon has the lease. */
  readonly writer = 1n as FencingEpoch
  readonly #init: PatientVolumeInit
  readonly #end = new AbortController()
  /** None: for good. */
  #line: Promise<NbdLine | undefined>

  constructor(init: PatientVolumeInit) {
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

  /** Widened to whole blocks, a request can be longer than the protocol allows. */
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
        throw new VolumeIoError(this.id, `the daemon says error ${error}`)
      line.close()
      await line.closed
    }
    throw new VolumeIoError(this.id, 'this mount is over')
  }

  /** Also without a request: the volume must not lie free for longer than need be. */
  async #connect(afterMs: number): Promise<NbdLine | undefined> {
    const { signal } = this.#end
    for (await pause(afterMs, signal); !signal.aborted; await pause(AGAIN_MS, signal)) {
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
