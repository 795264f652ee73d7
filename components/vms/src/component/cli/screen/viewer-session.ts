import type { Duplex } from 'node:stream'
import { type RelayEffect, ScreenRelay } from '../../../core/screen/relay.ts'
import { followScreen, type ScreenConnection, type ScreenTarget } from './follow-screen.ts'

/**
 * Shows a VM's screen to an admitted viewer until it leaves. This is the I/O shell of
 * {@link ScreenRelay}. Rejects as `followScreen` does.
 */
export async function serveViewer(viewer: Duplex, target: ScreenTarget): Promise<void> {
  const relay = new ScreenRelay(target.name)
  const left = new AbortController()
  let server: ScreenConnection | undefined
  // All writes start at once, so that the effects of the two sides cannot interleave.
  const perform = async (effects: readonly RelayEffect[]): Promise<void> => {
    const writes = effects.map(async (effect) => {
      if (effect.type === 'reconnect') server?.close()
      else if (effect.type === 'to-server') await server?.send(effect.bytes)
      else await new Promise((written) => viewer.write(effect.bytes, written))
    })
    await Promise.all(writes)
  }
  const upload = async (): Promise<void> => {
    try {
      for await (const bytes of viewer) await perform(relay.fromViewer(bytes as Uint8Array))
    } catch (error) {
      if (error instanceof RangeError) throw error // any other means that the viewer has left
    } finally {
      left.abort()
    }
  }
  const signal = AbortSignal.any([target.signal, left.signal])
  const download = followScreen({ ...target, signal }, (connection) => {
    server = connection
    void perform(relay.connected())
    return (bytes) => perform(relay.fromServer(bytes))
  })
  await Promise.all([upload(), download])
}
