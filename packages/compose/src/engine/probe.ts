/**
 * Runs short commands in the probe, a container that sees the guest's disks. It does no work
 * between two requests, and ends when nobody asks.
 */
import { randomUUID } from 'node:crypto'
import { FrameReader, LineReader } from '../core/engine-output.ts'
import { PROBE_BINDS } from '../core/usage.ts'
import { EngineUnreachableError } from '../errors.ts'
import type { EngineApi } from './engine-api.ts'
import { failing } from './images.ts'
import { keptContainer } from './kept-container.ts'

const PROBE = 'mycelium-usage'
/** The probe waits this long for another request. A start costs far more than an answer. */
const PROBE_IDLE_SECONDS = 60
/** The most lines that are read of one answer. */
const PROBE_LINES_MAX = 64

/** Runs a shell script of one line, and returns its standard output. */
export async function runInProbe(api: EngineApi, script: string): Promise<string[]> {
  const id = await keptContainer(api, PROBE, {
    Cmd: [
      '/usr/bin/sh',
      '-c',
      `while read -r -t ${PROBE_IDLE_SECONDS} line; do eval "$line"; done`,
    ],
    ...{ OpenStdin: true, StopSignal: 'SIGKILL' },
    HostConfig: {
      Binds: ['/usr:/usr:ro', ...PROBE_BINDS],
      ...{ NetworkMode: 'host', LogConfig: { Type: 'none' } },
      // Compiling the filter would slow each start.
      SecurityOpt: ['seccomp=unconfined'],
    },
  }).catch(failing('the probe cannot be created'))
  // The probe may have been ending at the first attempt.
  const lines = (await askProbe(api, { id, script })) ?? (await askProbe(api, { id, script }))
  if (lines === undefined) throw new EngineUnreachableError('the probe ended without an answer')
  return lines
}

/** Returns undefined if the probe ends first. Callers share its output, so each uses a mark. */
async function askProbe(
  api: EngineApi,
  { id, script }: Record<'id' | 'script', string>,
): Promise<string[] | undefined> {
  const stream = await api.attach(`POST /containers/${id}/attach`, {
    query: { stream: '1', stdin: '1', stdout: '1' },
  })
  try {
    await api.call(`POST /containers/${id}/start`).catch(failing('the probe cannot start'))
    const mark = randomUUID()
    stream.write(`echo ${mark}; ${script}; echo ${mark}\n`)
    const [frames, reader] = [new FrameReader(), new LineReader()]
    let answer: string[] | undefined
    for await (const chunk of api.read(stream)) {
      for (const line of frames.push(chunk).flatMap(({ bytes }) => reader.push(bytes))) {
        if (answer && (line === mark || answer.push(line) === PROBE_LINES_MAX)) return answer
        if (line === mark) answer = []
      }
    }
    return undefined
  } finally {
    stream.destroy()
  }
}
