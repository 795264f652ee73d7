/** Wraps each floating-point and vector instruction in a module that the engine runs directly. */
import { createHash } from 'node:crypto'
import { i32Const, i64Const, task, u32 } from './wasm.ts'

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer }
  run(): bigint
}
interface Engine {
  validate(bytes: Uint8Array): boolean
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object) => { readonly exports: Exports }
}

const engine: Engine = (globalThis as unknown as { WebAssembly: Engine }).WebAssembly
export const exportsOf = (bytes: Uint8Array): Exports =>
  new engine.Instance(new engine.Module(bytes)).exports

const from = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, index) => first + index)
export const INSTRUCTIONS: readonly number[][] = [
  ...from(0x45, 0xc4).map((opcode) => [opcode]),
  ...from(0x5e, 0xff).map((opcode) => [0xfd, ...u32(opcode)]),
]

/** Loads and stores of f32, f64 and v128. */
const TYPES = [
  { load: [0x2a], store: [0x38] },
  { load: [0x2b], store: [0x39] },
  { load: [0xfd, 0], store: [0xfd, 11] },
]

/**
 * Builds a module that applies the instruction to the bytes at 0 and 32 and stores the result. It
 * tries operand types until the engine accepts one.
 */
export function moduleOf(instruction: readonly number[]): Uint8Array | undefined {
  const all = TYPES.flatMap(({ load }) => {
    const operand = [...i32Const(0), ...load, 0, 0]
    return [operand, [...operand, ...i32Const(32), ...load, 0, 0]].flatMap((operands) =>
      TYPES.map(({ store }) => [...i32Const(16), ...operands, ...instruction, ...store, 0, 0]),
    )
  })
  const modules = all.map((run) => task({ run: [...run, ...i64Const(0)] }))
  return modules.find((bytes) => engine.validate(bytes))
}

/** Runs a module on two hexadecimal operands, each repeated to fill 16 bytes. */
function apply(exports: Exports, [one, other]: readonly [string, string]): string {
  const memory = Buffer.from(exports.memory.buffer)
    .fill(one, 0, 16, 'hex')
    .fill(other, 32, 48, 'hex')
  exports.run()
  return memory.toString('hex', 16, 32)
}

export const resultOf = (module: Uint8Array, operand: string): string =>
  apply(exportsOf(module), [operand, operand])

/** Zeros, a subnormal, a negative number, infinities, quiet and signalling NaNs, of both widths. */
const OPERANDS = [
  ...['00', '00000080', '0000000000000080', '01000000', '000080bf'],
  ...['0000807f', '000080ff', '000000000000f07f', '000000000000f0ff'],
  ...['1234f5ff', '5678fa7f', '0100a07f'],
]

/**
 * The result of {@link digestOfAll} for deterministic modules, on Node 24 (x64 and emulated arm64).
 */
export const DIGEST = '7d86227cf4d590ffabe6d203cf0346222eea03fc1ea740f057bdcb2179ec40aa'

/** Hashes the results of every instruction on every pair of operands. */
export function digestOfAll(rewrite: (module: Uint8Array) => Uint8Array): string {
  const hash = createHash('sha256')
  for (const module of INSTRUCTIONS.flatMap((instruction) => moduleOf(instruction) ?? [])) {
    const exports = exportsOf(rewrite(module))
    for (const one of OPERANDS)
      for (const other of OPERANDS) hash.update(apply(exports, [one, other]))
  }
  return hash.digest('hex')
}
