import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  EXPORTS_MAX,
  FUNCTIONS_MAX,
  MODULE_BYTES_MAX,
  TABLE_ELEMENTS_MAX,
  TYPES_MAX,
} from '../../src/constants.ts'
import { inspectModule } from '../../src/core/inspect-module.ts'
import * as wasm from '../kit/wasm.ts'

const { i32Const, i64Const, section, task, text, u32, vector } = wasm

/** Builds a task whose `run` begins with these instructions. */
const withCode = (...code: number[]): Uint8Array => task({ run: [...code, ...i64Const(0)] })
const DROP = 0x1a
const MEMORY_ARGUMENT = [0, 0]
const VECTOR = Array.from({ length: 16 }, (_, lane) => lane)
const V128 = [0xfd, 12, ...VECTOR]

/** The engine's own validator, for comparison. */
const { WebAssembly: engine } = globalThis as unknown as {
  readonly WebAssembly: { validate(bytes: Uint8Array): boolean }
}

const refusal = (why: RegExp): object =>
  expect.objectContaining({ code: 'ERR_TASKS_MODULE', message: expect.stringMatching(why) })

it('reports the initial and maximum memory of a task', () => {
  const memory = [0x01, ...u32(3), ...u32(1_000)]
  expect(inspectModule(task({ run: i64Const(0), memory }))).toEqual({
    memoryPagesMin: 3,
    memoryPagesMax: 1_000,
  })
})

describe('accepts what a WebAssembly engine accepts', () => {
  it.each<readonly [string, number[]]>([
    ['blocks and branches', [0x02, 0x40, 0x03, 0x40, 0x0b, 0x0c, 0, 0x0b]],
    ['if and else', [...i32Const(1), 0x04, 0x40, 0x01, 0x05, 0x0b]],
    ['a branch table', [0x02, 0x40, ...i32Const(0), 0x0e, 1, 0, 0, 0x0b]],
    ['calls', [...i32Const(0), 0x10, 0, DROP]],
    ['select of a type', [...i32Const(1), ...i32Const(2), ...i32Const(0), 0x1c, 1, 0x7f, DROP]],
    ['floats', [0x43, 0, 0, 0, 0, DROP, 0x44, 0, 0, 0, 0, 0, 0, 0, 0, DROP]],
    ['long constants', [0x42, ...Array<number>(9).fill(0x80), 0x00, DROP]],
    ['loads and stores', [...i32Const(0), ...i32Const(0), 0x28, 2, 0, 0x36, 2, ...u32(4_096)]],
    ['memory.size and memory.grow', [0x3f, 0, 0x40, 0, DROP]],
    ['memory.copy', [...i32Const(0), ...i32Const(0), ...i32Const(0), 0xfc, 10, 0, 0]],
    ['memory.fill', [...i32Const(0), ...i32Const(0), ...i32Const(0), 0xfc, 11, 0]],
    ['saturating conversion', [0x43, 0, 0, 0, 0, 0xfc, 0, DROP]],
    ['sign extension', [...i32Const(0), 0xc0, DROP]],
    ['references', [0xd0, 0x70, 0xd1, DROP]],
    ['a vector', [...V128, DROP]],
    ['a shuffle', [...V128, ...V128, 0xfd, 13, ...VECTOR, DROP]],
    ['a lane', [...V128, 0xfd, 21, 3, DROP]],
    ['vector arithmetic of a long opcode', [...V128, ...V128, 0xfd, 0xae, 0x01, DROP]],
    ['a vector from memory', [...i32Const(0), 0xfd, 0, ...MEMORY_ARGUMENT, DROP]],
    ['a lane from memory', [...i32Const(0), ...V128, 0xfd, 84, ...MEMORY_ARGUMENT, 1, DROP]],
    ['a padded opcode', [...i32Const(0), 0xfd, 0x80, 0x00, ...MEMORY_ARGUMENT, DROP]],
  ])('%s', (_, code) => {
    const module = withCode(...code)
    expect(engine.validate(module)).toBe(true)
    expect(inspectModule(module).memoryPagesMax).toBe(16)
  })
})

