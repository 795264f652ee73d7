/** Tests `native/src/card` with sanitizers, in a program that uses it as QEMU does. */
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chmodSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { runCompiler } from '@mycelium/test-support/compiler'
import { root } from '@mycelium/test-support/system'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import {
  FrameStream,
  STREAM_FRAME_BYTES_MAX,
  takeFrames,
} from '../../src/core/network/frame-stream.ts'
import { probeOffloads, probeQemu } from '../../src/index.ts'

const HEADER_BYTES = 12
const [FIN, PSH, ACK, CWR] = [0x01, 0x08, 0x10, 0x80]
const folder = mkdtempSync(join(tmpdir(), 'mycelium-card-'))
const program = join(folder, 'tap-user')

beforeAll(async () => {
  const sources = globSync(join(root, 'native/{src,test}/card/*.c'))
  const flags = ['-O1', '-g', '-fsanitize=address,undefined', '-fno-sanitize-recover=all']
  await runCompiler('gcc', [...flags, ...sources, '-o', program])
}, 120_000)
afterAll(() => rmSync(folder, { recursive: true }))

function start(mode: 'send' | 'receive') {
  const child = spawn(program, [mode], { stdio: ['pipe', 'pipe', 'inherit', 'pipe'] })
  const [input, output, , socket] = child.stdio as unknown as [Duplex, Duplex, null, Duplex]
  return { input, output, socket, exited: once(child, 'exit') }
}

function withLengths(frames: readonly Uint8Array[]): Buffer {
  const lengthOf = ({ length }: Uint8Array) =>
    Buffer.from(length.toString(16).padStart(8, '0'), 'hex')
  return Buffer.concat(frames.flatMap((frame) => [lengthOf(frame), frame]))
}

function framesIn(stream: Uint8Array): Buffer[] {
  const frames: Buffer[] = []
  const whole = new FrameStream().push(stream) ?? new Uint8Array()
  takeFrames(whole, (from, to) => frames.push(Buffer.from(whole.subarray(from, to))) > 0)
  return frames
}

/** Returns what the host process gets for these packets of a guest. */
async function send(packets: readonly Uint8Array[]): Promise<Buffer[]> {
  const { input, socket, exited } = start('send')
  input.end(withLengths(packets))
  const stream = await buffer(socket)
  expect(await exited).toEqual([0, null])
  const frames = framesIn(stream)
  expect(withLengths(frames).length).toBe(stream.length)
  return frames
}

function sumOf(bytes: Uint8Array, sum = 0): number {
  for (let at = 0; at < bytes.length; at += 2) sum += (bytes[at]! << 8) | (bytes[at + 1] ?? 0)
  return sum && ((sum - 1) % 0xffff) + 1
}

interface Segment {
  readonly tags: number
  /** The options of the IP and the TCP header, in words. */
  readonly options: readonly [number, number]
  readonly id: number
  readonly sequence: number
  readonly flags: number
  readonly data: Uint8Array
}

/** Builds a complete frame, and the guest's packet that leaves the given work to its card. */
function build({ tags, options, id, sequence, flags, data }: Segment, segmentBytes = 0) {
  const ethernet = Buffer.from(`${'02'.repeat(12)}${'81000007'.repeat(tags)}0800`, 'hex')
  const ip = Buffer.alloc(20 + 4 * options[0], 1)
  const tcp = Buffer.concat([Buffer.alloc(20 + 4 * options[1], 1), data])
  ip.set([0x45 + options[0], 0, 0, 0, 0, 0, 0x40, 0, 64, 6, 0, 0, 10, 77, 0, 2, 192, 168, 1, 9])
  ip.writeUInt16BE(ip.length + tcp.length, 2)
  ip.writeUInt16BE(id % 2 ** 16, 4)
  ip.writeUInt16BE(0xffff - sumOf(ip), 10)
  tcp.writeUInt32BE(sequence % 2 ** 32, 4)
  tcp.set([(5 + options[1]) << 4, flags], 12)
  tcp.writeUInt16BE(sumOf(ip.subarray(12, 20), 6 + tcp.length), 16)
  const header = Buffer.alloc(HEADER_BYTES)
  header.set([1, segmentBytes > 0 ? 1 : 0])
  header.writeUInt16LE(segmentBytes, 4)
  header.writeUInt16LE(ethernet.length + ip.length, 6)
  header.writeUInt16LE(16, 8)
  const packet = Buffer.concat([header, ethernet, ip, tcp])
  tcp.writeUInt16BE(0xffff - sumOf(tcp) || (segmentBytes > 0 ? 0 : 0xffff), 16)
  return { packet, frame: Buffer.concat([ethernet, ip, tcp]) }
}

const segments = (bytesMax: number): fc.Arbitrary<Segment> =>
  fc.record({
    tags: fc.nat(2),
    options: fc.tuple(fc.nat(10), fc.nat(10)),
    id: fc.nat(0xffff),
    sequence: fc.nat(2 ** 32 - 1),
    flags: fc.constantFrom(ACK, ACK | PSH, ACK | PSH | FIN | CWR),
    data: fc
      .tuple(fc.integer({ min: 1, max: bytesMax }), fc.uint8Array({ minLength: 7 }))
      .map(([bytes, pattern]) => Buffer.alloc(bytes, pattern)),
  })
const batchOf = <One>(one: fc.Arbitrary<One>, count: number) =>
  fc.array(one, { minLength: 1, maxLength: count, size: 'max' })
const hex = (frames: readonly Buffer[]): string[] => frames.map((frame) => frame.toString('hex'))

