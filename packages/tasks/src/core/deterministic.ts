/**
 * Rewrites a module so that every machine that produces an output produces the same one.
 *
 * Among the features allowed in tasks, the specification leaves three things nondeterministic: the
 * bits of a computed NaN, whether a memory or table can grow, and when the stack overflows. This
 * file canonicalizes NaNs and turns a failed growth into a trap. A stack overflow ends the task
 * anyway, because a task cannot catch exceptions.
 */
import { MODULE_BYTES_MAX } from '../constants.ts'
import { TaskModuleError } from '../errors.ts'
import { ByteReader } from './byte-reader.ts'
import { layoutOf, type ModuleLayout } from './inspect-module.ts'
import { PREFIX_MISC, PREFIX_SIMD, skipInstruction } from './instructions.ts'

type Code = readonly number[]

const LOCAL_GET = 0x20
const LOCAL_TEE = 0x22
const MEMORY_SIZE = 0x3f
const MEMORY_GROW = 0x40
const TABLE_GROW = 15
const TABLE_SIZE = 16

const I32 = 0x7f
const F32 = 0x7d
const F64 = 0x7c
const V128 = 0x7b

/** The canonical NaN: positive, quiet and without payload, in little-endian order. */
const NAN_32: Code = [0, 0, 0xc0, 0x7f]
const NAN_64: Code = [0, 0, 0, 0, 0, 0, 0xf8, 0x7f]

interface FloatShape {
  readonly type: number
  /**
   * The opcodes whose NaN result is nondeterministic: ceil, floor, trunc, nearest, sqrt, add, sub,
   * mul, div, min, max, and demote or promote. Abs, neg, copysign, pmin and pmax only move bits.
   */
  readonly opcodes: Code
  /** The code that pushes the canonical NaN. */
  readonly nan: Code
  /** `eq`, then `select` or `bitselect`: only a NaN differs from itself. */
  readonly choose: Code
}

const SCALARS: readonly FloatShape[] = [
  {
    type: F32,
    opcodes: [0x8d, 0x8e, 0x8f, 0x90, 0x91, 0x92, 0x93, 0x94, 0x95, 0x96, 0x97, 0xb6],
    nan: [0x43, ...NAN_32],
    choose: [0x5b, 0x1b],
  },
  {
    type: F64,
    opcodes: [0x9b, 0x9c, 0x9d, 0x9e, 0x9f, 0xa0, 0xa1, 0xa2, 0xa3, 0xa4, 0xa5, 0xbb],
    nan: [0x44, ...NAN_64],
    choose: [0x61, 0x1b],
  },
]
/** f32x4 and f64x2. */
const VECTORS: readonly FloatShape[] = [
  {
    type: V128,
    opcodes: [0x67, 0x68, 0x69, 0x6a, 0xe3, 0xe4, 0xe5, 0xe6, 0xe7, 0xe8, 0xe9, 0x5e],
    nan: [PREFIX_SIMD, 0x0c, ...NAN_32, ...NAN_32, ...NAN_32, ...NAN_32],
    choose: [PREFIX_SIMD, 0x41, PREFIX_SIMD, 0x52],
  },
  {
    type: V128,
    opcodes: [0x74, 0x75, 0x7a, 0x94, 0xef, 0xf0, 0xf1, 0xf2, 0xf3, 0xf4, 0xf5, 0x5f],
    nan: [PREFIX_SIMD, 0x0c, ...NAN_64, ...NAN_64],
    choose: [PREFIX_SIMD, 0x47, PREFIX_SIMD, 0x52],
  },
]

/**
 * Returns a deterministic version of the module.
 * @throws {TaskModuleError} `ERR_TASKS_MODULE` if it is not a valid task or becomes too large
 */
export function makeDeterministic(bytes: Uint8Array): Uint8Array {
  const layout = layoutOf(bytes)
  if (layout.codeOffset === undefined) throw new TaskModuleError('it has no code')
  const file = new ByteReader(bytes, layout.codeOffset)
  const section = file.part(file.u32())
  if (section.u32() !== layout.parameterCounts.length) {
    throw new TaskModuleError('its functions and their bodies differ in number')
  }
  const code = new ByteWriter().add(leb128(layout.parameterCounts.length))
  for (const parameterCount of layout.parameterCounts) {
    const body = new BodyRewrite(bytes, layout, parameterCount).of(section.part(section.u32()))
    code.add(leb128(body.length), body)
  }
  const [before, after] = [bytes.subarray(0, layout.codeOffset), bytes.subarray(file.offset)]
  return new ByteWriter().add(before, leb128(code.bytes.length), code.bytes, after).bytes
}

class BodyRewrite {
  readonly #bytes: Uint8Array
  readonly #layout: ModuleLayout
  /** The types of the locals appended to the function's own, by name. */
  readonly #added: Map<string, number> = new Map()
  #localCount: number

