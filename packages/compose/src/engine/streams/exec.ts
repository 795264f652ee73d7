/** Runs a command in a service's container. */
import { type Duplex, Readable } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { OutputDemultiplexer, type OutputPiece } from '../../core/engine-api/engine-output.ts'
import { EngineUnreachableError, NoServiceError } from '../../errors.ts'
import { containerOf } from '../resources/containers.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'

export interface TerminalSize {
  readonly rows: number
  readonly columns: number
}

export interface ExecRequest {
  readonly service: string
  readonly command: readonly string[]
  readonly user?: string | undefined
  readonly workdir?: string | undefined
  /** Allocates a terminal of this size. All output then goes to `stdout`. */
  readonly terminal?: TerminalSize | undefined
  readonly stdin?: AsyncIterable<Uint8Array> | undefined
}

export interface Execution {
  /** The command's output. The command blocks while it is not read. */
  readonly output: AsyncIterable<OutputPiece>
  resize(size: TerminalSize): Promise<void>
  /** Returns the exit code. Call it after `output` has ended. */
  exitCode(): Promise<number>
}

/** The exit code is polled, since the engine may record it a moment after the output ends. */
const EXIT_POLLS_MAX = 100
const EXIT_POLL_INTERVAL_MS = 100

export async function exec(api: EngineApi, request: ExecRequest): Promise<Execution> {
  const { service, terminal, stdin } = request
  const container = await containerOf(api, service)
  if (container.State.Status !== 'running') {
    throw new NoServiceError(
      `service ${service} is not running: read its logs, start it, or give --one-off ` +
        'to run the command in a new container with its volumes and environment',
    )
  }
  const screen = terminal ? { Tty: true, ConsoleSize: [terminal.rows, terminal.columns] } : {}
  const { Id } = await api.json<{ Id: string }>(`POST /containers/${container.Id}/exec`, {
    json: {
      ...{ Cmd: request.command, User: request.user, WorkingDir: request.workdir, ...screen },
      ...{ AttachStdin: stdin !== undefined, AttachStdout: true, AttachStderr: true },
    },
  })
  const stream = await api.attach(`POST /exec/${Id}/start`, { json: screen })
  return {
    ...connectProcess(api, stream, {
      ...{ terminal, stdin, route: `/exec/${Id}` },
      hasEnded: async () => (await codeOf(api, Id)) !== null,
    }),
    async exitCode() {
      for (let poll = 0; poll < EXIT_POLLS_MAX; poll++) {
        const code = await codeOf(api, Id)
        if (code !== null) return code
        await setTimeout(EXIT_POLL_INTERVAL_MS)
      }
      throw new EngineUnreachableError('the connection ended while the command ran')
    },
  }
}

interface AttachedProcess extends Pick<ExecRequest, 'terminal' | 'stdin'> {
  /** The path of the process in the engine's API. */
  readonly route: `/${string}`
  readonly hasEnded: () => Promise<boolean>
}

/** Sends the input of a process to the stream that is attached to it, and reads its output. */
export function connectProcess(
  api: EngineApi,
  stream: Duplex,
  { terminal, stdin, route, hasEnded }: AttachedProcess,
): Omit<Execution, 'exitCode'> {
  if (stdin) {
    const input = Readable.from(stdin, { objectMode: false }).on('error', (error) =>
      stream.destroy(error),
    )
    // With a terminal, the engine would cut off the output at the end of the input.
    input.pipe(stream, { end: !terminal }).on('close', () => input.destroy())
  }
  async function* output(): AsyncGenerator<OutputPiece> {
    const frames = new OutputDemultiplexer()
    try {
      for await (const bytes of api.read(stream))
        yield* terminal ? [{ stream: 'stdout', bytes } as const] : frames.push(bytes)
    } catch (error) {
      // A command that ends before it has read all its input breaks the connection.
      if (!stdin || !(error instanceof EngineUnreachableError) || !(await hasEnded())) throw error
    }
  }
  return {
    output: output(),
    async resize({ rows, columns }) {
      // The command may just have ended.
      await api
        .call(`POST ${route}/resize`, { query: { h: `${rows}`, w: `${columns}` } })
        .catch(unless(400, 404, 409, 500))
    },
  }
}

async function codeOf(api: EngineApi, id: string): Promise<number | null> {
  return (await api.json<{ ExitCode: number | null }>(`GET /exec/${id}/json`)).ExitCode
}
