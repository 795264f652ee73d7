/**
 * The manifests of a task by hash and of its result, which name their bytes by SHA-256. Both are
 * canonical CBOR, so equal results have equal bytes.
 */
import { createHash } from 'node:crypto'
import type { NodeId } from '@mycelium/interface'
import { encode } from 'cborg'
import {
  ARGUMENT_BYTES_MAX,
  ARGUMENTS_MAX,
  BLOB_BYTES_MAX,
  ERROR_BYTES_MAX,
  FILES_MAX,
  PATH_BYTES_MAX,
  REASON_CHARS_MAX,
  TIMEOUT_MS_MAX,
} from '../constants.ts'
import { TaskFrameError } from '../errors.ts'
import { TaskFields } from '../wire.ts'

/** Names some bytes. */
export interface BlobName {
  /** The SHA-256 in lower-case hex. */
  readonly hash: string
  readonly sizeBytes: number
}

export interface BlobFile extends BlobName {
  readonly path: string
}

export interface TaskManifest {
  /** The node that has the blobs. */
  readonly source: NodeId
  readonly module: BlobName
  /** The standard input. */
  readonly input: BlobName
  /** The files with which the program starts, by absolute path. */
  readonly files: readonly BlobFile[]
  /** The arguments after the program's name. */
  readonly args: readonly string[]
  readonly env: readonly string[]
  /** The limit of its memory and files together. */
  readonly memoryBytes: number
  readonly timeoutMs: number
}

export interface ResultManifest {
  readonly exitCode: number
  /** The trap that has ended the program, or else an empty string. */
  readonly trap: string
  /** The end of the standard error. */
  readonly stderr: string
  /** The standard output. */
  readonly output: BlobName
  /** The files in `/out`, by relative path. */
  readonly files: readonly BlobFile[]
}

const MEMORY_BYTES_MAX = 2 ** 32
const EXIT_CODE_MAX = 2 ** 32 - 1
const NODE_ID_BYTES_MAX = 128

export function encodeTaskManifest(task: TaskManifest): Uint8Array {
  const { source, memoryBytes, timeoutMs } = task
  return encode({ ...inputsOf(task), source, memoryBytes, timeoutMs })
}

/** Returns the seed of a task's random bytes. It is the same wherever the task is submitted. */
export function seedOf(task: TaskManifest): Uint8Array {
  return createHash('sha256')
    .update(encode(inputsOf(task)))
    .digest()
}

/** @throws {TaskFrameError} `ERR_TASKS_FRAME` */
export function decodeTaskManifest(bytes: Uint8Array): TaskManifest {
  const map = new TaskFields(bytes)
  const texts = (key: string): string[] =>
    map.list(key, ARGUMENTS_MAX).map((one) => textOf(one, ARGUMENT_BYTES_MAX))
  const task = {
    source: map.text('source', NODE_ID_BYTES_MAX) as NodeId,
    module: readName(map.map('module')),
    input: readName(map.map('input')),
    files: readFiles(map),
    args: texts('args'),
    env: texts('env'),
    memoryBytes: map.integer('memoryBytes', 1, MEMORY_BYTES_MAX),
    timeoutMs: map.integer('timeoutMs', 1, TIMEOUT_MS_MAX),
  }
  map.end()
  checkTotal([task.input, ...task.files])
  return task
}

export function encodeResultManifest(result: ResultManifest): Uint8Array {
  const { exitCode, trap, stderr, output, files } = result
  const texts = { trap: Buffer.from(trap), stderr: Buffer.from(stderr) }
  return encode({ exitCode, ...texts, output: nameOf(output), files: files.map(fileOf) })
}

/** @throws {TaskFrameError} `ERR_TASKS_FRAME`, also for a path that would leave its directory */
export function decodeResultManifest(bytes: Uint8Array): ResultManifest {
  const map = new TaskFields(bytes)
  const result = {
    exitCode: map.integer('exitCode', 0, EXIT_CODE_MAX),
    trap: Buffer.from(map.bytes('trap', REASON_CHARS_MAX)).toString(),
    // Each byte that is not UTF-8 has become a character of three bytes.
    stderr: Buffer.from(map.bytes('stderr', 3 * ERROR_BYTES_MAX)).toString(),
    output: readName(map.map('output')),
    files: readFiles(map),
  }
  map.end()
  checkTotal([result.output, ...result.files])
  const names = result.files.flatMap(({ path }) => path.split('/'))
  if (names.some((name) => /^\.{0,2}$|\0/.test(name)))
    throw new TaskFrameError('the path of an output file is not plain')
  return result
}

export function totalOf(blobs: readonly BlobName[]): number {
  return blobs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
}

/** Returns only the fields of a name. */
export function nameOf({ hash, sizeBytes }: BlobName): BlobName {
  return { hash, sizeBytes }
}

function fileOf(file: BlobFile): BlobFile {
  return { ...nameOf(file), path: file.path }
}

function inputsOf({ module, input, files, args, env }: TaskManifest): object {
  return { module: nameOf(module), input: nameOf(input), files: files.map(fileOf), args, env }
}

function readName(map: TaskFields): BlobName {
  const name = { hash: map.hash('hash'), sizeBytes: map.integer('sizeBytes', 0, BLOB_BYTES_MAX) }
  map.end()
  return name
}

function readFiles(map: TaskFields): BlobFile[] {
  return map.list('files', FILES_MAX).map((value) => {
    const file = new TaskFields(value)
    return { path: file.text('path', PATH_BYTES_MAX), ...readName(file) }
  })
}

function textOf(value: unknown, bytesMax: number): string {
  if (typeof value === 'string' && Buffer.byteLength(value) <= bytesMax) return value
  throw new TaskFrameError(`an argument must be a text of at most ${bytesMax} bytes`)
}

function checkTotal(blobs: readonly BlobName[]): void {
  if (totalOf(blobs) > BLOB_BYTES_MAX)
    throw new TaskFrameError(`its files have more than ${BLOB_BYTES_MAX} bytes`)
}
