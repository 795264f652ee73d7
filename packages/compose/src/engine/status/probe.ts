/**
 * Runs short commands in the probe, a container that sees the guest's disks. It does no work
 * between two requests, and ends when nobody asks.
 */
import { randomUUID } from 'node:crypto'
import { addAbortListener } from 'node:events'
import type { Duplex } from 'node:stream'
import { embed } from '@mycelium/interface/embed'
import { OutputDemultiplexer, LineReader } from '../../core/engine-api/engine-output.ts'
import { PROBE_BINDS } from '../../core/status/usage.ts'
import { EngineUnreachableError } from '../../errors.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { failing } from '../resources/images.ts'
import { keptContainer } from '../api/kept-container.ts'

const PROBE = 'mycelium-usage'
/** The most lines that are read of one answer. */
const PROBE_LINES_MAX = 64

const CONFIG = {
  Cmd: ['/usr/bin/sh', '-c', embed('./probe.sh', import.meta.url)],
  ...{ OpenStdin: true, StopSignal: 'SIGKILL' },
  HostConfig: {
    Binds: ['/usr:/usr:ro', ...PROBE_BINDS],
    ...{ NetworkMode: 'host', LogConfig: { Type: 'none' } },
    // Compiling the filter would slow each start.
    SecurityOpt: ['seccomp=unconfined'],
  },
}

/** A connection to the input and output of the running probe. */
interface Attachment {
  readonly lines: AsyncIterator<string>
  readonly input: Duplex
  /** Closes the connection, and fails a pending read with the reason. */
  readonly closed: AbortController
}

/**
 * A client of the probe. It stays attached between requests, because the handshakes and calls of a
 * new attachment make a replicated guest send about half a megabyte of checkpoints.
 */
export class Probe {
  readonly #api: EngineApi
  #idle: Attachment | undefined

  /** @param api - its signal ends the attachment */
  constructor(api: EngineApi) {
    this.#api = api
  }

  /** Runs a shell script of one line, and returns its standard output. */
  async run(script: string, signal: AbortSignal): Promise<string[]> {
    const kept = this.#idle
    this.#idle = undefined
    // A kept attachment may have died unnoticed, and the probe may be ending at a new one.
    const lines =
      (kept && (await this.#ask(kept, script, signal).catch(() => signal.throwIfAborted()))) ??
      (await this.#ask(await this.#attach(signal), script, signal)) ??
      (await this.#ask(await this.#attach(signal), script, signal))
    if (lines === undefined) throw new EngineUnreachableError('the probe ended without an answer')
    return lines
  }

  async #attach(signal: AbortSignal): Promise<Attachment> {
    const closed = new AbortController()
    const api = this.#api.until(closed.signal)
    return await closingOnFailure(closed, signal, async () => {
      const id = await keptContainer(api, PROBE, CONFIG).catch(
        failing('the probe cannot be created'),
      )
      const input = await api.attach(`POST /containers/${id}/attach`, {
        query: { stream: '1', stdin: '1', stdout: '1' },
      })
      await api.call(`POST /containers/${id}/start`).catch(failing('the probe cannot start'))
      return { input, lines: linesOf(api.read(input)), closed }
    })
  }

  /** Returns undefined if the probe ends first. Callers share its output, so each uses a mark. */
  async #ask(to: Attachment, script: string, signal: AbortSignal): Promise<string[] | undefined> {
    const mark = randomUUID()
    return await closingOnFailure(to.closed, signal, async () => {
      // One write makes one packet, and so one checkpoint.
      to.input.write(`echo "$(echo ${mark}; ${script}; echo ${mark})"\n`)
      let answer: string[] | undefined
      for (let next = await to.lines.next(); !next.done; next = await to.lines.next()) {
        const line = next.value
        if (answer && (line === mark || answer.push(line) === PROBE_LINES_MAX)) {
          this.#idle?.closed.abort()
          this.#idle = to
          return answer
        }
        if (line === mark) answer = []
      }
      to.closed.abort()
      return undefined
    })
  }
}

/** Runs `work`, and aborts `closed` if it fails or if `signal` aborts meanwhile. */
async function closingOnFailure<Result>(
  closed: AbortController,
  signal: AbortSignal,
  work: () => Promise<Result>,
): Promise<Result> {
  using _ = addAbortListener(signal, () => closed.abort(signal.reason))
  try {
    signal.throwIfAborted()
    return await work()
  } catch (error) {
    closed.abort(error)
    throw error
  }
}

async function* linesOf(output: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const [frames, reader] = [new OutputDemultiplexer(), new LineReader()]
  for await (const chunk of output) {
    for (const { bytes } of frames.push(chunk)) yield* reader.push(bytes)
  }
}
