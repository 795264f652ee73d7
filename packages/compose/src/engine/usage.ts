/**
 * Measures a guest's use of disk and memory on demand. The engine reports neither, so a probe
 * container does. It ends when nobody asks, so that an idle guest does no work for it.
 */
import { randomUUID } from 'node:crypto'
import { FrameReader, LineReader } from '../core/engine-output.ts'
import { SHARES_PROBE, silentSharesIn } from '../core/shares/silent-shares.ts'
import { parseProbe, PROBE_BINDS, PROBE_SCRIPT, type ProjectUsage } from '../core/usage.ts'
import { EngineUnreachableError } from '../errors.ts'
import { type EngineApi, unless } from './engine-api.ts'
import { failing } from './images.ts'
import { keptContainer } from './kept-container.ts'

const PROBE = 'mycelium-usage'
/** The probe waits this long for another request. A start costs far more than an answer. */
const PROBE_IDLE_SECONDS = 60
/** The most lines that are read of one answer. */
const PROBE_LINES_MAX = 64

interface Stats {
  readonly memory_stats: {
    readonly usage?: number
    readonly stats?: { readonly inactive_file?: number }
  }
}

export async function measureUsage(api: EngineApi): Promise<ProjectUsage> {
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
  const lines = (await askProbe(api, id)) ?? (await askProbe(api, id))
  if (lines === undefined) throw new EngineUnreachableError('the probe ended without an answer')
  const { LayersSize } = await api.json<{ LayersSize: number }>('GET /system/df', {
    query: { type: 'image' },
  })
  return {
    ...parseProbe(lines),
    imagesBytes: LayersSize,
    containerMemoryBytes: await containerMemory(api),
    silentShares: silentSharesIn(lines),
  }
}

/** Returns undefined if the probe ends first. Callers share its output, so each uses a mark. */
async function askProbe(api: EngineApi, id: string): Promise<string[] | undefined> {
  const stream = await api.attach(`POST /containers/${id}/attach`, {
    query: { stream: '1', stdin: '1', stdout: '1' },
  })
  try {
    await api.call(`POST /containers/${id}/start`).catch(failing('the probe cannot start'))
    const mark = randomUUID()
    stream.write(`echo ${mark}; ${PROBE_SCRIPT}; ${SHARES_PROBE}; echo ${mark}\n`)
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

/** As in `docker stats`, file pages that have not been used lately do not count. */
async function containerMemory(api: EngineApi): Promise<Record<string, number>> {
  const bytes: Record<string, number> = {}
  const query = { stream: '0', 'one-shot': '1' }
  for (const { Id } of await api.json<{ Id: string }[]>('GET /containers/json')) {
    const found = await api
      .json<Stats>(`GET /containers/${Id}/stats`, { query })
      .catch(unless(404, 409))
    const { usage, stats } = found?.memory_stats ?? {}
    if (usage !== undefined) bytes[Id] = Math.max(0, usage - (stats?.inactive_file ?? 0))
  }
  return bytes
}
