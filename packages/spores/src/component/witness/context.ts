import type { NodeContext } from '@mycelium/component'
import type { PrimaryState } from '../state/running.ts'

export type WitnessContext = NodeContext & PrimaryState
