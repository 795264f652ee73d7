/**
 * Starts a process from a file. All quick checks come first, because preparing a module is slow.
 */
import { basename } from 'node:path'
import { clientOf, NODE_COMMANDS, UsageError } from '@mycelium/component'
import {
  type CommandContext,
  type NodeOptions,
  pathsOf,
  readBounded,
} from '@mycelium/component/cli'
import { type Caller, converse } from '@mycelium/component/conversation'
import { formatTarget, parseTarget } from '@mycelium/endpoints/component'
import { readCopies } from '@mycelium/tasks/component'
import {
  MEMORY_BYTES_MAX,
  MODULE_BYTES_MAX,
  PROCESS_NAME,
  REPLICA_COUNT,
  START_FILES_BYTES_MAX,
  START_FILES_MAX,
} from '../constants.ts'
import type { ProcessAddress } from '../core/definition.ts'
import { ProcessConflictError, ProcessNotFoundError, ProcessUnavailableError } from '../errors.ts'
import { inspectProgram } from '../program/prepare-module.ts'
import { prepareAloud } from './cli-prepare.ts'
import { PROCESS_COMMANDS, type ProcessView } from './commands.ts'

const MIB = 2 ** 20

/** The arguments and options of `process run`. */
export interface RunOptions extends NodeOptions {
  readonly file: string
  readonly args?: readonly string[]
  readonly name?: string
  readonly listen?: string
  readonly everywhere?: boolean
  readonly env?: readonly string[]
  readonly copy?: readonly string[]
  /** The limit in MiB. */
  readonly memory?: number | undefined
  readonly cpuSeconds?: number
  readonly on?: readonly string[]
  readonly pipeTo?: string
  readonly close?: boolean
}

/** What a process would start with. */
export interface ProcessPlan {
  readonly name: string
  /** Its address, as `HOST:PORT`. */
  readonly listen: string | undefined
  readonly acceptsConnections: boolean
  readonly initialMemoryBytes: number
  readonly memoryBytesMax: number
}

/** Makes those checks of `runProcess` that need neither a daemon nor a tool. */
export async function planProcess(options: RunOptions): Promise<ProcessPlan> {
  const { settings, program } = await readInputs(options)
  const { name, listen, memoryBytesMax } = settings
  return { name, listen: listen && formatTarget(listen), ...program, memoryBytesMax }
}

export async function runProcess(
  options: RunOptions,
  context: CommandContext,
): Promise<ProcessView> {
  const { signal } = context
  const { settings, source, files, contents } = await readInputs(options)
  await checkNetwork(settings.name, options, context)
  const module = await prepareAloud(source, context)
  const input = {
    ...settings,
    moduleBytes: module.length,
    files: files.map(({ path, bytes }) => ({ path, sizeBytes: bytes?.length })),
  }
  const onMessage = (_: unknown, caller: Caller): void =>
    caller.beside(upload([module, ...contents], caller))
  const command = { name: 'process.run', input }
  // SAFETY: the daemon's result follows the command's specification.
  return (await converse(pathsOf(options).socket, command, { signal, onMessage })) as ProcessView
}

/** Reads the module and the files, and checks them and the options. */
async function readInputs(options: RunOptions) {
  const { file, copy = [] } = options
  const settings = settingsOf(options)
  const source = await readBounded({ file, what: 'the module', bytesMax: MODULE_BYTES_MAX })
  const program = inspectProgram(source)
  const files = await readCopies(copy, {
    filesMax: START_FILES_MAX,
    bytesMax: START_FILES_BYTES_MAX,
  })
  const contents = files.flatMap(({ bytes }) => (bytes ? [bytes] : []))
  const neededBytes = contents.reduce((sum, { length }) => sum + length, program.initialMemoryBytes)
  if (neededBytes > settings.memoryBytesMax) {
    throw new UsageError(
      `${file} starts with ${Math.ceil(neededBytes / MIB)} MiB of memory and files, ` +
        `but --memory is ${settings.memoryBytesMax / MIB} MiB`,
    )
  }
  return { settings, source, program, files, contents }
}

function settingsOf(options: RunOptions) {
  const { file, listen, everywhere, pipeTo, close, memory, env = [], on = [] } = options
  const name =
    options.name ??
    basename(file)
      .toLowerCase()
      .replace(/\.wasm$/, '')
      .replace(/[^a-z0-9]+/g, '-')
  if (!PROCESS_NAME.test(name))
    throw new UsageError(`--name must be 1 to 63 of a-z, 0-9 and -, got ${name}`)
  if (everywhere && listen === undefined) throw new UsageError('--everywhere needs --listen')
  if (close && pipeTo === undefined) throw new UsageError('--close needs --pipe-to')
  if (memory !== undefined && memory * MIB > MEMORY_BYTES_MAX)
    throw new UsageError(
      `--memory of a process is at most ${MEMORY_BYTES_MAX / MIB} MiB, got ${memory}`,
    )
  const nodes = on.flatMap((list) => list.split(','))
  if (nodes.length > REPLICA_COUNT) throw new UsageError('--on takes at most three nodes')
  return {
    name,
    args: options.args,
    // The last value of a variable counts. Many programs complain without a home directory.
    env: [
      ...new Map(['HOME=/', ...env].map((one) => [one.split('=')[0], variableOf(one)])).values(),
    ],
    listen: listen === undefined ? undefined : addressOf(listen),
    isEverywhere: everywhere,
    memoryBytesMax: memory === undefined ? MEMORY_BYTES_MAX : memory * MIB,
    cpuSeconds: options.cpuSeconds,
    nodes,
    pipe: pipeTo === undefined ? undefined : { to: pipeTo, closes: close },
  }
}

function variableOf(text: string): string {
  if (text.includes('=')) return text
  const value = process.env[text]
  if (value === undefined) throw new UsageError(`--env ${text}: this shell has no such variable`)
  return `${text}=${value}`
}

function addressOf(text: string): ProcessAddress {
  const address = parseTarget(/^\d+$/.test(text) ? `127.0.0.1:${text}` : text)
  if (address && 'host' in address) return address
  throw new UsageError(`--listen must be PORT or HOST:PORT, got ${text}`)
}

async function checkNetwork(
  name: string,
  options: RunOptions,
  { signal }: CommandContext,
): Promise<void> {
  const init = { paths: pathsOf(options), signal }
  const { members: nodes } = await clientOf(NODE_COMMANDS)('nodes', {}, init)
  if (nodes.length < REPLICA_COUNT) {
    throw new ProcessUnavailableError(
      `a process needs three full or light nodes, and this network has ${nodes.length}`,
    )
  }
  const { processes } = await clientOf(PROCESS_COMMANDS)('process.list', {}, init)
  const names = processes.map((one) => one.name)
  if (names.includes(name)) {
    throw new ProcessConflictError(`there is already a process ${name}`, {
      remedy: 'give another --name, or kill it',
    })
  }
  const { pipeTo } = options
  if (pipeTo !== undefined && !names.includes(pipeTo)) throw new ProcessNotFoundError(pipeTo)
}

async function upload(contents: readonly Uint8Array[], caller: Caller): Promise<void> {
  for (const bytes of contents) {
    for (let at = 0; at < bytes.length; at += MIB) await caller.send(bytes.subarray(at, at + MIB))
  }
}
