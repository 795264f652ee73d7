/** Wires a replica's leader-side features that older versions lack: key spaces and extensions. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { RaftMember } from '@mycelium/raft'
import type { GatePorts } from '../core/server/extensions-gate.ts'
import { LeaderExtensions } from '../core/server/leader-extensions.ts'
import type { CommandResult } from '../core/protocol/model.ts'
import type { PrimaryState } from '../core/state/primary-state.ts'
import { LeaderSpaces } from '../core/server/leader-spaces.ts'
import { encodeCommand } from '../wire.ts'
import type { ReplicaDeps, ReplicaInit } from './replica-init.ts'

export interface LeaderFeatures {
  readonly spaces: LeaderSpaces
  readonly extensions: LeaderExtensions | undefined
  /** Returns whether a node supports all enabled features, and so may become a replica. */
  readonly admits: (node: NodeId, now: MonotonicMs) => boolean
}

export function createLeaderFeatures(
  { probe, probeExtensions, raft: transport }: ReplicaDeps,
  replica: { readonly raft: RaftMember<CommandResult>; readonly state: PrimaryState },
  { replicas, extensions: init }: ReplicaInit & Pick<GatePorts, 'replicas'>,
): LeaderFeatures {
  const { raft, state } = replica
  const propose: GatePorts['propose'] = (command, settle) => {
    raft.submit(encodeCommand(command), ({ kind }) => {
      settle(kind === 'forwarded' ? 'unknown' : kind)
    })
  }
  const spaces = new LeaderSpaces({
    spaces: () => state.spaces,
    replicas,
    probe: probe ?? ((_, settle) => settle(false)),
    propose,
    confirm: (settle) => raft.whenReadable((outcome) => settle(outcome === 'readable')),
  })
  if (init !== undefined) snapshotOnceExtended(raft)
  const ports = { self: transport.self, state, replicas, peers: () => transport.peers(), propose }
  const extensions =
    init && probeExtensions && new LeaderExtensions({ ...ports, probe: probeExtensions }, init)
  return {
    spaces,
    extensions,
    admits: (node, now) => spaces.admits(node, now) && (extensions?.admits(node, now) ?? true),
  }
}

/**
 * An older version would skip the entries of the extensions without an error, and serve a wrong
 * state. It refuses their snapshot, so one is taken as soon as they are enabled.
 */
function snapshotOnceExtended(raft: RaftMember<CommandResult>): void {
  const [opening] = encodeCommand({ type: 'open-extensions' })
  raft.observe({
    applied: (entry) => {
      const isOpening = entry.kind === 'normal' && entry.data[0] === opening
      if (isOpening) raft.requestSnapshot?.()
    },
  })
}
