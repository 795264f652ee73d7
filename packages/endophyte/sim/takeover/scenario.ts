import type { World } from '@mycelium/simulator'
import type { Grantor } from './grantor.ts'
import type { Judge } from './judge.ts'
import type { Network } from './network.ts'
import type { DaemonBug, Setup } from './setup.ts'

/** The parts that all simulated processes share. */
export interface Scenario {
  readonly world: World
  readonly daemonBug: DaemonBug | undefined
  readonly setup: Setup
  readonly network: Network
  readonly grantor: Grantor
  readonly judge: Judge
}
