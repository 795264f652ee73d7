/** The changes to a module before and after Asyncify (ADR 0117). */
import {
  ByteReader,
  type Code,
  KIND,
  leb128,
  MalformedError,
  type ModuleOutline,
  PREFIX_MISC,
  readValueType,
  rewriteCode,
  SECTION,
  skipInstruction,
  smallConstant,
} from '@mycelium/tasks/core'
import { PREPARED_BYTES_MAX } from '../constants.ts'
import { encodeName, ModuleEditor } from './module-editor.ts'
import { MEMORY_IMPORT, type PreparedExports } from './prepared-format.ts'

const OP = {
  unreachable: 0x00,
  nop: 0x01,
  if: 0x04,
  end: 0x0b,
  return: 0x0f,
  call: 0x10,
  localGet: 0x20,
  globalGet: 0x23,
  globalSet: 0x24,
  memorySize: 0x3f,
  memoryGrow: 0x40,
  const: 0x41,
  equal: 0x46,
  greater: 0x4b,
  add: 0x6a,
  sub: 0x6b,
  or: 0x72,
} as const
const DATA_DROP = 9
const I32 = 0x7f
const NO_RESULT = 0x40
const MINUS_ONE: Code = [OP.const, 0x7f]
/** The most pages of a memory with 32-bit addresses. */
const PAGES_MAX = 65_536
/** The most mutable globals. Compilers emit about ten. */
const GLOBALS_MAX = 10_000

/** How a value of one type is moved between a global and the memory, with all its bits. */
interface Access {
  readonly size: number
  readonly load: Code
  readonly store: Code
}

/** The accesses for i32, i64, f32, f64 and v128. */
const ACCESSES: Readonly<Record<number, Access>> = {
  0x7f: { size: 4, load: [0x28], store: [0x36] },
  0x7e: { size: 8, load: [0x29], store: [0x37] },
  0x7d: { size: 4, load: [0x2a], store: [0x38] },
  0x7c: { size: 8, load: [0x2b], store: [0x39] },
  0x7b: { size: 16, load: [0xfd, 0x00], store: [0xfd, 0x0b] },
}

/**
 * Returns the mutable globals by their index.
 * @throws {MalformedError} if a snapshot cannot hold them
 */
export function mutableGlobalsOf({ bytes, sections }: ModuleOutline): ReadonlyMap<number, Access> {
  const globals = new Map<number, Access>()
  const range = sections.get(SECTION.global)
  if (range === undefined) return globals
  const section = new ByteReader(bytes, range.start, range.end)
  for (let index = 0, count = section.u32(); index < count; index++) {
    const access = ACCESSES[readValueType(section)]
    const isMutable = section.byte() !== 0
    while (section.peek() !== OP.end) skipInstruction(section)
    section.skip(1)
    if (!isMutable) continue
    if (access === undefined) throw new MalformedError('it keeps a reference in a mutable global')
    if (globals.set(index, access).size > GLOBALS_MAX) {
      throw new MalformedError(`it has more than ${GLOBALS_MAX} mutable globals`)
    }
  }
  return globals
}

/**
 * Makes `_start` the only entry, and lets it call the start function. That would otherwise run
 * again in each restored instance, and could not be unwound.
 */
export function withSingleEntry(
  module: ModuleOutline,
  bytesMax: number = PREPARED_BYTES_MAX,
): Uint8Array {
  const editor = new ModuleEditor(module)
  const entries = [editor.firstNumberOf('start'), module.exports.get('_start')?.index]
  const calls = entries.flatMap((index) => (index === undefined ? [] : [OP.call, ...leb128(index)]))
  editor.remove('start')
  editor.remove('export')
  editor.addExport('_start', { kind: KIND.function, index: editor.addFunction(calls) })
  return editor.encode(bytesMax)
}

/**
 * Turns Asyncify's output into a prepared module. NaNs are canonicalized last, so that no optimizer
 * can remove the checks. A module that has skipped Asyncify runs too, but gives no snapshots.
 */
