/** A VNC viewer that types, and reads the text of a screen in VGA's text mode. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { prepareFirmware } from '@mycelium/images'
import {
  encodeRequest,
  MessageReader,
  Picture,
  PICTURE_FORMAT,
  PICTURE_SETTINGS,
  readExactly,
  readServerMessage,
  responseTo,
} from '@mycelium/vms/testing'

export const KEY = { enter: 0xff0d, shift: 0xffe1, ctrl: 0xffe3, alt: 0xffe9, del: 0xffff } as const
const CELL = { width: 9, height: 16 }
/** The second glyph of the font in the video BIOS. */
const SMILEY = Buffer.from('00007e81a58181bd9981817e00000000', 'hex')

export class VncViewer {
  readonly picture: Picture = new Picture()
  readonly socket: Socket
  /** The printable characters, by the rows of their glyphs. */
  readonly #font = new Map<string, string>()

  constructor(port: number) {
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true }).on('error', () => {})
  }

  async logIn(password: string): Promise<void> {
    const { socket, picture } = this
    const ask = (bytes: Iterable<number>, count: number): Promise<Buffer> => {
      socket.write(Uint8Array.from(bytes))
      return readExactly(socket, count)
    }
    await ask(await ask([], 12), 2)
    const result = await ask(responseTo(await ask([2], 16), password), 4)
    assert.equal(result.readUInt32BE(), 0, 'the password is refused')
    const bytes = await ask([1], 24)
    await ask(PICTURE_SETTINGS, bytes.readUInt32BE(20))
    const size = { width: bytes.readUInt16BE(0), height: bytes.readUInt16BE(2) }
    picture.apply({ value: { type: 'init', size, format: PICTURE_FORMAT }, bytes })
    const reader = new MessageReader(() => readServerMessage(PICTURE_FORMAT), Infinity)
    socket.write(encodeRequest(picture))
    socket.resume().on('data', (chunk: Buffer) => {
      for (const message of reader.push(chunk)) {
        picture.apply(message)
        socket.write(encodeRequest(picture).with(1, 1)) // only the changes
      }
    })
    const bios = readFileSync((await prepareFirmware('bios')).initrdPath)
    for (let code = 33; code < 127; code++) {
      const at = bios.indexOf(SMILEY) + (code - 1) * CELL.height
      this.#font.set(bios.subarray(at, at + CELL.height).join(), String.fromCharCode(code))
    }
  }

  /** The text on the screen, without the cursor. */
  get text(): string {
    const lineAt = (row: number): string =>
      Array.from({ length: 80 }, (_, column) => this.#characterAt(column, row)).join('')
    return Array.from({ length: 25 }, (_, row) => lineAt(row).trimEnd()).join('\n')
  }

  setKey(key: number, isDown: boolean): void {
    this.socket.write(Uint8Array.of(4, Number(isDown), 0, 0, 0, 0, key >> 8, key))
  }

  /** Presses keys together. */
  press(...keys: readonly number[]): void {
    for (const key of keys) this.setKey(key, true)
    for (const key of keys.toReversed()) this.setKey(key, false)
  }

  #characterAt(column: number, row: number): string {
    const { width, pixels } = this.picture
    const glyph = Array.from({ length: CELL.height }, (_, line) => {
      const first = (row * CELL.height + line) * width + column * CELL.width
      let bits = 0
      for (let x = 0; x < 8; x++) bits = 2 * bits + (pixels[3 * (first + x) + 1] ? 1 : 0)
      return bits
    })
    return this.#font.get(glyph.join()) ?? ' '
  }
}
