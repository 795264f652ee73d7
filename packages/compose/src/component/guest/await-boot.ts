/** Waits for a guest that boots from a snapshot to start its services. */
import { pause } from '@mycelium/interface/system'
import { BOOT_END, isAwaitingBoot } from '../../core/status/service-status.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { consoleOf, withReadyEngine } from './engine-access.ts'
import type { ProjectRecord } from '../store.ts'

/** The boot waits for the health of each service that another depends on. */
const START_MS_MAX = 600_000
const POLL_INTERVAL_MS = 2_000

/** The engine responds before the services are started, and until then they look failed. */
export async function awaitBoot(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<void> {
  const { clock } = context
  const { signal } = call
  await withReadyEngine(context, record, call, async (engine) => {
    const until = clock.now() + START_MS_MAX
    for (; clock.now() < until; await pause(POLL_INTERVAL_MS, signal, clock)) {
      signal.throwIfAborted()
      const waiting = (await engine.services({ signal })).filter(isAwaitingBoot)
      if (waiting.length === 0) return
      if ((await consoleOf(context, record.name, signal)).some((one) => BOOT_END.test(one))) return
      call.waitFor(`${waiting.map(({ name }) => name).join(', ')} to start`)
    }
  })
}