describe('refuses', () => {
  const importing = section(2, vector([[...text('env'), ...text('now'), 0, 0]]))
  const whole = task({ run: i64Const(0) })
  const shortOfMemory = Uint8Array.from(whole, (byte, at) =>
    at === whole.indexOf('m'.charCodeAt(0), 8) ? 'M'.charCodeAt(0) : byte,
  )
  const tables = (...limits: number[]): number[] => section(4, vector([[0x70, ...limits]]))

  it.each<readonly [string, Uint8Array, RegExp]>([
    ['no bytes', new Uint8Array(0), /is truncated/],
    ['what is no WebAssembly', new TextEncoder().encode('#!/bin/sh'), /not WebAssembly/],
    ['a component', Uint8Array.of(0, 0x61, 0x73, 0x6d, 0x0d, 0, 1, 0), /version 1/],
    ['an import', task({ run: i64Const(0), imports: importing }), /imports something/],
    ['no maximum', task({ run: i64Const(0), memory: [0x00, 1] }), /memory has no maximum/],
    ['shared memory', task({ run: i64Const(0), memory: [0x03, 1, 1] }), /memory is shared/],
    ['64-bit memory', task({ run: i64Const(0), memory: [0x05, 1, 1] }), /64-bit/],
    ['no memory exported', shortOfMemory, /export its memory as memory/],
    ['another type of run', swapRun(task({ run: i64Const(0) })), /export run:/],
    ['a table that grows', task({ run: i64Const(0), tables: tables(0, 1) }), /no maximum/],
    ['exceptions', task({ run: i64Const(0), tail: section(13, [0]) }), /section 13/],
    ['atomics', withCode(0xfe, 0x03, 0), /threads/],
    ['relaxed SIMD', withCode(...V128, ...V128, 0xfd, 0x80, 0x02, DROP), /relaxed SIMD/],
    ['relaxed SIMD, padded', withCode(0xfd, 0x80, 0x82, 0x00), /relaxed SIMD/],
    ['garbage collection', withCode(0xfb, 0x00, 0), /0xfb is not allowed/],
    ['exception instructions', withCode(0x06, 0x40), /0x6 is not allowed/],
    ['an unknown instruction of many bytes', withCode(0xfc, 18), /0xfc 0x12/],
    ['a second memory', withCode(...i32Const(0), 0x28, 0x42, 1, 0, DROP), /several memories/],
    ['a local of another type', task({ locals: [[1, 0x6e]], run: i64Const(0) }), /value type/],
    ['a number without end', withCode(0x10, 0xff, 0xff, 0xff, 0xff, 0x7f), /32 bits/],
    ['a constant without end', withCode(0x42, ...Array<number>(10).fill(0x80)), /64 bits/],
  ])('%s', (_, module, why) => {
    expect(() => inspectModule(module)).toThrow(refusal(why))
  })

  it('a name that is not UTF-8', () => {
    const module = task({ run: i64Const(0) })
    module[module.lastIndexOf('r'.charCodeAt(0), module.length - 1)] = 0xff
    expect(() => inspectModule(module)).toThrow(refusal(/UTF-8/))
  })

  it('a module over the limits, but not one at the limits', () => {
    const table = (elements: number): Uint8Array =>
      task({ run: i64Const(0), tables: tables(1, 0, ...u32(elements)) })
    expect(inspectModule(table(TABLE_ELEMENTS_MAX))).toBeDefined()
    expect(() => inspectModule(table(TABLE_ELEMENTS_MAX + 1))).toThrow(refusal(/tables/))
    const padded = (bytes: number): Uint8Array => {
      const whole = new Uint8Array(bytes)
      whole.set(wasm.ECHO)
      // A custom section's header has an id and, at this size, a four-byte length.
      const headBytes = 5
      whole.set([0, ...u32(bytes - wasm.ECHO.length - headBytes)], wasm.ECHO.length)
      return whole
    }
    expect(inspectModule(padded(MODULE_BYTES_MAX))).toBeDefined()
    expect(() => inspectModule(padded(MODULE_BYTES_MAX + 1))).toThrow(refusal(/bytes, more than/))
  })

  it.each([
    ['types', 1, TYPES_MAX],
    ['functions', 3, FUNCTIONS_MAX],
    ['exports', 7, EXPORTS_MAX],
  ] as const)('more %s than the limit, before parsing them', (what, id, max) => {
    const module = Uint8Array.from([...wasm.ECHO.subarray(0, 8), ...section(id, u32(max + 1))])
    expect(() => inspectModule(module)).toThrow(refusal(new RegExp(`${max + 1} ${what}`)))
    const atBound = Uint8Array.from([...wasm.ECHO.subarray(0, 8), ...section(id, u32(max))])
    expect(() => inspectModule(atBound)).toThrow(refusal(/is truncated/))
  })
})

/** Gives `run` the type of `alloc`. */
function swapRun(module: Uint8Array): Uint8Array {
  const functions = section(3, [2, 0, 1])
  const at = module.findIndex((_, start) =>
    functions.every((byte, offset) => module[start + offset] === byte),
  )
  module[at + functions.length - 1] = 0
  return module
}

it('a cut or corrupted module is inspected or rejected with ERR_TASKS_MODULE', async () => {
  const samples = [wasm.SUM, wasm.ECHO, withCode(...V128, DROP)]
  await fc.assert(
    fc.property(
      fc.constantFrom(...samples),
      fc.nat(),
      fc.integer({ min: 0, max: 255 }),
      fc.boolean(),
      (sample, at, value, isCut) => {
        const changed = Uint8Array.from(sample)
        changed[at % changed.length] = value
        const module = isCut ? changed.subarray(0, at % changed.length) : changed
        try {
          expect(inspectModule(module).memoryPagesMax).toBeGreaterThanOrEqual(0)
        } catch (error) {
          expect(error).toMatchObject({ code: 'ERR_TASKS_MODULE' })
        }
      },
    ),
    { numRuns: 500 },
  )
})
