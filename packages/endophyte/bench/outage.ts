/**
 * Measures how long a client waits when its server's host is killed with its QEMU. There are two
 * baselines. In the first, every second takeover replays no input to the guest, as in plain output
 * commit, so the client's TCP must retransmit. In the second, the guest is booted elsewhere at
 * once, and the client reconnects to an empty server. Requests go one at a time over real TCP
 * connections.
 *
 * The lower bound for a failover or a migration is QEMU alone: the guest resumes in another QEMU
 * that already has its memory, but no translated code.
 */
import { median, spread } from '@mycelium/test-support/statistics'
import {
  makeNetworkKit,
  type NetworkClient,
  startBare,
  startClient,
  whyNoTap,
} from '../test/network/network-kit.ts'
import type { BareCommand, BareReport } from './kit/bare-guest.ts'

/** The number of rounds of each kind. */
const ROUNDS = 10
const BOOTS = 3
/** The number of responses before a kill or migration, to warm up the guest, and after it. */
const ANSWERS = 200

type Kind = 'repeated' | 'forgotten' | 'moved' | 'bareWait' | 'bareStood'

async function longestWait(client: NetworkClient): Promise<number> {
  const { gapMs, problems } = await client.resume(ANSWERS)
  if (problems.length > 0) throw new Error(problems.join('; '))
  return gapMs
}

async function measureOurs(times: Record<Kind, number[]>): Promise<void> {
  await using kit = await makeNetworkKit(undefined)
  let active = kit.startHost('host', 'active')
  await active.serves()
  const client = kit.startClient(1)
  for (let round = 0; round < ROUNDS; round++) {
    for (const kind of ['repeated', 'forgotten', 'moved'] as const) {
      const standby = kit.startHost(`${kind}-${round}`, 'standby', kind === 'forgotten')
      await standby.first('ready')
      await active.protectedBy(standby)
      await longestWait(client)
      const stoodMs = kind === 'moved' ? await active.handOver(standby) : void (await active.kill())
      const waitMs = await longestWait(client)
      times[kind].push(stoodMs ?? waitMs)
      active = standby
    }
  }
}

async function measureFloor(times: Record<Kind, number[]>): Promise<void> {
  await using bare = startBare<BareReport>(new URL('kit/bare-guest.ts', import.meta.url))
  await bare.until('service', ([ready]) => ready)
  await using client = startClient(bare, 'redis', 1)
  for (let round = 0; round < ROUNDS; round++) {
    await bare.ask({ type: 'prepare' } satisfies BareCommand)
    await longestWait(client)
    const { stoodMs = NaN } = await bare.ask({ type: 'move' } satisfies BareCommand)
    times.bareStood.push(stoodMs)
    times.bareWait.push(await longestWait(client))
  }
}

async function measureBoot(): Promise<number> {
  await using kit = await makeNetworkKit(undefined)
  const startedAt = performance.now()
  await kit.startHost('host', 'active').serves()
  await kit.startClient(1).resume(1)
  return performance.now() - startedAt
}

export async function bench(): Promise<readonly object[]> {
  const why = whyNoTap()
  if (why !== '') throw new Error(`no network for guests here: ${why}`)
  const times = { repeated: [], forgotten: [], moved: [], bareWait: [], bareStood: [] }
  await measureOurs(times)
  await measureFloor(times)
  const boots: number[] = []
  for (let boot = 0; boot < BOOTS; boot++) boots.push(await measureBoot())
  const figure = (name: string, ours: number[], peerName: string, peer: number[]): object => {
    const own = { samples: ROUNDS, ours: median(ours), oursSpread: spread(ours) }
    return { name, unit: 'ms', ...own, peerName, peer: median(peer) }
  }
  const killed = 'longest wait of a client when the host is killed'
  const floor = 'floor: another QEMU goes on over the same memory'
  return [
    figure(killed, times.repeated, floor, times.bareWait),
    figure(killed, times.repeated, 'its TCP has to send again', times.forgotten),
    figure(killed, times.repeated, 'the guest boots again, the client connects anew', boots),
    figure('a moved guest stands still', times.moved, floor, times.bareStood),
  ]
}
