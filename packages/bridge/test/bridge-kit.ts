/** Bridges and services on loopback, which end with the test that made them. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { onTestFinished, vi } from 'vitest'
import {
  type Bridge,
  type BridgeAddress,
  type BridgeEvents,
  type BridgeExport,
  type BridgeInit,
  createBridge,
  createBridgeKey,
  fingerprintOfKey,
} from '../src/index.ts'

export const ANY_PORT = { host: '127.0.0.1', port: 0 }

export async function until(isDone: () => boolean): Promise<void> {
  await vi.waitUntil(isDone, { timeout: 60_000, interval: 5 })
}

export async function startBridge(init: BridgeInit): Promise<Bridge> {
  const bridge = createBridge({}, init)
  onTestFinished(() => bridge.stop())
  await bridge.start()
  return bridge
}

export function addressOf(bridge: Bridge): BridgeAddress {
  if (bridge.address === undefined) throw new Error('the bridge does not listen')
  return bridge.address
}

/** Starts a listening side, and returns what its dialing side needs. */
export async function startListener() {
  const [key, dialerKey] = [createBridgeKey(), createBridgeKey()]
  const listenerInit = { key, listen: ANY_PORT, peer: fingerprintOfKey(dialerKey) }
  const listener = await startBridge(listenerInit)
  const dialerInit = { key: dialerKey, dial: [addressOf(listener)], peer: fingerprintOfKey(key) }
  return { listener, listenerInit, dialerInit }
}

export async function startPair() {
  const started = await startListener()
  const dialer = await startBridge(started.dialerInit)
  await until(() => dialer.state === 'connected' && started.listener.state === 'connected')
  return { ...started, dialer }
}

/** Starts a TCP service, by default an echo. `sockets` has every connection that it ever got. */
export async function startService(serve = (socket: Socket): unknown => socket.pipe(socket)) {
  const sockets: Socket[] = []
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.push(socket.on('error', () => {}))
    serve(socket)
  })
  await once(server.listen(ANY_PORT), 'listening')
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  const address = { ...ANY_PORT, port: (server.address() as AddressInfo).port }
  const exportAs = (name: string, more: Partial<BridgeExport> = {}): BridgeExport => ({
    name,
    isHealthy: true,
    async connect() {
      const socket = connect({ ...address, allowHalfOpen: true })
      await once(socket, 'connect')
      return socket
    },
    ...more,
  })
  return { address, sockets, server, exportAs }
}

export function record<Type extends keyof BridgeEvents>(bridge: Bridge, type: Type) {
  const details: BridgeEvents[Type][] = []
  bridge.addEventListener(type, ({ detail }) => details.push(detail))
  return details
}
