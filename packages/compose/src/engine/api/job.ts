/**
 * Runs shell commands in the guest. Starts are costly, so one container serves a whole operation.
 */
import { randomUUID } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { embed } from '@mycelium/interface/embed'
import { OutputDemultiplexer, LineReader } from '../../core/engine-api/engine-output.ts'
import { causeIn, failureMessage } from '../../core/apply/failure-message.ts'
import {
  GUEST_ROOT,
  OWN_FOLDER,
  quoted,
  TURN_FOLDER,
  withVariables,
} from '../../core/apply/guest-scripts.ts'
import { PROJECT_FOLDER } from '../../core/model/project-source.ts'
import { MOUNTED_FOLDER } from '../../core/model/share-mount.ts'
import { ComposeFailedError, EngineUnreachableError } from '../../errors.ts'
import { type EngineApi, unless } from './engine-api.ts'

const SET_UP = embed('./job.sh', import.meta.url)

/** An empty image that the guest has. */
export const TOOLS_IMAGE = 'mycelium-tools'
const WRITER = 'mycelium-job'
const LAYERS_FOLDER = '/var/lib/docker/overlay2'
/** How many of the last lines of a command's output are kept. */
export const JOB_LINES_MAX = 256

interface Outcome {
  readonly isDone: boolean
  readonly lines: readonly string[]
}

/**
 * Runs `work` with a shell container. A `writes` job kills the previous one, whose caller has died
 * or given up, so there is one writer and no lock to go stale. An abandoned job ends after its
 * current command. A `configures` job may also change the engine's files and signal it. What
 * a `mounts` job mounts in the directory of shares stays mounted in the guest. A `layers` job sees
 * the layers of images and containers. A `tunes` job may change the settings of the guest's kernel.
 */
export async function withJob<T>(
  api: EngineApi,
  kind: 'reads' | 'writes' | 'configures' | 'mounts' | 'layers' | 'tunes',
  work: (job: Job) => Promise<T>,
): Promise<T> {
  if (kind === 'writes') await removeContainer(api, WRITER)
  const guestPaths = kind === 'configures' ? ['/etc', '/run'] : []
  const { Id } = await api.json<{ Id: string }>('POST /containers/create', {
    query: kind === 'writes' ? { name: WRITER } : {},
    json: {
      ...{ Image: TOOLS_IMAGE, Cmd: ['/usr/bin/sh'], StopSignal: 'SIGKILL' },
      ...{ OpenStdin: true, StdinOnce: true, AttachStdin: true },
      Env: ['PATH=/usr/sbin:/usr/bin', 'HOME=/root'],
      HostConfig: {
        Binds: [
          '/usr:/usr:ro',
          ...['/srv', '/run/docker.sock', TURN_FOLDER].map((path) => `${path}:${path}`),
          ...guestPaths.map((path) => `${path}:${GUEST_ROOT}${path}`),
          ...(kind === 'mounts' ? [`${MOUNTED_FOLDER}:${MOUNTED_FOLDER}:rshared`] : []),
          ...(kind === 'layers' ? [`${LAYERS_FOLDER}:${LAYERS_FOLDER}`] : []),
        ],
        ...(kind === 'configures' && { PidMode: 'host' }),
        ...(kind === 'mounts' && { CapAdd: ['SYS_ADMIN'] }),
        ...(kind === 'tunes' && { IpcMode: 'host', ReadonlyPaths: [] }),
        NetworkMode: 'host',
        // The job has the engine's socket anyway, and compiling the filter slows its start.
        SecurityOpt: ['seccomp=unconfined'],
        // This includes CAP_SYS_RESOURCE where the engine has it, which opens the disk's reserve.
        CapAdd: ['ALL'],
        LogConfig: { Type: 'none' },
        AutoRemove: true,
      },
    },
  })
  return await withShell(api, Id, (job, stream) => {
    stream.write(`${withVariables({ OWN_FOLDER, PROJECT_FOLDER, TURN_FOLDER }, SET_UP)}\n`)
    return work(job)
  })
}

