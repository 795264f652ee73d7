import { serveCalls } from '@mycelium/component'
import type { DiskSnapshots } from '@mycelium/endophyte'
import type { BulkChannelProvider } from '@mycelium/interface'
import { snapshotsPurpose } from '../channels/purposes.ts'
import { performSnapshotRequest, snapshotRequest } from '../snapshots/requests.ts'

/** Serves the daemon's requests for the snapshots of a host process's disk. Never rejects. */
export async function serveSnapshots(
  near: BulkChannelProvider,
  { vm, disk }: { readonly vm: string; readonly disk: () => DiskSnapshots | undefined },
  signal: AbortSignal,
): Promise<void> {
  try {
    for await (const channel of near.accept(snapshotsPurpose(vm), { signal })) {
      void serveCalls(channel, async ({ value }, gone) => {
        return await performSnapshotRequest(disk(), snapshotRequest.parse(value), gone)
      })
    }
  } catch {
    // The process is ending, which also ends the channels.
  }
}
