/** Hosts in this process, with real programs and disks. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Duplex } from 'node:stream'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { expect, onTestFinished, vi } from 'vitest'
import {
  type AttachOptions,
  createDiskStorage,
  createProcessHost,
  prepareModule,
  type ProcessHost,
  type ProcessHostDeps,
  type ProcessReport,
  sampleModule,
} from '../src/index.ts'
import { createMemoryProcessTable } from '../src/testing.ts'

export const [A, B, C, D, E] = [...'abcde'] as [NodeId, NodeId, NodeId, NodeId, NodeId]
export const PATIENCE = { timeout: 90_000, interval: 100 }

const prepared = new Map<string, Promise<Uint8Array>>()
export function sample(name: 'cat' | 'counter'): Promise<Uint8Array> {
  if (!prepared.has(name))
    prepared.set(
      name,
      sampleModule(name).then((one) => prepareModule(one)),
    )
  return prepared.get(name)!
}

interface ClusterInit {
  readonly depsOf?: (node: NodeId) => Partial<ProcessHostDeps>
}

/**
 * Starts hosts. A stopped one is replaced only after `giveUp`, so that a busy machine moves
 * nothing.
 */
export async function startCluster(nodes: readonly NodeId[], { depsOf }: ClusterInit = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-processes-'))
  const network = createMemoryTransports({}, nodes, {
    messageBytesMax: 2 ** 18,
    queueBytesMax: 2 ** 23,
  })
  const table = createMemoryProcessTable()
  const hosts = new Map<NodeId, ProcessHost>()
  const givenUp = new Set<NodeId>()
  const start = async (node: NodeId) => {
    givenUp.delete(node)
    const own = depsOf?.(node)
    const host = createProcessHost(
      {
        transport: network.transports[nodes.indexOf(node)]!,
        storage: createDiskStorage(join(folder, node)),
        table,
        ...own,
        policy: {
          absenceOf: (one) => (givenUp.has(one) ? undefined : 'returning'),
          ...own?.policy,
        },
      },
      { replaceAfterMs: 1 },
    )
    for (const other of hosts.keys()) network.connect(node, other)
    hosts.set(node, host)
    await host.start()
  }
  const stop = async (node: NodeId) => {
    const host = hosts.get(node)
    hosts.delete(node)
    for (const other of nodes) network.disconnect(node, other)
    await host?.stop()
  }
  onTestFinished(async () => {
    await Promise.all(nodes.map(stop))
    rmSync(folder, { recursive: true })
  })
  for (const node of nodes) await start(node)
  return {
    start,
    stop,
    network,
    giveUp: (node: NodeId) => givenUp.add(node),
    on: (node: NodeId) => hosts.get(node)!,
    pathOf: (node: NodeId, ...names: string[]) => join(folder, node, ...names),
    /** Waits until the first host's report on a process fits. */
    until: (name: string, fits: (report: ProcessReport) => unknown) =>
      vi.waitFor(async () => {
        const report = (await hosts.get(A)!.list()).find((one) => one.definition.name === name)!
        expect(fits(report), `${report.state}: ${report.problems}`).toBeTruthy()
        return report
      }, PATIENCE),
  }
}

export const isSettled = ({ state, definition }: ProcessReport) =>
  state === 'running' && definition.replicas.length === 3

/** Returns a function that sends a line to the counter, and resolves with the answer. */
export function asker(connection: Duplex) {
  const lines = createInterface({ input: connection })[Symbol.asyncIterator]()
  onTestFinished(() => void connection.destroy())
  return async (line = '') => {
    connection.write(`${line}\n`)
    return (await lines.next()).value
  }
}

/** Attaches with some input, and returns the output and the exit. */
export async function exchange(
  host: ProcessHost,
  name: string,
  input: string,
  atEnd: AttachOptions['atEnd'] = 'detach',
) {
  let text = ''
  const output = (bytes: Uint8Array) => void (text += Buffer.from(bytes))
  const exit = await host.attach(name, { input: [Buffer.from(input)], output, atEnd })
  return { text, exit }
}