/** Starts a container whose command is a shell, and ends its input after `work`. */
export async function withShell<T>(
  api: EngineApi,
  Id: string,
  work: (job: Job, stream: Duplex) => Promise<T>,
): Promise<T> {
  const stream = await api.attach(`POST /containers/${Id}/attach`, {
    query: { stream: '1', stdin: '1', stdout: '1', stderr: '1' },
  })
  try {
    await api.call(`POST /containers/${Id}/start`)
    return await work(new Job(api, Id, stream), stream)
  } finally {
    stream.destroy()
  }
}

export async function removeContainer(api: EngineApi, name: string): Promise<void> {
  const old = await api.json<{ Id: string }>(`GET /containers/${name}/json`).catch(unless(404))
  if (!old) return
  // It may be removing itself.
  await api.call(`DELETE /containers/${old.Id}`, { query: { force: '1' } }).catch(unless(404, 409))
  await api
    .call(`POST /containers/${old.Id}/wait`, { query: { condition: 'removed' } })
    .catch(unless(404))
}

/** A shell that runs one command at a time in the project directory. */
export class Job {
  readonly api: EngineApi
  readonly #id: string
  readonly #stream: Duplex
  readonly #lines: AsyncGenerator<string, never>
  readonly #mark = randomUUID()

  constructor(api: EngineApi, id: string, stream: Duplex) {
    this.api = api
    this.#id = id
    this.#stream = stream
    this.#lines = this.#read()
  }

  async attempt(words: readonly string[], onLine?: (line: string) => void): Promise<Outcome> {
    return await this.#send(quoted(...words), onLine)
  }

  /**
   * Runs a command and returns its output.
   * @throws {ComposeFailedError} if it fails
   */
  async run(...words: readonly string[]): Promise<readonly string[]> {
    return linesOf(await this.attempt(words))
  }

  /** Returns the paths of all entries of a directory, if it exists. Their names must be plain. */
  async list(folder: string): Promise<string[]> {
    const paths: string[] = []
    linesOf(await this.attempt(['list_names', folder], (name) => paths.push(`${folder}/${name}`)))
    return paths
  }

  /** Writes a file with a final newline. The text appears in no process's arguments. */
  async write(path: string, text: string): Promise<void> {
    linesOf(await this.#send(`cat > ${quoted(path)} <<'${this.#mark}'\n${text}\n${this.#mark}`))
  }

  /** Writes `NAME.next` in `OWN_FOLDER`. `commit NAME` later renames it to `NAME`. */
  async draft(name: string, text: string): Promise<void> {
    await this.write(`${OWN_FOLDER}/${name}.next`, text)
  }

  /**
   * Replaces files in `OWN_FOLDER` in order, each atomically, after flushing all earlier writes.
   */
  async save(texts: Readonly<Record<string, string>>): Promise<void> {
    for (const [name, text] of Object.entries(texts)) await this.draft(name, text)
    await this.run('commit', ...Object.keys(texts))
  }

  async unpack(path: string, tar: AsyncIterable<Uint8Array>): Promise<void> {
    await this.api.call(`PUT /containers/${this.#id}/archive`, { query: { path }, tar })
  }

  async #send(script: string, onLine?: (line: string) => void): Promise<Outcome> {
    // The braces keep the shell from running a command that a broken connection has truncated.
    this.#stream.write(`{ { ${script}\n} < /dev/null 2>&1; echo "${this.#mark}$?"; }\n`)
    const lines: string[] = []
    for (;;) {
      const [line = '', code] = (await this.#lines.next()).value.split(this.#mark)
      if (line !== '') {
        onLine?.(line)
        if (lines.push(line) > JOB_LINES_MAX) lines.shift()
      }
      if (code !== undefined) return { isDone: code === '0', lines }
    }
  }

  async *#read(): AsyncGenerator<string, never> {
    const frames = new OutputDemultiplexer()
    const lines = new LineReader()
    for await (const chunk of this.api.read(this.#stream)) {
      for (const { bytes } of frames.push(chunk)) yield* lines.push(bytes)
    }
    throw new EngineUnreachableError('the connection ended, or a newer command took over')
  }
}

function linesOf({ isDone, lines }: Outcome): readonly string[] {
  if (isDone) return lines
  throw new ComposeFailedError(
    failureMessage("the guest cannot store the project's files", { said: causeIn(lines) }),
  )
}
