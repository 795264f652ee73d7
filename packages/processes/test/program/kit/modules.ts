/** Builds test programs from WebAssembly text. */
import { missingTools } from '@mycelium/test-support/system'
import { type CallName, PARAMETERS, WASI_MODULE } from '../../../src/core/wasi/abi.ts'
import { runWasmOpt } from '../../../src/program/binaryen.ts'
import { prepareModule } from '../../../src/program/prepare-module.ts'

/** The reason to skip the tests that assemble or prepare a module. */
export const noBinaryen: string | undefined = missingTools(['wasm-opt'], 'binaryen')

/**
 * Assembles a module's fields. It imports the WASI calls that they name, and `#7` is short for
 * `(i32.const 7)`.
 */
export async function assemble(fields: string, options: string[] = []): Promise<Uint8Array> {
  const used = (Object.keys(PARAMETERS) as CallName[]).filter((name) =>
    fields.includes(`$${name} `),
  )
  const imports = used.map((name) => {
    const types = Array.from(PARAMETERS[name], (letter) => (letter === 'I' ? 'i64' : 'i32'))
    const result = name === 'proc_exit' ? '' : '(result i32)'
    const signature = `(param ${types.join(' ')}) ${result}`
    return `(import "${WASI_MODULE}" "${name}" (func $${name} ${signature}))`
  })
  const text = fields.replaceAll(/#(-?\d+)/g, '(i32.const $1)')
  return await runWasmOpt(`(module ${imports.join('\n')} ${text})`, options)
}

/** Prepares a program with the given body of `_start`. */
export async function program(body: string, fields = '(memory 1)'): Promise<Uint8Array> {
  return await prepareModule(await assemble(`${fields} (func $main (export "_start") ${body})`))
}
