import type { NodeContext, WithDirectories } from '@mycelium/component'
import type { PrimaryState } from '../running.ts'

export type WitnessContext = NodeContext & PrimaryState & WithDirectories
