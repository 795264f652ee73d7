import type { AccessContext } from '@mycelium/access/component'
import type { CallAs, NodeContext } from '@mycelium/component'
import type { HostKey } from '../keys.ts'

/** What the server gets from its node. */
export interface ServerDeps extends Pick<NodeContext, 'clock' | 'logger'> {
  readonly audit: Pick<NodeContext['audit'], 'append'>
  readonly keys: Pick<AccessContext['access']['sshKeys'], 'has' | 'callerOf'>
  readonly callAs: CallAs
  readonly hostKey: HostKey
}
