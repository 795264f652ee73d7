import { expect, test } from 'vitest'
import { checkRawDisk, readQcow2Bytes } from '../../src/core/disk-format.ts'

interface Header {
  readonly version?: number
  readonly bytes?: bigint
  readonly backing?: bigint
  readonly encryption?: number
  readonly features?: bigint
  readonly extensions?: readonly (readonly [type: number, content: string])[]
}

/** Builds a qcow2 header, following QEMU's docs/interop/qcow2.txt. */
function qcow2(header: Header = {}): Buffer {
  const { version = 3, bytes = 2n ** 30n, backing = 0n, encryption = 0, features = 0n } = header
  const head = Buffer.alloc(version === 2 ? 72 : 104)
  head.write('QFI\xfb', 'latin1')
  head.writeUInt32BE(version, 4)
  head.writeBigUInt64BE(backing, 8)
  head.writeUInt32BE(backing === 0n ? 0 : 11, 16)
  head.writeBigUInt64BE(bytes, 24)
  head.writeUInt32BE(encryption, 32)
  if (version !== 2) {
    head.writeBigUInt64BE(features, 72)
    head.writeUInt32BE(104, 100)
  }
  const extensions = [...(header.extensions ?? []), [0, ''] as const].map(([type, content]) => {
    const extension = Buffer.alloc(8 + Math.ceil(content.length / 8) * 8)
    extension.writeUInt32BE(type, 0)
    extension.writeUInt32BE(content.length, 4)
    extension.write(content, 8)
    return extension
  })
  return Buffer.concat([head, ...extensions, Buffer.from('/etc/shadow')])
}

test('reads the disk size from qcow2 versions 2 and 3', () => {
  expect(readQcow2Bytes(qcow2())).toBe(2 ** 30)
  expect(readQcow2Bytes(qcow2({ version: 2, bytes: 512n }))).toBe(512)
  expect(readQcow2Bytes(qcow2({ extensions: [[0x6803_f857, 'feature names']] }))).toBe(2 ** 30)
})

test.each<[string, Buffer, RegExp]>([
  ['another format', Buffer.alloc(512), /not a qcow2 image/],
  ['a file that is too short', qcow2().subarray(0, 71), /not a qcow2 image/],
  ['a header that is too short', qcow2().subarray(0, 103), /truncated/],
  ['version 1', qcow2({ version: 1 }), /qcow version 1/],
  ['a backing file', qcow2({ backing: 112n }), /has a backing file, "\/etc\/shadow"/],
  ['a backing file nowhere', qcow2({ backing: 2n ** 60n }), /has a backing file/],
  ['encryption', qcow2({ encryption: 1 }), /encrypted/],
  ['a data file by its feature', qcow2({ features: 4n }), /data is in another file/],
  ['a data file by its name', qcow2({ extensions: [[0x4441_5441, 'x']] }), /in another file/],
  ['extensions without an end', qcow2().subarray(0, 108), /its header has no end/],
  ['no bytes', qcow2({ bytes: 0n }), /says that it has 0 bytes/],
  ['too many bytes', qcow2({ bytes: 2n ** 63n }), /says that it has 9223372036854775808 bytes/],
])('qcow2 with %s is refused', (_name, head, message) => {
  expect(() => readQcow2Bytes(head)).toThrow(message)
})

test('a raw disk with the signature of another format is refused', () => {
  checkRawDisk(Buffer.alloc(512))
  checkRawDisk(new Uint8Array())
  const vdi = Buffer.concat([Buffer.alloc(0x40), Buffer.from([0x7f, 0x10, 0xda, 0xbe])])
  for (const [format, head] of [
    ['qcow2', qcow2()],
    ['vmdk', Buffer.from('# Disk DescriptorFile\n')],
    ['vhdx', Buffer.from('vhdxfile')],
    ['vdi', vdi],
  ] as const) {
    expect(() => {
      checkRawDisk(head)
    }).toThrow(`it is not a raw disk: its format is ${format}`)
  }
})