test('a large segment becomes the frames that the guest would have sent by itself', async () => {
  const sizes = fc.oneof(fc.constant(1_448), fc.integer({ min: 200, max: 0xffff }))
  const property = fc.property(batchOf(fc.tuple(segments(65_000), sizes), 20), async (all) => {
    const wanted = all.flatMap(([whole, bytes]) =>
      Array.from({ length: Math.ceil(whole.data.length / bytes) }, (_, index) => {
        const [from, to] = [index * bytes, (index + 1) * bytes]
        const without = (index > 0 ? CWR : 0) | (to < whole.data.length ? PSH | FIN : 0)
        const part = { data: whole.data.subarray(from, to), flags: whole.flags & ~without }
        const numbers = { id: whole.id + index, sequence: whole.sequence + from }
        return build({ ...whole, ...part, ...numbers }, bytes).frame
      }),
    )
    const packets = all.map(([whole, bytes]) => build(whole, bytes).packet)
    expect(hex(await send(packets))).toEqual(hex(wanted))
  })
  await fc.assert(property, { numRuns: 10 })
})

test('a checksum is completed if the guest asks for that, and is kept otherwise', async () => {
  const property = fc.property(batchOf(segments(1_400), 100), async (all) => {
    const built = all.map((one) => build(one))
    const plain = built.map(({ packet }) => Buffer.from(packet).fill(0, 0, 1))
    expect(hex(await send([...built.map(({ packet }) => packet), ...plain]))).toEqual(
      hex([...built.map(({ frame }) => frame), ...plain.map((one) => one.subarray(HEADER_BYTES))]),
    )
  })
  await fc.assert(property, { numRuns: 5 })
})

const LAST = build({ tags: 0, options: [0, 0], id: 1, sequence: 1, flags: ACK, data: Buffer.of(1) })

test('damaged packets neither break the stream nor affect the next', async () => {
  const changes = fc.array(fc.tuple(fc.nat(80), fc.nat(255)), { maxLength: 4 })
  const damaged = fc
    .tuple(segments(300), fc.nat(100), changes, fc.nat(400))
    .map(([segment, bytes, all, length]) => {
      const { packet } = build(segment, bytes)
      for (const [at, value] of all) packet[at] = value
      return packet.subarray(0, 1 + length)
    })
  const property = fc.property(batchOf(damaged, 500), async (packets) => {
    expect((await send([...packets, LAST.packet])).at(-1)).toEqual(LAST.frame)
  })
  await fc.assert(property, { numRuns: 10 })
})

test('a packet is dropped if it is too long, or asks for what the card cannot do', async () => {
  const changed = (at: number, ...bytes: number[]): Buffer =>
    Buffer.from(LAST.packet).fill(Buffer.from(bytes), at, at + bytes.length)
  const [longest, tooLong] = [0, 1].map((more) => Buffer.alloc(STREAM_FRAME_BYTES_MAX + more))
  const [noSize, udp, ipv6] = [changed(1, 1), changed(1, 3, 0, 0, 1), changed(1, 4, 0, 0, 1)]
  const frames = await send([noSize, udp, ipv6, changed(8, 20), tooLong!, longest!])
  expect(frames.map(({ length }) => length)).toEqual([STREAM_FRAME_BYTES_MAX - HEADER_BYTES])
})

test('a packet is dropped if cutting it would take unreasonable work', async () => {
  const segment = { options: [0, 0], id: 1, sequence: 1, flags: ACK } as const
  const packetOf = (tags: number, bytes: number) =>
    build({ ...segment, tags, data: Buffer.alloc(bytes) }, 1).packet
  expect(await send([packetOf(3, 10), packetOf(0, 2_049), packetOf(2, 2_048)])).toHaveLength(2_048)
})

test('a host process that reads nothing loses whole frames, and does not block QEMU', async () => {
  const { input, socket, exited } = start('send')
  const packet = Buffer.concat([Buffer.alloc(HEADER_BYTES), randomBytes(60_000)])
  const chunks: Buffer[] = []
  socket.on('data', (chunk: Buffer) => chunks.push(chunk)).pause()
  const closed = once(socket, 'close')
  await new Promise((resolve) => input.write(withLengths(Array(100).fill(packet)), resolve))
  socket.resume()
  input.end(withLengths(Array(100).fill(packet)))
  expect(await exited).toEqual([0, null])
  await closed
  const frames = framesIn(Buffer.concat(chunks))
  expect(frames.length).toBeLessThan(200)
  expect(new Set(hex(frames))).toEqual(new Set([packet.toString('hex', HEADER_BYTES)]))
})

test('the socket stays readable until each frame is read, but not once it is closed', async () => {
  const { input, output, socket, exited } = start('receive')
  const frames = Array.from({ length: 600 }, (_, at) => randomBytes(at % 97 ? 14 + at : 65_000))
  const wanted = withLengths(frames.map((one) => Buffer.concat([Buffer.alloc(HEADER_BYTES), one])))
  const chunks: Buffer[] = []
  output.on('data', (chunk: Buffer) => chunks.push(chunk))
  socket.write(withLengths(frames))
  while (Buffer.concat(chunks).length < wanted.length) await once(output, 'data')
  expect(Buffer.concat(chunks).equals(wanted)).toBe(true)
  socket.destroy()
  input.end()
  expect(await exited).toEqual([0, null])
})

test('the probe tells a QEMU that loads the library from one that does not', async () => {
  const qemu = await probeQemu()
  const binary = join(folder, 'qemu')
  writeFileSync(binary, `#!/bin/sh\nunset LD_PRELOAD\nexec ${qemu.binary} "$@"\n`, { mode: 0o755 })
  chmodSync(folder, 0o755) // QEMU runs as another user.
  expect(await probeOffloads(qemu)).toBe(true)
  expect(await probeOffloads({ ...qemu, binary })).toBe(false)
})
