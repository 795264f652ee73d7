/**
 * Measures how long a client of PostgreSQL waits when the guest's host is killed with its QEMU. The
 * baseline is the same guest booting and recovering from its disk alone. The client transfers
 * money, and each killed host comes back. The run fails if an acknowledged transfer is missing or a
 * file is damaged.
 */
import { median, spread } from '@mycelium/test-support/statistics'
import { makeNetworkKit, type NetworkHost, whyNoDatabase } from '../test/network/network-kit.ts'

const INTERVAL_MS = 50
const KILLS = 10
const BOOTS = 3
/** The number of transfers before a kill, to warm up the guest, and after it. */
const TRANSFERS = 50

function check({ problems }: { readonly problems: readonly string[] }): void {
  if (problems.length > 0) throw new Error(problems.join('; '))
}

export async function bench(): Promise<readonly object[]> {
  const why = whyNoDatabase()
  if (why !== '') throw new Error(`no database here: ${why}`)
  await using kit = await makeNetworkKit(INTERVAL_MS, 'postgres')
  let active = kit.startHost('one', 'active')
  await active.serves()
  let client = kit.startClient(0)
  const protect = async (): Promise<NetworkHost> => {
    const standby = kit.startHost(active.id === 'one' ? 'other' : 'one', 'standby')
    await standby.first('ready')
    await active.protectedBy(standby)
    check(await client.resume(TRANSFERS))
    return standby
  }
  const waits: number[] = []
  for (let kill = 0; kill < KILLS; kill++) {
    const standby = await protect()
    await active.kill()
    const report = await client.resume(TRANSFERS)
    check(report)
    waits.push(report.gapMs)
    active = standby
  }
  const boots: number[] = []
  for (let boot = 0; boot < BOOTS; boot++) {
    const standby = await protect()
    await Promise.all([active.kill(), standby.kill()])
    const { answered } = await client.resume(0)
    const startedAt = performance.now()
    active = kit.startHost(standby.id, 'survivor')
    await active.serves()
    client = kit.startClient(answered)
    check(await client.resume(1))
    boots.push(performance.now() - startedAt)
  }
  check(await client.readAll())
  return [
    {
      name: 'longest wait for a commit when the host is killed',
      unit: 'ms',
      samples: KILLS,
      ours: median(waits),
      oursSpread: spread(waits),
      peerName: 'the guest boots from its disk, the client connects anew',
      peer: median(boots),
    },
  ]
}
