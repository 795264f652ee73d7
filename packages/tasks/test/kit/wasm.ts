/** A tiny WebAssembly assembler that builds modules for tests. */

/** Unsigned LEB128. */
export function u32(value: number): number[] {
  const bytes: number[] = []
  let rest = value
  do {
    const byte = rest % 128
    rest = Math.floor(rest / 128)
    bytes.push(rest > 0 ? byte | 0x80 : byte)
  } while (rest > 0)
  return bytes
}

/** Signed LEB128. */
function s32(value: number): number[] {
  const bytes: number[] = []
  for (let rest = value; ; rest >>= 7) {
    const byte = rest & 0x7f
    const isLast = rest >> 7 === (byte & 0x40 ? -1 : 0)
    bytes.push(isLast ? byte : byte | 0x80)
    if (isLast) return bytes
  }
}

export function vector(items: readonly (readonly number[])[]): number[] {
  return [...u32(items.length), ...items.flat()]
}

export function text(value: string): number[] {
  const bytes = new TextEncoder().encode(value)
  return [...u32(bytes.length), ...bytes]
}

export function section(id: number, content: readonly number[]): number[] {
  return [id, ...u32(content.length), ...content]
}

export const I32 = 0x7f
export const I64 = 0x7e

export function functionType(parameters: readonly number[], results: readonly number[]): number[] {
  return [0x60, ...u32(parameters.length), ...parameters, ...u32(results.length), ...results]
}

/** Builds a function body from groups of locals and instructions without the final `end`. */
export function body(locals: readonly (readonly number[])[], code: readonly number[]): number[] {
  const content = [...vector(locals), ...code, 0x0b]
  return [...u32(content.length), ...content]
}

export const localGet = (index: number): number[] => [0x20, ...u32(index)]
const localSet = (index: number): number[] => [0x21, ...u32(index)]
export const i32Const = (value: number): number[] => [0x41, ...s32(value)]
export const i64Const = (value: number): number[] => [0x42, ...s32(value)]
export const I32_ADD = 0x6a
const I32_SUB = 0x6b
const I64_OR = 0x84
const I64_SHL = 0x86
const I64_EXTEND_U = 0xad
export const MEMORY_GROW: readonly number[] = [0x40, 0]
const UNREACHABLE = 0x00
/** An infinite loop. */
export const FOREVER: readonly number[] = [0x03, 0x40, 0x0c, 0x00, 0x0b]

/** Packs a pointer and a length, each given by the code that leaves it on the stack as i32. */
export function packed(pointer: readonly number[], length: readonly number[]): number[] {
  const high = [...pointer, I64_EXTEND_U, ...i64Const(32), I64_SHL]
  return [...high, ...length, I64_EXTEND_U, I64_OR]
}

/** The address at which the `alloc` of {@link task} puts the input. */
const INPUT_AT = 1_024

export interface TaskParts {
  /** Instructions of `run(pointer, length)`, which leave an i64. */
  readonly run: readonly number[]
  /** Groups of locals of `run`: `[count, type]`. */
  readonly locals?: readonly (readonly number[])[]
  /** Instructions of `alloc(size)`, which leave an i32. */
  readonly alloc?: readonly number[]
  /** Limits of the memory, with their flags. */
  readonly memory?: readonly number[]
  /** The sections between the memory and the exports, such as globals. */
  readonly globals?: readonly number[]
  readonly imports?: readonly number[]
  readonly tables?: readonly number[]
  /** The sections to append at the end. */
  readonly tail?: readonly number[]
}

/** Builds a module with the exports of a task. */
export function task(parts: TaskParts): Uint8Array<ArrayBuffer> {
  return Uint8Array.from([
    ...[0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00],
    ...section(1, vector([functionType([I32], [I32]), functionType([I32, I32], [I64])])),
    ...(parts.imports ?? []),
    ...section(3, vector([u32(0), u32(1)])),
    ...(parts.tables ?? []),
    ...section(5, vector([[...(parts.memory ?? [0x01, ...u32(1), ...u32(16)])]])),
    ...(parts.globals ?? []),
    ...section(
      7,
      vector([
        [...text('memory'), 2, 0],
        [...text('alloc'), 0, 0],
        [...text('run'), 0, 1],
      ]),
    ),
    ...section(
      10,
      vector([body([], parts.alloc ?? i32Const(INPUT_AT)), body(parts.locals ?? [], parts.run)]),
    ),
    ...(parts.tail ?? []),
  ])
}

/** A task that returns its input. */
export const ECHO: Uint8Array<ArrayBuffer> = task({ run: packed(localGet(0), localGet(1)) })

/** A task that runs forever. */
export const ENDLESS: Uint8Array<ArrayBuffer> = task({ run: [...FOREVER, ...i64Const(0)] })

/** A task that traps at once. */
export const TRAPPING: Uint8Array<ArrayBuffer> = task({ run: [UNREACHABLE] })

/** A task that sums its input bytes into a little-endian i32, in time linear in the input. */
export const SUM: Uint8Array<ArrayBuffer> = task({
  locals: [[1, I32]],
  run: [
    ...[0x02, 0x40], // block
    ...[0x03, 0x40], // loop
    ...[...localGet(1), 0x45, 0x0d, 1], // nothing left: leave the block
    ...[...localGet(2), ...localGet(0), 0x2d, 0, 0, I32_ADD, ...localSet(2)], // sum += *pointer
    ...[...localGet(0), ...i32Const(1), I32_ADD, ...localSet(0)],
    ...[...localGet(1), ...i32Const(1), I32_SUB, ...localSet(1)],
    ...[0x0c, 0, 0x0b, 0x0b], // again; end; end
    ...[...i32Const(8), ...localGet(2), 0x36, 2, 0], // store at 8
    ...packed(i32Const(8), i32Const(4)),
  ],
})
