import { expect, it } from 'vitest'
import { UEFI_AREA_BYTES } from '../../src/core/qemu/firmware.ts'
import { FlashFilter } from '../../src/disk/flash-filter.ts'

const [READ, WRITE, CACHE, FUA_WRITE] = [0, 1, 5, 0x1_00_01]

function request(type: number, offset: number, { length = 512, fill = 1 } = {}): Buffer {
  const header = Buffer.alloc(28)
  header.writeUInt32BE(0x25_60_95_13)
  header.writeUInt32BE(type, 4)
  header.writeUInt32BE(offset, 20)
  header.writeUInt32BE(length, 24)
  return (type & 0xff_ff) === WRITE ? Buffer.concat([header, Buffer.alloc(length, fill)]) : header
}

const same = (message: Buffer): readonly [Buffer, Buffer] => [message, message]
const REPEAT = [request(WRITE, 512), request(CACHE, 512)] as const
/** What QEMU sends, and what the server should get. */
const MESSAGES = [
  same(Buffer.from('\0\0\0\x03IHAVEOPT\0\0\0\x08\0\0\0\0IHAVEOPT\0\0\0\x01\0\0\0\x04disk')),
  same(request(WRITE, 512)),
  REPEAT,
  same(request(WRITE, UEFI_AREA_BYTES)),
  same(request(WRITE, UEFI_AREA_BYTES)),
  same(request(READ, UEFI_AREA_BYTES)),
  REPEAT,
  ...[
    request(WRITE, 512, { fill: 2 }),
    request(WRITE, 0),
    request(WRITE, 0, { length: 4_096, fill: 0xff }),
    request(FUA_WRITE, 512),
  ].flatMap((other) => [same(other), same(request(WRITE, 512)), REPEAT]),
]

it.for([1, 7, 28, 540, 1_000, 65_536])(
  'replaces only repeated writes to the flash, in chunks of %i bytes',
  (size) => {
    const sent = Buffer.concat(MESSAGES.map(([message]) => message))
    const filter = new FlashFilter()
    const passed = []
    for (let at = 0; at < sent.length; at += size)
      passed.push(filter.push(sent.subarray(at, at + size)))
    expect(Buffer.concat(passed)).toEqual(Buffer.concat(MESSAGES.map(([, message]) => message)))
  },
)
