/**
 * The instructions that a task may use, and the immediates that follow each opcode: WebAssembly 2.0
 * (W3C, "Core Specification", section 5.4) and tail calls. Everything else (threads, relaxed SIMD,
 * exceptions, garbage collection) is rejected, whatever the local engine supports.
 */
import { type ByteReader, MalformedError } from './byte-reader.ts'

export const PREFIX_MISC = 0xfc
export const PREFIX_SIMD = 0xfd
const PREFIX_THREADS = 0xfe
const RELAXED_SIMD_MIN = 0x100
/** The bit in the alignment field of a memory access that says a memory index follows. */
const MEMORY_INDEX_BIT = 0x40
const VECTOR_BYTES = 16

/** The number of index immediates of `memory.init` (8) through `table.fill` (17). */
const MISC_INDEXES: readonly number[] = [2, 1, 2, 1, 2, 1, 2, 1, 1, 1]
const MISC_INDEXES_FROM = 8

/** Value types of one byte: i32, i64, f32, f64, v128, funcref, externref. */
const VALUE_TYPES: ReadonlySet<number> = new Set([0x7f, 0x7e, 0x7d, 0x7c, 0x7b, 0x70, 0x6f])
/** `ref null` and `ref`: a heap type follows. */
const REFERENCE_PREFIXES: readonly number[] = [0x63, 0x64]
/** Between these two, proposals put further prefixes, as `shared` and `exact`. */
const EMPTY_TYPE = 0x40
const SHORT_TYPES_MIN = 0x69

/**
 * Reads a value type.
 * @throws {MalformedError} if it is invalid or a garbage-collected type
 */
export function readValueType(code: ByteReader): number {
  const type = code.byte()
  if (!VALUE_TYPES.has(type)) throw new MalformedError(`value type ${hex(type)} is not allowed`)
  return type
}

/** Reads one instruction. @throws {MalformedError} it is not allowed, or cut off */
export function skipInstruction(code: ByteReader): void {
  const opcode = code.byte()
  if (opcode >= 0x45 && opcode <= 0xc4) return // arithmetic, comparisons, conversions
  if (opcode >= 0x28 && opcode <= 0x3e) return skipMemoryArgument(code)
  if (opcode >= 0x20 && opcode <= 0x26) return skipIndexes(code, 1) // locals, globals, tables
  switch (opcode) {
    case 0x00: // unreachable
    case 0x01: // nop
    case 0x05: // else
    case 0x0b: // end
    case 0x0f: // return
    case 0x1a: // drop
    case 0x1b: // select
    case 0xd1: // ref.is_null
      return
    case 0x02: // block
    case 0x03: // loop
    case 0x04: // if
    case 0xd0: // ref.null
      return skipType(code)
    case 0x41: // i32.const
    case 0x42: // i64.const
      return code.skipSigned()
    case 0x0c: // br
    case 0x0d: // br_if
    case 0x10: // call
    case 0x12: // return_call
    case 0x3f: // memory.size
    case 0x40: // memory.grow
    case 0xd2: // ref.func
      return skipIndexes(code, 1)
    case 0x11: // call_indirect
    case 0x13: // return_call_indirect
      return skipIndexes(code, 2)
    case 0x0e: // br_table: labels, and the default
      return skipIndexes(code, code.u32() + 1)
    case 0x1c: // select with types
      for (let count = code.u32(); count > 0; count--) readValueType(code)
      return
    case 0x43: // f32.const
      return code.skip(4)
    case 0x44: // f64.const
      return code.skip(8)
    case PREFIX_MISC:
      return skipMisc(code)
    case PREFIX_SIMD:
      return skipSimd(code)
    case PREFIX_THREADS:
      throw new MalformedError('it uses instructions of threads')
    default:
      throw new MalformedError(`instruction ${hex(opcode)} is not allowed`)
  }
}

/**
 * Skips a type that is empty, a value type or a type index. It must be read completely, or its
 * remainder would be parsed as an instruction and hide the next ones. A typed reference is harmless
 * here, because no allowed instruction creates an object.
 */
function skipType(code: ByteReader): void {
  if (REFERENCE_PREFIXES.includes(code.peek())) code.skip(1)
  const first = code.peek()
  const isKnown = first <= EMPTY_TYPE || first >= SHORT_TYPES_MIN
  if (!isKnown) throw new MalformedError(`value type ${hex(first)} is not allowed`)
  code.skipSigned()
}

/** Skips a saturating conversion or a bulk memory or table instruction. */
function skipMisc(code: ByteReader): void {
  const opcode = code.u32()
  if (opcode < MISC_INDEXES_FROM) return
  const indexes = MISC_INDEXES[opcode - MISC_INDEXES_FROM]
  if (indexes === undefined) {
    throw new MalformedError(`instruction 0xfc ${hex(opcode)} is not allowed`)
  }
  skipIndexes(code, indexes)
}

function skipSimd(code: ByteReader): void {
  const opcode = code.u32()
  if (opcode >= RELAXED_SIMD_MIN) throw new MalformedError('it uses relaxed SIMD')
  if (opcode <= 11 || opcode === 92 || opcode === 93) return skipMemoryArgument(code)
  if (opcode <= 13) return code.skip(VECTOR_BYTES) // v128.const, i8x16.shuffle
  if (opcode >= 21 && opcode <= 34) return code.skip(1) // a lane
  if (opcode >= 84 && opcode <= 91) {
    skipMemoryArgument(code)
    code.skip(1) // the lane to load or store
  }
}

function skipMemoryArgument(code: ByteReader): void {
  if ((code.u32() & MEMORY_INDEX_BIT) !== 0) throw new MalformedError('it uses several memories')
  code.u32() // offset
}

function skipIndexes(code: ByteReader, count: number): void {
  for (let left = count; left > 0; left--) code.u32()
}

function hex(value: number): string {
  return `0x${value.toString(16)}`
}
