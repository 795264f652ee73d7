import { describe, expect, it } from 'vitest'
import { inChunks } from '../../src/core/chunking.ts'
import { type Chunk, Reassembly, REASSEMBLY_IDLE_MS } from '../../src/core/reassembly.ts'
import { bytes, text } from '../member-group.ts'

function chunk(number: number, data: string, init: Partial<Chunk> = {}): Chunk {
  return { stream: 1, number, isLast: false, headLength: 0, bytes: bytes(data), ...init }
}

describe('reassembly', () => {
  it('reassembles chunks from several senders', () => {
    const all = new Reassembly()
    expect(all.add('a', chunk(0, 'ab', { headLength: 2 }), 0)).toBeUndefined()
    expect(all.add('b', chunk(0, 'x'), 0)).toBeUndefined()
    expect([all.count, all.bytes]).toEqual([2, 3])
    const whole = all.add('a', chunk(1, 'cd', { isLast: true }), 0)
    expect([whole?.headLength, text(whole?.bytes ?? bytes(''))]).toEqual([2, 'abcd'])
    expect([all.count, all.bytes]).toEqual([1, 1])
    const short = all.add('c', chunk(0, 'short', { isLast: true }), 0)
    expect(text(short?.bytes ?? bytes(''))).toBe('short')
  })

  it('refuses an out-of-order chunk, and drops the partial message', () => {
    for (const wrong of [chunk(2, 'c'), chunk(1, 'b', { stream: 2 }), chunk(3, '')]) {
      const all = new Reassembly()
      all.add('a', chunk(0, 'a'), 0)
      expect(() => all.add('a', wrong, 0)).toThrow('is out of order')
      expect([all.count, all.bytes]).toEqual([0, 0])
      expect(() => all.add('a', chunk(1, 'b'), 0)).toThrow('chunk 1 is out of order')
    }
  })

  it('restarts when the sender does', () => {
    const all = new Reassembly()
    all.add('a', chunk(0, 'old'), 0)
    all.add('a', chunk(0, 'new', { stream: 2 }), 0)
    expect(all.bytes).toBe(3)
    const whole = all.add('a', chunk(1, '!', { stream: 2, isLast: true }), 0)
    expect(text(whole?.bytes ?? bytes(''))).toBe('new!')
  })

  it('limits the total bytes across all senders', () => {
    const all = new Reassembly({ bytesMax: 5 })
    all.add('a', chunk(0, 'abc'), 0)
    all.add('b', chunk(0, 'ab'), 0)
    expect(() => all.add('a', chunk(1, 'd'), 0)).toThrow('1 more bytes would exceed')
    expect([all.count, all.bytes]).toEqual([1, 2])
    all.add('a', chunk(0, 'abc'), 0)
  })

  it('limits one message to the size of the state and a header', () => {
    const all = new Reassembly({ stateBytesMax: 2 })
    all.add('a', chunk(0, 'a'.repeat(2 ** 20 + 2)), 0)
    expect(() => all.add('a', chunk(1, 'b'), 0)).toThrow('1 more bytes would exceed')
  })

  it('drops a partial message that is not continued', () => {
    const all = new Reassembly()
    all.add('a', chunk(0, 'a'), 0)
    all.add('b', chunk(0, 'b'), 10)
    all.expire(REASSEMBLY_IDLE_MS - 1)
    expect(all.count).toBe(2)
    all.expire(REASSEMBLY_IDLE_MS)
    expect(all.count).toBe(1)
    all.drop('b')
    all.drop('b')
    expect([all.count, all.bytes]).toEqual([0, 0])
  })
})

describe('chunks', () => {
  const lengths = (sizes: readonly number[], max: number): string[] => {
    const parts = sizes.map((size) => new Uint8Array(size))
    return [...inChunks(parts, max)].map((one) => {
      const sum = one.parts.reduce((all, { byteLength }) => all + byteLength, 0)
      return `${sum}${one.isLast ? '.' : ''}`
    })
  }

  it('are full except for the last, and there is at least one', () => {
    expect(lengths([], 3)).toEqual(['0.'])
    expect(lengths([0, 0], 3)).toEqual(['0.'])
    expect(lengths([3], 3)).toEqual(['3.'])
    expect(lengths([4], 3)).toEqual(['3', '1.'])
    expect(lengths([1, 1, 1, 1, 9], 3)).toEqual(['3', '3', '3', '3', '1.'])
  })

  it('read parts lazily, and close their iterator when abandoned', () => {
    let taken = 0
    let isEnded = false
    function* parts(): Iterable<Uint8Array> {
      try {
        for (;;) {
          taken++
          yield new Uint8Array(10)
        }
      } finally {
        isEnded = true
      }
    }
    for (const one of inChunks(parts(), 25)) {
      expect(one.parts).toHaveLength(3)
      break
    }
    expect([taken, isEnded]).toEqual([3, true])
  })
})
