/** Decides whether a file is a program that the host can run. */
import {
  ByteReader,
  checkCode,
  KIND,
  MalformedError,
  type ModuleImport,
  type ModuleOutline,
  PREFIX_MISC,
} from '@mycelium/tasks/core'
import { MEMORY_BYTES_MAX, MODULE_BYTES_MAX } from '../constants.ts'
import { type CallName, PARAMETERS, WASI_MODULE } from '../core/wasi/abi.ts'
import { mutableGlobalsOf } from './instrument.ts'
import { PAGE_BYTES, preparedImportOf, readProgram } from './prepared-format.ts'

/** The beginnings of files that are mistaken for programs, with the reason for the refusal. */
const OTHER_FORMATS: readonly (readonly [RegExp, string])[] = [
  [/^\x7fELF/, 'it is a Linux executable; compile its source for WASI preview 1 (wasm32-wasip1)'],
  [/^\0asm..\x01\0/s, 'it is a component (WASI preview 2); compile it for wasm32-wasip1'],
  [/^\s*(?:\(|;;)/, 'it is WebAssembly text; assemble it first, for example with wasm-as'],
  [/^(?!\0asm)/, 'it is not a WebAssembly module'],
]
const HEAD_BYTES = 64

const TAIL_CALLS = 'it uses tail calls, which a snapshot cannot unwind'
const EXCEPTIONS = 'it uses exception handling, which a snapshot cannot unwind'
const TABLE_CHANGES = 'it changes a table while it runs, which a snapshot cannot record'
const REFUSED_OPCODES: Readonly<Record<number, string>> = {
  0x06: EXCEPTIONS, // try
  0x12: TAIL_CALLS, // return_call
  0x13: TAIL_CALLS, // return_call_indirect
  0x1f: EXCEPTIONS, // try_table
  0x26: TABLE_CHANGES, // table.set
}
/** These follow the prefix in `table.init`, `table.copy`, `table.grow` and `table.fill`. */
const TABLE_OPCODES: readonly number[] = [12, 14, 15, 17]

interface ProgramLimits {
  readonly moduleBytesMax: number
  readonly memoryBytesMax: number
}

const PROCESS_LIMITS = { moduleBytesMax: MODULE_BYTES_MAX, memoryBytesMax: MEMORY_BYTES_MAX }

/**
 * Checks a module, which may be prepared already.
 * @throws {MalformedError} with the reason for a refusal
 */
export function checkProgram(
  bytes: Uint8Array,
  limits: ProgramLimits = PROCESS_LIMITS,
): {
  readonly module: ModuleOutline
  readonly initialMemoryBytes: number
} {
  const head = String.fromCharCode(...bytes.subarray(0, HEAD_BYTES))
  for (const [pattern, why] of OTHER_FORMATS) if (pattern.test(head)) refuse(why)
  const { moduleBytesMax, memoryBytesMax } = limits
  if (bytes.length > moduleBytesMax)
    refuse(`it has ${bytes.length} bytes, more than ${moduleBytesMax}`)
  const module = readProgram(bytes)
  const ours = preparedImportOf(module)
  for (const item of module.imports) if (item !== ours) checkImport(module, item)
  checkEntry(module)
  const { min } = ours?.memory ?? module.memory ?? refuse('it declares no memory')
  const initialMemoryBytes = min * PAGE_BYTES
  if (initialMemoryBytes > memoryBytesMax) {
    refuse(`it starts with ${initialMemoryBytes} bytes of memory, more than ${memoryBytesMax}`)
  }
  mutableGlobalsOf(module)
  checkCode(module, (offset) => {
    const opcode = bytes[offset] ?? 0
    const why = REFUSED_OPCODES[opcode]
    if (why !== undefined) refuse(why)
    if (opcode === PREFIX_MISC && TABLE_OPCODES.includes(new ByteReader(bytes, offset + 1).u32()))
      refuse(TABLE_CHANGES)
  })
  return { module, initialMemoryBytes }
}

function checkImport({ types }: ModuleOutline, { module, name, type }: ModuleImport): void {
  const shown = `${module}.${name}`.slice(0, 200).replaceAll(/\p{C}/gu, '?')
  if (module !== WASI_MODULE || !Object.hasOwn(PARAMETERS, name)) {
    refuse(`it imports ${shown}, which WASI preview 1 does not offer`)
  }
  const parameters = Array.from(PARAMETERS[name as CallName], (letter) =>
    letter === 'I' ? '7e' : '7f',
  )
  if (types[type ?? -1]?.text !== `${parameters.join()}>${name === 'proc_exit' ? '' : '7f'}`) {
    refuse(`it imports ${shown} with another type than that of WASI preview 1`)
  }
}

function checkEntry({ exports, imports, functions, types }: ModuleOutline): void {
  const entry = exports.get('_start')
  if (entry?.kind !== KIND.function) {
    refuse('it exports no function _start, so it is a library (a reactor) and not a command')
  }
  const type = [...imports.flatMap((item) => item.type ?? []), ...functions][entry.index]
  if (types[type ?? -1]?.text !== '>') refuse('its function _start has parameters or results')
}

function refuse(why: string): never {
  throw new MalformedError(why)
}
