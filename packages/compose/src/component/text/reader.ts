/** Has a child process read a pasted project, within limits on its time, memory and output. */
import { execFile } from 'node:child_process'
import { NotReadyError, UsageError } from '@mycelium/component'
import { prepareComposeProgram } from '@mycelium/images'
import { toDo } from '@mycelium/interface/errors'
import { moveToBackground } from '@mycelium/interface/system'
import { RESPONSE_BYTES_MAX } from '../../constants.ts'
import type { ReadProject } from '../../read/read-project.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import type { ReadRequest, ReadResponse } from '../sandbox/text-reader.ts'
import { sandboxFor } from '../sandbox/text-sandbox.ts'

const HEAP_MEBIBYTES_MAX = 256
/** How long a reader may run. It needs about a second on an idle machine. */
export const READ_MS_MAX = 60_000

/**
 * Rejects with `ERR_NODE_USAGE` if the text cannot work, and with `ERR_NODE_NOT_READY` if the node
 * is busy or cannot set up the sandbox.
 */
export async function readText(
  { readers }: Context,
  request: Omit<ReadRequest, 'command'>,
  call: Call,
): Promise<ReadProject> {
  using _slot = readers.take(call)
  const response = await runReader(request, call)
  if ('refusal' in response) throw new UsageError(response.refusal)
  const { source, findings, contents } = response
  return {
    source,
    findings,
    async *open({ sha256 }) {
      yield Buffer.from(contents[sha256] ?? '', 'base64')
    },
  }
}

/** Returns the command line of an internal command of this program, with a limited heap. */
export function readerCommand(name: string): string[] {
  const heap = `--max-old-space-size=${HEAP_MEBIBYTES_MAX}`
  return [process.execPath, ...process.execArgv, heap, process.argv[1] ?? '', 'internal', name]
}

async function runReader(
  request: Omit<ReadRequest, 'command'>,
  { signal, onProgress, waitFor }: Call,
): Promise<ReadResponse> {
  waitFor('Compose to read the project')
  const { command } = await prepareComposeProgram({ signal, onProgress })
  const { prefix, compose } = sandboxFor(command)
  const [program = '', ...args] = [...prefix, ...readerCommand('read-compose')]
  const limits = { timeout: READ_MS_MAX, maxBuffer: RESPONSE_BYTES_MAX }
  const options = { ...limits, cwd: '/', signal, killSignal: 'SIGKILL' } as const
  const [error, stdout, stderr] = await new Promise<[unknown, string, string]>((resolve) => {
    const child = execFile(program, args, options, (...outcome) => resolve(outcome))
    moveToBackground(child)
    // If the process ends before it has read its input, its exit code reports that.
    child.stdin?.on('error', () => {}).end(JSON.stringify({ ...request, command: compose }))
  })
  signal.throwIfAborted()
  // SAFETY: the reader is this program.
  if (!error) return JSON.parse(stdout) as ReadResponse
  if (stdout === '') {
    const why = stderr.split('\n', 1).join() || 'it did not start'
    throw new NotReadyError(`this node cannot read a Compose file in a sandbox (${why})`, {
      fix: 'install util-linux and let the daemon create user namespaces, or use mycelium deploy',
    })
  }
  return {
    refusal: toDo(
      `the project is too large: a node reads it within ${READ_MS_MAX / 1_000} s, ` +
        `${HEAP_MEBIBYTES_MAX} MiB of memory and ${RESPONSE_BYTES_MAX} bytes of output`,
      'use mycelium deploy on Linux',
    ),
  }
}
