/** Assembles the picture of a screen from the updates of a VNC server, without I/O. */
import type { Message } from './message-reader.ts'
import * as rfb from './rfb.ts'

/** Each pixel has four bytes: red, green, blue, and one that is unused. */
export const PICTURE_FORMAT: rfb.PixelFormat = [32, 24, 0, 1, 0, 255, 0, 255, 0, 255, 0, 8, 16]

/** The messages that make a server send what a {@link Picture} takes. */
export const PICTURE_SETTINGS: Uint8Array = Uint8Array.of(
  ...rfb.encodeFormat(PICTURE_FORMAT),
  ...rfb.encodeEncodings([rfb.ENCODING.raw, rfb.ENCODING.desktopSize]),
)

export class Picture implements rfb.Size {
  width = 0
  height = 0
  /** The pixels row by row, as red, green and blue. */
  pixels: Uint8Array = new Uint8Array()
  #painted = new Uint8Array()

  /** True if each pixel has arrived since the last change of resolution. */
  get isWhole(): boolean {
    return this.#painted.length > 0 && !this.#painted.includes(0)
  }

  /** @throws {RangeError} the screen is too large */
  apply({ value, bytes }: Message<rfb.ServerMessage>): void {
    if (value.type === 'init') this.#resize(value.size)
    for (const one of value.type === 'update' ? value.rectangles : []) {
      if (one.encoding === rfb.ENCODING.desktopSize) this.#resize(one)
      if (one.encoding === rfb.ENCODING.raw) this.#paint(one, bytes)
    }
  }

  #resize({ width, height }: rfb.Size): void {
    if (4 * width * height > rfb.SERVER_BYTES_MAX)
      throw new RangeError(`a screen of ${width} by ${height} pixels is too large`)
    this.width = width
    this.height = height
    this.pixels = new Uint8Array(3 * width * height)
    this.#painted = new Uint8Array(width * height)
  }

  /** This clips, because QEMU may round a width up to a multiple of 16. */
  #paint({ x, y, width, height, offset }: rfb.Rectangle, bytes: Uint8Array): void {
    for (let row = 0; row < Math.min(height, this.height - y); row++) {
      for (let column = 0; column < Math.min(width, this.width - x); column++) {
        const from = offset + 4 * (row * width + column)
        const to = (y + row) * this.width + x + column
        for (let part = 0; part < 3; part++) this.pixels[3 * to + part] = bytes[from + part] ?? 0
        this.#painted[to] = 1
      }
    }
  }
}
