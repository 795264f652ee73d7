import type { Duplex } from 'node:stream'
import { pause } from '@mycelium/interface/system'
import { openTunnel, type Tunnel } from '../../backups/tunnel.ts'

/** How long a connection waits for the bridge. Another node takes a bridge over within 15 s. */
const PATIENCE_MS = 30_000
const RETRY_MS = 500

/** Opens a tunnel whose connections wait while the bridge or the store is away. */
export function openPatientTunnel(
  connect: (signal: AbortSignal) => Promise<Duplex>,
): Promise<Tunnel> {
  return openTunnel(async (signal) => {
    const until = performance.now() + PATIENCE_MS
    for (;;) {
      try {
        return await connect(signal)
      } catch (error) {
        await pause(RETRY_MS, signal)
        if (signal.aborted || performance.now() > until) throw error
      }
    }
  })
}
