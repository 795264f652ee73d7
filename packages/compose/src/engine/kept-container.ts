import type { EngineApi } from './engine-api.ts'
import { TOOLS_IMAGE } from './job.ts'

/**
 * Finds or creates a container of the tools image that is kept between operations, and returns its
 * id. It uses a label, because a name is taken some time before its container is usable.
 */
export async function keptContainer(
  api: EngineApi,
  label: string,
  config: object,
): Promise<string> {
  const query = { all: '1', filters: JSON.stringify({ label: [label] }) }
  const [found] = await api.json<{ Id: string }[]>('GET /containers/json', { query })
  const json = { Image: TOOLS_IMAGE, Labels: { [label]: '' }, ...config }
  return (found ?? (await api.json<{ Id: string }>('POST /containers/create', { json }))).Id
}
