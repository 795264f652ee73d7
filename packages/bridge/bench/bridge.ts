/**
 * Measures one TCP connection through a bridge beside a direct TLS connection, over a link of
 * 1 Gbit/s between two network namespaces. It needs Linux and root.
 */
import { fileURLToPath } from 'node:url'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import { ShapedNetwork, whyNoShapedNetwork } from '@mycelium/test-support/shaped-network'
import { median, spread } from '@mycelium/test-support/statistics'
import { EXIT_MACHINE_LACKS } from '@mycelium/test-support/system'
import { createBridgeKey, fingerprintOfKey } from '../src/index.ts'
import type { BenchSide } from '../test/programs/bench-side.ts'

const MEGABITS = 1_000
const BLOCKS = 5
const BLOCK_MS = 1_500

const program = fileURLToPath(new URL('../test/programs/bench-side.ts', import.meta.url))

export async function bench(): Promise<readonly object[]> {
  const lack = whyNoShapedNetwork()
  if (lack !== '') {
    console.error(`bench: ${lack}`)
    process.exit(EXIT_MACHINE_LACKS)
  }
  const network = await ShapedNetwork.create([MEGABITS])
  const startIn = ({ pid }: { readonly pid: number }): NamespaceProcess<BenchSide> =>
    new NamespaceProcess({ program, namespace: `/proc/${pid}/ns/net` })
  const [near, far] = [startIn(network.near), startIn(network.far)]
  try {
    return await measure({ near, far }, network.links[0]?.far ?? '')
  } finally {
    await Promise.all([near.end(), far.end()])
    await network[Symbol.asyncDispose]()
  }
}

async function measure(
  { near, far }: Readonly<Record<'near' | 'far', NamespaceProcess<BenchSide>>>,
  host: string,
): Promise<readonly object[]> {
  const [nearKey, farKey] = [createBridgeKey(), createBridgeKey()]
  const listening = { key: farKey, listen: { host, port: 0 }, peer: fingerprintOfKey(nearKey) }
  const { direct, bridge } = await far.ask('serve', listening, host, BLOCK_MS)
  const dialing = { key: nearKey, dial: [bridge], peer: fingerprintOfKey(farKey) }
  const imported = await near.ask('dial', dialing)
  const figures: object[] = []
  for (const isDownload of [true, false]) {
    const [ours, peer]: [number[], number[]] = [[], []]
    for (let block = 0; block < BLOCKS; block++) {
      ours.push(await near.ask('transfer', imported, { isTls: false, isDownload, ms: BLOCK_MS }))
      peer.push(await near.ask('transfer', direct, { isTls: true, isDownload, ms: BLOCK_MS }))
    }
    figures.push({
      name: `${isDownload ? 'download' : 'upload'} on a link of 1 Gbit/s`,
      unit: 'Mbit/s',
      samples: BLOCKS,
      ours: median(ours),
      oursSpread: spread(ours),
      peerName: 'a direct TLS connection',
      peer: median(peer),
    })
  }
  return figures
}
