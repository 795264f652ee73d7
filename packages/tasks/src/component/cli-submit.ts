/** The command line's side of the conversation of `task.map`. */
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { type Caller, converse } from '@mycelium/component/conversation'
import { BLOB_BYTES_MAX, FILES_MAX } from '../constants.ts'
import { readCopies } from './cli-files.ts'
import type { MappedInput } from './map-inputs.ts'
import type { TaskReport } from './submitter.ts'

const MESSAGE_BYTES = 2 ** 20
/** The suffix of the directory beside a result, which has the files of `/out`. */
export const FILES_SUFFIX = '.files'

/** The options of `task run` and `task map`. */
export interface TaskOptions extends NodeOptions {
  readonly as?: string
  readonly copy?: readonly string[]
  readonly env?: readonly string[]
  readonly memory?: number
  readonly namespace?: string
  readonly timeout: number
  readonly requires?: readonly string[]
  readonly verify?: true
  readonly liars?: number
}

export interface Submission {
  readonly module: Uint8Array
  readonly args: readonly string[]
  readonly inputs: AsyncIterable<Uint8Array> | Iterable<Uint8Array>
  /** Is called once for each input, one call at a time. `outputs` is stdout and then the files. */
  readonly receive: (mapped: MappedInput, outputs: readonly Buffer[]) => Promise<void> | void
  readonly signal: AbortSignal
}

/** Returns the fields that `task.run` and `task.map` have in common. */
export function limitsOf({ timeout, requires = [], liars, verify }: TaskOptions) {
  return { timeoutSeconds: timeout, requires: [...requires], liarsMax: liars ?? (verify ? 1 : 0) }
}

/** Has the daemon run a module for each input. */
export async function submit(options: TaskOptions, submission: Submission): Promise<void> {
  const { module, args, inputs, receive, signal } = submission
  const { as: inputPath, copy = [], env, memory: memoryMebibytes, namespace } = options
  const copied = await readCopies(copy, { filesMax: FILES_MAX, bytesMax: BLOB_BYTES_MAX })
  const files = copied.flatMap(({ path, bytes }) => (bytes ? { path, bytes } : []))
  const input = {
    ...{ ...limitsOf(options), args, env, inputPath, memoryMebibytes, namespace },
    moduleBytes: module.length,
    files: files.map(({ path, bytes }) => ({ path, sizeBytes: bytes.length })),
  }
  const upload = async (caller: Caller): Promise<void> => {
    for (const bytes of [module, ...files.map((file) => file.bytes)]) await send(caller, bytes)
    for await (const bytes of inputs) {
      await caller.send({ sizeBytes: bytes.length })
      await send(caller, bytes)
    }
    await caller.send({})
  }
  let current: { mapped: MappedInput; sizes: number[]; chunks: Buffer[]; left: number } | undefined
  const onMessage = async (message: unknown, caller: Caller): Promise<void> => {
    if (current && message instanceof Buffer) {
      current.chunks.push(message)
      current.left -= message.length
    } else if ('index' in (message as object)) {
      const mapped = message as MappedInput
      const sizes = 'error' in mapped ? [] : [mapped.output, ...mapped.files].map(sizeOf)
      current = { mapped, sizes, chunks: [], left: sizes.reduce((sum, size) => sum + size, 0) }
    } else caller.beside(upload(caller))
    if (current?.left !== 0) return
    const { mapped, sizes, chunks } = current
    current = undefined
    await receive(mapped, split(Buffer.concat(chunks), sizes))
  }
  await converse(pathsOf(options).socket, { name: 'task.map', input }, { signal, onMessage })
}

/** Writes the files of `/out` into the directory beside a result. */
export async function writeFiles(
  result: string,
  { files }: TaskReport,
  [, ...contents]: readonly Buffer[],
): Promise<void> {
  for (const [index, { path }] of files.entries()) {
    const file = join(result + FILES_SUFFIX, path)
    await mkdir(dirname(file), { recursive: true, mode: 0o700 })
    await writeFile(file, contents[index] ?? '', { mode: 0o600, flush: true })
  }
}

/** Returns the lines of a program's standard error, and of its exit unless that is a success. */
export function complaintsOf({ stderr, exitCode, trap }: TaskReport): string[] {
  const exit = trap ? `The program trapped: ${trap}.` : `The program exited with ${exitCode}.`
  return [...stderr.split('\n').filter(Boolean), ...(exitCode === 0 ? [] : [exit])]
}

export function liarLineOf(node: string): string {
  return `${node} is Byzantine. This node excludes it for two days.`
}

function sizeOf({ sizeBytes }: { readonly sizeBytes: number }): number {
  return sizeBytes
}

function split(bytes: Buffer, sizes: readonly number[]): Buffer[] {
  let offset = 0
  return sizes.map((size) => bytes.subarray(offset, (offset += size)))
}

async function send(caller: Caller, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length; at += MESSAGE_BYTES)
    await caller.send(bytes.subarray(at, at + MESSAGE_BYTES))
}
