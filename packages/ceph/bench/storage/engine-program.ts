/**
 * Runs one node of `FOLDER/plan`, given the arguments `FOLDER NODE`. It writes `FOLDER/NODE.ready`
 * once it serves. At each SIGUSR2, the owner replaces its snapshot and writes `FOLDER/snapshotN`.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient } from '@mycelium/lease'
import { type createNodeCertificate, createTlsChannels } from '@mycelium/rhizomorph'
import { createEmbeddedEngine } from '@mycelium/storage'
import { SIZE_BYTES } from './contender.ts'

export interface Plan {
  readonly socketPath: string
  readonly dataPath?: 'typescript'
  readonly isEncrypted?: true
  readonly nodes: readonly {
    readonly node: NodeId
    readonly port: number
    readonly credentials: ReturnType<typeof createNodeCertificate>
  }[]
}

export interface Ready {
  /** This is empty except on the owner. */
  readonly uri: string
  readonly dataPath: string
}

const [folder = '', name] = process.argv.slice(2)
const plan = JSON.parse(await readFile(join(folder, 'plan'), 'utf8')) as Plan
const { socketPath, nodes, dataPath = 'auto' } = plan
const own = nodes.find(({ node }) => node === name)
assert(own)
const [self, host] = [own.node, '127.0.0.1']
const peers = nodes
  .filter((other) => other !== own)
  .map(({ node, port, credentials: { fingerprint } }) => ({
    node,
    fingerprint,
    paths: [{ host, port }],
  }))
const listen = { host, port: own.port }
const channels = createTlsChannels({}, { ...own.credentials, local: self, peers, listen })
const leases = createLeaseClient({}, { self, socketPath })
const init = { self, folder: join(folder, self), dataPath, lanes: { hosts: [host] } } as const
const engine = createEmbeddedEngine({ channels, leases }, init)
await Promise.all([channels.start(), leases.ready()])
await engine.start()

async function serve(id: string): Promise<string> {
  const secret = plan.isEncrypted ? { key: randomBytes(64) } : {}
  const on = nodes.map(({ node }) => node)
  // No replica may be dropped for being slow, because fewer replicas would flatter the figures.
  await engine.create(id, { ...secret, sizeBytes: SIZE_BYTES, copiesMin: on.length }, on)
  const { uri, volume } = await engine.attach(id, await engine.acquire(id), secret)
  let count = 0
  const replaceSnapshot = async (): Promise<void> => {
    await engine.snapshots.remove(id, `snapshot${count}`)
    const taken = await volume.takeSnapshot(`snapshot${++count}`)
    assert.equal(taken.nodes.length, on.length)
    await writeFile(join(folder, taken.id), '')
  }
  process.on('SIGUSR2', () => void replaceSnapshot())
  return uri
}

const uri = own === nodes[0] ? await serve('bench') : ''
const ready: Ready = { uri, dataPath: engine.dataPath.kind }
await writeFile(join(folder, `${self}.ready`), JSON.stringify(ready))
