import type { RaftMember } from '@mycelium/raft'
import type { ProcessDefinition } from '../core/definition.ts'
import type { Applied, ProcessState } from '../core/process-state.ts'
import type { Gateway } from '../client/gateway.ts'
import type { HostContext } from '../host-context.ts'
import type { ReplicaFiles } from '../host-deps.ts'

/** What the parts of a replica share. Its `signal` aborts when the replica stops. */
export interface ReplicaContext extends HostContext {
  readonly id: string
  readonly files: ReplicaFiles
  readonly gateway: Gateway
  definition(): ProcessDefinition
}

/** What they share while the log is open. Its `signal` also aborts when the log fails. */
export interface GroupContext extends ReplicaContext {
  readonly member: RaftMember<Applied>
  /** Returns the replicated state, which is another object after a Raft snapshot. */
  state(): ProcessState
}
