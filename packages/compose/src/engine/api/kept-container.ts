import { pause } from '@mycelium/interface/system'
import { EngineRefusedError } from '../../errors.ts'
import type { EngineApi } from './engine-api.ts'
import { TOOLS_IMAGE } from './job.ts'

const CONFLICT = 409
/** How often, and how many times, it looks for a container that another caller is creating. */
const POLL_INTERVAL_MS = 100
const POLLS_MAX = 600

/**
 * Finds or creates a container of the tools image that is kept between operations, and returns its
 * id. Its name keeps two callers from creating one each. It is found by its label, because a name
 * is taken some time before its container is usable.
 */
export async function keptContainer(
  api: EngineApi,
  label: string,
  config: object,
): Promise<string> {
  const query = { all: '1', filters: JSON.stringify({ label: [label] }) }
  const json = { Image: TOOLS_IMAGE, Labels: { [label]: '' }, ...config }
  for (let count = 1; ; count++) {
    const [found] = await api.json<{ Id: string }[]>('GET /containers/json', { query })
    if (found) return found.Id
    try {
      const request = { query: { name: label }, json }
      return (await api.json<{ Id: string }>('POST /containers/create', request)).Id
    } catch (error) {
      const isTaken = error instanceof EngineRefusedError && error.status === CONFLICT
      if (!isTaken || count === POLLS_MAX) throw error
    }
    await pause(POLL_INTERVAL_MS, api.signal)
  }
}
