import { describe, expect, it } from 'vitest'
import { MessagePool, UNUSED_MS_MAX } from '../src/message-pool.ts'

describe('message pool', () => {
  it('reuses buffers for messages of about the same length', () => {
    const pool = new MessagePool(1_000)
    const first = pool.take(100)
    pool.give(first)
    expect(pool.freeBytes).toBe(100)
    const again = pool.take(60)
    expect(again.buffer).toBe(first.buffer)
    expect(again.byteLength).toBe(60)
    expect(pool.freeBytes).toBe(0)
    pool.give(again)
    expect(pool.take(100).buffer).toBe(first.buffer)
  })

  it.each([49, 101])('discards a buffer that does not suit a message of %i bytes', (bytes) => {
    const pool = new MessagePool(1_000)
    const first = pool.take(100)
    pool.give(first)
    expect(pool.take(bytes).buffer).not.toBe(first.buffer)
    expect(pool.freeBytes).toBe(0)
  })

  it('ignores buffers that are returned twice, foreign or transferred', () => {
    const pool = new MessagePool(1_000)
    const [first, moved] = [pool.take(100), pool.take(200)]
    pool.give(first)
    pool.give(first)
    pool.give(new Uint8Array(100))
    pool.give(Buffer.from('a part of memory that others use'))
    expect(pool.freeBytes).toBe(100)
    structuredClone(moved.buffer, { transfer: [moved.buffer as ArrayBuffer] })
    pool.give(moved)
    expect(pool.freeBytes).toBe(100)
  })

  it('is emptied only after a time without use', () => {
    const pool = new MessagePool(1_000)
    pool.trim(0)
    pool.give(pool.take(100))
    pool.trim(UNUSED_MS_MAX)
    pool.trim(2 * UNUSED_MS_MAX - 1)
    expect(pool.freeBytes).toBe(100)
    pool.trim(2 * UNUSED_MS_MAX)
    expect(pool.freeBytes).toBe(0)
  })

  it('keeps no more than its limit, preferring the most recently returned buffers', () => {
    const pool = new MessagePool(250)
    const all = [pool.take(100), pool.take(100), pool.take(100)]
    for (const bytes of all) pool.give(bytes)
    expect(pool.freeBytes).toBe(200)
    expect(pool.take(100).buffer).toBe(all[2]?.buffer)
    expect(pool.take(100).buffer).toBe(all[1]?.buffer)
    pool.give(pool.take(251))
    expect(pool.freeBytes).toBe(0)
  })
})
