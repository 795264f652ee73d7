import { MalformedError } from '@mycelium/tasks/core'
import { BLOCKING_CALLS, WASI_MODULE } from '../core/wasi/abi.ts'
import { ProcessModuleError } from '../errors.ts'
import { runWasmOpt } from './binaryen.ts'
import { checkProgram } from './check-program.ts'
import { engine } from './engine.ts'
import { instrument, withSingleEntry } from './instrument.ts'
import { preparedImportOf, readProgram } from './prepared-format.ts'

/** Level 1 halves the size of the output. The engine validates the input and the result. */
const ASYNCIFY: readonly string[] = [
  '--asyncify',
  '--optimize-level=1',
  '--no-validation',
  `--pass-arg=asyncify-imports@${BLOCKING_CALLS.map((name) => `${WASI_MODULE}.${name}`).join()}`,
]

/**
 * Checks that a module, prepared or not, can run as a process. It needs no tool.
 * `acceptsConnections` tells whether it imports `sock_accept`.
 * @throws {ProcessModuleError} `ERR_PROCESS_MODULE`, with the reason
 */
export function inspectProgram(bytes: Uint8Array): {
  readonly initialMemoryBytes: number
  readonly acceptsConnections: boolean
} {
  const { module, initialMemoryBytes } = refusingMalformed(() => checkProgram(bytes))
  const acceptsConnections = module.imports.some(({ name }) => name === 'sock_accept')
  return { initialMemoryBytes, acceptsConnections }
}

/**
 * Makes a WASI command deterministic and able to take snapshots. The result depends on the version
 * of Binaryen, so all replicas must get the same one. A prepared module is returned as it is.
 * @throws {ProcessModuleError} `ERR_PROCESS_MODULE`, with the reason
 * @throws {ProcessToolError} `ERR_PROCESS_TOOL` if `wasm-opt` is not installed
 */
export async function prepareModule(
  bytes: Uint8Array,
  options: { readonly signal?: AbortSignal | undefined } = {},
): Promise<Uint8Array> {
  const { module } = refusingMalformed(() => checkProgram(bytes))
  validate(bytes, 'it is invalid')
  if (preparedImportOf(module) !== undefined) return bytes
  const unwindable = await runWasmOpt(withSingleEntry(module), ASYNCIFY, options)
  const prepared = refusingMalformed(() => instrument(readProgram(unwindable)))
  validate(prepared, 'it is invalid after Asyncify')
  return prepared
}

function validate(bytes: Uint8Array, why: string): void {
  try {
    new engine.Module(bytes)
  } catch (cause) {
    throw refusal(`${why} (${String(cause)})`, cause)
  }
}

function refusal(why: string, cause: unknown): ProcessModuleError {
  return new ProcessModuleError(`the file cannot run as a process: ${why}`, { cause })
}

function refusingMalformed<T>(read: () => T): T {
  try {
    return read()
  } catch (cause) {
    throw cause instanceof MalformedError ? refusal(cause.message, cause) : cause
  }
}
