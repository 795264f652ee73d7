import { expect, it } from 'vitest'
import {
  OutputDemultiplexer,
  LINE_BYTES_MAX,
  LineReader,
} from '../../../src/core/engine-api/engine-output.ts'

it('reads frames and lines split at any byte', () => {
  const bytes = Buffer.from('\x01\0\0\0\0\0\0\x04ü\na\x01\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\x02e\n')
  for (let at = 0; at < bytes.length; at++) {
    const frames = new OutputDemultiplexer()
    const readers = { stdout: new LineReader(), stderr: new LineReader() }
    const pieces = [bytes.subarray(0, at), bytes.subarray(at)].flatMap((one) => frames.push(one))
    expect(pieces.flatMap((one) => readers[one.stream].push(one.bytes))).toEqual(['ü', 'e'])
    expect(readers.stdout.end()).toEqual(['a'])
  }
})

it('rejects data that is not a frame', () => {
  expect(() => new OutputDemultiplexer().push(Buffer.from('HTTP/1.1'))).toThrow('garbled')
})

it('splits a line that is too long', () => {
  const full = 'x'.repeat(LINE_BYTES_MAX)
  expect(new LineReader().push(Buffer.from(`${full}\n${full}y\n`))).toEqual([full, full, 'y'])
})
