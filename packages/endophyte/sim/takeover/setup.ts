/** The VM and the network that one seed of the takeover simulation tests. */
import type { NodeId } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import type { UnprotectedPolicy } from '../../src/core/checkpoint/protection.ts'
import { pick } from './events.ts'

export const VM = 'vm'

/**
 * The known bugs of the daemons in `@mycelium/vms`, which the simulation only models. Bugs of the
 * hosts are patched into the sources of their cores.
 */
export type DaemonBug =
  | 'a VM with a disk is stopped without a write'
  | 'an order to boot is never withdrawn'
  | 'a late update ends an attempt to boot'
  | 'output needs no lease beside a released standby'

/** The VM and its network. "Released" means an earlier release, whose leases only time ends. */
export interface Setup {
  readonly hosts: readonly NodeId[]
  readonly hasDisk: boolean
  readonly unprotected: UnprotectedPolicy
  readonly isBestEffort: boolean
  readonly ttlMs: number
  readonly flushMsMax: number
  /** How long a channel may be silent before it ends, if the other machine answers probes. */
  readonly silenceMsMax: number
  /** True if processes notice their stalls. A standby's patience outlasts a short seed. */
  readonly hasStalls: boolean
  readonly releasedHosts: readonly NodeId[]
  readonly hasReleasedLeaders: boolean
  readonly hasReleasedAuthority: boolean
}

/** The fields of the VM's definition that its hosts follow. */
export interface Definition {
  readonly bootEpoch: bigint
  readonly isStopped: boolean
}

export function chooseSetup({ random, coverage }: World): Setup {
  const oneIn = (count: number): boolean => random.below(count) === 0
  const hosts = (oneIn(2) ? ['a', 'b'] : ['a', 'b', 'c']) as NodeId[]
  const isMixed = oneIn(3)
  const setup: Setup = {
    hosts,
    hasDisk: oneIn(2),
    unprotected: oneIn(3) ? 'hold' : 'continue',
    isBestEffort: oneIn(12),
    ttlMs: pick(random, [200, 400, 1_000]),
    flushMsMax: pick(random, [3, 30, 150]),
    silenceMsMax: 300,
    hasStalls: false,
    releasedHosts: hosts.filter(() => isMixed && oneIn(2)),
    hasReleasedLeaders: isMixed && oneIn(2),
    hasReleasedAuthority: isMixed && oneIn(3),
  }
  const disks = setup.hasDisk ? 'with' : 'without'
  coverage.hit(`setup: ${hosts.length} hosts ${disks} disks, ${setup.unprotected}`)
  if (setup.isBestEffort) coverage.hit('setup: best effort')
  return setup
}
