import { NotReadyError, serveCalls } from '@mycelium/component'
import type { BulkChannelProvider } from '@mycelium/interface'
import { snapshotsPurpose } from '../host-protocol/purposes.ts'
import {
  performSnapshotRequest,
  scrubRequest,
  snapshotRequest,
} from '../host-protocol/snapshot-requests.ts'
import type { HostedGuest } from './guest-role.ts'

/** Serves the daemon's requests to snapshot and compare a host process's disk. Never rejects. */
export async function serveSnapshots(
  near: BulkChannelProvider,
  { vm, guest }: { readonly vm: string; readonly guest: () => HostedGuest | undefined },
  signal: AbortSignal,
): Promise<void> {
  try {
    for await (const channel of near.accept(snapshotsPurpose(vm), { signal })) {
      void serveCalls(channel, async ({ value }, gone) => {
        const host = guest()?.host
        if (!scrubRequest.safeParse(value).success)
          return await performSnapshotRequest(
            host?.snapshots?.(),
            snapshotRequest.parse(value),
            gone,
          )
        const found = await host?.scrubDisk?.({ signal: gone })
        if (found === undefined) throw new NotReadyError('it does not run there')
        return { value: found }
      })
    }
  } catch {
    // The process is ending, which also ends the channels.
  }
}
