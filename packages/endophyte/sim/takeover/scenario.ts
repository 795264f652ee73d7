import type { World } from '@mycelium/simulator'
import type { Grantor } from './grantor.ts'
import type { Judge } from './judge.ts'
import type { Network } from './network.ts'
import type { Code, Setup } from './setup.ts'

/** The parts that all simulated processes share. */
export interface Scenario {
  readonly world: World
  readonly code: Code
  readonly setup: Setup
  readonly network: Network
  readonly grantor: Grantor
  readonly judge: Judge
}
