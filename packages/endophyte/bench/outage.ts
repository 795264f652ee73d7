/**
 * How long a client waits for an answer when the host of its server is killed with its QEMU, beside
 * two alternatives. In the same run every second takeover gives the guest nothing again of what it
 * may have missed, as plain output commit does: the client's TCP has to send it again. And the same
 * guest is booted elsewhere at once, and the client connects anew, to a server that has forgotten
 * everything. One request at a time, over connections of the kernel.
 *
 * The floor of that wait, and of a planned move, is QEMU alone: the guest goes on in another one
 * that has its memory already, and no translated code.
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

/** Of each kind. */
const ROUNDS = 10
const BOOTS = 3
/** Answers before a kill or move, so that the guest is warm, and after it. */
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
      const backup = kit.startHost(`${kind}-${round}`, 'backup', kind === 'forgotten')
      await backup.first('ready')
      await active.protectedBy(backup)
      await longestWait(client)
      const stoodMs = kind === 'moved' ? await active.handOver(backup) : void (await active.kill())
      const waitMs = await longestWait(client)
      times[kind].push(stoodMs ?? waitMs)
      active = backup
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
