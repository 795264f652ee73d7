import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Draft, PAGE_BYTES } from '../../src/index.ts'
import { REPLACING_VIEWS_MAX, UPDATE_PAGES_MAX } from '../../src/replicated/constants.ts'
import { perform } from '../../src/replicated/draft.ts'

const BYTES = 3 * PAGE_BYTES
const update = (run: (draft: Draft) => unknown, memory: Uint8Array): ReturnType<typeof perform> =>
  perform({ run, isUpdate: true }, memory)

describe('an update', () => {
  it('equals writing in place, or changes nothing if it throws', async () => {
    const write = fc.record({
      type: fc.constantFrom(Uint8Array, Uint16Array, Float64Array),
      at: fc.oneof(fc.nat(40), fc.nat(BYTES / 2)),
      length: fc.oneof(fc.nat(8), fc.nat(700)),
      value: fc.nat(255),
    })
    const property = fc.property(
      fc.array(write, { maxLength: 20 }),
      fc.boolean(),
      (writes, throws) => {
        const memory = Uint8Array.from({ length: BYTES }, (_, at) => at % 63)
        const [before, model] = [Buffer.from(memory), memory.slice()]
        const run = (draft: Draft): void => {
          for (const { type, at, length, value } of writes) {
            const offset = at - (at % type.BYTES_PER_ELEMENT)
            const direct = new (type as typeof Uint8Array)(model.buffer, offset, length)
            const view = draft.view(type as typeof Uint8Array, offset, length)
            expect(view.join()).toBe(direct.join())
            for (const target of [view, direct]) target.fill(value)
          }
          if (throws) throw new Error('halfway')
        }
        if (throws) expect(() => update(run, memory)).toThrow('halfway')
        else update(run, memory)
        expect(Buffer.compare(memory, throws ? before : model)).toBe(0)
      },
    )
    await fc.assert(property, { numRuns: 50 })
  })

  it('cannot write after it has returned, and a read cannot write at all', async () => {
    const memory = new Uint8Array(BYTES)
    const leak = (draft: Draft) => ({ draft, view: draft.view(DataView, 0, 8) })
    const { draft, view } = update(leak, memory).result as ReturnType<typeof leak>
    view.setUint8(0, 1)
    expect(() => draft.view(Uint8Array, 0, 1)).toThrow('after its function has returned')
    perform({ run: (own) => own.view(Uint8Array, 0, 8).fill(1), isUpdate: false }, memory)
    const slow = async (own: Draft): Promise<void> => {
      own.view(Uint8Array, 0, 1).fill(1)
      await Promise.resolve()
      own.view(Uint8Array, 1, 1).fill(1)
    }
    expect(() => update(slow, memory)).toThrow('change must be synchronous, got a Promise')
    const detach = (own: Draft): void => {
      own.view(Uint8Array, 0, 1).fill(1)
      const { buffer } = own.view(Uint8Array, 8, 1)
      structuredClone(buffer, { transfer: [buffer] })
    }
    expect(() => update(detach, memory)).toThrow('view must keep its buffer')
    await Promise.resolve()
    expect(memory.every((byte) => byte === 0)).toBe(true)
  })

  it('refuses a write to a view that was replaced, and too many replacements', () => {
    const memory = new Uint8Array(BYTES)
    const stale = (draft: Draft): void => {
      const first = draft.view(Uint8Array, 0, 4)
      draft.view(Uint8Array, 2, 4).fill(1)
      first.fill(2)
    }
    expect(() => update(stale, memory)).toThrow('view of bytes 0 to 4 was written after')
    const grow = (times: number) => (draft: Draft) => {
      for (let length = 1; length <= times + 1; length++) draft.view(Uint8Array, 0, length).fill(1)
    }
    expect(() => update(grow(REPLACING_VIEWS_MAX + 1), memory)).toThrow('64 times')
    expect(memory.some(Boolean)).toBe(false)
    expect(update(grow(REPLACING_VIEWS_MAX), memory).pageCount).toBe(1)
  })

  it('changes a limited number of pages', () => {
    const memory = new Uint8Array((UPDATE_PAGES_MAX + 1) * PAGE_BYTES)
    const fill = (bytes: number) => (draft: Draft) =>
      draft.view(Uint8Array, 0, memory.length).fill(1, 0, bytes)
    expect(() => update(fill(memory.length), memory)).toThrow(/^change must write at most 2048/)
    expect(memory.includes(1)).toBe(false)
    expect(update(fill(memory.length - PAGE_BYTES), memory).pageCount).toBe(UPDATE_PAGES_MAX)
  })

  it.each([
    [Buffer, 0, 1, 'type must be DataView or'],
    [undefined, 0, 1, 'type must be a function'],
    [Uint8Array, '0', 1, 'byteOffset must be a number'],
    [Uint8Array, 0, undefined, 'length must be a number'],
    [Uint8Array, -1, 1, 'byteOffset must be an integer'],
    [Float64Array, 4, 1, 'byteOffset must be a multiple of 8'],
    [Float64Array, BYTES - 8, 2, 'length must be an integer in 0..1,'],
  ])('refuses a wrong view (%#)', (...row) => {
    const run = (draft: Draft): unknown => Reflect.apply(draft.view, draft, row.slice(0, 3))
    expect(() => update(run, new Uint8Array(BYTES))).toThrow(row[3])
  })
})
