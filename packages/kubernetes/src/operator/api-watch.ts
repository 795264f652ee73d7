import { pause, within } from '@mycelium/interface/system'
import type { KubernetesClient } from '../client.ts'

const POLL_INTERVAL_MS = 1_000

async function isReady(client: KubernetesClient, ms: number, end: AbortSignal): Promise<boolean> {
  return await within(ms, end, (signal) => client.request('GET', '/readyz', { signal })).then(
    () => true,
    () => false,
  )
}

/** Resolves when the API server reports ready within `ms`, or when `signal` aborts. */
export async function untilReady(
  client: KubernetesClient,
  ms: number,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted && !(await isReady(client, ms, signal)))
    await pause(POLL_INTERVAL_MS, signal)
}

/** Resolves when the API server has not been ready for `ms`, or when `signal` aborts. */
export async function untilDown(
  client: KubernetesClient,
  ms: number,
  signal: AbortSignal,
): Promise<void> {
  for (let isDown = false; !isDown && !signal.aborted;) {
    await pause(POLL_INTERVAL_MS, signal)
    isDown = await within(ms, signal, async (late) => {
      await untilReady(client, ms, late)
      return late.aborted
    })
  }
}
