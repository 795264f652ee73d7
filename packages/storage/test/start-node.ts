/** Starts a storage engine with its channels and lease client, for tests. */
import { join } from 'node:path'
import { createLeaseClient, type LeaseClient } from '@mycelium/lease'
import { createUnixChannels, type UnixChannels } from '@mycelium/rhizomorph'
import {
  createEmbeddedEngine,
  type EmbeddedEngine,
  type EmbeddedEngineDeps,
  type EmbeddedEngineInit,
} from '../src/index.ts'

export interface TestNode {
  readonly engine: EmbeddedEngine
  readonly channels: UnixChannels
  readonly leases: LeaseClient
  stop(): Promise<void>
}

export async function startNode(
  { root, socketPath }: { root: string; socketPath: string },
  init: Omit<EmbeddedEngineInit, 'folder'>,
  deps: Partial<EmbeddedEngineDeps> = {},
): Promise<TestNode> {
  const { self } = init
  const channels = createUnixChannels({}, { local: self, folder: join(root, 'links') })
  const leases = createLeaseClient({}, { self, socketPath })
  const engine = createEmbeddedEngine(
    { channels, leases, ...deps },
    { lanes: { hosts: ['127.0.0.1'] }, ...init, folder: join(root, self) },
  )
  await Promise.all([channels.start(), leases.ready()])
  const stop = async (): Promise<void> => {
    for (const part of [engine, channels, leases]) await part.stop()
  }
  await engine.start().catch(async (error: unknown) => {
    await stop()
    throw error
  })
  return { engine, channels, leases, stop }
}
