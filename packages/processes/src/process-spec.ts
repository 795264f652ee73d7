import { checkRange, type NodeId } from '@mycelium/interface'
import { checkReleasedOptions, type Shape } from '@mycelium/interface/arguments'
import {
  ARGUMENT_CHARS_MAX,
  ARGUMENTS_MAX,
  COMPUTE_MS_MAX,
  MEMORY_BYTES_MAX,
  PROCESS_NAME,
  REPLICA_COUNT,
  START_FILES_BYTES_MAX,
  START_FILES_MAX,
} from './constants.ts'
import type { ProcessAddress } from './core/definition.ts'
import type { ProgramFile } from './core/program.ts'

export interface PipeSpec {
  /** The name of the process that gets the standard output. */
  readonly to: string
  /** Whether its standard input ends with that output. @default false */
  readonly closes?: boolean | undefined
}

/** A process to start. */
export interface ProcessSpec {
  /** 1 to 63 of `a-z`, `0-9` and `-`. */
  readonly name: string
  /** A module that `prepareModule` has returned. */
  readonly module: Uint8Array
  /** The arguments after the program's name. */
  readonly args?: readonly string[] | undefined
  /** The environment, as `NAME=VALUE`. */
  readonly env?: readonly string[] | undefined
  readonly files?: readonly ProgramFile[] | undefined
  /** Whether the program gets a listening socket. @default false */
  readonly listens?: boolean | undefined
  /** An address that is only stored, for the program that accepts clients. */
  readonly address?: ProcessAddress | undefined
  /** The limit of its memory and files together. @default 256 MiB */
  readonly memoryBytesMax?: number | undefined
  /** The CPU time that it may use without waiting for input. @default 30_000 */
  readonly computeMsMax?: number | undefined
  /** Up to three nodes for its first replicas. @default those with the fewest replicas */
  readonly nodes?: readonly NodeId[] | undefined
  /** A pipe that gets all of its output, from the first byte. */
  readonly pipe?: PipeSpec | undefined
}

const SPEC: Shape<ProcessSpec> = {
  name: 'string',
  module: 'bytes',
  args: 'strings?',
  env: 'strings?',
  files: 'array?',
  listens: 'boolean?',
  address: 'object?',
  memoryBytesMax: 'number?',
  computeMsMax: 'number?',
  nodes: 'strings?',
  pipe: 'object?',
}

/** @throws {RangeError} if a field is out of its range */
export function checkSpec(spec: ProcessSpec): void {
  checkReleasedOptions('a process', spec, SPEC)
  const { name, args = [], env = [], files = [], nodes = [] } = spec
  if (!PROCESS_NAME.test(name)) {
    throw new RangeError(`name must be 1 to 63 of a-z, 0-9 and -, got ${name}`)
  }
  checkRange('args.length', args.length, [0, ARGUMENTS_MAX])
  checkRange('env.length', env.length, [0, ARGUMENTS_MAX])
  checkRange('files.length', files.length, [0, START_FILES_MAX])
  checkRange('nodes.length', nodes.length, [0, REPLICA_COUNT])
  for (const word of [...args, ...env, ...files.map(({ path }) => path)]) {
    checkRange('the length of an argument, variable or path', word.length, [0, ARGUMENT_CHARS_MAX])
  }
  const fileBytes = files.reduce((sum, { bytes }) => sum + (bytes?.length ?? 0), 0)
  checkRange('the size of files', fileBytes, [0, START_FILES_BYTES_MAX])
  checkRange('memoryBytesMax', spec.memoryBytesMax ?? 1, [1, MEMORY_BYTES_MAX])
  checkRange('computeMsMax', spec.computeMsMax ?? 1, [1, COMPUTE_MS_MAX])
}