export function instrument(
  module: ModuleOutline,
  bytesMax: number = PREPARED_BYTES_MAX,
): Uint8Array {
  const editor = new ModuleEditor(module)
  const { min = 0, max = PAGES_MAX } = module.memory ?? {}
  const addGlobal = (name: keyof PreparedExports): Code => {
    const index = editor.append('global', [I32, 1, OP.const, 0, OP.end])
    editor.addExport(name, { kind: KIND.global, index })
    return leb128(index)
  }
  const globals = {
    pageCount: addGlobal('page_count'),
    pagesMax: addGlobal('pages_max'),
    isExhausted: addGlobal('is_exhausted'),
  }
  const callGrow = [OP.call, ...leb128(editor.nextFunction)]
  const replace = (opcode: number, immediates: ByteReader): Code | undefined => {
    if (opcode === OP.memoryGrow) return callGrow
    if (opcode === OP.memorySize) return [OP.globalGet, ...globals.pageCount]
    // Passive segments are never dropped, so a snapshot need not say which of them were.
    return opcode === PREFIX_MISC && immediates.u32() === DATA_DROP ? [OP.nop] : undefined
  }
  editor.replace('code', rewriteCode(module, { bytesMax, replace }))
  editor.addFunction(growCode(globals, max), { takes: [I32], gives: [I32] })
  addGlobalCopies(editor, mutableGlobalsOf(module))
  editor.remove('memory')
  const names = [...encodeName(MEMORY_IMPORT.module), ...encodeName(MEMORY_IMPORT.name)]
  editor.append('import', [...names, KIND.memory, 0, ...leb128(min)])
  editor.remove('table')
  for (const table of module.tables) {
    editor.append('table', [table.type, 1, ...leb128(table.min), ...leb128(table.min)])
  }
  return editor.encode(bytesMax)
}

/** Returns the function that replaces `memory.grow`. */
function growCode(
  globals: Readonly<Record<'pageCount' | 'pagesMax' | 'isExhausted', Code>>,
  declaredMax: number,
): Code {
  const wanted = [OP.localGet, 0]
  const visible = [OP.globalGet, ...globals.pageCount]
  const real = [OP.memorySize, 0]
  const total = [...visible, ...wanted, OP.add]
  const exceeds = (max: Code): Code => [...wanted, ...max, ...visible, OP.sub, OP.greater]
  const when = (condition: Code, then: Code): Code => [
    ...condition,
    OP.if,
    NO_RESULT,
    ...then,
    OP.end,
  ]
  const isOverLimit = [
    ...exceeds([OP.globalGet, ...globals.pagesMax]),
    ...exceeds(smallConstant(declaredMax)),
    OP.or,
  ]
  const growthFails = [...total, ...real, OP.sub, OP.memoryGrow, 0, ...MINUS_ONE, OP.equal]
  const giveUp = [OP.const, 1, OP.globalSet, ...globals.isExhausted, OP.unreachable]
  return [
    ...when(isOverLimit, [...MINUS_ONE, OP.return]),
    ...when([...total, ...real, OP.greater], when(growthFails, giveUp)),
    ...[...visible, ...total, OP.globalSet, ...globals.pageCount],
  ]
}

/** Adds `save_globals` and `load_globals`. JavaScript cannot read a v128, or the bits of a NaN. */
function addGlobalCopies(editor: ModuleEditor, globals: ReadonlyMap<number, Access>): void {
  const saving: number[] = []
  const loading: number[] = []
  let offset = 0
  for (const [index, { size, load, store }] of globals) {
    saving.push(OP.const, 0, OP.globalGet, ...leb128(index), ...store, 0, ...leb128(offset))
    loading.push(OP.const, 0, ...load, 0, ...leb128(offset), OP.globalSet, ...leb128(index))
    offset += size
  }
  const save = editor.addFunction([...saving, ...smallConstant(offset)], { gives: [I32] })
  editor.addExport('save_globals', { kind: KIND.function, index: save })
  editor.addExport('load_globals', { kind: KIND.function, index: editor.addFunction(loading) })
}
