import { describe, expect, it } from 'vitest'
import { READ_BYTES_MAX, ReadBuffers } from '../src/read-buffers.ts'

const large = Buffer.alloc(READ_BYTES_MAX / 2, 7)

describe('read buffers', () => {
  it('reuse a block only when all its parts are released, in any order', () => {
    const buffers = new ReadBuffers()
    const first = buffers.copy(large)
    expect(first.equals(large)).toBe(true)
    buffers.release(first.subarray(1))
    expect(buffers.copy(large).buffer === first.buffer).toBe(false)
    buffers.release(first.subarray(0, 1))
    expect(buffers.copy(large).buffer === first.buffer).toBe(true)
    expect(buffers.copy(large).buffer === first.buffer).toBe(false)
  })

  it('give a small read only the memory that it needs, and never reuse that', () => {
    const buffers = new ReadBuffers()
    const small = buffers.copy(large.subarray(1))
    expect(small.buffer.byteLength).toBe(large.byteLength - 1)
    buffers.release(small)
    expect(buffers.copy(large).buffer.byteLength).toBe(READ_BYTES_MAX)
  })

  it('keep at most 16 MiB for reuse', () => {
    const buffers = new ReadBuffers()
    const count = 2 ** 24 / READ_BYTES_MAX
    const copies = Array.from({ length: count + 1 }, () => buffers.copy(large))
    for (const copy of copies) buffers.release(copy)
    const blocks = new Set(copies.map(({ buffer }) => buffer))
    expect(copies.filter(() => blocks.has(buffers.copy(large).buffer)).length).toBe(count)
  })
})
