import { write } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { segmentName } from '../core/log-segments.ts'
import type { PlacedFrame } from '../core/log-writer.ts'
import { DiskFullError } from '../errors.ts'
import type { DiskIdentity } from './disk-format.ts'
import { diskErrorOf } from './private-files.ts'
import { createSegment } from './segment-file.ts'

/**
 * The mean frame size above which the next segment is not filled with zeros. Zeroing doubles the
 * bytes written, and saves only one metadata update per frame. In the measurements below, 32 KiB
 * took 2.2 ms into zeros and 2.9 ms into a growing file.
 */
const ZEROED_FRAME_BYTES_MAX = 64 * 2 ** 10

export interface SegmentWriterInit extends DiskIdentity {
  readonly folder: string
  readonly segmentBytes: number
  /** The number of the segment being written. */
  readonly segment: number
  readonly current: FileHandle
  /** The next segment, if it already exists. */
  readonly spare: FileHandle | undefined
}

/**
 * Writes frames durably, one after the other, and keeps the next segment ready.
 *
 * Files are opened with `O_DSYNC`, so a frame is one trip through the thread pool. Measured with
 * Node 24.21, ext4 on virtio, 2 busy cores, 4 KiB into zeros, alternating, medians: `write` with
 * `O_DSYNC` 0.96 ms and 0.31 ms of CPU, `write` and `fdatasync` 1.01 and 0.49; into a file that
 * grows 1.33 and 1.42 ms. On the idle machine, 512 bytes: 0.29 and 0.36 ms.
 */
export class SegmentWriter {
  readonly #init: SegmentWriterInit
  /** Called once, on the first failure. Nothing is written afterwards. */
  readonly #onFailed: (error: unknown) => void
  #segment: number
  #current: FileHandle
  /**
   * The next segment. It is created only after the current one has a frame, so that only the last
   * segment on disk can be empty.
   */
  #spare: Promise<FileHandle> | undefined
  #isSpareAwaited = false
  /** The frames and bytes written to the current segment. */
  #frames = 0
  #bytes = 0
  readonly #closing = new AbortController()

  constructor(init: SegmentWriterInit, onFailed: (error: unknown) => void) {
    this.#init = init
    this.#onFailed = onFailed
    this.#segment = init.segment
    this.#current = init.current
    this.#spare = init.spare && Promise.resolve(init.spare)
  }

  /** Writes frames, then reports whether they are durable. Only one call may run at a time. */
  write(frames: readonly PlacedFrame[], done: (isDurable: boolean) => void): void {
    const last = frames.at(-1)
    if (last === undefined || last.segment === this.#segment) this.#writeEach(frames, done)
    else void this.#writeAcross(frames, last.segment).then(done)
  }

  /** Writes frames into the current segment. */
  #writeEach([frame, ...more]: readonly PlacedFrame[], done: (isDurable: boolean) => void): void {
    if (frame === undefined) return done(true)
    this.#writeAll(frame.bytes, frame.offset, (isDurable) => {
      if (!isDurable) return done(false)
      this.#frames++
      this.#bytes += frame.bytes.length
      this.#spare ??= this.#prepareSpare()
      this.#writeEach(more, done)
    })
  }

  #writeAll(bytes: Uint8Array, offset: number, done: (isDurable: boolean) => void): void {
    write(this.#current.fd, bytes, 0, bytes.length, offset, (error, written) => {
      if (error !== null) {
        const path = join(this.#init.folder, segmentName(this.#segment))
        this.#onFailed(diskErrorOf(path, error))
        return done(false)
      }
      if (written === bytes.length) return done(true)
      this.#writeAll(bytes.subarray(written), offset + written, done)
    })
  }

  /** Writes the end marker once the next segment exists, then continues in that segment. */
  async #writeAcross(frames: readonly PlacedFrame[], number: number): Promise<boolean> {
    try {
      const next = await this.#waitForSpare(number)
      const before = frames.filter(({ segment }) => segment < number)
      if (!(await new Promise<boolean>((done) => this.#writeEach(before, done)))) return false
      const former = this.#current
      this.#current = next
      this.#segment = number
      this.#spare = undefined
      this.#frames = this.#bytes = 0
      await former.close()
      const after = frames.filter(({ segment }) => segment === number)
      return await new Promise<boolean>((done) => this.#writeEach(after, done))
    } catch (error) {
      this.#onFailed(error)
      return false
    }
  }

  async #waitForSpare(number: number): Promise<FileHandle> {
    this.#isSpareAwaited = true
    try {
      return await (this.#spare ??= this.#makeSegment(number))
    } catch (error) {
      if (!(error instanceof DiskFullError)) throw error
      // Space may have been freed since the first attempt.
      this.#spare = this.#makeSegment(number)
      return await this.#spare
    } finally {
      this.#isSpareAwaited = false
    }
  }

  #makeSegment(number: number): Promise<FileHandle> {
    const { folder, diskId, salt, segmentBytes: bytes } = this.#init
    const isEnough = (): boolean => {
      return this.#isSpareAwaited || this.#bytes > this.#frames * ZEROED_FRAME_BYTES_MAX
    }
    const background = { isEnough, signal: this.#closing.signal }
    return createSegment({ folder, diskId, salt, number, bytes }, background)
  }

  /** Creates the next segment in the background. A full disk is reported only when it is needed. */
  #prepareSpare(): Promise<FileHandle> {
    const making = this.#makeSegment(this.#segment + 1)
    making.catch((error: unknown) => {
      if (error instanceof DiskFullError || this.#closing.signal.aborted) return
      this.#onFailed(error)
    })
    return making
  }

  /** Closes the files. No write may be in progress. */
  async close(): Promise<void> {
    this.#closing.abort()
    const spare = await this.#spare?.catch(() => undefined)
    await spare?.close()
    await this.#current.close()
  }
}