  constructor(bytes: Uint8Array, layout: ModuleLayout, parameterCount: number) {
    this.#bytes = bytes
    this.#layout = layout
    this.#localCount = parameterCount
  }

  of(body: ByteReader): Uint8Array {
    const groupCount = body.u32()
    const groupsAt = body.offset
    for (let left = groupCount; left > 0; left--) {
      this.#localCount += body.u32()
      body.skip(1)
    }
    const groups = this.#bytes.subarray(groupsAt, body.offset)
    const code = new ByteWriter()
    let copiedTo = body.offset
    while (!body.isAtEnd) {
      const at = body.offset
      skipInstruction(body)
      const replacement = this.#replace(new ByteReader(this.#bytes, at))
      if (replacement === undefined) continue
      code.add(this.#bytes.subarray(copiedTo, at), replacement)
      copiedTo = body.offset
    }
    code.add(this.#bytes.subarray(copiedTo, body.offset))
    const count = leb128(groupCount + this.#added.size)
    const added = [...this.#added.values()].flatMap((type) => [1, type])
    return new ByteWriter().add(count, groups, added, code.bytes).bytes
  }

  /** Returns the replacement for an instruction, or `undefined` to keep it. */
  #replace(instruction: ByteReader): Code | undefined {
    const opcode = instruction.byte()
    // Our added locals would make this index valid, and it could read a non-canonical NaN.
    if (opcode >= LOCAL_GET && opcode <= LOCAL_TEE && instruction.u32() >= this.#localCount) {
      throw new TaskModuleError('it uses a local that it does not have')
    }
    if (opcode === MEMORY_GROW) {
      const memory = leb128(instruction.u32())
      const { memoryPagesMax: max } = this.#layout.demands
      return this.#growOrTrap({ grow: [opcode, ...memory], size: [MEMORY_SIZE, ...memory], max })
    }
    if (opcode === PREFIX_MISC && instruction.u32() === TABLE_GROW) {
      const table = instruction.u32()
      return this.#growOrTrap({
        grow: [opcode, TABLE_GROW, ...leb128(table)],
        size: [opcode, TABLE_SIZE, ...leb128(table)],
        max: this.#layout.elementsMax[table] ?? 0,
      })
    }
    const isVector = opcode === PREFIX_SIMD
    const operation = isVector ? instruction.u32() : opcode
    const shape = (isVector ? VECTORS : SCALARS).find(({ opcodes }) => opcodes.includes(operation))
    if (shape === undefined) return undefined
    const { tee, get } = this.#local(shape.type)
    const itself = isVector ? [opcode, ...leb128(operation)] : [opcode]
    return [...itself, ...tee, ...shape.nan, ...get, ...get, ...shape.choose]
  }

  /**
   * Makes a growth trap if it fails within the maximum, because that failure is specific to this
   * machine. Beyond the maximum it fails on every machine.
   */
  #growOrTrap({ grow, size, max }: { grow: Code; size: Code; max: number }): Code {
    const [wanted, answer] = [this.#local(I32), this.#local(I32, 'answer')]
    // A signed LEB128 number of three bytes suffices, because no maximum exceeds 2^16.
    const constant = [0x41, (max & 0x7f) | 0x80, ((max >> 7) & 0x7f) | 0x80, (max >> 14) & 0x3f]
    return [
      ...[...wanted.tee, ...grow, ...answer.tee],
      ...[...answer.get, 0x41, 0x7f, 0x46], // answer == -1
      ...[...wanted.get, ...constant, ...size, 0x6b, 0x4d], // wanted <= max - size
      ...[0x71, 0x04, 0x40, 0x00, 0x0b], // if both: unreachable
    ]
  }

  #local(type: number, name = String(type)): { readonly tee: Code; readonly get: Code } {
    this.#added.set(name, type)
    const index = leb128(this.#localCount + [...this.#added.keys()].indexOf(name))
    return { tee: [LOCAL_TEE, ...index], get: [LOCAL_GET, ...index] }
  }
}

/** A growable byte buffer, limited to the maximum module size. */
class ByteWriter {
  #buffer = new Uint8Array(0)
  #length = 0

  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.#length)
  }

  add(...parts: readonly ArrayLike<number>[]): this {
    for (const part of parts) {
      const length = this.#length + part.length
      if (length > MODULE_BYTES_MAX) {
        throw new TaskModuleError(`its deterministic version exceeds ${MODULE_BYTES_MAX} bytes`)
      }
      if (length > this.#buffer.length) {
        const { bytes } = this
        this.#buffer = new Uint8Array(2 * length)
        this.#buffer.set(bytes)
      }
      this.#buffer.set(part, this.#length)
      this.#length = length
    }
    return this
  }
}

function leb128(value: number): Code {
  return value < 0x80 ? [value] : [(value % 0x80) | 0x80, ...leb128(Math.floor(value / 0x80))]
}
