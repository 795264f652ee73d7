/**
 * The pure parts of `@mycelium/tasks` that other packages use to read WebAssembly modules and to
 * make their arithmetic deterministic. Nothing here does I/O.
 *
 * @packageDocumentation
 */
export { ByteReader, MalformedError } from './core/byte-reader.ts'
export { ByteWriter, type Code, leb128, smallConstant } from './core/byte-writer.ts'
export { PREFIX_MISC, readValueType, skipInstruction } from './core/instructions.ts'
export {
  checkCode,
  KIND,
  MODULE_HEAD,
  type ModuleImport,
  type ModuleOutline,
  type OutlineLimits,
  readModule,
  SECTION,
  type SizeLimits,
} from './core/read-module.ts'
export { type AddLocal, rewriteCode, type RewriteRules } from './core/rewrite-code.ts'
