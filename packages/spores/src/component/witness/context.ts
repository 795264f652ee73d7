import type { NodeContext } from '@mycelium/component'
import type { PrimaryState } from '../running.ts'

export type WitnessContext = NodeContext & PrimaryState
