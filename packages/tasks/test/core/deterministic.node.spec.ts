import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { MODULE_BYTES_MAX } from '../../src/constants.ts'
import { ByteReader } from '../../src/core/byte-reader.ts'
import { makeDeterministic } from '../../src/core/deterministic.ts'
import { skipInstruction } from '../../src/core/instructions.ts'
import {
  DIGEST,
  digestOfAll,
  exportsOf,
  INSTRUCTIONS,
  moduleOf,
  resultOf,
} from '../kit/arithmetic.ts'
import * as wasm from '../kit/wasm.ts'

const { i32Const, localGet, section, task, u32 } = wasm

it('all 48 NaN-producing instructions yield the canonical NaN, and numbers are unchanged', () => {
  let changed = 0
  for (const instruction of INSTRUCTIONS) {
    const module = moduleOf(instruction)
    if (module === undefined) continue
    const rewritten = makeDeterministic(module)
    for (const number of ['1234f540', '0000807e', '01000000']) {
      expect(resultOf(rewritten, number)).toBe(resultOf(module, number))
    }
    if (rewritten.length === module.length) continue
    changed++
    // The input is a negative NaN with a payload, both as f32 and as f64.
    const nans = /^(?:(?:0000c07f)+|(?:000000000000f87f)+)0*$/
    expect(resultOf(rewritten, '1234f5ff'), instruction.join()).toMatch(nans)
  }
  expect(changed).toBe(48)
})

it('all arithmetic gives the same bytes as on arm64', () => {
  expect(digestOfAll(makeDeterministic)).toBe(DIGEST)
})

it('changes only the SIMD lanes that are NaN, even with a padded opcode', () => {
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
] as const)("a %s grows to its maximum, or traps if the machine's limit is lower", (what, flag) => {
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

it.each([
  ['a padded index', [0x80, 0x80, 0x80, 0x80, 0x00]],
  ['the index 64', [0xc0, 0x00]],
  ['the index 99', [0xe3, 0x00]],
  ['nullfuncref', [0x73]],
  ['(ref func)', [0x64, 0x70]],
  ['(ref null 67)', [0x63, 0xc3, 0x00]],
])('the block type %s is fully parsed, and hides no instruction', (_, type) => {
  const code = new ByteReader(Uint8Array.of(0x02, ...type, 0x91))
  skipInstruction(code)
  expect(code.byte()).toBe(0x91)
})

it('rejects a type of unknown length', () => {
  const module = task({ run: [0x02, 0x63, 0x65, 0x70, 0x00, 0x0b] })
  expect(() => makeDeterministic(module)).toThrow('value type 0x65 is not allowed')
})

it('runs a block that returns a typed null', () => {
  const module = task({ run: [0x02, 0x63, 0x00, 0xd0, 0x73, 0x0b, 0xd1, 0xad] })
  expect(exportsOf(makeDeterministic(module)).run()).toBe(1n)
})

it('a rewritten module may reach MODULE_BYTES_MAX, but not exceed it', () => {
  const small = GROWING.memory(1)
  const room = MODULE_BYTES_MAX - makeDeterministic(small).length - 5
  const padded = (bytes: number): Uint8Array =>
    Buffer.concat([small, Uint8Array.of(0, ...u32(bytes)), new Uint8Array(bytes)])
  expect(makeDeterministic(padded(room)).length).toBe(MODULE_BYTES_MAX)
  expect(() => makeDeterministic(padded(room + 1))).toThrow('its deterministic version exceeds')
})
