/** A network with a gateway, a host that runs as root, and one that runs as a user. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import type { TrackerTierName } from '../../../packages/ram/src/index.ts'
import type { System } from '../systems.ts'
import { Daemon } from './daemon.ts'
import { name, Network } from './network.ts'

const CHECKPOINTS = 2

export interface Hosts {
  readonly network: Network
  readonly gateway: Daemon
  /** The hosts of root and of the user, with the tier that each must use. */
  readonly tiers: ReadonlyMap<Daemon, TrackerTierName | undefined>
  /** Asserts that the active host uses its tier, and that the standby's memory is equal. */
  readonly verify: () => Promise<void>
}

export async function formHosts({ rootTiers: [rootTier], userTier }: System): Promise<Hosts> {
  execFileSync('useradd', ['--create-home', '--groups', 'kvm', 'user'])
  const gateway = new Daemon('gateway', 'root', ['gateway: 10.77.0.1/24', 'vms: false'])
  const [ofRoot, ofUser] = [new Daemon('root', 'root', []), new Daemon('user', 'user', [])]
  const network = new Network(gateway, [ofRoot, ofUser])
  await network.form()
  const tiers = new Map([
    [ofRoot, rootTier],
    [ofUser, userTier],
  ])
  const verify = async (): Promise<void> => {
    const active = await network.active()
    const tier = tiers.get(active)
    const found = await active.command('vm.verify', { name, checkpoints: CHECKPOINTS })
    assert.deepEqual(found, { name, tier, checkpoints: CHECKPOINTS, differingPagesMax: 0 })
    console.log(`as ${active.user} under the unit, memory is equal with the tier ${tier}`)
  }
  return { network, gateway, tiers, verify }
}
