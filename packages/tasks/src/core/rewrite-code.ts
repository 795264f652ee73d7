/** Rewrites the functions of a module, so that every computed NaN has the same bits. */
import { ByteReader, MalformedError } from './byte-reader.ts'
import { ByteWriter, type Code, leb128 } from './byte-writer.ts'
import { PREFIX_SIMD, skipInstruction } from './instructions.ts'
import { bodiesOf, type ModuleOutline } from './read-module.ts'

/** Returns the instructions for a local that is added to the function, once for each name. */
export type AddLocal = (type: number, name?: string) => { readonly tee: Code; readonly get: Code }

/** What a rewrite does besides canonicalizing NaNs. */
export interface RewriteRules {
  /** The size limit of the rewritten code. */
  readonly bytesMax: number
  /** Returns the replacement for an instruction, or `undefined` to keep it. */
  replace(opcode: number, immediates: ByteReader, local: AddLocal): Code | undefined
}

const LOCAL_GET = 0x20
const LOCAL_TEE = 0x22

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

const SCALAR_SHAPES = byOpcode(SCALARS)
const VECTOR_SHAPES = byOpcode(VECTORS)

function byOpcode(shapes: readonly FloatShape[]): ReadonlyMap<number, FloatShape> {
  return new Map(shapes.flatMap((shape) => shape.opcodes.map((opcode) => [opcode, shape])))
}

/**
 * Returns the new content of a module's code section.
 * @throws {MalformedError} if the code is malformed or becomes too large
 */
export function rewriteCode(module: ModuleOutline, rules: RewriteRules): Uint8Array {
  const bodies = [...bodiesOf(module)]
  if (bodies.length !== module.functions.length) {
    throw new MalformedError('its functions and their bodies differ in number')
  }
  const code = new ByteWriter(rules.bytesMax).add(leb128(bodies.length))
  for (const [index, original] of bodies.entries()) {
    const parameterCount = module.types[module.functions[index] ?? -1]?.parameterCount ?? 0
    const body = new BodyRewrite(module.bytes, rules, parameterCount).of(original)
    code.add(leb128(body.length), body)
  }
  return code.bytes
}

class BodyRewrite {
  readonly #bytes: Uint8Array
  readonly #rules: RewriteRules
  /** The types of the locals appended to the function's own, by name. */
  readonly #added: Map<string, number> = new Map()
  #localCount: number

  constructor(bytes: Uint8Array, rules: RewriteRules, parameterCount: number) {
    this.#bytes = bytes
    this.#rules = rules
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
    const code = new ByteWriter(this.#rules.bytesMax)
    let copiedTo = body.offset
    while (!body.isAtEnd) {
      const at = body.offset
      skipInstruction(body)
      const replacement = this.#replace(at)
      if (replacement === undefined) continue
      code.add(this.#bytes.subarray(copiedTo, at), replacement)
      copiedTo = body.offset
    }
    code.add(this.#bytes.subarray(copiedTo, body.offset))
    const count = leb128(groupCount + this.#added.size)
    const added = [...this.#added.values()].flatMap((type) => [1, type])
    return new ByteWriter(this.#rules.bytesMax).add(count, groups, added, code.bytes).bytes
  }

  /** Returns the replacement for an instruction, or `undefined` to keep it. */
  #replace(at: number): Code | undefined {
    const instruction = new ByteReader(this.#bytes, at)
    const opcode = instruction.byte()
    // Our added locals would make this index valid, and it could read a non-canonical NaN.
    if (opcode >= LOCAL_GET && opcode <= LOCAL_TEE && instruction.u32() >= this.#localCount) {
      throw new MalformedError('it uses a local that it does not have')
    }
    const isVector = opcode === PREFIX_SIMD
    const operation = isVector ? instruction.u32() : opcode
    const shape = (isVector ? VECTOR_SHAPES : SCALAR_SHAPES).get(operation)
    if (shape === undefined) {
      return this.#rules.replace(opcode, new ByteReader(this.#bytes, at + 1), this.#local)
    }
    const { tee, get } = this.#local(shape.type)
    const itself = isVector ? [opcode, ...leb128(operation)] : [opcode]
    return [...itself, ...tee, ...shape.nan, ...get, ...get, ...shape.choose]
  }

  readonly #local: AddLocal = (type, name = String(type)) => {
    this.#added.set(name, type)
    const index = leb128(this.#localCount + [...this.#added.keys()].indexOf(name))
    return { tee: [LOCAL_TEE, ...index], get: [LOCAL_GET, ...index] }
  }
}
