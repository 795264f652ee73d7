import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { MODULE_BYTES_MAX } from '../../src/constants.ts'
import { makeDeterministic } from '../../src/core/deterministic.ts'
import * as wasm from '../kit/wasm.ts'

const { i32Const, localGet, section, task, u32 } = wasm
const { WebAssembly: engine } = globalThis as unknown as {
  WebAssembly: {
    validate(bytes: Uint8Array): boolean
    Module: new (bytes: Uint8Array) => object
    Instance: new (module: object) => {
      exports: { memory: { buffer: ArrayBuffer }; run(): bigint }
    }
  }
}
const exportsOf = (bytes: Uint8Array) => new engine.Instance(new engine.Module(bytes)).exports

/** Loads and stores of f32, f64 and v128. */
const TYPES = [
  { load: [0x2a], store: [0x38] },
  { load: [0x2b], store: [0x39] },
  { load: [0xfd, 0], store: [0xfd, 11] },
]

/** Stores what the instruction makes of the bytes at 0; the engine says which types fit. */
function moduleOf(instruction: readonly number[]): Uint8Array | undefined {
  const all = TYPES.flatMap(({ load }) => {
    const operand = [...i32Const(0), ...load, 0, 0]
    return [operand, [...operand, ...operand]].flatMap((operands) =>
      TYPES.map(({ store }) => [...i32Const(16), ...operands, ...instruction, ...store, 0, 0]),
    )
  })
  const modules = all.map((run) => task({ run: [...run, ...wasm.i64Const(0)] }))
  return modules.find((bytes) => engine.validate(bytes))
}

function resultOf(module: Uint8Array, operand: string): string {
  const exports = exportsOf(module)
  const memory = Buffer.from(exports.memory.buffer).fill(operand, 0, 16, 'hex')
  exports.run()
  return memory.toString('hex', 16, 32)
}

it('each of the 48 instructions that make a NaN makes the same one, and numbers stay', () => {
  const from = (first: number, last: number): number[] =>
    Array.from({ length: last - first + 1 }, (_, index) => first + index)
  const instructions = [
    ...from(0x45, 0xc4).map((opcode) => [opcode]),
    ...from(0x5e, 0xff).map((opcode) => [0xfd, ...u32(opcode)]),
  ]
  let changed = 0
  for (const instruction of instructions) {
    const module = moduleOf(instruction)
    if (module === undefined) continue
    const rewritten = makeDeterministic(module)
    for (const number of ['1234f540', '0000807e', '01000000']) {
      expect(resultOf(rewritten, number)).toBe(resultOf(module, number))
    }
    if (rewritten.length === module.length) continue
    changed++
    // A negative NaN with a payload, as 32 bits and as 64.
    const nans = /^(?:(?:0000c07f)+|(?:000000000000f87f)+)0*$/
    expect(resultOf(rewritten, '1234f5ff'), instruction.join()).toMatch(nans)
  }
  expect(changed).toBe(48)
})

it('changes only the lanes that are a NaN, also where an opcode is written at length', () => {
  const sqrt = makeDeterministic(moduleOf([0xfd, 0xe3, 0x81, 0x00]) ?? wasm.ECHO)
  expect(resultOf(sqrt, '000080bf00008040')).toBe('0000c07f00000040'.repeat(2))
})

const GROWING = {
  memory: (by: number) => task({ run: [...i32Const(by), ...wasm.MEMORY_GROW, 0xac] }),
  table: (by: number) =>
    task({
      tables: section(4, [1, 0x70, 1, 1, 16]),
      run: [0xd0, 0x70, ...i32Const(by), 0xfc, 15, 0, 0xac],
    }),
}

it.each([
  ['memory', '--wasm-max-mem-pages=4'],
  ['table', '--wasm-max-table-size=4'],
] as const)('a %s grows to its maximum, or traps on a machine that has less', (what, flag) => {
  const answers = [0, 15, 16, -1].map((by) => exportsOf(makeDeterministic(GROWING[what](by))).run())
  expect(answers).toEqual([1n, 1n, -1n, -1n])
  const program = `
    const { Instance, Module } = WebAssembly
    const { run } = new Instance(new Module(fs.readFileSync(0))).exports
    try { String(run()) } catch (error) { error.message }`
  const onSmallMachine = (input: Uint8Array): string =>
    execFileSync(process.execPath, [flag, '-p', program], { input, encoding: 'utf8' }).trim()
  expect(onSmallMachine(GROWING[what](15))).toBe('-1')
  expect(onSmallMachine(makeDeterministic(GROWING[what](15)))).toBe('unreachable')
})

it('refuses a module that would read an added local', () => {
  const run = [0x43, 0, 0, 0x80, 0xbf, 0x91, 0x1a, ...localGet(2), 0xbc, 0xad]
  expect(() => makeDeterministic(task({ run }))).toThrow('a local that it does not have')
})

it('refuses a block type of two bytes, behind which instructions could hide', () => {
  const module = task({ run: [0x02, 0x63, 0x00, 0x00, 0x0b, 0x1a, ...wasm.i64Const(0)] })
  expect(engine.validate(module)).toBe(true)
  expect(() => makeDeterministic(module)).toThrow('value type 0x63 is not allowed')
})

it('a module may grow to the longest, and no byte more', () => {
  const small = GROWING.memory(1)
  const room = MODULE_BYTES_MAX - makeDeterministic(small).length - 5
  const padded = (bytes: number): Uint8Array =>
    Buffer.concat([small, Uint8Array.of(0, ...u32(bytes)), new Uint8Array(bytes)])
  expect(makeDeterministic(padded(room)).length).toBe(MODULE_BYTES_MAX)
  expect(() => makeDeterministic(padded(room + 1))).toThrow('made deterministic it has more')
})
