/** Compares a state that is about to be restored with what the replicas wrote in seed files. */
import type { OfflineContext } from '@mycelium/component'
import { isRevoked, NotMemberError } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { isNewerState } from '../../core/discovery/state-position.ts'
import { PrimaryState } from '../../core/state/primary-state.ts'
import { SeedReader } from '../../discovery/seed-reader.ts'
import { generationOf } from '../../group/group.ts'
import type { CommandResult } from './commands.ts'
import { KeptPlaces } from '../witness-records/cached-witnesses.ts'

/** The length of the seed, which is the first half of a libp2p private key. */
const SEED_BYTES = 32

type NewerState = CommandResult<'kv.compare'>['newer'][number]

/** Returns the replicas that had a later group or revision. Unreachable witnesses are skipped. */
export async function findNewerStates(
  { membership, paths }: OfflineContext,
  captured: Uint8Array,
): Promise<CommandResult<'kv.compare'>> {
  const { network } = membership.status()
  if (network === undefined) throw new NotMemberError()
  const own = new PrimaryState()
  own.restore(captured)
  const seed = membership.nodePrivateKey().subarray(0, SEED_BYTES)
  const logger = { log: () => {} }
  const deps = { membership, paths, seed, logger, network: network.id, directories: undefined }
  await using places = new KeptPlaces(deps)
  await places.open()
  const init = { network: network.id, isRevoked: (node: NodeId) => isRevoked(membership, node) }
  const readings = await Promise.allSettled(
    places.usable.map(({ place }) => new SeedReader({ place }, init).read(network.authorities)),
  )
  const files = readings.flatMap((one) => (one.status === 'fulfilled' ? one.value.files : []))
  const newer = new Map<NodeId, NewerState>()
  for (const file of files.toSorted((one, other) => one.sequence - other.sequence)) {
    const { state, sequence: writtenAt } = file
    if (state === undefined) continue
    const { group, revision } = state
    if (isNewerState({ generation: generationOf(group) ?? -1, revision: BigInt(revision) }, own)) {
      newer.set(file.own.node, { node: file.own.node, group, revision, writtenAt })
    }
  }
  return { fileCount: files.length, newer: [...newer.values()] }
}
