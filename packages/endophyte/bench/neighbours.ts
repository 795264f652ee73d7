/**
 * Measures how a neighbour's replication affects a protected guest on the same machines. One client
 * queries the guest's Redis while many write to the neighbour, which alternately has a standby and
 * has none. The neighbour is equally busy in both cases, so only its replication differs.
 */
import { median, spread } from '@mycelium/test-support/statistics'
import type { Child } from '../test/network/child.ts'
import {
  makeNetworkKit,
  type NetworkHost,
  type NetworkKit,
  whyNoTap,
} from '../test/network/network-kit.ts'
import type { LoadCommand, LoadReport } from './kit/redis-load.ts'

const INTERVAL_MS = 50
const BLOCK_MS = 2_000
const BLOCKS = 8
/** The number of clients that write to the neighbour. */
const CLIENTS = 20

interface Pair {
  readonly active: NetworkHost
  readonly standby: NetworkHost
  readonly client: Child<LoadReport>
}

async function startPair(kit: NetworkKit): Promise<Pair> {
  const active = kit.startHost('active', 'active')
  await active.serves()
  const standby = kit.startHost('standby', 'standby')
  await standby.first('ready')
  const client = kit.startProgram<LoadReport>(new URL('kit/redis-load.ts', import.meta.url))
  return { active, standby, client }
}

async function load({ client }: Pair, clients: number): Promise<LoadReport> {
  const before = client.told.length
  const command: LoadCommand = { clients, ms: BLOCK_MS }
  client.process.send(command)
  return await client.until('report', (told) => told[before])
}

export async function bench(): Promise<readonly object[]> {
  const why = whyNoTap()
  if (why !== '') throw new Error(`no network for guests here: ${why}`)
  await using kit = await makeNetworkKit(INTERVAL_MS)
  await using otherKit = await makeNetworkKit(INTERVAL_MS)
  const [guest, neighbour] = [await startPair(kit), await startPair(otherKit)]
  await guest.active.protectedBy(guest.standby)
  const [ours, peer]: [number[], number[]] = [[], []]
  for (let block = 0; block < BLOCKS; block++) {
    const isProtected = block % 2 === 0
    await neighbour.active.protectedBy(...(isProtected ? [neighbour.standby] : []))
    const [{ answerMs }] = await Promise.all([load(guest, 1), load(neighbour, CLIENTS)])
    const answers = isProtected ? ours : peer
    answers.push(answerMs)
  }
  return [
    {
      name: 'an answer to a lone client, beside a busy protected guest',
      unit: 'ms',
      samples: ours.length,
      ours: median(ours),
      oursSpread: spread(ours),
      peerName: 'the same while the neighbour has no standby',
      peer: median(peer),
    },
  ]
}
