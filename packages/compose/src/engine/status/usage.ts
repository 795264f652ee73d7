/** Measures a guest's use of disk and memory. The engine reports neither, so the probe does. */
import { SHARES_PROBE, silentSharesIn } from '../../core/shares/silent-shares.ts'
import {
  parseProbe,
  PROBE_SCRIPT,
  type ProjectRoom,
  type ProjectUsage,
} from '../../core/status/usage.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'
import type { Probe } from './probe.ts'

interface Stats {
  readonly memory_stats: {
    readonly usage?: number
    readonly stats?: { readonly inactive_file?: number }
  }
}

export async function measureRoom(
  { signal }: EngineApi,
  probe: Probe,
): Promise<ProjectRoom & Pick<ProjectUsage, 'memory'>> {
  const lines = await probe.run(`${PROBE_SCRIPT}; ${SHARES_PROBE}`, signal)
  return { ...parseProbe(lines), silentShares: silentSharesIn(lines) }
}

export async function measureUsage(api: EngineApi, probe: Probe): Promise<ProjectUsage> {
  const room = await measureRoom(api, probe)
  const { LayersSize } = await api.json<{ LayersSize: number }>('GET /system/df', {
    query: { type: 'image' },
  })
  return {
    ...room,
    imagesBytes: LayersSize,
    containerMemoryBytes: await containerMemory(api),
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
