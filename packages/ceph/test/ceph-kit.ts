/** Engines with real leases. */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { type CephCluster, createCephEngine } from '../src/index.ts'

/** Starts the engines of two nodes. */
export async function startEngines(cluster: CephCluster) {
  const stack = new AsyncDisposableStack()
  const root = await mkdtemp(join(tmpdir(), 'rbd-'))
  stack.defer(() => rm(root, { recursive: true }))
  const server = stack.use(createLeaseServer({}, { folder: join(root, 'leases') }))
  await server.start()
  const { socketPath } = server
  const start = async (name: string) => {
    const self = name as NodeId
    const leases = stack.use(createLeaseClient({}, { self, socketPath }))
    await leases.ready()
    const engine = stack.use(
      createCephEngine({ leases }, { self, cluster, folder: join(root, name) }),
    )
    await engine.start()
    return engine
  }
  const engines = [await start('one'), await start('other')] as const
  return { root, socketPath, engines, nodes: [], [Symbol.asyncDispose]: () => stack.disposeAsync() }
}

/** Returns the process id of the one qemu-nbd of the engine in this directory. */
export async function serverIn(folder: string): Promise<number> {
  const [file = ''] = (await readdir(join(folder, 'nbd'))).filter((name) => name.endsWith('.pid'))
  return Number(await readFile(join(folder, 'nbd', file), 'utf8'))
}
